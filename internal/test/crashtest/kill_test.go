//go:build unix

package crashtest_test

import (
	"context"
	"encoding/json"
	"flag"
	"math"
	"math/rand/v2"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/crashtest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// make crash runs hundreds of rounds.
var (
	rounds = flag.Int("rounds", harness.EnvInt("ESCAPEMENT_CRASH_ROUNDS", 0), "number of kills; 0 selects a small default")
	seed   = flag.Int("seed", harness.EnvInt("ESCAPEMENT_CRASH_SEED", 0), "seed for the load and kill times; 0 derives it from the clock")
)

func killRounds(t *testing.T) int {
	t.Helper()
	if *rounds > 0 {
		return *rounds
	}
	return thorough.Rounds(t, 4, 8)
}

// A process under load is repeatedly killed at random points, frozen and drained.
func TestLongKill_PreservesAcknowledgedCalls(t *testing.T) {
	t.Parallel()
	randSeed := *seed
	if randSeed == 0 {
		randSeed = int(time.Now().UnixNano() % math.MaxInt32)
	}
	t.Logf("seed %d", randSeed)
	rnd := rand.New(rand.NewPCG(uint64(randSeed), 0))
	work := t.ArtifactDir()
	args := loadArgs{Dir: filepath.Join(work, "data"), EventLog: filepath.Join(work, "events"), Seed: uint64(randSeed)}
	h := &crashtest.History{Limits: map[string]int{narrowQueue: narrowLimit}}
	n := killRounds(t)
	for round := range n {
		args.Generation, args.LowLimits = round+1, round%2 == 1
		runRound(t, rnd, args, h)
		if t.Failed() {
			return
		}
	}
	args.Generation++
	recoverAndCollect(t, args, h)
	h.Events = readEvents(t, args.EventLog)
	report(t, h)
	args.Generation++
	checkCleanRestart(t, args, h)
	t.Logf("%d rounds: %d calls acknowledged, %d runs, %d events", n, len(h.Acks), len(h.Runs), len(h.Events))
}

func report(t *testing.T, h *crashtest.History) {
	t.Helper()
	violations := h.Check()
	for i, b := range violations {
		if i == 50 {
			t.Errorf("… and %d more", len(violations)-i)
			return
		}
		t.Error(b)
	}
}

// runRound runs one process and ends it in a randomly chosen way.
func runRound(t *testing.T, rnd *rand.Rand, args loadArgs, h *crashtest.History) {
	t.Helper()
	p, drained := spawn(t, "load", args), false
	switch rnd.IntN(8) {
	case 0: // killed at any time, including startup
		time.Sleep(time.Duration(rnd.IntN(int(400 * time.Millisecond))))
	case 1: // frozen for longer than the leader lease
		p.awaitLines(1 + rnd.IntN(200))
		p.Signal(syscall.SIGSTOP)
		time.Sleep(time.Second + time.Duration(rnd.IntN(int(2*time.Second))))
		p.Signal(syscall.SIGCONT)
		n, _ := p.lineCount()
		p.awaitLines(n + 1 + rnd.IntN(200))
	case 2: // drained
		p.awaitLines(1 + rnd.IntN(300))
		p.Signal(syscall.SIGTERM)
		drained = true
		if err := p.wait(); err != nil {
			t.Errorf("round %d: drain: %v\n%s", args.Generation, err, p.Log())
		}
	default:
		p.awaitLines(1 + rnd.IntN(1000))
	}
	select {
	case <-p.Done():
		if !drained {
			t.Errorf("round %d: process exited unexpectedly: %v\n%s", args.Generation, p.Err(), p.Log())
		}
	default:
	}
	p.kill()
	p.addCallsTo(h)
}

// addCallsTo adds the calls that an exited load process reported to h.
func (p *process) addCallsTo(h *crashtest.History) {
	p.t.Helper()
	for _, line := range p.lines {
		var a crashtest.SuccessfulAPICall
		if err := json.Unmarshal(line, &a); err != nil {
			p.t.Fatalf("child %s sent %q: %v", p.name, line, err)
		}
		if a.Op == crashtest.OpEnded {
			h.Seen = append(h.Seen, *a.Ended)
		} else {
			h.Acks = append(h.Acks, a)
		}
	}
}

// recoverAndCollect starts the scheduler in this process, waits until every
// schedule has ticked and every run has finished, and records the final state.
func recoverAndCollect(t *testing.T, args loadArgs, h *crashtest.History) {
	t.Helper()
	ctx := apitest.Context(t)
	l := startLoad(ctx, t, args)
	before := make(map[string]int) // tick count by schedule
	for _, sc := range apitest.Collect(t, l.s.Schedules(ctx)) {
		if err := l.s.ResumeSchedule(ctx, sc.ID); err != nil {
			t.Fatal(err)
		}
		before[sc.ID] = len(ticks(ctx, t, l.s, sc.ID))
	}
	for id, n := range before {
		eventually(t, "schedule "+id+" ticks", func(ctx context.Context) bool { return len(ticks(ctx, t, l.s, id)) != n })
	}
	for id := range before {
		if err := l.s.PauseSchedule(ctx, id); err != nil {
			t.Fatal(err)
		}
	}
	awaitIdle(ctx, t, l.s)
	collect(ctx, t, l.s, h)
	shutdown(ctx, t, l)
}

// checkCleanRestart verifies that a restart after a graceful shutdown changes nothing.
func checkCleanRestart(t *testing.T, args loadArgs, h *crashtest.History) {
	t.Helper()
	ctx := apitest.Context(t)
	l := startLoad(ctx, t, args)
	for _, r := range h.Runs {
		h.Seen = append(h.Seen, r)
	}
	runs := len(h.Runs)
	collect(ctx, t, l.s, h)
	if len(h.Runs) != runs {
		t.Errorf("runs after a clean restart = %d, want %d", len(h.Runs), runs)
	}
	report(t, h)
	shutdown(ctx, t, l)
}

func startLoad(ctx context.Context, t *testing.T, args loadArgs) *load {
	t.Helper()
	l, err := newLoad(args, func(any) {})
	if err != nil {
		t.Fatal(err)
	}
	if err := l.s.Start(ctx); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // a failed test may leave handlers blocked
		ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
		cancel()
		_ = l.s.Shutdown(ctx)
	})
	return l
}

