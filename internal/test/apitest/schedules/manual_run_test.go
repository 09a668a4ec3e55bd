package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestRunNow(t *testing.T) {
	t.Run("runs while paused without recording a tick", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var journal apitest.LineRecorder
			s := apitest.Start(t, recordStarts(&journal))
			apitest.MustSchedule(t, s, "s", scheduler.Cron("@hourly"), scheduler.Paused())
			time.Sleep(90 * time.Second)
			id, err := s.RunNow(t.Context(), "s")
			if err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			r := apitest.Get(t, s, id)
			if r.State != scheduler.Succeeded || r.Schedule != "s" || !r.Nominal.IsZero() {
				t.Errorf("got %+v, want a succeeded run of s without a nominal time", r)
			}
			apitest.WantLines(t, "starts", journal.Take(), "1m30s")
			apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour))
			_, err = s.RunNow(t.Context(), "none")
			apitest.WantErr(t, "unknown schedule", err, scheduler.ErrNotFound)
		})
	})
	for _, c := range []struct {
		policy scheduler.OverlapPolicy
		runs   int // accepted out of three calls
		live   int // unfinished runs afterward
	}{
		{scheduler.OverlapSkip, 1, 1},
		{scheduler.OverlapAllow, 3, 3},
		{scheduler.OverlapQueue(1), 2, 1},
		{scheduler.OverlapReplace, 3, 1},
	} {
		t.Run("overlap policy "+c.policy.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				handle, release := apitest.Blocker()
				s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle))
				apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("@yearly"), apitest.Block.With(1), scheduler.Overlap(c.policy)))
				var ids []scheduler.RunID
				for range 3 {
					id, err := s.RunNow(t.Context(), "s")
					var overlap *scheduler.UniqueError
					switch {
					case err == nil:
						ids = append(ids, id)
					case !errors.As(err, &overlap) || !errors.Is(err, scheduler.ErrConflict) || overlap.Holder != ids[0]:
						t.Errorf("RunNow: %v, want a UniqueError for %v", err, ids[0])
					}
				}
				time.Sleep(time.Second)
				if n := len(getSchedule(t, s, "s").Live); len(ids) != c.runs || n != c.live {
					t.Errorf("%d calls were accepted and %d runs are live, want %d and %d", len(ids), n, c.runs, c.live)
				}
				close(release)
				time.Sleep(time.Second)
				for i, id := range ids {
					want := scheduler.Succeeded
					if c.policy == scheduler.OverlapReplace && i < 2 {
						want = scheduler.Canceled
					}
					apitest.WantState(t, s, id, want)
				}
			})
		})
	}
}

// Deduplication outlives the seven-day history retention.
func TestBackfill_RunsNoTickTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordStarts(&journal))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("0 6 * * *"))
		time.Sleep(12 * 24 * time.Hour)
		if kept := len(apitest.Ledger(t, s, "s", 0, 12*24*time.Hour)); kept == 12 {
			t.Fatal("ledger was not pruned")
		}
		journal.Take()
		for _, want := range []int{2, 0} { // only the ticks that predate the schedule, once
			n, err := s.Backfill(t.Context(), "s", apitest.Epoch.Add(-48*time.Hour), time.Now(), 0)
			if err != nil || n != want {
				t.Errorf("Backfill: %d ticks, %v; want %d", n, err, want)
			}
			time.Sleep(time.Second)
		}
		wantStarts(t, journal.Take(), "288h0m0s for -42h0m0s", "288h0m0s for -18h0m0s")
	})
}

