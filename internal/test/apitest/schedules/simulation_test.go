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

func TestLongSchedule_RandomizedTickAndPeriodInvariants(t *testing.T) {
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

func (sim *simulation) randomPlan() *schedulePlan {
	p := &schedulePlan{wall: sim.rnd.IntN(4) > 0}
	if p.wall {
		p.when = scheduler.Cron(pick(sim, "30 2 * * *", "0 */3 * * *", "15 1,3 * * *", "*/30 * * * *", "0 9 * * MON-FRI", "0 0 1,15 * *"),
			scheduler.Zone(pick(sim, "UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe")),
			scheduler.DST(pick(sim, scheduler.DSTRunOnce, scheduler.DSTSkip, scheduler.DSTShift, scheduler.DSTBoth)),
			scheduler.Except(scheduler.BlackoutWindow("0 22 * * SAT", 5*time.Hour)), scheduler.Jitter(pick(sim, 0, 4*time.Minute)))
	} else {
		d := pick(sim, 13*time.Minute, 5*time.Hour, 26*time.Hour)
		p.when = pick(sim, scheduler.Every(d), scheduler.After(d))
	}

	overlap := pick(sim, scheduler.OverlapSkip, scheduler.OverlapAllow, scheduler.OverlapQueue(2), scheduler.OverlapReplace)
	p.overlaps = overlap == scheduler.OverlapAllow
	late := scheduler.CatchUp{Policy: pick(sim, scheduler.CatchUpLatest, scheduler.CatchUpNone, scheduler.CatchUpAll), MaxAge: pick(sim, 0, 0, 12*time.Hour)}
	if late.Policy == scheduler.CatchUpAll {
		late.MaxCount, late.Pace = pick(sim, 0, 5), pick(sim, 0, 10*time.Minute)
	}
	p.opts = []scheduler.ScheduleOption{
		scheduler.Overlap(overlap), late, scheduler.InQueue(pick(sim, "default", "money")),
		scheduler.Retry(scheduler.Backoff{Initial: time.Minute, Attempts: pick[uint32](sim, 1, 8)}),
	}
	sim.t.Logf("plan: %s, overlap %v, %+v", p.when.Describe(), overlap, late)
	return p
}

// release starts the next release of the program.
func (sim *simulation) release() {
	sim.releases++
	opts := []scheduler.Option{
		scheduler.WithDataDir(sim.dir), scheduler.WithApp("payroll", sim.releases), scheduler.WithFunc(payroll, sim.pay), scheduler.WithPrune(),
		scheduler.WithRetention(scheduler.Retention{}), scheduler.WithOnMissed(func(_ context.Context, id string, tick scheduler.Tick) {
			sim.mu.Lock()
			defer sim.mu.Unlock()
			sim.missed[id] = append(sim.missed[id], tick)
		}),
	}
	before, now := sim.declared, make(map[string]*schedulePlan)
	for _, id := range []string{"a", "b", "c"} {
		switch previous := before[id]; {
		case sim.rnd.IntN(8) == 0:
			continue
		case previous != nil && sim.rnd.IntN(3) > 0:
			now[id] = previous
		default:
			now[id] = sim.randomPlan()
		}
		opts = append(opts, scheduler.WithSchedule(id, now[id].when, payroll.With(scheduler.None{}), now[id].opts...))
	}

	sim.s, sim.declared = apitest.Start(sim.t, opts...), now
	for _, id := range []string{"a", "b", "c"} {
		if before[id] != now[id] {
			sim.activate(id, now[id])
		}
	}
}

// activate records that p is now active, or that the schedule was deleted if nil.
func (sim *simulation) activate(id string, p *schedulePlan) {
	if all := sim.spans[id]; len(all) > 0 && all[len(all)-1].to.IsZero() {
		all[len(all)-1].to = time.Now()
	}
	if p != nil {
		sim.spans[id] = append(sim.spans[id], planSpan{schedulePlan: p, from: time.Now()})
	}
	sim.t.Logf("%v: plan of %s changed, active: %v", time.Now().UTC(), id, p != nil)
}

// step performs one random operation.
func (sim *simulation) step() {
	id, ctx := pick(sim, "a", "b", "c"), sim.t.Context()
	var err error
	what := sim.rnd.IntN(8)
	sim.t.Logf("%v: step %d, %s", time.Now().UTC(), what, id)
	switch what {
	case 0, 1, 2:
		apitest.Shutdown(sim.t, sim.s)
		time.Sleep(pick(sim, 7*time.Minute, 9*time.Hour, 30*time.Hour, 20*24*time.Hour))
		sim.release()
	case 3:
		err = sim.s.PauseSchedule(ctx, id)
	case 4:
		err = sim.s.ResumeSchedule(ctx, id)
	case 5:
		_, err = sim.s.RunNow(ctx, id)
	case 6:
		err = sim.s.SetQueue(ctx, "money", scheduler.Queue{Limit: sim.rnd.IntN(2), MaxWaiting: sim.rnd.IntN(3), Rate: scheduler.Rate{N: 1, Per: 10 * time.Minute}})
	case 7:
		if sim.declared[id] != nil {
			p := sim.randomPlan()
			err = sim.s.Schedule(ctx, id, p.when, payroll.With(scheduler.None{}), p.opts...)
			sim.activate(id, p)
		}
	}
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) && !errors.Is(err, scheduler.ErrConflict) && !errors.Is(err, scheduler.ErrOverloaded) {
		sim.t.Error(err)
	}
}

