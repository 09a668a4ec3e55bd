package disk_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/escapement-go/scheduler/internal/disk"
)

func openRemovable(t *testing.T, path string, flag int) *os.File {
	t.Helper()
	f, err := disk.OpenRemovable(path, flag)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

func TestOpenRemovable_ReadsAfterRemoval(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	writer := openRemovable(t, path, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
	if _, err := writer.WriteString("data"); err != nil {
		t.Fatal(err)
	}
	reader := openRemovable(t, path, os.O_RDONLY)

	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, 4)
	if _, err := reader.ReadAt(got, 0); err != nil || string(got) != "data" {
		t.Errorf("ReadAt = %q, %v, want the data", got, err)
	}

	if err := errors.Join(writer.Close(), reader.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := disk.OpenRemovable(path, os.O_RDWR); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("OpenRemovable after the last Close = %v, want ErrNotExist", err)
	}
}

func TestLock_ExcludesOtherHandles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	owner := openRemovable(t, path, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
	other := openRemovable(t, path, os.O_RDONLY)

	if err := disk.Lock(owner); err != nil {
		t.Fatal(err)
	}
	if err := disk.Lock(other); !errors.Is(err, disk.ErrLocked) {
		t.Fatalf("Lock of a locked file = %v, want ErrLocked", err)
	}
	if err := disk.Unlock(owner); err != nil {
		t.Fatal(err)
	}
	if err := disk.Lock(other); err != nil {
		t.Errorf("Lock after Unlock = %v", err)
	}
}
