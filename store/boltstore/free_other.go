//go:build !darwin && !freebsd && !linux && !windows

package boltstore

// Free returns a very large number, because this platform cannot report free space.
func Free(string) int64 { return 1 << 62 }
