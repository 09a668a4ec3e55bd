package schedulertest_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/escapement-go/scheduler/internal/sandbox"
)

// The directory's name looks random, and its service writes to it during the test.
func TestLongSandbox_DisownsBusyDirectoryOfOlderProcess(t *testing.T) {
	const name = "shop-20260101"
	if os.Getenv(childVariable) != "" {
		dir := filepath.Join(os.TempDir(), name)
		if err := os.WriteFile(filepath.Join(dir, "1.backup"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if sandbox.New(t).OwnsDir(dir) {
			t.Errorf("OwnsDir(%q) = true, want false", dir)
		}
		return
	}

	root := t.TempDir()
	var stat unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, root, 0, unix.STATX_BTIME, &stat); err != nil || stat.Btime.Sec == 0 {
		t.Skip("the file system records no creation times")
	}
	setTempRoot(t, root)
	if err := os.Mkdir(filepath.Join(root, name), 0o700); err != nil {
		t.Fatal(err)
	}
	time.Sleep(100 * time.Millisecond) // more than the sandbox allows for coarse timestamps

	if out, err := childCommand(t).CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
