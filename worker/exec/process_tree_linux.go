package exec

import (
	"context"
	"errors"
	osexec "os/exec"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/escapement-go/scheduler/worker"
)

// A processTree is an attempt's program and all its descendants.
//
// A daemon can leave its parent, process group and session, but not its cgroup, so
// each attempt gets a cgroup where possible. Otherwise descendants are found by the
// attemptTag they inherit, and one that clears its environment can escape.
type processTree struct {
	leader int // PID of the program, which leads the process group
	tag    attemptTag
	group  *cgroup // nil if unavailable
}

// execute starts the program and waits for it and its descendants to exit.
func (c *commandRunner) execute(ctx context.Context, cmd *osexec.Cmd) (end termination, err error) {
	if err := processSweeper.clear(ctx, clearProcesses); err != nil {
		return termination{}, err
	}
	t := &processTree{tag: newAttemptTag()}
	if t.group, err = newCgroup(c.sandbox.cgroupParent, t.tag, c.Limits); err != nil {
		return termination{}, err
	}
	defer t.group.remove()

	// Pdeathsig fires when the spawning thread exits, so pin the thread until the
	// program is done.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	cmd.Env = append(cmd.Env, t.tag.variable())
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL, Credential: c.sandbox.credential}
	t.group.attach(cmd.SysProcAttr)
	if err := cmd.Start(); err != nil {
		return termination{}, err
	}
	t.leader = cmd.Process.Pid

	exited := make(chan struct{})
	go func() { // awaited below
		defer close(exited)
		awaitExit(t.leader)
	}()
	select {
	case <-exited:
	case <-ctx.Done():
		if end.stopped = !hasExited(t.leader); end.stopped {
			t.terminate(stopGrace(ctx, c.Grace), worker.Current(ctx).Lost())
		}
	}
	t.kill(context.WithoutCancel(ctx))
	<-exited

	end.oomKilled = c.Limits.Memory > 0 && t.group.outOfMemory()
	if err := cmd.Wait(); errors.Is(err, osexec.ErrWaitDelay) {
		logger(ctx).Warn("a surviving process holds the program's output open; it may have cleared its environment")
	}
	return end, nil
}

// awaitExit waits for a child to exit without reaping it, so its PID is not reused.
func awaitExit(pid int) {
	for {
		err := unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return
		}
	}
}

// hasExited reports whether an unreaped child has exited.
func hasExited(pid int) bool {
	var info unix.Siginfo
	_ = unix.Waitid(unix.P_PID, pid, &info, unix.WEXITED|unix.WNOWAIT|unix.WNOHANG, nil)
	return info.Signo != 0
}

// terminate sends SIGTERM to the process group and waits until the tree exits,
// grace elapses or the lease is lost.
func (t *processTree) terminate(grace time.Duration, lost <-chan struct{}) {
	if grace == 0 {
		return
	}
	_ = syscall.Kill(-t.leader, syscall.SIGTERM) // the group exists until the leader is reaped
	until := time.Now().Add(grace)
	for wait := (pollBackoff{}); t.alive() && time.Now().Before(until); wait.sleep() {
		select {
		case <-lost:
			return
		default:
		}
	}
}

func (t *processTree) alive() bool {
	if t.group != nil {
		return t.group.populated()
	}
	return len(t.tag.processes()) > 0
}

// kill kills every process in the tree and waits for them to exit.
func (t *processTree) kill(ctx context.Context) {
	if t.group != nil {
		t.group.kill(ctx)
		return
	}
	_ = syscall.Kill(-t.leader, syscall.SIGKILL)
	killTagged(ctx, func(other attemptTag) bool { return other == t.tag })
}

// A pollBackoff is a polling delay that doubles up to 100 ms.
type pollBackoff struct{ d time.Duration }

func (p *pollBackoff) sleep() {
	p.d = min(max(2*p.d, time.Millisecond), 100*time.Millisecond)
	time.Sleep(p.d)
}
