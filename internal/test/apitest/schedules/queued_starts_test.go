package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// recordInputs registers an Echo handler that records its input and nominal time.
// The input "slow" takes ten minutes.
func recordInputs(journal *apitest.LineRecorder) scheduler.Option {
	return scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
		journal.Add("%s for %v", in, scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch))
		if in == "slow" {
			select {
			case <-time.After(10 * time.Minute):
			case <-ctx.Done():
				return "", context.Cause(ctx)
			}
		}
		return in, nil
	})
}

// queueStarts queues two manual runs and three backfilled ticks behind a slow run
// of schedule "s", and returns the manual runs. Version 1 of the schedule has the
// input "new" and a different trigger.
func queueStarts(t *testing.T, s *scheduler.Scheduler, hourly scheduler.Trigger) []scheduler.RunID {
	t.Helper()
	overlap := scheduler.Overlap(scheduler.OverlapQueue(5))
	for _, err := range []error{
		s.Schedule(t.Context(), "s", scheduler.Cron("0 5 * * *"), apitest.Echo.With("new"), overlap),
		s.Schedule(t.Context(), "s", hourly, apitest.Echo.With("slow"), overlap),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(time.Hour)
	var ids []scheduler.RunID
	for range 2 {
		time.Sleep(10 * time.Second)
		id, err := s.RunNow(t.Context(), "s")
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, id)
	}
	if n, err := s.Backfill(t.Context(), "s", apitest.Epoch.Add(-3*time.Hour), apitest.Epoch, 0); n != 3 || err != nil {
		t.Fatalf("Backfill: %d, %v; want 3", n, err)
	}
	return ids
}

// Manual runs and backfills keep their nominal times and use the new definition.
func TestLongSchedule_EditPreservesQueuedStarts(t *testing.T) {
	hourly := scheduler.Cron("@hourly")
	set := func(trigger scheduler.Trigger, opts ...scheduler.ScheduleOption) func(*testing.T, *scheduler.Scheduler, ...scheduler.Option) *scheduler.Scheduler {
		return func(t *testing.T, s *scheduler.Scheduler, _ ...scheduler.Option) *scheduler.Scheduler {
			t.Helper()
			apitest.NoError(t, s.Schedule(t.Context(), "s", trigger, apitest.Echo.With("new"), opts...))
			return s
		}
	}
	for name, c := range map[string]struct {
		from   scheduler.Trigger
		change func(*testing.T, *scheduler.Scheduler, ...scheduler.Option) *scheduler.Scheduler
	}{
		"another input":          {hourly, set(hourly)},
		"another expression":     {hourly, set(scheduler.Cron("0 7 * * MON"))},
		"another clock":          {hourly, set(scheduler.Every(1000 * time.Hour))},
		"fewer runs":             {hourly, set(hourly, scheduler.MaxRuns(1))},
		"custom trigger removed": {scheduler.Custom("each", map[string]any{"Every": time.Hour}), set(hourly)},
		"rollback": {hourly, func(t *testing.T, s *scheduler.Scheduler, _ ...scheduler.Option) *scheduler.Scheduler {
			t.Helper()
			apitest.NoError(t, s.RollbackSchedule(t.Context(), "s", 1))
			return s
		}},
		"another declaration at the next start": {hourly, func(t *testing.T, s *scheduler.Scheduler, opts ...scheduler.Option) *scheduler.Scheduler {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := s.Shutdown(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
				t.Fatal(err)
			}
			return apitest.Start(t, append(opts, scheduler.WithSchedule("s", scheduler.Cron("0 7 * * MON"), apitest.Echo.With("new")))...)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), recordInputs(&journal), scheduler.WithTrigger("each", newPeriodicTrigger)}
				s := apitest.Start(t, opts...)
				ids := queueStarts(t, s, c.from)
				s = c.change(t, s, opts...)
				journal.Take()
				time.Sleep(45 * time.Minute)

				var got []string
				for _, line := range journal.Take() {
					if !strings.HasPrefix(line, "slow") { // the slow run is retried after a restart
						got = append(got, line)
					}
				}
				apitest.WantLines(t, "starts", got, "new for 1h0m10s", "new for 1h0m20s", "new for -3h0m0s", "new for -2h0m0s", "new for -1h0m0s")
				for _, id := range ids {
					apitest.WantState(t, s, id, scheduler.Succeeded)
				}
				var ticks []string
				for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch.Add(-3*time.Hour), apitest.Epoch)) {
					ticks = append(ticks, fmt.Sprint(tick.Nominal.Sub(apitest.Epoch), " ", tick.Outcome, " ", tick.Backfilled))
				}
				apitest.WantLines(t, "ledger", ticks, "-3h0m0s ran true", "-2h0m0s ran true", "-1h0m0s ran true")
			})
		})
	}
}

