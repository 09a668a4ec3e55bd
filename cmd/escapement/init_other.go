//go:build !linux

package main

// actAsInit does nothing: only Linux containers make this the first process.
func actAsInit() {}
