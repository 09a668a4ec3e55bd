package disk_test

import (
	"io/fs"
	"syscall"
	"testing"

	"golang.org/x/sys/windows"

	"github.com/escapement-go/scheduler/internal/disk"
)

func TestIsFull_RecognizesWindowsErrors(t *testing.T) {
	for errno, want := range map[syscall.Errno]bool{
		syscall.ENOSPC: true, windows.ERROR_DISK_FULL: true, windows.ERROR_HANDLE_DISK_FULL: true, windows.ERROR_ACCESS_DENIED: false,
	} {
		if got := disk.IsFull(&fs.PathError{Op: "write", Path: "file", Err: errno}); got != want {
			t.Errorf("IsFull(%v) = %t, want %t", errno, got, want)
		}
	}
}