func TestDeleteSchedule_CancelsQueuedStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordInputs(&journal))
		ids := queueStarts(t, s, scheduler.Cron("@hourly"))
		for _, id := range ids {
			if r := apitest.Get(t, s, id); r.State != scheduler.Scheduled || !r.Due.IsZero() || r.Created.Sub(apitest.Epoch) < time.Hour {
				t.Errorf("queued run: %+v, want scheduled without a due time", r)
			}
		}
		apitest.NoError(t, s.Cancel(t.Context(), ids[0]))
		if n := getSchedule(t, s, "s").Waiting; n != 2 {
			t.Errorf("Waiting after Cancel = %d, want 2 (a run and a span)", n)
		}
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
		if r := apitest.Get(t, s, ids[1]); r.State != scheduler.Canceled || r.Error != "canceled: the schedule was deleted before its turn came" {
			t.Errorf("run of a deleted schedule: got %v, %q; want canceled by the deletion", r.State, r.Error)
		}
		var reported []string
		for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Schedule: "s"})) {
			if e.Kind == "tick" && e.Nominal.Before(apitest.Epoch) {
				reported = append(reported, e.Outcome)
			}
		}
		apitest.WantLines(t, "events of backfilled ticks", reported, "missed")
		time.Sleep(45 * time.Minute)
		apitest.WantLines(t, "starts", journal.Take(), "slow for 1h0m0s")
		if n := apitest.Live(t, s); n != 0 {
			t.Errorf("live runs = %d, want 0", n)
		}
	})
}

func TestDeleteSchedule_ReportsQueuedTickAsMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal, missed apitest.LineRecorder
		s := apitest.Start(t, recordInputs(&journal), scheduler.WithOnMissed(func(_ context.Context, schedule string, tick scheduler.Tick) {
			missed.Add("%s of %v: %s", schedule, tick.Nominal.Sub(apitest.Epoch), tick.Reason)
		}))
		apitest.MustSchedule(t, s, "slow", scheduler.Cron("*/5 * * * *"), scheduler.Overlap(scheduler.OverlapQueue(5)))
		time.Sleep(11 * time.Minute)
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "slow"))
		synctest.Wait()
		apitest.WantLines(t, "alerts", missed.Take(), "slow of 10m0s: the schedule was deleted")
	})
}

// A recreated schedule continues from the run that outlived the deletion.
func TestDeleteSchedule_RecreateDoesNotRepeatPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var periods apitest.LineRecorder
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			run := scheduler.Current(ctx)
			periods.Add("%v to %v", run.Since().Sub(apitest.Epoch), run.ScheduledAt().Sub(apitest.Epoch))
			time.Sleep(10 * time.Minute)
			return in, nil
		}))
		apitest.MustSchedule(t, s, "payroll", scheduler.Cron("@hourly"))
		time.Sleep(65 * time.Minute)
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "payroll"))
		time.Sleep(10 * time.Minute)
		apitest.MustSchedule(t, s, "payroll", scheduler.Cron("@hourly"))
		time.Sleep(time.Hour)
		apitest.WantLines(t, "periods", periods.Take(), "0s to 1h0m0s", "1h0m0s to 2h0m0s")
	})
}