// pay is a handler that randomly succeeds, fails, snoozes, panics or hangs.
func (sim *simulation) pay(ctx context.Context, _ scheduler.None) error {
	run := scheduler.Current(ctx)
	sim.mu.Lock()
	sim.periods[run.ID()] = period{run.Since(), run.ScheduledAt()}
	sim.mu.Unlock()
	select {
	case <-sim.settled:
		return nil
	default:
	}

	rnd := rand.New(rand.NewPCG(uint64(run.ScheduledAt().UnixNano()), uint64(run.Attempt())))
	duration := time.Duration(rnd.IntN(20)) * time.Second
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
		duration = apitest.Year
	case 6:
		duration *= 1000
	}
	select {
	case <-time.After(duration):
	case <-sim.settled:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

// settle lets all pending work finish.
func (sim *simulation) settle() {
	close(sim.settled)
	if err := sim.s.SetQueue(sim.t.Context(), "money", scheduler.Queue{}); err != nil {
		sim.t.Error(err)
	}
	for id := range sim.declared {
		if err := sim.s.ResumeSchedule(sim.t.Context(), id); err != nil {
			sim.t.Error(err)
		}
	}
	time.Sleep(30*time.Hour + 10*time.Minute)
	synctest.Wait()
}

// wantReasons checks that Explain gives a reason for every pending run, unless the
// run is about to start and then does.
func (sim *simulation) wantReasons() {
	unexplained := sim.unexplainedAttempts()
	if len(unexplained) == 0 {
		return
	}

	// Gates open shortly before a run is due, and random jitter can put it there.
	time.Sleep(time.Second)
	synctest.Wait()
	for attempt, reason := range sim.unexplainedAttempts() {
		if _, ok := unexplained[attempt]; ok {
			sim.t.Errorf("%s: Explain = %q; want a closed gate with a reason", attempt, reason)
		}
	}
}

// unexplainedAttempts maps each pending attempt without a closed gate to its explanation.
func (sim *simulation) unexplainedAttempts() map[string]string {
	reasons := make(map[string]string)
	for _, r := range apitest.Collect(sim.t, sim.s.Runs(sim.t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Scheduled, scheduler.Ready}})) {
		switch e, err := sim.s.Explain(sim.t.Context(), r.ID); {
		case err != nil:
			sim.t.Errorf("explain run of %s for %v: %v", r.Schedule, r.Nominal, err)
		case apitest.ClosedGate(e).Reason == "":
			reasons[fmt.Sprintf("run of %s for %v after attempt %d", r.Schedule, r.Nominal, r.Attempt)] = e.Reason
		}
	}
	return reasons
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

func (sim *simulation) wantOutcomes(id string) {
	ticks := apitest.Collect(sim.t, sim.s.Ticks(sim.t.Context(), id, time.Time{}, time.Time{}))
	for _, e := range sim.spans[id] {
		if e.to.IsZero() {
			e.to = time.Now()
		}
		for at := e.from; e.wall; {
			next, err := e.when.Next(at, 1)
			if err != nil || len(next) == 0 || next[0].After(e.to) {
				break
			}
			at = next[0]
			explanation, err := sim.s.ExplainTick(sim.t.Context(), id, at)
			if count := outcomes(ticks, at); count != 1 && (count != 0 || !strings.Contains(explanation.Reason, "is queued: ")) {
				sim.t.Errorf("%s at %v has %d outcomes: %q, %v", id, at, count, explanation.Reason, err)
			}
		}
	}

	idle := []scheduler.TickOutcome{scheduler.TickSkipped, scheduler.TickMissed, scheduler.TickBlocked}
	for _, t := range ticks {
		if reported := outcomes(sim.missed[id], t.Nominal); reported > 1 || slices.Contains(idle, t.Outcome) != (reported == 1) {
			sim.t.Errorf("%s at %v was %v: %s; WithOnMissed was called %d times", id, t.Nominal, t.Outcome, t.Reason, reported)
		}
	}
}

// wantPeriods checks that the periods of successful runs are contiguous or empty. Only the
// first one after a long absence of the schedule may start elsewhere.
func (sim *simulation) wantPeriods(id string) {
	runs := apitest.Collect(sim.t, sim.s.Runs(sim.t.Context(), scheduler.RunFilter{Schedule: id, States: []scheduler.RunState{scheduler.Succeeded}}))
	if slices.ContainsFunc(sim.spans[id], func(e planSpan) bool { return e.overlaps }) {
		return
	}
	slices.SortFunc(runs, func(a, b scheduler.Run) int {
		return cmp.Or(a.Finished.Compare(b.Finished), sim.periods[a.ID].since.Compare(sim.periods[b.ID].since), sim.periods[a.ID].to.Compare(sim.periods[b.ID].to))
	})

	var done, doneAt time.Time // the end of the last period, and when its run finished
	for _, r := range runs {
		p := sim.periods[r.ID]
		if !p.since.Equal(done) && !p.since.Equal(p.to) {
			if !done.IsZero() && !sim.returnedAsNew(id, doneAt, r.Finished) {
				sim.t.Errorf("%s: period %v to %v, want it to start at %v", id, p.since, p.to, done)
			}
			done = p.since
		}
		if p.to.After(done) {
			done, doneAt = p.to, r.Finished
		}
	}
}

// returnedAsNew reports whether the schedule was declared again in the given interval, over
// an hour after its deletion.
func (sim *simulation) returnedAsNew(id string, from, to time.Time) bool {
	spans := sim.spans[id]
	for i := 1; i < len(spans); i++ {
		returned := spans[i].from
		if returned.Sub(spans[i-1].to) > time.Hour && returned.After(from) && !returned.After(to) {
			return true
		}
	}
	return false
}
