//go:build unix

package crashtest_test

import (
	"os"
	"path/filepath"
	"testing"
)

// chmodReadOnly makes a directory and its files read-only, and returns a function
// that undoes it.
func chmodReadOnly(t *testing.T, dir string) func() {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	set := func(file, dirMode os.FileMode) {
		for _, f := range files {
			_ = os.Chmod(f, file)
		}
		if err := os.Chmod(dir, dirMode); err != nil {
			t.Error(err)
		}
	}
	set(0o400, 0o500)
	restore := func() { set(0o600, 0o700) }
	t.Cleanup(restore)
	return restore
}
