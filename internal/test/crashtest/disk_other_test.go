//go:build unix && !linux

package crashtest_test

import (
	"os"
	"testing"
)

var disks = map[string]func(t *testing.T) *disk{
	"small_file_system": func(t *testing.T) *disk {
		t.Helper()
		t.Skip("mounting a small file system requires Linux")
		return nil
	},
}

func readOnly(t *testing.T, dir string) (writable func(), want error) {
	t.Helper()
	if os.Geteuid() == 0 {
		t.Skip("root ignores permissions")
	}
	return chmodReadOnly(t, dir), os.ErrPermission
}
