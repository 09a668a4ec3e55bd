package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A testApp is a workload with switchable failure modes.
type testApp struct {
	slow, refused, hangs atomic.Bool
}

var (
	// Report runs every five minutes.
	Report = scheduler.NewJob[int]("report")
	// Pay runs every five minutes, without retries.
	Pay = scheduler.NewJob[int]("pay", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	// Poll runs every two minutes.
	Poll = scheduler.NewJob[int]("poll", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
)

func (w *testApp) options() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithLogger(slog.New(slog.DiscardHandler)),
		scheduler.WithFunc(Report, w.report),
		scheduler.WithFunc(Pay, func(ctx context.Context, _ int) error {
			// Every second payment fails. Choosing by random ID would make canary
			// tests flaky.
			if run := scheduler.Current(ctx); w.refused.Load() && run.ScheduledAt().Unix()/300%2 == 0 {
				return fmt.Errorf("dial tcp 10.0.0.%d:443: connect: connection refused", run.ID()[14])
			}
			return pause(ctx, time.Second)
		}),
		scheduler.WithFunc(Poll, w.poll),
		scheduler.WithSchedule("report", scheduler.Every(5*time.Minute), Report.With(1)),
		scheduler.WithSchedule("pay", scheduler.Every(5*time.Minute), Pay.With(1)),
		scheduler.WithSchedule("poll", scheduler.Cron("*/2 * * * *"), Poll.With(1)),
	}
}

func (w *testApp) report(ctx context.Context, _ int) error {
	if w.slow.Load() {
		return pause(ctx, 5*time.Second)
	}
	return pause(ctx, 2*time.Second)
}

func (w *testApp) poll(ctx context.Context, _ int) error {
	if w.hangs.Swap(false) {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return pause(ctx, 3*time.Second)
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// withAdvisor runs f with a testApp in virtual time.
func withAdvisor(t *testing.T, c ai.Config, f func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor), opts ...scheduler.Option) {
	t.Helper()
	w := new(testApp)
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f(t, w, s, newAdvisor(t, s.Scheduler, c))
	}, append(w.options(), opts...)...)
}

// newAdvisor creates an advisor that discards its logs unless c has a Logger.
func newAdvisor(t *testing.T, s *scheduler.Scheduler, c ai.Config) *ai.Advisor {
	t.Helper()
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	a, err := ai.New(s, c)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// startAdvisor calls Run until stop is called.
func startAdvisor(t *testing.T, a *ai.Advisor) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- a.Run(ctx) }()
	return func() {
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: %v", err)
		}
	}
}

// finding returns a rule's finding for a task or schedule.
func finding(t *testing.T, a *ai.Advisor, rule, about string) ai.Finding {
	t.Helper()
	found, err := a.Findings(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(found, func(f ai.Finding) bool { return f.Rule == rule && (f.Task == about || f.Schedule == about) })
	if i < 0 {
		t.Fatalf("no %s finding for %s in %+v", rule, about, found)
	}
	return found[i]
}

func schedule(t *testing.T, s *schedulertest.Scheduler, id string) scheduler.Schedule {
	t.Helper()
	for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
		if sc.ID == id {
			return sc
		}
	}
	return scheduler.Schedule{}
}

// field returns a field of a schedule's definition as JSON.
func field(t *testing.T, s *schedulertest.Scheduler, id, name string) string {
	t.Helper()
	var all map[string]json.RawMessage
	if err := json.Unmarshal(schedule(t, s, id).Definition(), &all); err != nil {
		t.Fatal(err)
	}
	return string(all[name])
}

func proposal(t *testing.T, a *ai.Advisor, id string) ai.Proposal {
	t.Helper()
	p, err := a.Proposal(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// pausePoll speeds up tests that simulate many hours.
func pausePoll(t *testing.T, s *schedulertest.Scheduler) {
	t.Helper()
	if err := s.PauseSchedule(t.Context(), "poll"); err != nil {
		t.Fatal(err)
	}
}

// redefine changes fields of a schedule without a proposal.
func redefine(t *testing.T, s *schedulertest.Scheduler, id, fields string) {
	t.Helper()
	if err := s.DefineSchedule(t.Context(), id, 0, []byte(fields)); err != nil {
		t.Fatal(err)
	}
}

// failedRuns returns the IDs of the failed runs. It fails the test if there are none.
func failedRuns(t *testing.T, s *schedulertest.Scheduler) (ids []scheduler.RunID) {
	t.Helper()
	for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}})) {
		ids = append(ids, r.ID)
	}
	if len(ids) == 0 {
		t.Fatal("no run has failed")
	}
	return ids
}
