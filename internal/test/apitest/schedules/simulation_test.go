package schedules_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// simulation exercises schedules with weeks of seeded outages, redeclarations, full
// queues, and handlers that fail or hang. It logs each step.
type simulation struct {
	t   *testing.T
	rnd *rand.Rand
	dir string
	s   *scheduler.Scheduler

	releases uint64
	declared map[string]*schedulePlan // by schedule ID, from the latest release
	spans    map[string][]planSpan    // history of active plans

	settled chan struct{} // once closed, every run succeeds immediately
	mu      sync.Mutex    // guards the fields below
	missed  map[string][]scheduler.Tick
	periods map[scheduler.RunID]period
}

// A schedulePlan is a schedule definition.
type schedulePlan struct {
	when     scheduler.Trigger
	wall     bool // ticks depend only on the wall clock
	overlaps bool // runs and their periods may overlap
	opts     []scheduler.ScheduleOption
}

// A planSpan is the interval in which a plan was active; to is zero if it still is.
type planSpan struct {
	*schedulePlan
	from, to time.Time
}

type period struct{ since, to time.Time }

var payroll = scheduler.NewJob[scheduler.None]("payroll")

func TestSchedule_RandomizedTickAndPeriodInvariants(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 3, 40)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := &simulation{
					t: t, rnd: rand.New(rand.NewPCG(seed, 1)), dir: t.TempDir(), declared: make(map[string]*schedulePlan), spans: make(map[string][]planSpan),
					settled: make(chan struct{}), missed: make(map[string][]scheduler.Tick), periods: make(map[scheduler.RunID]period),
				}
				time.Sleep(time.Until(time.Date(2000, time.Month(3+7*n.rnd.IntN(2)), 24, 12, 0, 1, 0, time.UTC))) // shortly before a DST change
				n.release()
				for range 10 {
					n.step()
					time.Sleep(time.Duration(n.rnd.IntN(8*3600)) * time.Second)
					synctest.Wait()
					n.wantReasons()
				}
				n.settle()
				for id := range n.spans {
					n.wantOutcomes(id)
					n.wantPeriods(id)
				}
			})
		})
	}
}

func pick[T any](n *simulation, of ...T) T { return of[n.rnd.IntN(len(of))] }

func (n *simulation) randomPlan() *schedulePlan {
	p := &schedulePlan{wall: n.rnd.IntN(4) > 0}
	if p.wall {
		p.when = scheduler.Cron(pick(n, "30 2 * * *", "0 */3 * * *", "15 1,3 * * *", "*/30 * * * *", "0 9 * * MON-FRI", "0 0 1,15 * *"),
			scheduler.Zone(pick(n, "UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe")),
			scheduler.DST(pick(n, scheduler.DSTRunOnce, scheduler.DSTSkip, scheduler.DSTShift, scheduler.DSTBoth)),
			scheduler.Except(scheduler.BlackoutWindow("0 22 * * SAT", 5*time.Hour)), scheduler.Jitter(pick(n, 0, 4*time.Minute)))
	} else {
		d := pick(n, 13*time.Minute, 5*time.Hour, 26*time.Hour)
		p.when = pick(n, scheduler.Every(d), scheduler.After(d))
	}

	overlap := pick(n, scheduler.OverlapSkip, scheduler.OverlapAllow, scheduler.OverlapQueue(2), scheduler.OverlapReplace)
	p.overlaps = overlap == scheduler.OverlapAllow
	late := scheduler.CatchUp{Policy: pick(n, scheduler.CatchUpLatest, scheduler.CatchUpNone, scheduler.CatchUpAll), MaxAge: pick(n, 0, 0, 12*time.Hour)}
	if late.Policy == scheduler.CatchUpAll {
		late.MaxCount, late.Pace = pick(n, 0, 5), pick(n, 0, 10*time.Minute)
	}
	p.opts = []scheduler.ScheduleOption{
		scheduler.Overlap(overlap), late, scheduler.InQueue(pick(n, "default", "money")),
		scheduler.Retry(scheduler.Backoff{Initial: time.Minute, Attempts: pick[uint32](n, 1, 8)}),
	}
	n.t.Logf("plan: %s, overlap %v, %+v", p.when.Describe(), overlap, late)
	return p
}