func shutdown(ctx context.Context, t *testing.T, l *load) {
	t.Helper()
	if err := l.s.Shutdown(ctx); err != nil {
		t.Error(err)
	}
	l.events.Close()
}

// awaitIdle waits until no run is live.
func awaitIdle(ctx context.Context, t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	for {
		st, err := s.Stats(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if st.Live == 0 {
			return
		}
		if harness.Sleep(ctx, 20*time.Millisecond) != nil {
			for r, err := range s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{
				scheduler.Scheduled, scheduler.Ready, scheduler.Assigned, scheduler.Running,
			}}) {
				if err != nil {
					t.Fatal(err)
				}
				e, err := s.Explain(t.Context(), r.ID)
				t.Logf("run %v is %v: %q, %v", r.ID, r.State, e.Reason, err)
			}
			t.Fatalf("%d runs did not finish", st.Live)
		}
	}
}

// ticks returns a schedule's entire ledger.
func ticks(ctx context.Context, t *testing.T, s *scheduler.Scheduler, id string) []scheduler.Tick {
	t.Helper()
	return apitest.Collect(t, s.Ticks(ctx, id, time.Unix(0, 0), time.Unix(0, math.MaxInt64)))
}

// onWallClock lists the schedules whose ticks follow the wall clock.
var onWallClock = map[string]bool{"second": true, "none": true, "young": true, "paused": true}

// collect records all runs and ledgers, and checks that Get agrees with Runs.
func collect(ctx context.Context, t *testing.T, s *scheduler.Scheduler, h *crashtest.History) {
	t.Helper()
	h.Runs, h.Ledgers = make(map[scheduler.RunID]scheduler.Run), nil
	for _, r := range apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{})) {
		if _, twice := h.Runs[r.ID]; twice {
			t.Errorf("run %v is listed twice", r.ID)
		}
		h.Runs[r.ID] = r
	}
	for _, a := range h.Acks {
		if a.Op != crashtest.OpEnqueue {
			continue
		}
		listed := h.Runs[a.Run]
		if r, err := s.Get(ctx, a.Run); err != nil || r.State != listed.State || r.Fence != listed.Fence {
			t.Errorf("Get(%v) = %v with fence %d, %v; Runs lists it as %v with fence %d",
				a.Run, r.State, r.Fence, err, listed.State, listed.Fence)
		}
	}
	ended := make(map[scheduler.RunID]int)
	for _, e := range apitest.Collect(t, s.Events(ctx, scheduler.EventFilter{})) {
		if e.Kind == "finished" {
			if ended[e.Run]++; ended[e.Run] > 1 {
				t.Errorf("run %v has %d finished events", e.Run, ended[e.Run])
			}
		}
	}
	for _, sc := range apitest.Collect(t, s.Schedules(ctx)) {
		l := crashtest.ScheduleTickHistory{Schedule: sc.ID, Ticks: ticks(ctx, t, s, sc.ID)}
		if onWallClock[sc.ID] {
			l.Created = sc.Created
		}
		trigger := sc.Trigger
		l.Next = func(after time.Time) time.Time {
			next, err := trigger.Next(after, 1)
			if err != nil || len(next) != 1 {
				t.Fatalf("schedule %q: next tick: %v", sc.ID, err)
			}
			return next[0]
		}
		h.Ledgers = append(h.Ledgers, l)
	}
}
