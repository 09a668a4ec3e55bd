//go:build unix

package crashtest_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// scenarioArgs configures a process in a test derived from a bug in another scheduler.
type scenarioArgs struct {
	loadArgs
	Scenario string
	Die      string    // the process kills itself "before" or "after" the handler
	At       time.Time // argument to Times
	MaxAge   time.Duration
}

const shortPeriod = 10 * time.Millisecond // schedule period in scenario 22

func newScenario(a scenarioArgs, report func(any)) (l *load, err error) {
	l = &load{loadArgs: a.loadArgs, report: report, held: make(chan struct{}), release: make(chan struct{})}
	if l.events, err = crashtest.OpenEventLog(a.EventLog, a.Generation); err != nil {
		return nil, err
	}
	opts := []scheduler.Option{scheduler.WithDataDir(a.Dir), scheduler.WithHandler(job, l.handle)}
	add := func(o scheduler.Option) { opts = append(opts, o) }
	switch a.Scenario {
	case "5":
		add(scheduler.WithSchedule("each", scheduler.Every(200*time.Millisecond), tickOf(crashtest.Held, 0)))
	case "9":
		add(scheduler.WithSchedule("each", scheduler.Every(1500*time.Millisecond), tickOf(crashtest.Plain, 0), scheduler.Overlap(scheduler.OverlapAllow)))
	case "9 noon":
		add(scheduler.WithSchedule("each", scheduler.Times(a.At), tickOf(crashtest.Plain, 0),
			scheduler.CatchUp{MaxAge: a.MaxAge}))
	case "22":
		add(scheduler.WithSchedule("each", scheduler.Every(shortPeriod), tickOf(crashtest.Plain, 0), scheduler.Overlap(scheduler.OverlapAllow)))
	}
	if a.Die != "" {
		add(scheduler.WithTracerProvider(killingProvider{when: a.Die}))
	}
	l.s, err = scheduler.New(opts...)
	return l, err
}

// A killingProvider kills the process when an attempt's span starts (before the
// handler's first line) or ends (after the handler returns, before the result is stored).
type killingProvider struct {
	noop.TracerProvider
	when string
}

func (p killingProvider) Tracer(string, ...trace.TracerOption) trace.Tracer {
	return killingTracer{when: p.when}
}

type killingTracer struct {
	noop.Tracer
	when string
}

func (t killingTracer) Start(ctx context.Context, name string, _ ...trace.SpanStartOption) (context.Context, trace.Span) {
	if !strings.HasPrefix(name, "run ") {
		return ctx, noop.Span{}
	}
	if t.when == "before" {
		die()
	}
	return ctx, killingSpan{}
}

type killingSpan struct{ noop.Span }

func (killingSpan) End(...trace.SpanEndOption) { die() }

func die() {
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	select {}
}

// scenarioRole starts a scheduler and executes the parent's commands.
func scenarioRole(c *harness.ParentProcessConn) error {
	var a scenarioArgs
	if err := c.Parse(&a); err != nil {
		return err
	}
	l, err := newScenario(a, c.Report)
	if err != nil {
		return err
	}
	ctx := context.Background()
	if err := l.s.Start(ctx); err != nil {
		return err
	}
	c.Report("started")
	go func() {
		<-l.held
		c.Report("held")
	}()
	for command := ""; c.Receive(&command); {
		switch verb, arg, _ := strings.Cut(command, " "); verb {
		case "enqueue":
			id := scheduler.NewRunID()
			c.Report(id) // report first: the run may kill the process before the call returns
			if _, err := l.s.Enqueue(ctx, job.With(crashtest.HandlerInput{Kind: crashtest.HandlerBehavior(arg)}, scheduler.WithID(id))); err != nil {
				return err
			}
		case "pause":
			c.Report(fmt.Sprint(l.s.PauseSchedule(ctx, arg)))
		case "resume":
			c.Report(fmt.Sprint(l.s.ResumeSchedule(ctx, arg)))
		case "stop":
			return l.s.Shutdown(ctx)
		}
	}
	return nil
}

// newScenarioArgs returns the arguments for a scenario's first process.
func newScenarioArgs(t *testing.T, row string) scenarioArgs {
	t.Helper()
	return scenarioArgs{Scenario: row, loadArgs: newLoadArgs(t.TempDir())}
}

func (a scenarioArgs) next() scenarioArgs {
	a.Generation++
	a.Die = ""
	return a
}

// spawnScenario starts a child and waits until its scheduler is running.
func spawnScenario(t *testing.T, a scenarioArgs) *process {
	t.Helper()
	p := spawn(t, "scenario", a)
	p.expect("started")
	return p
}

