package postmortem

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/internal/memlimit"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/store"
)

const deathVariable = "POSTMORTEM_TEST_DEATH"

var (
	quiet   = slog.New(slog.DiscardHandler)
	testRun = &store.Run{ID: store.RunID{0: 1, 6: 0x70, 8: 0x80}, Spec: &store.Spec{Task: `pay/工资 "x"`, Queue: "q"}}
)

// A death ends a real process, on a goroutine that testRun started.
type death struct {
	die     func(context.Context)
	cause   store.ExitCause
	culprit bool
	summary string
}

var deaths = map[string]death{
	"panic":      {func(context.Context) { panic("a\n\ngoroutine 1 [running]:\nb") }, store.ExitCrash, true, "panic: a (postmortem."},
	"long panic": {func(context.Context) { panic(strings.Repeat("é\xff", 1<<16)) }, store.ExitCrash, true, "recorder_test.go:"},
	"own labels": {panicWithLabels, store.ExitCrash, true, "panic: labeled"},
	"wait group": {func(context.Context) { new(sync.WaitGroup).Go(func() { panic("a") }) }, store.ExitCrash, true, " (postmortem."},
	"recursion":  {overflowStack, store.ExitCrash, true, "stack overflow (postmortem.recurse at"},
	"unlock":     {func(context.Context) { new(sync.Mutex).Unlock() }, store.ExitCrash, true, "sync.(*Mutex).Unlock"},
	"timer":      {func(context.Context) { time.AfterFunc(0, func() { panic("late") }) }, store.ExitCrash, false, "panic: late"},
	"quit":       {signalSelf(syscall.SIGQUIT), store.ExitCrash, false, "SIGQUIT"},
	"watchdog":   {signalSelf(syscall.SIGABRT), store.ExitCrash, false, "SIGABRT"},
	"kill":       {signalSelf(syscall.SIGKILL), 0, false, ""},
	"exit":       {func(context.Context) { os.Exit(3) }, 0, false, ""},
}

func panicWithLabels(ctx context.Context) {
	pprof.Do(ctx, pprof.Labels("customer", "secret]"), func(context.Context) { panic("labeled") })
}

func overflowStack(context.Context) {
	debug.SetMaxStack(1 << 16)
	os.Exit(recurse(1 << 30))
}

func recurse(n int) int {
	if n == 0 {
		return 0
	}
	return recurse(n-1) + 1
}

func signalSelf(sig os.Signal) func(context.Context) {
	return func(context.Context) {
		self, _ := os.FindProcess(os.Getpid())
		_ = self.Signal(sig)
	}
}

func TestMain(m *testing.M) {
	name := os.Getenv(deathVariable)
	if name == "" {
		testmain.Run(m)
	}

	ctx := context.Background()
	stopped, own, other := New("stopped", quiet), New("own", quiet), New("other", quiet)
	stopped.Start(ctx, "c", 1)
	own.Start(ctx, "c", 2)
	stopped.Stop()
	other.Start(ctx, "c", 3)
	go deaths[name].die(own.Label(ctx, testRun, 7))
	time.Sleep(time.Minute)
}

func TestLongRecorder_ReadsRealDeaths(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs signals")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for name, d := range deaths {
		t.Run(name, func(t *testing.T) {
			cmd := exec.Command(self)
			cmd.Dir = t.TempDir()
			cmd.Env = []string{deathVariable + "=" + name}
			output, _ := cmd.CombinedOutput() // it dies
			read := func(dir string) *store.ProcessExit {
				exit, _ := New(filepath.Join(cmd.Dir, dir), quiet).Previous()
				return exit
			}

			got := read("own")
			want := store.ProcessExit{Session: 2, Cause: d.cause, Lived: got.Lived, Summary: got.Summary, Report: got.Report}
			if d.culprit {
				want.Task, want.Queue, want.Run, want.Fence = testRun.Spec.Task, "q", testRun.ID, 7
			}
			if *got != want || !strings.Contains(got.Summary, d.summary) {
				t.Errorf("got %+v\nwant %+v with %q\noutput: %.2000s", *got, want, d.summary, output)
			}
			if d.culprit && !strings.Contains(got.Report, "recorder_test.go:") || strings.Contains(got.Report, "secret") {
				t.Errorf("want a stack without labels, got:\n%s", got.Report)
			}
			if other := read("other"); other.Cause != d.cause || other.Task != "" {
				t.Errorf("another scheduler of the process got %+v, want only the cause", other)
			}
			if stopped := read("stopped"); stopped != nil {
				t.Errorf("a stopped scheduler got %+v, want nil", stopped)
			}
		})
	}
}

func TestRecorder_BoundsLifetime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(t.TempDir(), quiet)
		r.Start(t.Context(), "c", 1)
		defer r.Stop()
		const lived = 5900 * time.Millisecond
		time.Sleep(lived)

		exit, cluster := New(r.dir, quiet).Previous()
		if got := time.Duration(exit.Lived); got < lived || got > lived+2*time.Second || cluster != "c" {
			t.Errorf("got %v in cluster %q, want just over %v in c", got, cluster, lived)
		}
	})
}

