//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package seglog

import "syscall"

// allocate returns memory outside the Go heap.
func allocate(n int64) ([]byte, error) {
	return syscall.Mmap(-1, 0, int(n), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
}

func free(b []byte) { _ = syscall.Munmap(b) } // cannot fail for memory from allocate
