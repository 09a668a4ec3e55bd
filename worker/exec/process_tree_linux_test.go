package exec_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/exec"
)

// spawnDaemons starts processes that detach in various ways, ignore SIGTERM and
// never exit. They inherit FAMILY in their environment.
const spawnDaemons = `
	trap '' TERM
	sleep 1000 &
	setsid sh -c 'trap "" TERM; setsid sh -c "trap \"\" TERM; while :; do sleep 1000; done" & while :; do sleep 1000; done' &
	(setsid sh -c 'sleep 1000 & sleep 1000' &) &
	(nohup setsid sh -c 'echo ready; exec sleep 1000' 2>&1 &)
	`

// countProcesses counts the processes with the given environment entry.
func countProcesses(t *testing.T, variable string) int {
	t.Helper()
	return len(processes(t, variable))
}

func processes(t *testing.T, variable string) (pids []int) {
	t.Helper()
	environments, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil || len(environments) == 0 {
		t.Fatalf("cannot list processes: %v", err)
	}
	for _, path := range environments {
		if text, err := os.ReadFile(path); err == nil && bytes.Contains(text, []byte(variable+"\x00")) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			pids = append(pids, pid)
		}
	}
	return pids
}

// awaitDaemons waits until spawnDaemons has started all its processes.
func awaitDaemons(t *testing.T, variable string) {
	t.Helper()
	for countProcesses(t, variable) < 8 {
		time.Sleep(time.Millisecond)
	}
}

// forEachTracking runs f with each way of tracking descendants.
func forEachTracking(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	t.Run("by cgroup", func(t *testing.T) {
		if !exec.HasCgroups() {
			t.Skip("cgroups unavailable")
		}
		f(t)
	})
	t.Run("by environment", func(t *testing.T) {
		t.Cleanup(exec.WithoutCgroups())
		f(t)
	})
}

func TestLongCommand_LeavesNoProcess(t *testing.T) {
	const forever = "while :; do sleep 1000; done"
	forEachTracking(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			script string
			grace  time.Duration
			opts   []scheduler.RunOption
		}{
			"success":                          {script: spawnDaemons + `while [ ! -e "$GO" ]; do sleep 0.01; done`},
			"cancel":                           {script: spawnDaemons + forever, grace: time.Millisecond},
			"only the leader exits on SIGTERM": {script: spawnDaemons + "trap 'exit 0' TERM; while :; do sleep 0.01; done", grace: 100 * time.Millisecond},
			"timeout":                          {script: spawnDaemons + forever, grace: time.Millisecond, opts: []scheduler.RunOption{scheduler.Timeout(500 * time.Millisecond)}},
		} {
			t.Run(name, func(t *testing.T) {
				succeeds, timed := c.grace == 0, len(c.opts) > 0
				own := scheduler.NewRunID().String()
				task := exec.Command("t", append(c.opts, scheduler.Retry(scheduler.Backoff{Attempts: 1}))...)
				p := sh(c.script)
				p.Grace = max(c.grace, time.Millisecond)
				p.Env = map[string]string{"FAMILY": own, "GO": filepath.Join(t.TempDir(), "go")}
				s, lines := start(t, exec.WithCommand(task, p))

				future := apitest.Enqueue(t, s, task, exec.Args{})
				if !timed { // the timeout may fire before the daemons start
					<-lines // ready
					awaitDaemons(t, "FAMILY="+own)
				}
				var err error
				if succeeds {
					err = os.WriteFile(p.Env["GO"], nil, 0o600)
				} else if !timed {
					err = future.Cancel(t.Context())
				}
				if err != nil {
					t.Fatal(err)
				}
				if _, err = future.Wait(t.Context()); (err == nil) != succeeds {
					t.Errorf("got %v", err)
				}

				// A canceled run finishes before its handler returns; Shutdown
				// waits for both.
				apitest.Shutdown(t, s)
				if n := countProcesses(t, "FAMILY="+own); n > 0 {
					t.Errorf("%d processes are left", n)
				}
			})
		}
	})
}