func TestRecorder_StopKeepsSuccessorAndRestoresEnvironment(t *testing.T) {
	t.Setenv("GODEBUG", "panicnil=0")
	dir := t.TempDir()
	draining, successor := New(dir, quiet), New(dir, quiet)
	draining.Start(t.Context(), "c", 1)
	successor.Start(t.Context(), "c", 2)
	draining.Stop()
	if exit, _ := draining.Previous(); exit == nil || exit.Session != 2 {
		t.Errorf("got %+v, want the successor's record", exit)
	}

	successor.Stop()
	if files, _ := os.ReadDir(dir); len(files) > 0 || os.Getenv("GODEBUG") != "panicnil=0" {
		t.Errorf("left files %v and GODEBUG=%s", files, os.Getenv("GODEBUG"))
	}
}

func TestRecorder_ReadsOnlyKnownVersions(t *testing.T) {
	for content, readable := range map[string]bool{
		`{"version":1,"recorder":"r","cluster":"c","session":4,"boot_id":"b","uptime":1,"oom":{"cgroup":"g","kills":1},"oom_killed":true}`: true,
		`{"version":2,"session":4}`: false,
		`{"version":1,"sess`:        false,
		"":                          false,
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, StatusFile), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		exit, _ := New(dir, quiet).Previous()
		if readable != (exit != nil) || readable && (exit.Session != 4 || exit.Cause != store.ExitOutOfMemory) {
			t.Errorf("%q: got %+v", content, exit)
		}
	}
}

func TestStatus_ExplainsDeath(t *testing.T) {
	st := &status{BootID: "boot", OOM: memlimit.OOMCount{Cgroup: "g", Kills: 1}}
	for name, c := range map[string]struct {
		output, boot, cgroup string
		kills                uint64
		want                 store.ExitCause
	}{
		"kill":                {"", "boot", "g", 1, 0},
		"no boot ID":          {"", "", "", 0, 0},
		"OOM kill":            {"", "boot", "g", 2, store.ExitOutOfMemory},
		"another cgroup":      {"", "boot", "h", 2, 0},
		"power failure":       {"\x00\x00", "next", "g", 2, store.ExitReboot},
		"panic before reboot": {"panic: x\n", "next", "g", 2, store.ExitCrash},
	} {
		if got := st.explain(c.output, c.boot, memlimit.OOMCount{Cgroup: c.cgroup, Kills: c.kills}); got.Cause != c.want {
			t.Errorf("%s: got cause %d, want %d", name, got.Cause, c.want)
		}
	}
}

const sampleGoroutine = "\n\ngoroutine 7 [running labels:{\"escapement_run\": \"r/t/q\"}]:\n%s(0x1)\n\t/a.go:1 +0x1\ncreated by %s in goroutine 1\n\t/a.go:2\n"

func TestParseCrash_NamesOnlyGoroutinesAtFault(t *testing.T) {
	const cgo = "\nsignal arrived during cgo execution"
	for name, c := range map[string]struct{ message, top, creator, want string }{
		"map":               {"", "internal/runtime/maps.fatal", "main.f", "t"},
		"abort in C":        {"SIGABRT: abort\nPC=0x1 m=0 sigcode=18446744073709551610" + cgo, "runtime.cgocall", "main.f", "t"},
		"signaled in C":     {"SIGABRT: abort\nPC=0x1 m=0 sigcode=0" + cgo, "runtime.cgocall", "main.f", ""},
		"corrupt heap":      {"runtime stack:\nruntime.throw()\n\t/a.go:1\nruntime.badPointer()\n\t/a.go:2", "main.g", "main.f", ""},
		"shared connection": {"panic: x", "main.g", "net/http.(*Transport).dialConn", ""},
		"node's goroutine":  {"panic: x", "main.g", "github.com/escapement-go/scheduler/internal/node.(*Node).TryGo", ""},
	} {
		got := parseCrash(c.message+fmt.Sprintf(sampleGoroutine, c.top, c.creator), "r")
		if got.Cause != store.ExitCrash || got.Task != c.want {
			t.Errorf("%s: got %+v, want a crash of task %q", name, got, c.want)
		}
	}
}

func FuzzParseCrash(f *testing.F) {
	f.Add("panic: x" + sampleGoroutine)
	f.Add("panic: " + strings.Repeat("é\xff", MaxReport))
	f.Fuzz(func(t *testing.T, output string) {
		got := parseCrash(output, "r")
		if len(got.Report) > MaxReport || len(got.Summary) > MaxSummary || !utf8.ValidString(got.Report+got.Summary+got.Task+got.Queue) {
			t.Errorf("cannot be sent to a node: %+v", got)
		}
	})
}

func BenchmarkLabel(b *testing.B) {
	r, ctx := New(b.TempDir(), quiet), b.Context()
	run := &store.Run{Spec: &store.Spec{Task: "email.send", Queue: "default"}}
	for b.Loop() {
		r.Label(ctx, run, 1<<20)
		pprof.SetGoroutineLabels(ctx)
	}
}
