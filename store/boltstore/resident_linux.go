package boltstore

import (
	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// releasePages drops the database mapping from the process's resident set, where
// pages read once would otherwise stay. They remain in the page cache. The
// transaction keeps the mapping from moving.
func releasePages(tx *bbolt.Tx) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, tx.DB().Info().Data, uintptr(tx.Size()), unix.MADV_DONTNEED) // best effort
}

// prefetch starts reading a page-aligned range of a mapped file into the page cache.
func prefetch(start, size uintptr) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, start, size, unix.MADV_WILLNEED) // best effort
}
