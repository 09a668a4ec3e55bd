//go:build unix && !linux

package main

import "syscall"

// exitWithParent returns nil on this platform. Nodes still exit when their standard
// input closes.
func exitWithParent() *syscall.SysProcAttr { return nil }
