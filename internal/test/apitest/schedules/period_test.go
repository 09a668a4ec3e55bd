package schedules_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestScheduledAt_IsInTheZoneOfTheTrigger(t *testing.T) {
	const layout = "2006-01-02 15:04 MST"
	for name, trigger := range map[string]scheduler.Trigger{
		"option":              scheduler.Cron("30 0 * * *", scheduler.Zone("Europe/Berlin")),
		"prefix":              scheduler.Cron("TZ=Europe/Berlin 30 0 * * *"),
		"the default zone":    scheduler.Cron("30 0 * * *"),
		"list of times":       scheduler.Times(apitest.Epoch.Add(23*time.Hour + 30*time.Minute)).With(scheduler.Zone("Europe/Berlin")),
		"after a zone change": scheduler.Cron("30 0 * * *"),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				s := apitest.Start(t, scheduler.WithZone("Europe/Berlin"), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
					journal.Add("%s", scheduler.Current(ctx).ScheduledAt().Format(layout))
					return "", nil
				}))
				if name == "after a zone change" {
					apitest.MustSchedule(t, s, "s", scheduler.Cron("30 0 * * *", scheduler.Zone("Asia/Tokyo")))
				}
				apitest.MustSchedule(t, s, "s", trigger)
				time.Sleep(24 * time.Hour)
				apitest.WantLines(t, "ScheduledAt", journal.Take(), "2000-01-02 00:30 CET")
				run := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: "s"}))[0]
				tick := apitest.Collect(t, s.Ticks(t.Context(), "s", time.Time{}, time.Time{}))[0]
				for what, at := range map[string]time.Time{"Run.Nominal": run.Nominal, "Tick.Nominal": tick.Nominal} {
					if got := at.Format(layout); got != "2000-01-02 00:30 CET" {
						t.Errorf("%s = %s, want 2000-01-02 00:30 CET", what, got)
					}
				}
			})
		})
	}
}

// The periods of successful runs are contiguous across failures and outages.
func TestSince_LeavesNoGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		var down atomic.Bool
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			if down.Load() {
				return "", errors.New("down")
			}
			x := scheduler.Current(ctx)
			since := "the beginning"
			if !x.Since().IsZero() {
				since = x.Since().Sub(apitest.Epoch).String()
			}
			journal.Add("%s to %v", since, x.ScheduledAt().Sub(apitest.Epoch))
			return "", nil
		})}
		s := apitest.Start(t, opts...)
		apitest.MustSchedule(t, s, "s", scheduler.Cron("@hourly"), apitest.ExactBackoff(10*time.Hour, 3))
		time.Sleep(150 * time.Minute)
		apitest.WantLines(t, "first runs", journal.Take(), "0s to 1h0m0s", "1h0m0s to 2h0m0s")

		down.Store(true)
		time.Sleep(3 * time.Hour) // the 3h run retries at 4h and 5h, then fails permanently
		down.Store(false)
		time.Sleep(time.Hour)
		apitest.WantLines(t, "after a failed run", journal.Take(), "2h0m0s to 6h0m0s")

		apitest.Shutdown(t, s)
		time.Sleep(4 * time.Hour)
		s = apitest.Start(t, opts...)
		time.Sleep(time.Minute)
		apitest.WantLines(t, "after an outage", journal.Take(), "6h0m0s to 10h0m0s")

		if _, err := s.RunNow(t.Context(), "s"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		apitest.WantLines(t, "manual run and next tick", journal.Take(), "10h0m0s to 10h31m0s", "10h31m0s to 11h0m0s")

		apitest.MustSchedule(t, s, "s", scheduler.Every(2*time.Hour))
		time.Sleep(150 * time.Minute)
		apitest.WantLines(t, "with another trigger", journal.Take(), "11h0m0s to 13h31m0s")

		if n, err := s.Backfill(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(time.Hour), 0); err == nil {
			t.Errorf("Backfill of an interval trigger = %d, nil; want an error", n)
		}
		apitest.MustSchedule(t, s, "s", scheduler.Cron("@daily"))
		if n, err := s.Backfill(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(time.Hour), 0); n != 1 || err != nil {
			t.Fatalf("Backfill: %d, %v; want 1", n, err)
		}
		time.Sleep(time.Second)
		apitest.WantLines(t, "backfilled", journal.Take(), "-24h0m0s to 0s")
	})
}