func TestLongCommand_GraceCoversDescendants(t *testing.T) {
	forEachTracking(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "saved")
		task := exec.Command("t")
		// The shell exits immediately while its child is still working.
		p := sh(`sh -c 'trap "sleep 0.3; echo all > $FILE; exit" TERM; echo ready; while :; do sleep 0.01; done' & wait`)
		p.Env, p.Grace = map[string]string{"FILE": file}, time.Hour
		s, lines := start(t, exec.WithCommand(task, p))
		future := apitest.Enqueue(t, s, task, exec.Args{})
		<-lines
		cancelRun(t, future)
		apitest.Shutdown(t, s)
		if saved, err := os.ReadFile(file); string(saved) != "all\n" {
			t.Errorf("got %q and %v", saved, err)
		}
	})
}

func TestCommand_CancelSignalsOtherProcessGroups(t *testing.T) {
	forEachTracking(t, func(t *testing.T) {
		for _, wrapper := range []string{"timeout 1000", "setsid"} {
			t.Run(wrapper, func(t *testing.T) {
				task := exec.Command("t")
				p := sh(wrapper + ` sh -c 'trap ": > signaled; exit" TERM; echo ready; while :; do sleep 0.01; done'; true`)
				p.Dir = t.TempDir()
				s, lines := start(t, exec.WithCommand(task, p))
				future := apitest.Enqueue(t, s, task, exec.Args{})
				<-lines
				cancelRun(t, future)
				apitest.Shutdown(t, s)
				if _, err := os.Stat(filepath.Join(p.Dir, "signaled")); err != nil {
					t.Errorf("descendant did not receive SIGTERM: %v", err)
				}
			})
		}
	})
}

func TestLongCommand_AwaitsBackgroundProcesses(t *testing.T) {
	const afterExit = `until grep -q ') Z ' /proc/$$/stat; do sleep 0.01; done; sleep 0.05; `
	forEachTracking(t, func(t *testing.T) {
		for name, c := range map[string]struct{ script, output, result string }{
			"trailing output":       {script: `(` + afterExit + `echo late) &`, output: "late\n"},
			"redirected output":     {script: `(` + afterExit + `echo 1) > "$ESCAPEMENT_RESULT" 2>&1 &`, result: "1"},
			"daemon is not awaited": {script: `setsid sleep 1000 &`},
		} {
			t.Run(name, func(t *testing.T) {
				task, p := exec.Command("t", retryOnce), sh(c.script)
				p.Grace = time.Hour
				s, _ := start(t, exec.WithCommand(task, p))
				_, exit, err := runTask(t, s, task, exec.Args{})
				if err != nil || exit.Output != c.output || string(exit.Result) != c.result {
					t.Errorf("got %q, %q, %v; want %q, %q", exit.Output, exit.Result, err, c.output, c.result)
				}
			})
		}
	})
}

func TestCommand_ExitZeroAfterCancelFails(t *testing.T) {
	task := exec.Command("t")
	var failed error
	s, lines := start(t, exec.WithCommand(task, sh(`trap 'exit 0' TERM; echo ready; while :; do sleep 0.01; done`)),
		scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
			failed = next(ctx)
			return failed
		}))
	future := apitest.Enqueue(t, s, task, exec.Args{})
	<-lines
	cancelRun(t, future)
	apitest.Shutdown(t, s)
	if failed == nil {
		t.Fatal("attempt succeeded, want an error")
	}
	contains(t, "error", failed.Error(), "run canceled: stopped with exit code 0")
}

// An afterExitContext is canceled just after the program exits.
type afterExitContext struct {
	context.Context
	pid string // path of the PID file
}

func (l afterExitContext) ended() bool {
	text, _ := os.ReadFile(l.pid)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	return err == nil && zombie(pid)
}

func (l afterExitContext) Err() error {
	if l.ended() {
		return context.Canceled
	}
	return nil
}

func (l afterExitContext) Done() <-chan struct{} {
	for !l.ended() {
		time.Sleep(time.Millisecond)
	}
	done := make(chan struct{})
	close(done)
	return done
}

// A cancellation just after the exit must not discard finished work.
func TestCommand_ExitBeforeCancelSucceeds(t *testing.T) {
	for range 10 {
		pid := filepath.Join(t.TempDir(), "pid")
		task := exec.Command("t", retryOnce)
		p := sh(`echo $$ > "$FILE"`)
		p.Env = map[string]string{"FILE": pid}
		s, _ := start(t, exec.WithCommand(task, p), scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
			return next(afterExitContext{ctx, pid})
		}))
		if run, _, err := runTask(t, s, task, exec.Args{}); err != nil || run.Attempt != 1 {
			t.Fatalf("after %d attempts: %v", run.Attempt, err)
		}
	}
}

