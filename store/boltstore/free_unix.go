//go:build darwin || freebsd || linux

package boltstore

import "syscall"

// Free returns the bytes available on dir's file system, or a very large number if unknown.
func Free(dir string) int64 {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil {
		return 1 << 62
	}
	return int64(fs.Bavail) * int64(fs.Bsize) //nolint:unconvert // their types differ between systems
}
