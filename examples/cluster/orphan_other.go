//go:build unix && !linux

package main

import "syscall"

// orphanless relies on the node exiting when its standard input closes.
func orphanless() *syscall.SysProcAttr { return nil }
