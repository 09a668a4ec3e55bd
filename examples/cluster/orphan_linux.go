package main

import "syscall"

// orphanless kills a node when its parent exits, even if the node is frozen.
func orphanless() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