func (p *process) expect(want string) {
	p.t.Helper()
	var got string
	if p.mustReceive(&got); got != want {
		p.t.Fatalf("child %s: got %q, want %q", p.name, got, want)
	}
}

// startInProcess runs the scenario in this process, without holding handlers.
func startInProcess(t *testing.T, a scenarioArgs) *load {
	t.Helper()
	l, err := newScenario(a, func(any) {})
	if err != nil {
		t.Fatal(err)
	}
	close(l.release)
	if err := l.s.Start(apitest.Context(t)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		l.s.Shutdown(context.WithoutCancel(t.Context()))
		l.events.Close()
	})
	return l
}

// eventually waits until a condition holds.
func eventually(t *testing.T, what string, ok func(ctx context.Context) bool) {
	t.Helper()
	ctx := apitest.Context(t)
	for !ok(ctx) {
		if harness.Sleep(ctx, 10*time.Millisecond) != nil {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func countStarts(t *testing.T, a scenarioArgs, id scheduler.RunID) (n int) {
	t.Helper()
	for _, f := range readEvents(t, a.EventLog) {
		if f.Run == id && f.Kind == crashtest.Started {
			n++
		}
	}
	return n
}

// Variant C: all nodes are killed.
func TestFieldBug05_StuckRunning(t *testing.T) {
	t.Parallel()
	a := newScenarioArgs(t, "5")
	p := spawnScenario(t, a)
	p.expect("held")
	p.kill()
	l := startInProcess(t, a.next())
	ctx := apitest.Context(t)
	all := ticks(ctx, t, l.s, "each")
	first := slices.IndexFunc(all, func(tick scheduler.Tick) bool { return tick.Outcome == scheduler.TickRan }) // earlier ticks may be merged into it
	r, err := l.s.Await(ctx, all[first].Run)
	if err != nil || r.State != scheduler.Succeeded || r.Crashes != 1 || r.Attempt != 2 {
		t.Errorf("run on the killed node: got %v on attempt %d after %d crashes, %v, want %v on attempt 2 after 1 crash",
			r.State, r.Attempt, r.Crashes, err, scheduler.Succeeded)
	}
	eventually(t, "a later tick runs", func(ctx context.Context) bool {
		n := 0
		for _, tick := range ticks(ctx, t, l.s, "each") {
			if tick.Outcome == scheduler.TickRan {
				n++
			}
		}
		return n > 1
	})
}

func TestLongFieldBug10_WorkerKilledWhileHoldingLease(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, die string
		kind      crashtest.HandlerBehavior
		starts    int // total handler starts
	}{
		{"in_the_middle", "", crashtest.Held, 2},
		{"before_the_first_line", "before", crashtest.Plain, 1},
		{"before_the_result_is_stored", "after", crashtest.Plain, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			a := newScenarioArgs(t, "10")
			a.Die = c.die
			p := spawnScenario(t, a)
			p.send("enqueue " + string(c.kind))
			var id scheduler.RunID
			p.mustReceive(&id)
			if c.die == "" {
				p.expect("held")
				p.kill()
			} else if err := p.wait(); err == nil {
				t.Fatal("the process did not kill itself")
			}
			l := startInProcess(t, a.next())
			r, err := l.s.Await(apitest.Context(t), id)
			if err != nil || r.State != scheduler.Succeeded || r.Attempt != 2 || r.Crashes != 1 {
				t.Errorf("run: got %v on attempt %d after %d crashes, %v, want %v on attempt 2 after 1 crash",
					r.State, r.Attempt, r.Crashes, err, scheduler.Succeeded)
			}
			if got := countStarts(t, a, id); got != c.starts {
				t.Errorf("handler starts = %d, want %d", got, c.starts)
			}
			want := string(mustJSON(crashtest.RunResult{Fence: r.Fence}))
			if string(r.Result) != want {
				t.Errorf("result: got %s, want %s", r.Result, want)
			}
		})
	}
}

// A weekly schedule with daily restarts, scaled to a week of 1.5 seconds.
func TestLongFieldBug09_LostOnRestart(t *testing.T) {
	t.Parallel()
	a := newScenarioArgs(t, "9")
	for n := 0; ; n++ {
		p := spawnScenario(t, a)
		time.Sleep(200 * time.Millisecond)
		if n%2 == 0 {
			p.kill()
		} else {
			p.send("stop")
			if err := p.wait(); err != nil {
				t.Errorf("drain: %v\n%s", err, p.Log())
			}
		}
		a = a.next()
		ran := make(map[scheduler.RunID]bool)
		for _, f := range readEvents(t, a.EventLog) {
			if f.Kind == crashtest.Ended {
				ran[f.Run] = true
			}
		}
		if len(ran) >= 3 {
			break
		}
		if n > 300 {
			t.Fatal("schedule never fired")
		}
	}
	l := startInProcess(t, a)
	ctx := apitest.Context(t)
	checkLedger(ctx, t, l)
	all := ticks(ctx, t, l.s, "each")
	checkCaughtUp(t, all) // on a slow machine, several ticks are due after a restart
	for _, tick := range all {
		if tick.Outcome != scheduler.TickRan {
			continue
		}
		if r, err := l.s.Await(ctx, tick.Run); err != nil || r.State != scheduler.Succeeded {
			t.Errorf("run of %v: got %v, %v, want %v", tick.Nominal, r.State, err, scheduler.Succeeded)
		}
	}
}

// checkCaughtUp verifies that each tick ran, was paused, or was merged into a later
// tick that ran.
func checkCaughtUp(t *testing.T, all []scheduler.Tick) {
	t.Helper()
	awaitingRun := false
	for _, tick := range all {
		switch tick.Outcome {
		case scheduler.TickMerged:
			awaitingRun = true
		case scheduler.TickRan:
			awaitingRun = false
		case scheduler.TickPaused:
		default:
			t.Errorf("tick %v: got %v, want it to run, or to be merged or paused", tick.Nominal, tick.Outcome)
		}
	}
	if awaitingRun {
		t.Error("ticks were merged, but no later tick ran")
	}
}

// checkLedger verifies that each tick has exactly one outcome.
func checkLedger(ctx context.Context, t *testing.T, l *load) {
	t.Helper()
	h := new(crashtest.History)
	collect(ctx, t, l.s, h)
	maps.DeleteFunc(h.Runs, func(_ scheduler.RunID, r scheduler.Run) bool { return !r.State.Final() })
	for _, b := range h.Check() {
		if strings.Contains(b, "schedule") && !strings.Contains(b, "is lost") {
			t.Error(b)
		}
	}
}

// The cluster is down at the only time a job is scheduled for.
func TestFieldBug09_DownAtNoon(t *testing.T) {
	t.Parallel()
	for name, maxAge := range map[string]time.Duration{"runs_late": 0, "is_recorded_as_missed": time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// Ticks are decided slightly in advance, so the process must be gone
			// well before. On a slow machine, retry with a later time.
			var a scenarioArgs
			for wait := 3 * time.Second; time.Until(a.At) < time.Second; wait *= 2 {
				a = newScenarioArgs(t, "9 noon")
				a.At, a.MaxAge = time.Now().Add(wait).Truncate(time.Millisecond), maxAge
				spawnScenario(t, a).kill()
			}
			time.Sleep(time.Until(a.At) + 100*time.Millisecond)
			l := startInProcess(t, a.next())
			var all []scheduler.Tick
			eventually(t, "the tick is decided", func(ctx context.Context) bool {
				all = ticks(ctx, t, l.s, "each")
				return len(all) > 0
			})
			if len(all) != 1 || !all[0].Nominal.Equal(a.At) {
				t.Fatalf("ledger: got %+v, want one tick at %v", all, a.At)
			}
			if maxAge > 0 {
				if all[0].Outcome != scheduler.TickMissed || all[0].Reason == "" {
					t.Errorf("tick: got %v because of %q, want %v and a reason", all[0].Outcome, all[0].Reason, scheduler.TickMissed)
				}
				return
			}
			r, err := l.s.Await(apitest.Context(t), all[0].Run)
			if err != nil || r.State != scheduler.Succeeded || !r.Nominal.Equal(a.At) {
				t.Errorf("run: got %v of %v, %v, want %v of %v", r.State, r.Nominal, err, scheduler.Succeeded, a.At)
			}
			if got := countStarts(t, a, r.ID); got != 1 {
				t.Errorf("handler starts = %d, want 1", got)
			}
		})
	}
}

