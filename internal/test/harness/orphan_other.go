//go:build unix && !linux

package harness

import "syscall"

// dieWithParent is unsupported here; the child exits when its standard input closes.
func dieWithParent() *syscall.SysProcAttr { return nil }