// A daemon's parent may fork and exit in the middle of a scan.
func TestLongCommand_LeavesNoDaemon(t *testing.T) {
	t.Cleanup(exec.WithoutCgroups())
	own := scheduler.NewRunID().String()
	task := exec.Command("t")
	p := sh(`setsid sh -c "sleep 1000 &" & sleep $ESCAPEMENT_PARAM_TIME`)
	p.Env, p.Params = map[string]string{"FAMILY": own}, exec.Params{"time": exec.Word}
	s, _ := start(t, exec.WithCommand(task, p))
	for i := range 50 {
		if _, _, err := runTask(t, s, task, args("time", fmt.Sprintf("0.%04d", i%50))); err != nil {
			t.Fatal(err)
		}
	}
	if n := countProcesses(t, "FAMILY="+own); n > 0 {
		t.Errorf("%d processes are left", n)
	}
}

// dirVariable passes the directory to the scheduler subprocess.
const dirVariable = "ESCAPEMENT_TEST_WORKER"

func init() {
	child = func() (bool, error) {
		dir := os.Getenv(dirVariable)
		if dir == "" {
			return false, nil
		}
		return true, runChild(dir)
	}
}

// runChild runs a scheduler with one run whose first attempt hangs.
func runChild(dir string) error {
	exec.OnMachine(dir) // keep other tests from sweeping these orphans
	if os.Getenv("WITHOUT_CGROUPS") != "" {
		exec.WithoutCgroups()
	}
	task := exec.Command("t")
	p := sh(`[ -e "$DIR/tried" ] && exit 0; touch "$DIR/tried"; ` + spawnDaemons + ` echo $$ > "$DIR/pid"; while :; do sleep 1000; done`)
	p.Env = map[string]string{"DIR": dir}
	s, err := scheduler.New(exec.WithCommand(task, p), scheduler.WithDataDir(filepath.Join(dir, "data")), scheduler.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return err
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		return err
	}
	future, err := task.Enqueue(ctx, s, exec.Args{}, scheduler.Unique("one"))
	if held, ok := errors.AsType[*scheduler.UniqueError](err); ok {
		future, err = task.Future(s, held.Holder), nil
	}
	if err != nil {
		return err
	}
	if _, err := future.Wait(ctx); err != nil {
		return err
	}
	return s.Shutdown(ctx)
}

func TestLongCommand_SweepsOrphansAfterCrash(t *testing.T) {
	forEachTracking(t, func(t *testing.T) {
		dir := t.TempDir()
		worker := func() *osexec.Cmd {
			c := osexec.CommandContext(t.Context(), os.Args[0])
			c.Env = append(os.Environ(), dirVariable+"="+dir, "TMPDIR="+dir)
			if !exec.HasCgroups() {
				c.Env = append(c.Env, "WITHOUT_CGROUPS=1")
			}
			c.Stderr = os.Stderr
			return c
		}

		first := worker()
		if err := first.Start(); err != nil {
			t.Fatal(err)
		}
		var pid int
		for pid == 0 {
			text, _ := os.ReadFile(filepath.Join(dir, "pid"))
			pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
			time.Sleep(time.Millisecond)
		}
		if err := first.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = first.Wait()
		t.Cleanup(func() {
			for _, pid := range processes(t, "DIR="+dir) {
				_ = syscall.Kill(pid, syscall.SIGKILL) // no other scheduler sweeps them
			}
		})
		// Pdeathsig kills the program itself.
		for syscall.Kill(pid, 0) == nil && !zombie(pid) {
			time.Sleep(time.Millisecond)
		}

		if n := countProcesses(t, "DIR="+dir); n == 0 {
			t.Fatal("setup left no orphans")
		}
		if err := worker().Run(); err != nil {
			t.Fatal(err)
		}
		if n := countProcesses(t, "DIR="+dir); n > 0 {
			t.Errorf("%d processes are left", n)
		}
		if left, err := filepath.Glob(dir + "/escapement-*"); len(left) > 0 || err != nil {
			t.Errorf("remaining directories = %v, %v; want none", left, err)
		}
	})
}

func zombie(pid int) bool {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	return bytes.Contains(stat, []byte(") Z "))
}

