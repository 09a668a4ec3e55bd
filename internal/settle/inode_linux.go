package settle

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// inode returns the number and creation time of a file's inode, or "" if they are unknown.
// The number alone is often back in use after two renames.
func inode(path string) string {
	var stat unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &stat); err != nil {
		return ""
	}
	return fmt.Sprint(stat.Ino, stat.Btime.Sec, stat.Btime.Nsec)
}
