package schedules_test

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			journal.Add("%v", time.Since(apitest.Epoch))
			time.Sleep(10 * time.Second)
			return "", errors.New("failed")
		})}
		s := apitest.Start(t, opts...)
		if err := s.Schedule(t.Context(), "s", scheduler.After(30*time.Second), apitest.Echo.With("", apitest.ExactBackoff(5*time.Second, 2))); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)
		apitest.WantLines(t, "starts", journal.Take(), "30s", "45s", "1m25s", "1m40s") // each run has two attempts
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour), "30s ran", "1m25s ran")
		if sc := getSchedule(t, s, "s"); !sc.Next.Equal(apitest.Epoch.Add(140 * time.Second)) {
			t.Errorf("Next = %v, want 2m20s after Epoch", sc.Next)
		}
		apitest.Shutdown(t, s) // outage spanning the tick
		time.Sleep(10 * time.Minute)
		s = apitest.Start(t, opts...)
		time.Sleep(time.Minute + 5*time.Second)
		apitest.WantLines(t, "starts", journal.Take(), "12m0s", "12m15s", "12m55s")
		apitest.WantErr(t, "RunNow during a run", apitest.ErrOf(s.RunNow(t.Context(), "s")), scheduler.ErrConflict)
	})
}

// This holds whether the run finishes before or after the armed tick.
func TestAfter_ManualRunResetsDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordInputs(&journal))
		apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.After(time.Hour), apitest.Echo.With("slow")))
		for _, wait := range []time.Duration{40 * time.Minute, 65 * time.Minute} {
			time.Sleep(wait)
			if _, err := s.RunNow(t.Context(), "s"); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Hour)
		apitest.WantLines(t, "starts", journal.Take(), "slow for 40m0s", "slow for 1h45m0s", "slow for 2h55m0s")
	})
}

func TestMaxRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordStarts(&journal))
		minutely := scheduler.Cron("* * * * *")
		apitest.MustSchedule(t, s, "s", minutely, scheduler.MaxRuns(2))
		time.Sleep(5*time.Minute + time.Second)
		apitest.WantLines(t, "starts", journal.Take(), "1m0s", "2m0s")
		if sc := getSchedule(t, s, "s"); !sc.Next.IsZero() {
			t.Errorf("Next = %v, want zero", sc.Next)
		}
		apitest.MustSchedule(t, s, "s", minutely, scheduler.MaxRuns(3))
		time.Sleep(5 * time.Minute)
		apitest.WantLines(t, "starts", journal.Take(), "6m0s")
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour), "1m0s ran", "2m0s ran", "6m0s ran")
	})
	synctest.Test(t, func(t *testing.T) { // catch-up runs count
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordStarts(&journal))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), scheduler.MaxRuns(2), scheduler.Paused(),
			scheduler.CatchUp{Policy: scheduler.CatchUpAll})
		time.Sleep(4*time.Minute + time.Second)
		apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
		time.Sleep(5 * time.Minute)
		wantStarts(t, journal.Take(), "4m1s for 1m0s", "4m1s for 2m0s")
		const last = " missed: the schedule had made its last run"
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour), "1m0s ran late 3m1s: it was made up", "2m0s ran late 2m1s: it was made up",
			"3m0s"+last, "4m0s"+last)
	})
}

func TestSchedule_Between(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordStarts(&journal))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"), scheduler.Between(apitest.Epoch.Add(3*time.Minute), apitest.Epoch.Add(5*time.Minute)))
		time.Sleep(10 * time.Minute)
		apitest.WantLines(t, "starts", journal.Take(), "3m0s", "4m0s")
		err := s.Schedule(t.Context(), "s", scheduler.Cron("* * * * *"), apitest.Echo.With(""), scheduler.Between(apitest.Epoch.Add(1), apitest.Epoch.Add(1)))
		apitest.WantErr(t, "end before the start", err, scheduler.ErrInvalid)
	})
}

func TestSchedule_OptionsOverrideTriggerAndCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		at9 := scheduler.Cron("0 9 * * *", scheduler.Zone("Europe/Berlin"))
		call := apitest.Echo.With("x", scheduler.InQueue("of the call"), scheduler.Priority(scheduler.Low), scheduler.Meta("kept", "yes"))
		err := s.Schedule(t.Context(), "s", at9, call, scheduler.Zone("Asia/Shanghai"), scheduler.InQueue("of the schedule"), scheduler.Meta("more", "too"))
		if err != nil {
			t.Fatal(err)
		}

		sc := getSchedule(t, s, "s")
		if want := time.Date(2000, 1, 1, 1, 0, 0, 0, time.UTC); !sc.Next.Equal(want) {
			t.Errorf("Next = %v, want %v", sc.Next, want)
		}
		id, err := s.RunNow(t.Context(), "s")
		if err != nil {
			t.Fatal(err)
		}
		run, err := s.Await(t.Context(), id)
		if err != nil || run.Queue != "of the schedule" || run.Priority != scheduler.Low || run.Meta["kept"] != "yes" || run.Meta["more"] != "too" {
			t.Errorf("run = %+v, want the call's options overridden by the schedule's", run)
		}

		for name, o := range map[string]scheduler.ScheduleOption{
			"In": scheduler.In(time.Hour), "At": scheduler.At(apitest.Epoch.Add(time.Hour)), "Unique": scheduler.Unique("k"),
			"WithID": scheduler.WithID(scheduler.NewRunID()), "a negative timeout": scheduler.Timeout(-1),
			"dialect on an interval": scheduler.Dialect(cron.Quartz),
		} {
			apitest.WantErr(t, name, s.Schedule(t.Context(), "refused", scheduler.Every(time.Hour), apitest.Echo.With(""), o), scheduler.ErrInvalid)
		}
	})
}

// Jitter depends only on the schedule and the tick.
func TestJitter(t *testing.T) {
	starts := func(t *testing.T, ids ...string) (starts []string) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			var journal apitest.LineRecorder
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, id string) (string, error) {
				late := time.Since(apitest.Epoch) - scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch)
				if late < 0 || late >= 30*time.Second {
					t.Errorf("jitter = %v, want within [0, 30s)", late)
				}
				journal.Add("%v %s", late, id)
				return "", nil
			}))
			for _, id := range ids {
				apitest.MustSchedule(t, s, id, scheduler.Cron("* * * * *", scheduler.Jitter(30*time.Second)))
			}
			time.Sleep(3*time.Minute + 31*time.Second)
			starts = journal.Take()
			if got := len(apitest.Ledger(t, s, ids[0], 0, 3*time.Minute+time.Second)); got != 3 {
				t.Errorf("got %d ticks, want 3", got)
			}
		})
		return starts
	}
	all, again := starts(t, "a"), starts(t, "a", "b")
	if len(all) != 3 || len(again) != 6 {
		t.Fatalf("starts: %v, %v; want 3 and 6", all, again)
	}
	seen := make(map[string]bool)
	for _, line := range again {
		seen[line] = true
	}
	for _, line := range all {
		if !seen[line] {
			t.Errorf("%s changed after adding a schedule: %v", line, again)
		}
	}
	if len(seen) != 6 {
		t.Errorf("duplicate jitter: %v", again)
	}
}

