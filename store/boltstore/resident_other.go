//go:build !linux

package boltstore

import "go.etcd.io/bbolt"

// releasePages is not supported on this platform.
func releasePages(*bbolt.Tx) {}

// prefetch is not supported on this platform.
func prefetch(_, _ uintptr) {}
