package crashtest_test

import (
	"errors"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
)

// disks lists two ways to run out of space: a small file system, and the process's
// file size limit, which needs no privileges.
var disks = map[string]func(t *testing.T) *disk{"small_file_system": smallDisk, "limited_file_size": limitedFiles}

// mountTmpfs returns the root of a new file system. It skips the test where
// mounting is not permitted.
func mountTmpfs(t *testing.T, size string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "disk")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("cannot mount a file system: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, 0); err != nil {
			t.Errorf("unmount: %v", err)
			_ = syscall.Unmount(dir, syscall.MNT_DETACH)
		}
	})
	return dir
}

func smallDisk(t *testing.T) *disk {
	t.Helper()
	dir := mountTmpfs(t, "48m")
	ballast := filepath.Join(dir, "ballast")
	return &disk{
		dir:  dir,
		full: syscall.ENOSPC,
		fill: func() {
			f, err := os.Create(ballast)
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			for block := make([]byte, 64<<10); err == nil; {
				_, err = f.Write(block)
			}
			if !errors.Is(err, syscall.ENOSPC) {
				t.Fatalf("fill the disk: %v", err)
			}
		},
		free: func() {
			if err := os.Remove(ballast); err != nil {
				t.Fatal(err)
			}
		},
	}
}

// limitedFiles simulates a full disk with RLIMIT_FSIZE.
func limitedFiles(t *testing.T) *disk {
	t.Helper()
	var original syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &original); err != nil {
		t.Skipf("cannot read the file size limit: %v", err)
	}
	signal.Ignore(syscall.SIGXFSZ)
	free := func() {
		if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &original); err != nil {
			t.Errorf("restore the file size limit: %v", err)
		}
	}
	t.Cleanup(func() {
		free()
		signal.Reset(syscall.SIGXFSZ)
	})
	return &disk{
		dir:  t.TempDir(),
		full: syscall.EFBIG,
		free: free,
		fill: func() {
			if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 256 << 10, Max: original.Max}); err != nil {
				t.Skipf("cannot lower the file size limit: %v", err)
			}
		},
	}
}

// readOnly makes a directory read-only. It returns a function that undoes this, and
// the error to expect from writes.
func readOnly(t *testing.T, dir string) (writable func(), want error) {
	t.Helper()
	if os.Geteuid() != 0 { // root ignores permissions
		return chmodReadOnly(t, dir), os.ErrPermission
	}
	err := syscall.Mount(dir, dir, "", syscall.MS_BIND, "")
	if err != nil {
		t.Skipf("running as root and cannot bind-mount: %v", err)
	}
	unmount := func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Errorf("unmount: %v", err)
		}
	}
	if err := syscall.Mount("", dir, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		unmount()
		t.Skipf("running as root and cannot remount read-only: %v", err)
	}
	done := false
	once := func() {
		if !done {
			done = true
			unmount()
		}
	}
	t.Cleanup(once)
	return once, syscall.EROFS
}