func TestExcept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, id string) (string, error) {
			journal.Add("%s %s", id, scheduler.Current(ctx).ScheduledAt().Format("02 15"))
			return "", nil
		}))
		apitest.MustSchedule(t, s, "days", scheduler.Cron("0 12 * * *", scheduler.Except(scheduler.Days("2000-01-02", "2000-01-03"))))
		apitest.MustSchedule(t, s, "window", scheduler.Cron("0 */12 * * *", scheduler.Except(
			scheduler.BlackoutWindow("0 22 * * *", 4*time.Hour), scheduler.Blackout(apitest.Epoch.Add(12*time.Hour), apitest.Epoch.Add(13*time.Hour)))))
		time.Sleep(4*24*time.Hour - time.Hour)
		got := journal.Take()
		slices.SortStableFunc(got, func(a, b string) int { // simultaneous runs start in any order
			return cmp.Or(strings.Compare(a[len(a)-len("02 15"):], b[len(b)-len("02 15"):]), strings.Compare(a, b))
		})
		apitest.WantLines(t, "starts", got, "days 01 12", "window 02 12", "window 03 12", "days 04 12", "window 04 12")
	})
	for what, c := range map[string]scheduler.Calendar{
		"zero": {}, "no days": scheduler.Days(), "invalid day": scheduler.Days("2000-13-01"), "no length": scheduler.BlackoutWindow("0 0 * * *", 0),
		"invalid expression": scheduler.BlackoutWindow("x", time.Hour), "no file": scheduler.ICS(nil), "invalid ICS": scheduler.ICS([]byte("x")),
		"empty blackout": scheduler.Blackout(apitest.Epoch, apitest.Epoch), "no name": scheduler.NamedCalendar(""),
	} {
		_, err := scheduler.Cron("@daily", scheduler.Except(c)).Next(apitest.Epoch, 1)
		apitest.WantErr(t, what, err, scheduler.ErrInvalid)
	}
	_, err := scheduler.Every(time.Hour, scheduler.Except(scheduler.Days("2000-01-01"))).Next(apitest.Epoch, 1)
	apitest.WantErr(t, "interval", err, scheduler.ErrInvalid)
}

// A named calendar is edited without touching the schedules that exclude it.
func TestSetCalendar(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var journal apitest.LineRecorder
		opts := []scheduler.Option{scheduler.WithDataDir(dir), recordStarts(&journal)}
		s := apitest.Start(t, opts...)
		daily := scheduler.Cron("0 12 * * *", scheduler.Except(scheduler.NamedCalendar("holidays")))
		apitest.WantErr(t, "unknown calendar", s.Schedule(t.Context(), "s", daily, apitest.Echo.With("")), scheduler.ErrInvalid)
		set := func(days ...string) {
			t.Helper()
			apitest.NoError(t, s.SetCalendar(t.Context(), "holidays", scheduler.Days(days...)))
			time.Sleep(time.Second)
		}
		next := func(want string) {
			t.Helper()
			if got := getSchedule(t, s, "s").Next.Format("01-02"); got != want {
				t.Errorf("Next = %s, want %s", got, want)
			}
		}
		set("2000-01-01")
		apitest.MustSchedule(t, s, "s", daily)
		next("01-02")
		set("2000-01-02", "2000-01-03")
		next("01-01") // sooner
		set("2000-01-01", "2000-01-02")
		next("01-03") // later
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		next("01-03")
		set("2000-01-01")
		next("01-02")
		time.Sleep(3 * 24 * time.Hour)
		apitest.WantLines(t, "starts", journal.Take(), "36h0m0s", "60h0m0s")
		if sc := getSchedule(t, s, "s"); sc.Version != 1 {
			t.Errorf("version = %d, want 1", sc.Version)
		}
		apitest.WantErr(t, "delete calendar in use", s.DeleteCalendar(t.Context(), "holidays"), scheduler.ErrConflict)
		apitest.WantErr(t, "delete unknown calendar", s.DeleteCalendar(t.Context(), "none"), scheduler.ErrNotFound)
		apitest.WantErr(t, "nested named calendar", s.SetCalendar(t.Context(), "x", scheduler.NamedCalendar("holidays")), scheduler.ErrInvalid)
		apitest.MustSchedule(t, s, "s", scheduler.Cron("0 12 * * *"))
		if err := s.DeleteCalendar(t.Context(), "holidays"); err != nil {
			t.Error(err)
		}
		if names, err := s.Calendars(t.Context()); err != nil || len(names) != 0 {
			t.Errorf("Calendars = %v, %v; want none", names, err)
		}
	})
}

