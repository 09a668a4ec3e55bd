//go:build unix && !linux

package main

import "syscall"

// exitWithParent relies on the node exiting when its standard input closes.
func exitWithParent() *syscall.SysProcAttr { return nil }
