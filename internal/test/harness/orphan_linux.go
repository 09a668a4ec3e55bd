package harness

import "syscall"

// DieWithParent returns process attributes that make the kernel kill a child when
// its parent exits. This works even on a child stopped by SIGSTOP.
func DieWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