// Wall-clock and elapsed-time ticks have separate ledgers. Both survive trigger
// changes and clock steps, and may contain the same time.
func TestSchedule_SwitchesBetweenWallAndElapsedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		wall := apitest.ClockAt(apitest.Epoch)
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), recordStarts(&journal), apitest.WithClock(wall)}
		s := apitest.Start(t, opts...)
		minutely, every := scheduler.Cron("* * * * *"), scheduler.Every(time.Minute)
		apitest.MustSchedule(t, s, "s", minutely)
		time.Sleep(3*time.Minute + time.Second)
		apitest.MustSchedule(t, s, "s", every)
		time.Sleep(2 * time.Minute) // 4m1s and 5m1s
		wall.Step(-4 * time.Minute) // to 1m1s
		time.Sleep(time.Second)
		apitest.MustSchedule(t, s, "s", minutely)
		time.Sleep(90 * time.Second) // to 2m32s of the wall clock: 2m was decided
		apitest.MustSchedule(t, s, "s", scheduler.Cron("1 * * * * *"))
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		time.Sleep(3 * time.Minute) // to 5m32s: all seconds of 3m, 4m and 5m are new
		want := []string{"1m0s", "2m0s", "3m0s", "4m1s", "5m1s", "3m1s", "4m1s", "5m1s"}
		got := journal.Take()
		for i, line := range got {
			got[i] = line[strings.LastIndex(line, " ")+1:] // nominal
		}
		apitest.WantLines(t, "starts", got, want...)
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "s", 0, time.Hour),
			"1m0s ran", "2m0s ran", "3m0s ran", "3m1s ran", "4m1s ran", "4m1s ran", "5m1s ran", "5m1s ran")
		if n, err := s.Backfill(t.Context(), "s", apitest.Epoch.Add(2*time.Minute), apitest.Epoch.Add(3*time.Minute), 0); n != 1 || err != nil {
			t.Errorf("Backfill of 2m1s: %d, %v; want 1", n, err) // unaffected by the elapsed-time ledger
		}
		time.Sleep(time.Second)
		apitest.MustSchedule(t, s, "s", every)
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
		apitest.MustSchedule(t, s, "s", minutely) // retains both ledgers
		if got := len(apitest.Ledger(t, s, "s", 0, 6*time.Minute)); got != 9 {
			t.Errorf("got %d ticks, want 9", got)
		}
	})
}

// Between uses wall-clock time even when the trigger uses elapsed time.
func TestLongBetween_IntervalCreatedAfterClockStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		c := apitest.ClockAt(apitest.Epoch)
		s := apitest.Start(t, recordStarts(&journal), apitest.WithClock(c))
		time.Sleep(time.Minute)
		advanceClock(c, apitest.Epoch.Add(24*time.Hour), time.Second)
		time.Sleep(time.Minute)
		soon := c.Now().Add(150 * time.Minute)
		for id, trigger := range map[string]scheduler.Trigger{
			"every until": scheduler.Every(time.Hour, scheduler.Between(time.Time{}, soon)),
			"after until": scheduler.After(time.Hour, scheduler.Between(time.Time{}, soon)),
			"every from":  scheduler.Every(time.Hour, scheduler.Between(soon, time.Time{})),
			"after from":  scheduler.After(time.Hour, scheduler.Between(soon, time.Time{})),
		} {
			apitest.NoError(t, s.Schedule(t.Context(), id, trigger, apitest.Echo.With("")))
		}
		time.Sleep(5 * time.Hour)
		for _, id := range []string{"every until", "after until", "every from", "after from"} {
			if n := len(apitest.Collect(t, s.Ticks(t.Context(), id, time.Time{}, time.Time{}))); n != 2 {
				t.Errorf("%s: %d ticks, want 2", id, n)
			}
		}
	})
}

func TestLongBetween_IntervalCreatedBeforeClockStep(t *testing.T) {
	for name, off := range map[string]time.Duration{"ahead": 24 * time.Hour, "behind": -24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				c := apitest.ClockAt(apitest.Epoch.Add(off))
				s := apitest.Start(t, recordStarts(&journal), apitest.WithClock(c))
				from := apitest.Epoch.Add(150 * time.Minute)
				trigger := scheduler.Every(time.Hour, scheduler.Between(from, from.Add(150*time.Minute)))
				apitest.NoError(t, s.Schedule(t.Context(), "s", trigger, apitest.Echo.With("")))
				time.Sleep(time.Minute)
				c.Step(-off)
				time.Sleep(8 * time.Hour)
				if got := journal.Take(); len(got) != 2 {
					t.Errorf("runs %q, want two, an hour apart, from %v on", got, from.Add(time.Hour))
				}
			})
		})
	}
}
