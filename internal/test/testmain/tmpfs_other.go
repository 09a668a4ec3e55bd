//go:build !linux

package testmain

func usableTempDir(string) bool { return false }
