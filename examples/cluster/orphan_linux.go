package main

import "syscall"

// exitWithParent kills a node when its parent exits, even if the node is frozen.
func exitWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
