package boltstore

import (
	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// releasePages removes the memory-mapped database pages from the process's resident set,
// but not from the page cache. The open transaction tx keeps the mapping from moving.
func releasePages(tx *bbolt.Tx) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, tx.DB().Info().Data, uintptr(tx.Size()), unix.MADV_DONTNEED) // best effort
}

// prefetch starts reading a page-aligned range of a mapped file into the page cache.
func prefetch(start, size uintptr) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, start, size, unix.MADV_WILLNEED) // best effort
}
