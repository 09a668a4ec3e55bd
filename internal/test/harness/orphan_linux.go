package harness

import "syscall"

// dieWithParent kills the child when its parent exits, even if it is frozen.
func dieWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
