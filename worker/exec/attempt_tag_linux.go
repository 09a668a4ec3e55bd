package exec

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/escapement-go/scheduler/internal/disk"
)

// An attemptProcessTag identifies an attempt and its scheduler process, in the form
// machine-namespace.pid.starttime.sequence, such as
// "5f3a9c02-4026531836.4711.1234567.3". It appears in the environment of the
// attempt's processes and in the name of its cgroup.
type attemptProcessTag string

const tagVariable = "ESCAPEMENT_MARK="

// processTag returns the prefix shared by every [attemptProcessTag] of this process.
var processTag = sync.OnceValue(func() attemptProcessTag {
	// Machines may share a temporary directory, and the initial PID namespace has
	// the same number everywhere.
	host, _ := os.Hostname()
	id, _ := os.ReadFile("/etc/machine-id")
	machine := crc32.ChecksumIEEE(append(id, host...))

	namespace, _ := os.Readlink("/proc/self/ns/pid") // pid:[4026531836]
	pid := os.Getpid()
	return attemptProcessTag(fmt.Sprintf("%08x-%s.%d.%s.", machine, strings.Trim(namespace, "pid:[]"), pid, startTime(strconv.Itoa(pid))))
})

var attempts atomic.Uint64

func newAttemptProcessTag() attemptProcessTag {
	return processTag() + attemptProcessTag(strconv.FormatUint(attempts.Add(1), 10))
}

func (m attemptProcessTag) variable() string { return tagVariable + string(m) }

// Indexes of the /proc/pid/stat fields after the command name; see proc(5).
const (
	statState     = 0
	statFlags     = 6
	statStartTime = 19
	statEnvEnd    = 48 // env_end
)

// stat returns the /proc stat fields of a process, or nil if it is gone or a zombie.
func stat(pid string) []string {
	text, _ := os.ReadFile("/proc/" + pid + "/stat")
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:])) // the command name may contain any character
	if len(fields) <= statEnvEnd || fields[statState] == "Z" {
		return nil
	}
	return fields
}

// startTime returns a process's start time, or "" if it does not exist.
func startTime(pid string) string {
	if fields := stat(pid); fields != nil {
		return fields[statStartTime]
	}
	return ""
}

// environPending reports whether a process whose /proc environ file was empty
// should be checked again. The file is temporarily empty during execve.
func environPending(pid string) bool {
	fields := stat(pid)
	if fields == nil {
		return false
	}
	from, to := fields[statEnvEnd-1], fields[statEnvEnd]
	if to != "0" {
		return from != to // execve has finished
	}
	const exiting, kernel = 0x4, 0x200000 // such processes have no environment
	flags, err := strconv.ParseUint(fields[statFlags], 10, 64)
	return err == nil && flags&(exiting|kernel) == 0
}

// orphaned reports whether the scheduler process that started the tagged attempt
// has died. It returns false for a tag from another machine or PID namespace, whose
// processes cannot be checked.
func (m attemptProcessTag) orphaned() bool {
	owner := strings.Split(string(m), ".")
	namespace, _, _ := strings.Cut(string(processTag()), ".")
	if len(owner) != 4 || owner[0] != namespace {
		return false
	}

	start := startTime(owner[1])
	pid, _ := strconv.Atoi(owner[1])
	hidden := start == "" && errors.Is(syscall.Kill(pid, 0), syscall.EPERM) // /proc may hide other users' processes
	return start != owner[2] && !hidden
}

// tagOf returns the [attemptProcessTag] in a process's environment, or "" if none is readable.
func tagOf(pid string) attemptProcessTag {
	environment, err := os.ReadFile("/proc/" + pid + "/environ")
	for wait := (pollBackoff{}); err == nil && len(environment) == 0 && environPending(pid); {
		wait.sleep()
		environment, err = os.ReadFile("/proc/" + pid + "/environ")
	}

	for entry := range bytes.SplitSeq(environment, []byte{0}) {
		if m, ok := bytes.CutPrefix(entry, []byte(tagVariable)); ok {
			return attemptProcessTag(m)
		}
	}
	return ""
}

func taggedPIDs(match func(attemptProcessTag) bool) (pids []string) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		if name := e.Name(); name[0] >= '1' && name[0] <= '9' {
			if m := tagOf(name); m != "" && match(m) {
				pids = append(pids, name)
			}
		}
	}
	return pids
}

func (m attemptProcessTag) processes() []string {
	return taggedPIDs(func(other attemptProcessTag) bool { return other == m })
}

// killTagged kills the processes whose environment has a matching [attemptProcessTag], and
// waits until they exit or ctx is done.
//
// It requires two consecutive empty scans, because a process can fork and exit
// between being listed and being inspected, as daemons do.
func killTagged(ctx context.Context, match func(attemptProcessTag) bool) {
	for wait, emptyScans := (pollBackoff{}), 0; emptyScans < 2 && ctx.Err() == nil; {
		emptyScans++
		if killOnce(match) {
			emptyScans = 0
			wait.sleep()
		}
	}
}

// killOnce scans the machine's processes once and kills each one whose
// [attemptProcessTag] satisfies match. It reports whether it found any.
func killOnce(match func(attemptProcessTag) bool) bool {
	pids := taggedPIDs(match)
	for _, pid := range pids {
		id, _ := strconv.Atoi(pid)
		p, err := os.FindProcess(id) // the pidfd guards against PID reuse
		if err != nil {
			continue
		}
		if m := tagOf(pid); m != "" && match(m) {
			_ = p.Kill() // may have exited
		}
		_ = p.Release()
	}
	return len(pids) > 0
}

// clearOrphanedDirs removes the working directories of crashed schedulers.
func clearOrphanedDirs() {
	for _, path := range disk.Glob(os.TempDir(), ownPrefix+"*") {
		if attemptProcessTag(strings.TrimPrefix(filepath.Base(path), ownPrefix)).orphaned() {
			_ = os.RemoveAll(path) // the next scheduler retries
		}
	}
}

var processSweeper orphanSweeper

// clearProcesses removes the processes, cgroups and directories of crashed
// schedulers on this machine. It fails if ctx is done first.
func clearProcesses(ctx context.Context) error {
	clearOrphanedCgroups(ctx)
	killTagged(ctx, attemptProcessTag.orphaned)
	if ctx.Err() != nil {
		return fmt.Errorf("%w: processes of a crashed scheduler are still running", context.Cause(ctx))
	}
	clearOrphanedDirs()
	return nil
}