// Pauses and signals add workflow state to a run, which must not hide the gate.
func TestExplain_QueuedRunReportsOverlapGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordInputs(&journal))
		ids := queueStarts(t, s, scheduler.Cron("@hourly"))
		for _, err := range []error{
			s.PauseRun(t.Context(), ids[0]), s.ResumeRun(t.Context(), ids[0]),
			s.Signal(t.Context(), ids[1], "go", nil),
		} {
			if err != nil {
				t.Fatal(err)
			}
		}
		for _, id := range ids {
			if e, err := s.Explain(t.Context(), id); err != nil || apitest.ClosedGate(e).Name != "overlap" {
				t.Errorf("got %q, %v; want the overlap gate", e.Reason, err)
			}
		}
	})
}

// failThrice starts three runs of a schedule that fail, and returns them.
func failThrice(t *testing.T, s *scheduler.Scheduler, overlap scheduler.OverlapPolicy) []scheduler.RunID {
	t.Helper()
	synctest.Wait() // or the first check for failing schedules races with the first run
	apitest.MustSchedule(t, s, "s", scheduler.Cron("@yearly"), scheduler.Overlap(overlap))
	var failed []scheduler.RunID
	for range 3 {
		id, err := s.RunNow(t.Context(), "s")
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		apitest.WantState(t, s, id, scheduler.Failed)
		failed = append(failed, id)
	}
	return failed
}

func TestRetryNow_HonorsOverlapPolicy(t *testing.T) {
	for _, overlap := range []scheduler.OverlapPolicy{scheduler.OverlapSkip, scheduler.OverlapQueue(1), scheduler.OverlapReplace, scheduler.OverlapAllow} {
		t.Run(overlap.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var ok atomic.Bool
				var running, overlapping atomic.Int32
				s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
					if !ok.Load() {
						return "", scheduler.Permanent(errors.New("no"))
					}
					if running.Add(1) > 1 {
						overlapping.Add(1)
					}
					time.Sleep(time.Minute)
					running.Add(-1)
					return "", nil
				}), scheduler.WithConcurrency(8))
				failed := failThrice(t, s, overlap)
				ok.Store(true)
				first, err := s.RunNow(t.Context(), "s")
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
				apitest.NoError(t, s.PauseSchedule(t.Context(), "s")) // does not block manual retries
				for _, id := range failed {
					for range 2 { // the second call changes nothing
						if err := s.RetryNow(t.Context(), id); err != nil && overlap != scheduler.OverlapAllow {
							t.Fatal(err)
						}
					}
				}
				if overlap == scheduler.OverlapAllow {
					time.Sleep(time.Second)
					if n := running.Load(); n != 4 {
						t.Errorf("got %d concurrent runs, want 4", n)
					}
					return
				}
				for _, id := range failed {
					e, err := s.Explain(t.Context(), id)
					if want := fmt.Sprintf("waiting for run %v of the same schedule to finish", first); err != nil || apitest.ClosedGate(e).Name != "overlap" || e.Reason != want {
						t.Errorf("Explain: got %q, %q, %v; want %q", apitest.ClosedGate(e).Name, e.Reason, err, want)
					}
				}
				time.Sleep(10 * time.Minute)
				for _, id := range append(failed, first) {
					apitest.WantState(t, s, id, scheduler.Succeeded)
				}
				if n := overlapping.Load(); n != 0 {
					t.Errorf("%d runs overlapped", n)
				}
			})
		})
	}
	t.Run("schedule deleted while queued", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var journal apitest.LineRecorder
			s := apitest.Start(t, recordInputs(&journal))
			ids := queueStarts(t, s, scheduler.Cron("@hourly"))
			apitest.NoError(t, s.Cancel(t.Context(), ids[0]))
			apitest.NoError(t, s.RetryNow(t.Context(), ids[0]))
			apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
			apitest.WantState(t, s, ids[0], scheduler.Canceled)
			apitest.NoError(t, s.RetryNow(t.Context(), ids[0]))
			time.Sleep(time.Second)
			apitest.WantState(t, s, ids[0], scheduler.Running) // no longer blocked
		})
	})
}
