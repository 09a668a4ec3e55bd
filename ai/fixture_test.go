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
		scheduler.WithFunc(Report, func(ctx context.Context, _ int) error {
			if w.slow.Load() {
				return pause(ctx, 5*time.Second)
			}
			return pause(ctx, 2*time.Second)
		}),
		scheduler.WithFunc(Pay, func(ctx context.Context, _ int) error {
			// Every second payment fails. Choosing by random ID would make canary
			// tests flaky.
			if run := scheduler.Current(ctx); w.refused.Load() && run.ScheduledAt().Unix()/300%2 == 0 {
				return fmt.Errorf("dial tcp 10.0.0.%d:443: connect: connection refused", run.ID()[14])
			}
			return pause(ctx, time.Second)
		}),
		scheduler.WithFunc(Poll, func(ctx context.Context, _ int) error {
			if w.hangs.Swap(false) {
				<-ctx.Done()
				return context.Cause(ctx)
			}
			return pause(ctx, 3*time.Second)
		}),
		scheduler.WithSchedule("report", scheduler.Every(5*time.Minute), Report.With(1)),
		scheduler.WithSchedule("pay", scheduler.Every(5*time.Minute), Pay.With(1)),
		scheduler.WithSchedule("poll", scheduler.Cron("*/2 * * * *"), Poll.With(1)),
	}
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
		f(t, w, s, newAdvisor(t, s, c))
	}, append(w.options(), opts...)...)
}

func newAdvisor(t *testing.T, s *schedulertest.Scheduler, c ai.Config) *ai.Advisor {
	t.Helper()
	c.Logger = slog.New(slog.DiscardHandler)
	a, err := ai.New(s.Scheduler, c)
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
	for sc, err := range s.Schedules(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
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