// The first run's period includes any ticks missed before it.
func TestLongSince_BeginsOnePeriodBeforeTheFirstTick(t *testing.T) {
	berlin := scheduler.Zone("Europe/Berlin")
	feb := time.Date(2000, 2, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		trigger scheduler.Trigger
		want    string
	}{
		"each day":                           {scheduler.Cron("0 6 * * *", berlin), "12-31 06:00 to 01-03 06:00"},
		"with an exclusion":                  {scheduler.Cron("0 6 * * *", berlin, scheduler.Except(scheduler.Days("1999-12-31"))), "12-30 06:00 to 01-03 06:00"},
		"with a start date":                  {scheduler.Cron("0 6 * * *", berlin, scheduler.Between(feb, time.Time{})), "01-31 06:00 to 02-01 06:00"},
		"with a start date and an exclusion": {scheduler.Cron("0 6 * * *", berlin, scheduler.Between(feb, time.Time{}), scheduler.Except(scheduler.Days("2000-01-31"))), "01-30 06:00 to 02-01 06:00"},
		"interval":                           {scheduler.Every(24 * time.Hour), "01-01 00:00 to 01-03 00:00"},
		"once":                               {scheduler.Times(apitest.Epoch.Add(24 * time.Hour)), "01-01 00:00 to 01-02 00:00"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
					const layout = "01-02 15:04"
					x := scheduler.Current(ctx)
					journal.Add("%s to %s", x.Since().Format(layout), x.ScheduledAt().Format(layout))
					return "", nil
				})}
				s := apitest.Start(t, opts...)
				apitest.MustSchedule(t, s, "s", c.trigger)
				time.Sleep(time.Hour)
				apitest.Shutdown(t, s)
				time.Sleep(60 * time.Hour)
				apitest.Start(t, opts...)
				time.Sleep(30 * 24 * time.Hour)
				apitest.WantLines(t, "first period", journal.Take()[:1], c.want)
			})
		})
	}
}

func TestSince_CatchUpDoesNotRepeatManualRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			x := scheduler.Current(ctx)
			journal.Add("%v to %v", x.Since().Sub(apitest.Epoch), x.ScheduledAt().Sub(apitest.Epoch))
			return "", nil
		}))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("@hourly"))
		time.Sleep(90 * time.Minute)
		apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
		time.Sleep(time.Hour)
		if _, err := s.RunNow(t.Context(), "s"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Minute)
		apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
		time.Sleep(time.Hour)
		apitest.WantLines(t, "periods", journal.Take(), "0s to 1h0m0s", "1h0m0s to 2h30m0s", "2h0m0s to 2h0m0s", "2h30m0s to 3h0m0s")
	})
}

func TestSince_RecoversAfterClockCorrection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		c := apitest.ClockAt(apitest.Epoch)
		s := apitest.Start(t, apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			x := scheduler.Current(ctx)
			part := "chosen by the handler"
			if !x.Since().IsZero() {
				part = x.ScheduledAt().Sub(x.Since()).String()
			}
			journal.Add("%s: %s", x.ScheduledAt().Format("2006 15:04"), part)
			return "", nil
		}))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("@hourly"))
		time.Sleep(90 * time.Minute)
		c.Step(10 * apitest.Year)
		time.Sleep(time.Hour)
		journal.Take()

		c.Step(-10 * apitest.Year)
		time.Sleep(3 * time.Hour)
		apitest.WantLines(t, "periods", journal.Take(), "2000 03:00: 1h0m0s", "2000 04:00: 1h0m0s", "2000 05:00: 1h0m0s")
	})
}
