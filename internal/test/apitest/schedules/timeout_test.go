package schedules_test

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// By default, a scheduled run times out at the third tick after its own.
func TestTimeout_DefaultForScheduledRuns(t *testing.T) {
	never := 24 * 7 * time.Hour
	for name, c := range map[string]struct {
		trigger scheduler.Trigger
		opts    []scheduler.ScheduleOption
		want    time.Duration
	}{
		"one-hour minimum":   {scheduler.Cron("*/5 * * * *"), nil, time.Hour},
		"the third tick":     {scheduler.Cron("0 */2 * * *"), nil, 6 * time.Hour},
		"irregular ticks":    {scheduler.Cron("0,5 1 * * *"), nil, 24*time.Hour + 5*time.Minute},
		"distant third tick": {scheduler.Cron("0 0 2 * *"), nil, (31 + 29 + 31) * 24 * time.Hour},
		"interval":           {scheduler.Every(2 * time.Hour), nil, 6 * time.Hour},
		"After trigger":      {scheduler.After(10 * time.Minute), nil, time.Hour},
		"custom trigger":     {scheduler.Custom("each", map[string]any{"Every": time.Hour}), nil, 24 * time.Hour},
		"the last tick":      {scheduler.Times(apitest.Epoch.Add(time.Hour)), nil, never},
		"explicit timeout":   {scheduler.Cron("*/5 * * * *"), []scheduler.ScheduleOption{scheduler.Timeout(time.Second)}, time.Second},
		"NoTimeout":          {scheduler.Cron("*/5 * * * *"), []scheduler.ScheduleOption{scheduler.Timeout(scheduler.NoTimeout)}, never},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got := make(chan time.Duration, 1)
				s := apitest.Start(t, scheduler.WithTrigger("each", newPeriodicTrigger), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
					remaining := never
					if deadline, ok := ctx.Deadline(); ok {
						remaining = time.Until(deadline)
					}
					select {
					case got <- remaining:
					default:
					}
					return "", nil
				}))
				apitest.MustSchedule(t, s, "s", c.trigger, c.opts...)
				if remaining := <-got; remaining != c.want {
					t.Errorf("tick timeout = %v, want %v", remaining, c.want)
				}
				if name == "the last tick" {
					return
				}
				time.Sleep(time.Second) // let the run finish
				id, err := s.RunNow(t.Context(), "s")
				if err != nil {
					t.Fatal(err)
				}
				remaining := <-got
				if remaining < min(c.want, time.Hour) {
					t.Errorf("RunNow timeout = %v, too short", remaining)
				}
				time.Sleep(time.Second)
				if _, err := s.RunAgain(t.Context(), id); err != nil {
					t.Fatal(err)
				}
				if again := <-got; again != remaining {
					t.Errorf("RunAgain timeout = %v, want %v", again, remaining)
				}
			})
		})
	}
}

func TestSchedule_ReportsAndTimesOutHungHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LogBuffer
		var journal apitest.LineRecorder
		s := apitest.Start(t, log.Capture(slog.LevelInfo),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
				journal.Add("%v", time.Since(apitest.Epoch))
				<-ctx.Done()
				return "", ctx.Err()
			}))
		apitest.MustSchedule(t, s, "s", scheduler.Every(11*time.Minute), apitest.ExactBackoff(time.Hour, 1))
		time.Sleep(35 * time.Minute)
		if h := s.Health(t.Context()); !h.OK || len(h.Reasons) != 0 {
			t.Errorf("Health after two skipped ticks = %+v, want no reasons", h)
		}

		time.Sleep(21 * time.Minute)
		const want = `has skipped 4 ticks in a row: run `
		if h := s.Health(t.Context()); len(h.Reasons) != 1 || !strings.Contains(h.Reasons[0], want) {
			t.Errorf("Health: %q, want one containing: %s", h.Reasons, want)
		}
		found, err := s.Lint(t.Context())
		if err != nil || len(found) != 1 || found[0].Rule != scheduler.RuleSilenced || !strings.Contains(found[0].Text, want) {
			t.Errorf("Lint: %v, %v", found, err)
		}

		time.Sleep(40 * time.Minute)
		apitest.WantLines(t, "starts", journal.Take(), "11m0s", "1h17m0s")
		failed := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}))
		if len(failed) != 1 || !strings.Contains(failed[0].Error, "timed out after 1h0m0s, the default for runs of its schedule: give the task or schedule a timeout") {
			t.Errorf("failed runs = %+v, want one that hit the default timeout", failed)
		}
		apitest.Shutdown(t, s)
		if n := strings.Count(log.String(), "schedule skipped 3 ticks in a row"); n != 1 {
			t.Errorf("got %d warnings, want 1:\n%s", n, &log)
		}
	})
}

func TestSchedule_HealthRecoversWhenOverlapAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := make(chan struct{})
		var another atomic.Bool
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
			if !another.Swap(true) {
				<-hang
			}
			return "", nil
		}))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("*/5 * * * *"))
		time.Sleep(21 * time.Minute)
		if h := s.Health(t.Context()); len(h.Reasons) != 1 || !strings.Contains(h.Reasons[0], "has skipped 3 ticks in a row") {
			t.Errorf("Health: %q; want three skipped ticks", h.Reasons)
		}

		apitest.MustSchedule(t, s, "s", scheduler.Cron("*/5 * * * *"), scheduler.Overlap(scheduler.OverlapAllow))
		time.Sleep(5 * time.Minute)
		if h := s.Health(t.Context()); len(h.Reasons) != 0 {
			t.Errorf("Health after a tick that ran: %q, want no reasons", h.Reasons)
		}
		close(hang)
	})
}
