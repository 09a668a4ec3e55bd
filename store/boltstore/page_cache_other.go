//go:build !linux

package boltstore

func dropPageCache(string) {}
