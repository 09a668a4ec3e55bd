//go:build !linux

package testmain

func roomy(string) bool { return false }