// release starts the next release of the program.
func (n *simulation) release() {
	n.releases++
	opts := []scheduler.Option{
		scheduler.WithDataDir(n.dir), scheduler.WithApp("payroll", n.releases), scheduler.WithFunc(payroll, n.pay), scheduler.WithPrune(),
		scheduler.WithRetention(scheduler.Retention{}), scheduler.WithOnMissed(func(_ context.Context, id string, tick scheduler.Tick) {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.missed[id] = append(n.missed[id], tick)
		}),
	}
	before, now := n.declared, make(map[string]*schedulePlan)
	for _, id := range []string{"a", "b", "c"} {
		switch had := before[id]; {
		case n.rnd.IntN(8) == 0:
			continue
		case had != nil && n.rnd.IntN(3) > 0:
			now[id] = had
		default:
			now[id] = n.randomPlan()
		}
		opts = append(opts, scheduler.WithSchedule(id, now[id].when, payroll.With(scheduler.None{}), now[id].opts...))
	}

	n.s, n.declared = apitest.Start(n.t, opts...), now
	for _, id := range []string{"a", "b", "c"} {
		if before[id] != now[id] {
			n.activate(id, now[id])
		}
	}
}

// activate records that p is now active, or that the schedule was deleted if nil.
func (n *simulation) activate(id string, p *schedulePlan) {
	if all := n.spans[id]; len(all) > 0 && all[len(all)-1].to.IsZero() {
		all[len(all)-1].to = time.Now()
	}
	if p != nil {
		n.spans[id] = append(n.spans[id], planSpan{schedulePlan: p, from: time.Now()})
	}
	n.t.Logf("%v: plan of %s changed, active: %v", time.Now().UTC(), id, p != nil)
}

// step performs one random operation.
func (n *simulation) step() {
	id, ctx := pick(n, "a", "b", "c"), n.t.Context()
	var err error
	what := n.rnd.IntN(8)
	n.t.Logf("%v: step %d, %s", time.Now().UTC(), what, id)
	switch what {
	case 0, 1, 2:
		apitest.Shutdown(n.t, n.s)
		time.Sleep(pick(n, 7*time.Minute, 9*time.Hour, 30*time.Hour, 20*24*time.Hour))
		n.release()
	case 3:
		err = n.s.PauseSchedule(ctx, id)
	case 4:
		err = n.s.ResumeSchedule(ctx, id)
	case 5:
		_, err = n.s.RunNow(ctx, id)
	case 6:
		err = n.s.SetQueue(ctx, "money", scheduler.Queue{Limit: n.rnd.IntN(2), MaxWaiting: n.rnd.IntN(3), Rate: scheduler.Rate{N: 1, Per: 10 * time.Minute}})
	case 7:
		if n.declared[id] != nil {
			p := n.randomPlan()
			err = n.s.Schedule(ctx, id, p.when, payroll.With(scheduler.None{}), p.opts...)
			n.activate(id, p)
		}
	}
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) && !errors.Is(err, scheduler.ErrConflict) && !errors.Is(err, scheduler.ErrOverloaded) {
		n.t.Error(err)
	}
}

