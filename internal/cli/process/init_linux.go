package process

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/escapement-go/scheduler/internal/postmortem"
)

// If supervisedVariable is set, the descriptor supervisorFD is a pipe to the first process.
const (
	supervisedVariable = "_ESCAPEMENT_SUPERVISED"
	supervisorFD       = 3
)

// ActAsInit runs this program as a child if this is the first process of a
// container, and then exits with its status. Otherwise it returns.
//
// The first process inherits every orphan and must reap it. The scheduler cannot do that
// itself: waiting for any child would take exit statuses from os/exec.
func ActAsInit() {
	if os.Getppid() == 1 && os.Getenv(supervisedVariable) != "" {
		syscall.CloseOnExec(supervisorFD)
		postmortem.SetSupervisor(os.NewFile(supervisorFD, "supervisor"))
	}
	if os.Getpid() != 1 {
		return
	}
	code, err := superviseSelf()
	if err != nil {
		fmt.Fprintln(os.Stderr, "Warning: orphaned processes will not be reaped:", err)
		return
	}
	os.Exit(code)
}

// superviseSelf starts this program again, and forwards signals and reaps children until
// it exits. An error means that it did not start.
func superviseSelf() (code int, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	forwarded := []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT}
	signals := make(chan os.Signal, len(forwarded)) // so that none displaces another
	signal.Notify(signals, forwarded...)
	defer signal.Stop(signals)

	fromChild, toParent, err := os.Pipe()
	if err != nil {
		return 0, err
	}

	// In this session, a terminal would send the child its own copy of each signal.
	pid, err := syscall.ForkExec(self, os.Args, &syscall.ProcAttr{
		Env:   append(os.Environ(), supervisedVariable+"=1"),
		Files: []uintptr{0, 1, 2, supervisorFD: toParent.Fd()},
		Sys:   &syscall.SysProcAttr{Setsid: true},
	})
	_ = toParent.Close() // the child has its own copy
	if err != nil {
		return 0, err
	}
	go func() { // ends with the process
		for sig := range signals {
			_ = syscall.Kill(pid, sig.(syscall.Signal)) // it may have exited
		}
	}()

	for {
		var status syscall.WaitStatus
		switch reaped, err := syscall.Wait4(-1, &status, 0, nil); {
		case err != nil && !errors.Is(err, syscall.EINTR):
			return 1, nil // no child is left
		case reaped != pid:
		case status.Signaled():
			if status.Signal() == syscall.SIGKILL {
				recordKill(fromChild)
			}
			return 128 + int(status.Signal()), nil
		default:
			return status.ExitStatus(), nil
		}
	}
}

// recordKill records whether the killed child ran out of memory, in the directory that it
// has written to the pipe, if any.
func recordKill(fromChild io.Reader) {
	dir, err := io.ReadAll(fromChild)
	if err == nil && len(dir) > 0 {
		err = postmortem.RecordKill(string(dir))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "Warning: cannot record why the scheduler was killed:", err)
	}
}
