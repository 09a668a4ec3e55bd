//go:build !linux

package boltstore

import "go.etcd.io/bbolt"

func releasePages(*bbolt.Tx) {}

func prefetch(_, _ uintptr) {}
