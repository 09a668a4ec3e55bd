//go:build unix

package cluster

import (
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// checkPrivate verifies that the current user owns path and that it has none
// of the forbidden permission bits. For a symbolic link, the user must own both
// the link and its target.
func checkPrivate(path string, forbidden fs.FileMode) error {
	link, err := os.Lstat(path)
	if err != nil {
		return err
	}
	target, err := os.Stat(path)
	if err != nil {
		return err
	}

	for _, info := range []fs.FileInfo{link, target} {
		if owner := info.Sys().(*syscall.Stat_t).Uid; int(owner) != os.Geteuid() {
			return fmt.Errorf("%s is owned by another user (uid %d)", path, owner)
		}
	}
	if perm := target.Mode().Perm(); perm&forbidden != 0 {
		return fmt.Errorf("%s is accessible to other users: mode must be %#o, got %#o", path, perm&^forbidden, perm)
	}
	return nil
}