// Over a hundred ticks are missed during a pause, and again during an outage.
func TestLongFieldBug22_PauseAndResume(t *testing.T) {
	t.Parallel()
	a := newScenarioArgs(t, "22")
	p := spawnScenario(t, a)
	const gap = 150 * shortPeriod
	p.send("pause each")
	p.expect("<nil>")
	time.Sleep(gap)
	p.send("resume each")
	p.expect("<nil>")
	eventually(t, "the schedule runs after resuming", func(context.Context) bool { return len(readEvents(t, a.EventLog)) > 20 })
	p.kill()
	time.Sleep(gap)
	before := len(readEvents(t, a.EventLog))
	l := startInProcess(t, a.next())
	eventually(t, "the schedule runs after the outage", func(context.Context) bool { return len(readEvents(t, a.EventLog)) > before+20 })
	ctx := apitest.Context(t)
	if err := l.s.PauseSchedule(ctx, "each"); err != nil {
		t.Fatal(err)
	}
	awaitIdle(ctx, t, l.s)
	checkLedger(ctx, t, l)
	count := make(map[scheduler.TickOutcome]int)
	all := ticks(ctx, t, l.s, "each")
	checkCaughtUp(t, all)
	for _, tick := range all {
		count[tick.Outcome]++
	}
	if count[scheduler.TickPaused] < 100 || count[scheduler.TickMerged] < 100 {
		t.Errorf("outcomes: got %v, want at least 100 paused and 100 merged", count)
	}
}

