package harness

import "syscall"

// DieWithParent kills the child when its parent exits, even if it is frozen.
func DieWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
