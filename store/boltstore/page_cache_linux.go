package boltstore

import (
	"os"

	"golang.org/x/sys/unix"
)

// dropPageCache evicts a file from the page cache. After a failed fsync the kernel marks
// unwritten pages clean, so reads must come from the disk.
func dropPageCache(path string) {
	f, err := os.Open(path)
	if err != nil {
		return
	}
	_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
	_ = f.Close()
}
