package exec

import (
	"context"
	"os"
	osexec "os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Start returns during execve, while the kernel shows an empty environment.
func TestLongAttemptProcessTag_VisibleDuringExec(t *testing.T) {
	for range 300 {
		own := newAttemptProcessTag()
		cmd := osexec.CommandContext(t.Context(), "sleep", "1000")
		cmd.Env = []string{own.variable()}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		got := tagOf(strconv.Itoa(cmd.Process.Pid))
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if got != own {
			t.Fatalf("got %q, want %q", got, own)
		}
	}
}

// A process blocked on a failed disk survives even SIGKILL.
func TestKillTagged_StopsOnCancel(t *testing.T) {
	own := newAttemptProcessTag()
	cmd := osexec.CommandContext(t.Context(), "sleep", "1000")
	cmd.Env = []string{own.variable()}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	calls := 0
	killTagged(ctx, func(m attemptProcessTag) bool {
		if m != own {
			return false
		}
		if calls++; calls == 5 {
			cancel()
		}
		return calls%2 == 1 // match the scan but not the recheck, so it survives
	})

	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if calls < 5 {
		t.Errorf("match calls = %d, want at least 5", calls)
	}
}

// Machines that share a temporary directory must not delete each other's files.
func TestAttemptProcessTag_OtherMachineIsNotOrphaned(t *testing.T) {
	const dead = ".999999999.1.1"
	machine, namespace, _ := strings.Cut(string(processTag()), "-")
	namespace, _, _ = strings.Cut(namespace, ".")
	if m := attemptProcessTag(machine + "-" + namespace + dead); !m.orphaned() {
		t.Errorf("local tag %s: orphaned = false, want true", m)
	}
	if m := attemptProcessTag("another-" + namespace + dead); m.orphaned() {
		t.Errorf("foreign tag %s: orphaned = true, want false", m)
	}
}

// With hidepid, another user's scheduler must not be mistaken for dead.
func TestAttemptProcessTag_HiddenProcessIsNotOrphaned(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can hide processes")
	}
	namespace, _, _ := strings.Cut(string(processTag()), ".")
	first := attemptProcessTag(namespace) + ".1." + attemptProcessTag(startTime("1")) + ".1"

	orphaned, seen := false, true
	failed := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the modified thread exits with the goroutine
		err := unix.Unshare(unix.CLONE_NEWNS)
		if err == nil {
			err = unix.Setgroups(nil)
		}
		if err == nil {
			err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
		}
		if err == nil {
			err = unix.Mount("proc", "/proc", "proc", 0, "hidepid=2")
		}
		for _, call := range []uintptr{unix.SYS_SETRESGID, unix.SYS_SETRESUID} { // group 0 bypasses hidepid too
			if _, _, errno := unix.RawSyscall(call, 65534, 65534, 65534); err == nil && errno != 0 {
				err = errno
			}
		}
		if err == nil {
			seen, orphaned = startTime("1") != "", first.orphaned()
		}
		failed <- err
	}()
	if err := <-failed; err != nil || seen {
		t.Skipf("cannot hide processes: %v", err)
	}
	if orphaned {
		t.Error("orphaned = true, want false")
	}
}
