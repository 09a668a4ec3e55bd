//go:build unix

package schedfile_test

import (
	"path/filepath"
	"syscall"
	"testing"

	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

// Opening a FIFO without a writer normally blocks forever.
func TestRead_RejectsFIFO(t *testing.T) {
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Skip("no pipes:", err)
	}
	if _, err := schedfile.Read(pipe, 100); err == nil {
		t.Error("Read of a pipe: accepted")
	}
	if _, err := schedfile.ReadWithin(dir, "pipe", 100); err == nil {
		t.Error("ReadWithin of a pipe: accepted")
	}
}
