package exec

import (
	"context"
	"errors"
	"os"
	osexec "os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/worker"
)

// A processTree is an attempt's program and all its descendants.
//
// A daemon can leave its parent, process group and session, but not its cgroup, so
// each attempt gets a cgroup where possible. Otherwise descendants are found by the
// attemptProcessTag they inherit, and one that clears its environment can escape.
type processTree struct {
	leader int // PID of the program, which leads the process group
	tag    attemptProcessTag
	group  *cgroup // nil if unavailable
}

// execute starts the program and waits for it to exit. It then kills all remaining
// descendants, including daemons, after a grace period for those that are not
// daemons.
func (c *commandRunner) execute(ctx context.Context, cmd *osexec.Cmd) (end terminationCause, err error) {
	if err := processSweeper.clear(ctx, clearProcesses); err != nil {
		return terminationCause{}, err
	}
	t := &processTree{tag: newAttemptProcessTag()}
	if t.group, err = newCgroup(c.sandbox.cgroupParent, t.tag, c.Limits); err != nil {
		return terminationCause{}, err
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
		return terminationCause{}, err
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
	switch {
	case end.stopped:
	case !t.awaitBackground(ctx, c.Grace):
		logger(ctx).Warn("killing background processes that outlived the grace period; their output may be incomplete")
	case t.alive():
		logger(ctx).Warn("killing daemons that the program left running; start long-lived processes through a service manager")
	}
	t.kill(context.WithoutCancel(ctx))
	<-exited

	end.oomKilled = c.Limits.Memory > 0 && t.group.outOfMemory()
	if err := cmd.Wait(); errors.Is(err, osexec.ErrWaitDelay) {
		logger(ctx).Warn("program exited, but one of its child processes escaped cleanup and still holds its output open")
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

// awaitBackground waits up to grace for processes that outlive the program, such
// as the filter in "dump > >(gzip >file)", and reports whether they all exited.
// It ignores daemons, which start their own session and are not expected to exit.
func (t *processTree) awaitBackground(ctx context.Context, grace time.Duration) bool {
	session, _ := unix.Getsid(0) // inherited by the program
	inSession := func(pid int) bool {
		sid, err := unix.Getsid(pid)
		return err != nil || sid == session // if it just exited, scan again for its children
	}

	start := time.Now()
	for wait := (pollBackoff{}); slices.ContainsFunc(t.pids(), inSession); wait.sleep() {
		if chansync.IsClosed(worker.Current(ctx).Lost()) || time.Since(start) >= stopGrace(ctx, grace) {
			return false
		}
	}
	return true
}

// terminate sends SIGTERM to every process and waits until the tree exits,
// grace elapses or the lease is lost.
func (t *processTree) terminate(grace time.Duration, lost <-chan struct{}) {
	if grace == 0 {
		return
	}
	t.signal(syscall.SIGTERM)
	until := time.Now().Add(grace)
	for wait := (pollBackoff{}); t.alive() && time.Now().Before(until); wait.sleep() {
		if chansync.IsClosed(lost) {
			return
		}
	}
}

// signal sends sig once to each process in the tree, even one that left the program's
// process group (timeout(1) and setsid(1) do this). It lists the processes first, so
// that cleanup commands started in response to sig do not receive it.
func (t *processTree) signal(sig syscall.Signal) {
	var detached []*os.Process
	for _, pid := range t.pids() {
		if group, err := syscall.Getpgid(pid); err != nil || group == t.leader {
			continue
		}
		if p, err := os.FindProcess(pid); err == nil {
			detached = append(detached, p)
		}
	}

	// A PID may have been reused before its pidfd was opened, so check again.
	members := t.pids()
	_ = syscall.Kill(-t.leader, sig) // the group exists until the leader is reaped
	for _, p := range detached {
		if _, ok := slices.BinarySearch(members, p.Pid); ok {
			_ = p.Signal(sig) // may have exited
		}
		_ = p.Release()
	}
}

// pids returns the tree's live processes in ascending order.
func (t *processTree) pids() (pids []int) {
	list := t.tag.processes
	if t.group != nil {
		list = t.group.processes
	}
	for _, name := range list() {
		if pid, _ := strconv.Atoi(name); pid > 0 { // 0 if outside this PID namespace
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return slices.Compact(pids)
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
	killTagged(ctx, func(other attemptProcessTag) bool { return other == t.tag })
}

// A pollBackoff is a polling delay that doubles up to 100 ms.
type pollBackoff struct{ d time.Duration }

func (p *pollBackoff) sleep() {
	p.d = min(max(2*p.d, time.Millisecond), 100*time.Millisecond)
	time.Sleep(p.d)
}
