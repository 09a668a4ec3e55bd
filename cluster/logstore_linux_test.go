package cluster

import (
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

func TestCleanAndSyncDir_ToleratesUnreadableParent(t *testing.T) {
	parent := t.TempDir()
	dir := filepath.Join(parent, "data")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for path, mode := range map[string]os.FileMode{filepath.Dir(parent): 0o711, parent: 0o111, dir: 0o777} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { _ = os.Chmod(parent, 0o700) })

	// Root ignores permissions, so this thread accesses files as "nobody".
	if os.Geteuid() == 0 {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		_ = syscall.Setfsuid(65534)
		defer func() { _ = syscall.Setfsuid(0) }()
	}
	if _, err := os.Stat(dir); err != nil {
		t.Skipf("the temporary directory is private to root: %v", err)
	}
	if err := cleanAndSyncDir(dir); err != nil {
		t.Error(err)
	}
}