func TestCommand_RecoversFromFullDisk(t *testing.T) {
	disk := filepath.Join(t.TempDir(), "disk")
	if err := os.Mkdir(disk, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=64k,nr_inodes=4"); err != nil {
		t.Skipf("a file system cannot be mounted: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(disk, syscall.MNT_DETACH) })
	t.Setenv("TMPDIR", disk)

	full := exec.Command("full", retryOnce)
	small := exec.Command("small", retryOnce)
	s, _ := start(t,
		exec.WithCommand(full, sh(`head -c 100000 /dev/zero > "$ESCAPEMENT_RESULT"`)),
		exec.WithCommand(small, sh(`echo '"fits"' > "$ESCAPEMENT_RESULT"`)))
	run, _, _ := runTask(t, s, full, exec.Args{})
	contains(t, "error", run.Error, "exit code 1", "No space left on device")

	// Exhaust the inodes. The last run succeeds only if earlier files were removed.
	var inodes []string
	for {
		dir := filepath.Join(disk, strconv.Itoa(len(inodes)))
		if err := os.Mkdir(dir, 0o700); err != nil {
			break
		}
		inodes = append(inodes, dir)
	}
	run, _, _ = runTask(t, s, small, exec.Args{})
	contains(t, "error", run.Error, "no space left on device")

	for _, dir := range inodes {
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
	}
	_, exit, err := runTask(t, s, small, exec.Args{})
	if err != nil || !bytes.Equal(exit.Result, json.RawMessage(`"fits"`)) {
		t.Errorf("got %s and %v", exit.Result, err)
	}
}

func TestCommand_EnforcesLimits(t *testing.T) {
	limits := exec.Limits{Memory: 32 << 20, Processes: 8, CPU: 0.5}
	allocate := sh(`head -c 100000000 /dev/zero | tail -c 99999999 | wc -c`)
	allocate.Limits = limits
	fork := sh(`for i in 1 2 3 4 5 6 7 8 9; do sleep 1000 & done; echo all`)
	fork.Limits, fork.Grace = limits, time.Millisecond
	memory, processes := exec.Command("memory", retryOnce), exec.Command("processes", retryOnce)
	if _, err := scheduler.New(exec.WithCommand(memory, allocate)); err != nil {
		contains(t, "error", err.Error(), "Delegate=yes")
		t.Skip(err)
	}

	s, _ := start(t, exec.WithCommand(memory, allocate), exec.WithCommand(processes, fork))
	run, _, _ := runTask(t, s, memory, exec.Args{})
	contains(t, "error", run.Error, "memory limit of 32 MiB exceeded")
	_, exit, err := runTask(t, s, processes, exec.Args{})
	if err == nil {
		t.Errorf("exit = %+v, want a failure at the process limit", exit)
	}
}

func TestCommand_RunsAsUser(t *testing.T) {
	if os.Geteuid() != 0 {
		_, err := scheduler.New(exec.WithCommand(exec.Command("t"), exec.Program{Path: "id", User: "0"}))
		contains(t, "error", fmt.Sprint(err), "only root can")
		return
	}
	_, err := scheduler.New(exec.WithCommand(exec.Command("t"), exec.Program{Path: "id"}))
	contains(t, "error", fmt.Sprint(err), "set Program.User")

	task := exec.Command("t")
	p := sh(`id -u; id -G; echo 1 > "$ESCAPEMENT_RESULT"; ` + spawnDaemons)
	p.User, p.Grace = "65534:65533", time.Millisecond
	s, _ := start(t, exec.WithCommand(task, p))
	_, exit, err := runTask(t, s, task, exec.Args{})
	if !strings.HasPrefix(exit.Output, "65534\n65533\n") || string(exit.Result) != "1" || err != nil {
		t.Errorf("got %+v, %v", exit, err)
	}
}

func TestCommand_LogsThatItKillsDaemons(t *testing.T) {
	forEachTracking(t, func(t *testing.T) {
		task := exec.Command("t")
		s, _ := start(t, exec.WithCommand(task, sh(`setsid sh -c 'touch ready; exec sleep 1000' & while [ ! -e ready ]; do sleep 0.01; done`)))
		run, _, err := runTask(t, s, task, exec.Args{})
		apitest.NoError(t, err)

		for line, err := range s.Logs(t.Context(), run.ID, scheduler.LogFilter{Follow: true}) {
			if apitest.NoError(t, err); strings.Contains(line.Text, "killing daemons") {
				return
			}
		}
		t.Error("the run log does not mention the daemon")
	})
}
