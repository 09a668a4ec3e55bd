//go:build !darwin && !dragonfly && !freebsd && !linux && !netbsd && !openbsd

package boltstore

func outOfAddressSpace(error) bool { return false }
