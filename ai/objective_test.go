package ai_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// export takes as many minutes as its input, or fails if that is negative.
var export = scheduler.NewJob[int]("export")

var withExport = scheduler.WithFunc(export, func(ctx context.Context, minutes int) error {
	if minutes < 0 {
		return scheduler.Permanent(errors.New("no such account"))
	}
	return pause(ctx, time.Duration(minutes)*time.Minute)
})

func wantObjective(t *testing.T, s *schedulertest.Scheduler, texts ...string) {
	t.Helper()
	wantResult(t, newAdvisor(t, s.Scheduler, ai.Config{}), reader, "task_stats", `{"task": "export", "objective": true}`, texts...)
}

func TestLongObjective_GrowsWithHistory(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		days := func(n int) {
			for range n {
				apitest.Enqueue(t, s.Scheduler, export, 12, scheduler.In(3*time.Hour)) // the delay is no latency
				s.Advance(24 * time.Hour)
			}
		}
		wantObjective(t, s, "too short: 0 runs", "!Expect")
		days(4)
		wantObjective(t, s, "too short: 4 runs", "!Expect")
		days(1)
		wantObjective(t, s, "Objective{Within: 25 * time.Minute}", "Every is omitted")
		days(2)
		const code = "scheduler.Expect(scheduler.Objective{Within: 25 * time.Minute, Every: 36 * time.Hour})"
		wantObjective(t, s, code, `"expect_within: 25m\nexpect_every: 36h"`, `"expect_within=1500, expect_every=129600"`, "!no record")

		a := newAdvisor(t, s.Scheduler, ai.Config{})
		report, err := a.Analyze(t.Context(), ai.Subject{Task: "export"})
		if err != nil || !slices.Contains(report.Facts, ai.Fact{Name: "suggested objective", Value: code}) {
			t.Errorf("got the facts %v and error %v, want %s", report.Facts, err, code)
		}
		wantRefusal(t, a, reader, "task_stats", `{"schedule": "export", "objective": true}`, "set task")
	}, withExport)
}

func TestLongObjective_ToleratesOnlyUsualMisses(t *testing.T) {
	for _, c := range []struct {
		name          string
		early, failed int // before any success, and among 100 later runs
		want          []string
	}{
		{"a few incidents", 0, 2, []string{"Tolerate is zero", "2 of 100 runs", "!Tolerate:"}},
		{"a usual share", 0, 8, []string{"Tolerate: 0.2}", "expect_tolerate: 0.2", "expect_tolerate=0.2"}},
		{"failures that outlast the successes", 30, 0, []string{"0 of 100 runs", "!Tolerate:"}},
		{"an outage", 0, 40, []string{"does not look normal: 40 of 100 runs", "!Expect"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				for range c.early {
					apitest.Enqueue(t, s.Scheduler, export, -1)
				}
				s.Advance(2 * time.Hour)
				for i := range 100 {
					minutes := 1
					if i >= 100-c.failed {
						minutes = -1
					}
					apitest.Enqueue(t, s.Scheduler, export, minutes)
					s.Advance(30 * time.Minute)
				}
				wantObjective(t, s, c.want...)
			}, withExport)
		})
	}
}

func TestLongObjective_IncludesRetriesAndWaits(t *testing.T) {
	for name, handler := range map[string]func(context.Context, int) error{
		"retry": func(ctx context.Context, _ int) error {
			if scheduler.Current(ctx).Attempt() == 1 {
				return scheduler.RetryAfter(errors.New("busy"), 110*time.Minute)
			}
			return nil
		},
		"snooze": func(ctx context.Context, _ int) error {
			if time.Since(scheduler.Current(ctx).ID().Time()) < time.Hour {
				return scheduler.Snooze(110 * time.Minute)
			}
			return nil
		},
		"workflow": func(ctx context.Context, _ int) error { return scheduler.Sleep(ctx, "cool off", 110*time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				for range 6 {
					apitest.Enqueue(t, s.Scheduler, export, 0)
					s.Advance(6 * time.Hour)
				}
				wantObjective(t, s, "Objective{Within: 4 * time.Hour}", "0 of 6 runs")
			}, scheduler.WithFunc(export, handler))
		})
	}
}

// The newest runs alone would show neither the batch nor the weekend.
func TestLongObjective_SamplesWholeHistory(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		enqueue := func(n, minutes int) {
			_, err := export.EnqueueMany(t.Context(), s, slices.Repeat([]int{minutes}, n))
			apitest.NoError(t, err)
		}
		enqueue(100, 1) // the last one waits for 99 minutes
		s.Advance(48 * time.Hour)
		for range 110 {
			enqueue(20, 0)
			s.Advance(time.Hour)
		}
		wantObjective(t, s, "Within: 4 * time.Hour", "Every: 96 * time.Hour", "of 2,300 runs", "of 830 sampled")
	}, withExport, scheduler.WithQueue("default", scheduler.Queue{Limit: 1}))
}

func TestReadAPI_ListsObjectives(t *testing.T) {
	job := scheduler.NewJob[int]("refund", scheduler.Expect(scheduler.Objective{Every: time.Minute}))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(5 * time.Minute)
		a := newAdvisor(t, s.Scheduler, ai.Config{})
		wantResult(t, a, reader, "read_api", `{"path": "objectives"}`, `"task":"refund"`, `"state":"silent"`)
		wantResult(t, a, reader, "overview", `{}`, "misses its objective")
	}, scheduler.WithFunc(job, func(context.Context, int) error { return nil }))
}