func TestLongBackfill(t *testing.T) {
	backfill := func(t *testing.T, s *scheduler.Scheduler, from, to, pace time.Duration, want int) {
		t.Helper()
		n, err := s.Backfill(t.Context(), "s", apitest.Epoch.Add(from), apitest.Epoch.Add(to), pace)
		if err != nil || n != want {
			t.Fatalf("Backfill: %d ticks, %v; want %d", n, err, want)
		}
	}
	const minute = time.Minute
	t.Run("runs missing ticks and records their previous outcome", func(t *testing.T) {
		for _, restart := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir())}
				var journal apitest.LineRecorder
				opts = append(opts, recordStarts(&journal))
				s := apitest.Start(t, opts...)
				apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
				time.Sleep(90 * time.Second)
				apitest.Shutdown(t, s)
				time.Sleep(200 * time.Second) // until 4m50s
				s = apitest.Start(t, opts...)
				time.Sleep(20 * time.Second) // 5m10s
				journal.Take()
				backfill(t, s, -2*minute, 10*minute, 30*time.Second, 5)
				backfill(t, s, -2*minute, 10*minute, 0, 0) // already queued
				time.Sleep(35 * time.Second)               // 5m45s
				if restart {
					apitest.Shutdown(t, s)
					s = apitest.Start(t, opts...)
				}
				time.Sleep(2 * minute)
				wantStarts(t, journal.Take(), "5m10s for -2m0s", "5m40s for -1m0s", "6m0s", "6m10s for 0s", "6m40s for 2m0s", "7m0s", "7m10s for 3m0s")
				const was = "it was backfilled; it was merged before: the scheduler was not running"
				var got []string
				for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch.Add(-time.Hour), apitest.Epoch.Add(7*minute))) {
					got = append(got, fmt.Sprint(tick.Nominal.Sub(apitest.Epoch), " ", tick.Outcome, " ", tick.Backfilled, " ", tick.Reason))
				}
				apitest.WantLines(t, "ledger", got, "-2m0s ran true it was backfilled", "-1m0s ran true it was backfilled", "0s ran true it was backfilled",
					"1m0s ran false ", "2m0s ran true "+was, "3m0s ran true "+was, "4m0s ran false the scheduler was not running",
					"5m0s ran false ", "6m0s ran false ")
				backfill(t, s, -2*minute, 7*minute, 0, 0)
			})
		}
	})
	t.Run("runs serially, behind regular ticks", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var journal apitest.LineRecorder
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
				journal.Add("%v", scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch))
				time.Sleep(24 * time.Second)
				return "", nil
			}))
			apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), scheduler.Overlap(scheduler.OverlapQueue(1)))
			time.Sleep(10 * time.Second)
			backfill(t, s, -5*minute, 0, 0, 5)
			time.Sleep(125 * time.Second)
			apitest.WantLines(t, "starts", journal.Take(), "-5m0s", "-4m0s", "-3m0s", "1m0s", "-2m0s", "2m0s")
			ticks := apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(2*minute)))
			if len(ticks) != 1 || ticks[0].Late.Round(time.Second) != 22*time.Second || ticks[0].Reason != "it waited for an earlier run" {
				t.Errorf("ledger: got %+v, want one tick, delayed 22s by an earlier run", ticks)
			}
		})
	})
	t.Run("yields to a simultaneous tick", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var journal apitest.LineRecorder
			s := apitest.Start(t, recordInputs(&journal))
			apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("@hourly"), apitest.Echo.With("slow")))
			time.Sleep(time.Hour)
			backfill(t, s, -3*time.Hour, 0, time.Hour, 3)
			time.Sleep(80 * minute)
			apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
			time.Sleep(time.Hour)
			apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
			time.Sleep(30 * minute)
			apitest.WantLines(t, "starts", journal.Take(), "slow for 1h0m0s", "slow for -3h0m0s", "slow for 2h0m0s", "slow for -2h0m0s",
				"slow for 3h0m0s", "slow for -1h0m0s")
			apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, 4*time.Hour), "1h0m0s ran", "2h0m0s ran", "3h0m0s ran late 20m0s: the schedule was paused")
		})
	})
	t.Run("is suspended by pause and canceled by delete", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var journal apitest.LineRecorder
			s := apitest.Start(t, recordStarts(&journal))
			apitest.MustSchedule(t, s, "s", scheduler.Cron("@hourly"))
			backfill(t, s, -3*time.Hour, 0, minute, 3)
			time.Sleep(10 * time.Second)
			apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
			time.Sleep(10 * minute)
			wantStarts(t, journal.Take(), "0s for -3h0m0s")
			apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
			time.Sleep(10 * time.Second)
			wantStarts(t, journal.Take(), "10m10s for -2h0m0s")
			apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
			apitest.MustSchedule(t, s, "s", scheduler.Cron("@hourly"))
			time.Sleep(10 * minute)
			apitest.WantLines(t, "starts", journal.Take())
		})
	})
	t.Run("rejects invalid arguments", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithTasks("echo"))
			apitest.MustSchedule(t, s, "interval", scheduler.Every(minute))
			apitest.MustSchedule(t, s, "seconds", scheduler.Cron("* * * * * *"))
			_, err := s.Backfill(t.Context(), "s", apitest.Epoch, apitest.Epoch, 0)
			apitest.WantErr(t, "empty range", err, scheduler.ErrInvalid)
			for what, c := range map[string]struct {
				id   string
				from time.Time
				pace time.Duration
				want error
			}{
				"none": {"none", apitest.Epoch, 0, scheduler.ErrNotFound}, "an interval": {"interval", apitest.Epoch, 0, scheduler.ErrInvalid},
				"too many ticks": {"seconds", apitest.Epoch.AddDate(-10, 0, 0), 0, scheduler.ErrInvalid}, "negative pace": {"seconds", apitest.Epoch, -1, scheduler.ErrInvalid},
			} {
				_, err := s.Backfill(t.Context(), c.id, c.from, apitest.Epoch.Add(time.Hour), c.pace)
				apitest.WantErr(t, what, err, c.want)
			}
		})
	})
}

// Queued ticks are recorded as missed.
func TestSchedule_ChangedWhileTicksWait(t *testing.T) {
	for name, change := range map[string]func(t *testing.T, s *scheduler.Scheduler){
		"the trigger was changed": func(t *testing.T, s *scheduler.Scheduler) {
			t.Helper()
			apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("@yearly"), apitest.Block.With(1)))
		},
		"the schedule was deleted": func(t *testing.T, s *scheduler.Scheduler) {
			t.Helper()
			apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				handle, release := apitest.Blocker()
				s := apitest.Start(t, scheduler.WithHandler(apitest.Block, handle))
				err := s.Schedule(t.Context(), "s", scheduler.Cron("* * * * *"), apitest.Block.With(1), scheduler.Overlap(scheduler.OverlapQueue(2)))
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(190 * time.Second)
				change(t, s)
				apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour), "1m0s ran",
					"2m0s missed: "+name, "3m0s missed: "+name)
				close(release)
				time.Sleep(time.Minute)
				if n := apitest.Live(t, s); n != 0 {
					t.Errorf("live runs = %d, want 0", n)
				}
			})
		})
	}
}