// poisonArgs configures a job that crashes its process.
type poisonArgs struct {
	loadArgs
	Attempts uint32
	Slots    int
}

const healthyRuns = 10

var poison = scheduler.NewJob[string]("poison")

// poisonRole enqueues a poison run among healthy ones on its first start. It exits
// when all runs have finished.
func poisonRole(c *harness.ParentProcessConn) error {
	var a poisonArgs
	if err := c.Parse(&a); err != nil {
		return err
	}
	w, err := crashtest.OpenEventLog(a.EventLog, a.Generation)
	if err != nil {
		return err
	}
	s, err := scheduler.New(
		scheduler.WithDataDir(a.Dir),
		scheduler.WithConcurrency(a.Slots),
		scheduler.WithHandler(apitest.Echo, apitest.Echoes),
		scheduler.WithFunc(poison, func(ctx context.Context, _ string) error {
			w.Add(ctx, crashtest.HandlerEvent{Kind: crashtest.Started})
			os.Exit(3)
			return nil
		}),
	)
	if err != nil {
		return err
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		return err
	}
	if a.Generation == 1 {
		retry := scheduler.Retry(scheduler.Backoff{Initial: shortPeriod, Max: shortPeriod, Attempts: a.Attempts})
		var calls []scheduler.Call
		for n := range healthyRuns + 1 {
			if n == healthyRuns/2 {
				calls = append(calls, poison.With("", retry))
			} else {
				// With one slot, no healthy run executes alongside the poison run,
				// so all must survive regardless of their attempt limit or when
				// they were assigned.
				opts := []scheduler.RunOption{retry}
				if a.Slots > 1 {
					opts = []scheduler.RunOption{scheduler.In(shortPeriod)}
				}
				calls = append(calls, apitest.Echo.With("well", opts...))
			}
		}
		if _, err := s.EnqueueMany(ctx, calls); err != nil {
			return err
		}
	}
	for {
		st, err := s.Stats(ctx)
		if err != nil {
			return err
		}
		if st.Live == 0 {
			return s.Shutdown(ctx)
		}
		_ = harness.Sleep(ctx, time.Millisecond)
	}
}

func TestLongFieldBug16_PoisonJob(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		attempts uint32
		slots    int
	}{{1, 4}, {3, 4}, {1, 1}, {3, 1}} {
		t.Run(fmt.Sprintf("attempts_%d_slots_%d", c.attempts, c.slots), func(t *testing.T) {
			t.Parallel()
			a := poisonArgs{Attempts: c.attempts, Slots: c.slots, loadArgs: newLoadArgs(t.TempDir())}
			for ; ; a.Generation++ {
				p := spawn(t, "poison", a)
				err := p.wait()
				if err == nil {
					break
				}
				if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 3 {
					t.Fatalf("process %d: got %v, want the poison run's exit code 3\n%s", a.Generation, err, p.Log())
				}
				if a.Generation > 20 {
					t.Fatal("poison run is retried indefinitely")
				}
			}
			starts, most := len(readEvents(t, a.EventLog)), int(c.attempts)
			if c.attempts > 1 {
				most += 2 // a crash is not charged while other leased runs may be its cause
			}
			if starts < int(c.attempts) || starts > most {
				t.Errorf("poison run starts = %d, want %d to %d", starts, c.attempts, most)
			}
			s := startEcho(t, a.Dir)
			ctx := apitest.Context(t)
			healthy := 0
			for _, r := range apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{})) {
				switch {
				case r.Task == apitest.Echo.Name() && r.State == scheduler.Succeeded:
					healthy++
				case r.Task == poison.Name():
					_, err := poison.Future(s, r.ID).Wait(ctx)
					if r.State != scheduler.Failed || !errors.Is(err, scheduler.ErrWorkerLost) || r.Crashes != starts {
						t.Errorf("poison run: got %v after %d crashes, %v, want %v and %v", r.State, r.Crashes, err, scheduler.Failed, scheduler.ErrWorkerLost)
					}
				}
			}
			if healthy != healthyRuns {
				t.Errorf("healthy runs that succeeded: got %d, want %d", healthy, healthyRuns)
			}
		})
	}
}
