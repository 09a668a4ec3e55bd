//go:build !linux

package boltstore

func uncache(string) {}
