//go:build unix

package schedfile_test

import (
	"path/filepath"
	"syscall"
	"testing"

	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

// Nobody writes to the pipe: who opens it as a file waits for ever.
func TestRead_of_a_pipe_does_not_hang(t *testing.T) {
	folder := t.TempDir()
	pipe := filepath.Join(folder, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Skip("no pipes:", err)
	}
	if _, err := schedfile.Read(pipe, 100); err == nil {
		t.Error("Read of a pipe: accepted")
	}
	if _, err := schedfile.ReadWithin(folder, "pipe", 100); err == nil {
		t.Error("ReadWithin of a pipe: accepted")
	}
}
