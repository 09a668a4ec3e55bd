//go:build !linux

package boltstore

// uncache is not supported on this platform.
func uncache(string) {}
