package schedules_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestForecast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		time.Sleep(30 * time.Second)
		apitest.MustSchedule(t, s, "seconds", scheduler.Cron("*/20 * * * * *", scheduler.Between(apitest.Epoch, apitest.Epoch.Add(2*time.Minute))))
		apitest.MustSchedule(t, s, "hourly", scheduler.Cron("@hourly"), scheduler.MaxRuns(2))
		apitest.MustSchedule(t, s, "interval", scheduler.Every(90*time.Minute))
		apitest.MustSchedule(t, s, "paused", scheduler.Cron("* * * * *"), scheduler.Paused())
		loads, err := s.Forecast(t.Context(), apitest.Epoch, apitest.Epoch.Add(4*time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, l := range loads {
			got = append(got, fmt.Sprintf("%v: %d of %d", l.Time.Sub(apitest.Epoch), l.N, l.Schedules))
		}
		apitest.WantLines(t, "loads", got, "0s: 1 of 1", "1m0s: 3 of 1", "1h0m0s: 1 of 1", "1h30m0s: 1 of 1", "2h0m0s: 1 of 1", "3h0m0s: 1 of 1")
		if loads, err := s.Forecast(t.Context(), apitest.Epoch.Add(61*time.Minute), apitest.Epoch.Add(119*time.Minute)); err != nil || len(loads) != 1 {
			t.Errorf("partial window: got %v, %v; want one minute", loads, err)
		}
		off := apitest.Epoch.Add(39 * time.Second)
		if _, err := s.Forecast(t.Context(), off, off.Add(35*24*time.Hour)); err != nil {
			t.Errorf("unaligned 35-day window: %v", err)
		}
		for _, to := range []time.Time{apitest.Epoch, apitest.Epoch.Add(-time.Hour), apitest.Epoch.AddDate(1, 0, 0), {}} {
			_, err := s.Forecast(t.Context(), apitest.Epoch, to)
			apitest.WantErr(t, fmt.Sprint("up to ", to), err, scheduler.ErrInvalid)
		}
	})
}

func TestForecast_IncludesUnappliedDeclarations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, scheduler.WithTasks("echo"), scheduler.WithSchedule("old", scheduler.Cron("@hourly"), apitest.Echo.With("")))
		busier := scheduler.WithSchedule("new", scheduler.Cron("0,30 * * * *"), apitest.Echo.With(""))
		count := func(when string, want string, declared ...scheduler.Option) {
			t.Helper()
			loads, err := s.Forecast(t.Context(), apitest.Epoch.Add(time.Hour), apitest.Epoch.Add(2*time.Hour), declared...)
			var got []string
			for _, l := range loads {
				got = append(got, fmt.Sprintf("%s: %d", l.Time.Format("15:04"), l.N))
			}
			if err != nil || strings.Join(got, ", ") != want {
				t.Errorf("%s: got %v, %v; want %s", when, got, err, want)
			}
		}
		for _, when := range []string{"before Start", "after Start"} {
			count(when, "01:00: 1")
			count(when+", with a declaration", "01:00: 2, 01:30: 1", busier)
			if when == "before Start" {
				apitest.NoError(t, s.Start(t.Context()))
			}
		}
		apitest.Shutdown(t, s)
	})
}

func TestForecast_FutureWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		apitest.MustSchedule(t, s, "delay", scheduler.After(20*time.Minute))
		apitest.MustSchedule(t, s, "twice", scheduler.Cron("* * * * *"), scheduler.MaxRuns(2))
		loads, err := s.Forecast(t.Context(), apitest.Epoch.Add(time.Hour), apitest.Epoch.Add(2*time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		ticks := 0
		for _, l := range loads {
			ticks += l.N
		}
		if ticks != 3 {
			t.Errorf("got %d ticks (%+v), want 3, all from the After trigger", ticks, loads)
		}
	})
}

func TestLint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			if in == "slow" {
				time.Sleep(90 * time.Second)
			}
			return in, nil
		}))
		apitest.MustSchedule(t, s, "slow", scheduler.Cron("* * * * *"))
		apitest.MustSchedule(t, s, "storm", scheduler.Cron("* * * * *"), scheduler.CatchUp{Policy: scheduler.CatchUpAll})
		apitest.MustSchedule(t, s, "trap", scheduler.Cron("0 0 13 * FRI"))
		apitest.MustSchedule(t, s, "night", scheduler.Cron("30 2 * * *", scheduler.Zone("America/New_York")))
		apitest.MustSchedule(t, s, "over", scheduler.Cron("@daily", scheduler.Except(scheduler.BlackoutWindow("0 0 * * *", time.Hour))))
		jitter := scheduler.Cron("0 * * * *", scheduler.Jitter(2*time.Hour))
		apitest.MustSchedule(t, s, "late", jitter)
		apitest.MustSchedule(t, s, "fine", scheduler.Cron("0 3 * * *"))
		apitest.MustSchedule(t, s, "fine too", jitter, scheduler.Overlap(scheduler.OverlapAllow))
		for i := range 20 {
			apitest.MustSchedule(t, s, fmt.Sprint("hot", i), scheduler.Cron("7 4 * * *"))
		}
		time.Sleep(10 * time.Minute)
		found, err := s.Lint(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		got := make(map[string]string)
		for _, f := range found {
			got[f.Schedule] += f.String() + "; "
		}
		for id, want := range map[string]string{
			"slow":  "predicted-overlap: a recent run took 1m30s, but ticks are only 1m0s apart: if the previous run has not finished, the next tick is skipped or merged into it",
			"late":  "predicted-overlap: jitter delays runs by up to 2h0m0s, but ticks are only 1h0m0s apart: if the previous run has not finished, the next tick is skipped or merged into it",
			"storm": "catch-up-storm: a one-day outage would start at least 1439", "trap": "either-day", "night": "gap", "over": "the schedule will not fire again",
			"": "hot-minute: 22 schedules start in the same minute at 2000-01-01 04:07 UTC",
		} {
			if !strings.Contains(got[id], want) {
				t.Errorf("%q: got %q, want %q", id, got[id], want)
			}
		}
		for _, id := range []string{"fine", "fine too"} {
			if got[id] != "" {
				t.Errorf("%s: got %q, want no findings", id, got[id])
			}
		}
	})
}