// pay is a handler that randomly succeeds, fails, snoozes, panics or hangs.
func (n *simulation) pay(ctx context.Context, _ scheduler.None) error {
	run := scheduler.Current(ctx)
	n.mu.Lock()
	n.periods[run.ID()] = period{run.Since(), run.ScheduledAt()}
	n.mu.Unlock()
	select {
	case <-n.settled:
		return nil
	default:
	}

	rnd := rand.New(rand.NewPCG(uint64(run.ScheduledAt().UnixNano()), uint64(run.Attempt())))
	takes := time.Duration(rnd.IntN(20)) * time.Second
	switch rnd.IntN(12) {
	case 0, 1:
		return errors.New("no")
	case 2:
		return scheduler.Permanent(errors.New("never"))
	case 3:
		return scheduler.Snooze(time.Duration(rnd.IntN(200)) * time.Minute)
	case 4:
		panic("oh")
	case 5:
		takes = apitest.Year
	case 6:
		takes *= 1000
	}
	select {
	case <-time.After(takes):
	case <-n.settled:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

// settle lets all pending work finish.
func (n *simulation) settle() {
	close(n.settled)
	if err := n.s.SetQueue(n.t.Context(), "money", scheduler.Queue{}); err != nil {
		n.t.Error(err)
	}
	for id := range n.declared {
		if err := n.s.ResumeSchedule(n.t.Context(), id); err != nil {
			n.t.Error(err)
		}
	}
	time.Sleep(30*time.Hour + 10*time.Minute)
	synctest.Wait()
}

// wantReasons checks that Explain gives a reason for every pending run.
func (n *simulation) wantReasons() {
	for _, r := range apitest.Collect(n.t, n.s.Runs(n.t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Scheduled, scheduler.Ready}})) {
		if e, err := n.s.Explain(n.t.Context(), r.ID); err != nil || apitest.ClosedGate(e).Reason == "" {
			n.t.Errorf("run of %s for %v: Explain = %q, %v; want a closed gate with a reason", r.Schedule, r.Nominal, e.Reason, err)
		}
	}
}

// outcomes counts the ticks and tick spans that cover at.
func outcomes(ticks []scheduler.Tick, at time.Time) (n int) {
	for _, t := range ticks {
		if t.Nominal.Equal(at) || !at.Before(t.Nominal) && !at.After(t.Until) {
			n++
		}
	}
	return n
}

func (n *simulation) wantOutcomes(id string) {
	ticks := apitest.Collect(n.t, n.s.Ticks(n.t.Context(), id, time.Time{}, time.Time{}))
	for _, e := range n.spans[id] {
		if e.to.IsZero() {
			e.to = time.Now()
		}
		for at := e.from; e.wall; {
			next, err := e.when.Next(at, 1)
			if err != nil || len(next) == 0 || next[0].After(e.to) {
				break
			}
			at = next[0]
			why, err := n.s.ExplainTick(n.t.Context(), id, at)
			if have := outcomes(ticks, at); have != 1 && (have != 0 || !strings.Contains(why.Reason, "is queued: ")) {
				n.t.Errorf("%s at %v has %d outcomes: %q, %v", id, at, have, why.Reason, err)
			}
		}
	}

	idle := []scheduler.TickOutcome{scheduler.TickSkipped, scheduler.TickMissed, scheduler.TickBlocked}
	for _, t := range ticks {
		if reported := outcomes(n.missed[id], t.Nominal); reported > 1 || slices.Contains(idle, t.Outcome) != (reported == 1) {
			n.t.Errorf("%s at %v was %v: %s; WithOnMissed was called %d times", id, t.Nominal, t.Outcome, t.Reason, reported)
		}
	}
}

// wantPeriods checks that the periods of successful runs are contiguous or empty.
func (n *simulation) wantPeriods(id string) {
	runs := apitest.Collect(n.t, n.s.Runs(n.t.Context(), scheduler.RunFilter{Schedule: id, States: []scheduler.RunState{scheduler.Succeeded}}))
	if slices.ContainsFunc(n.spans[id], func(e planSpan) bool { return e.overlaps }) {
		return
	}
	slices.SortFunc(runs, func(a, b scheduler.Run) int {
		return cmp.Or(a.Finished.Compare(b.Finished), n.periods[a.ID].since.Compare(n.periods[b.ID].since), n.periods[a.ID].to.Compare(n.periods[b.ID].to))
	})

	var done time.Time
	for _, r := range runs {
		p := n.periods[r.ID]
		if !done.IsZero() && !p.since.Equal(done) && !p.since.Equal(p.to) {
			n.t.Errorf("%s: period %v to %v, want it to start at %v", id, p.since, p.to, done)
		}
		if p.to.After(done) {
			done = p.to
		}
	}
}
