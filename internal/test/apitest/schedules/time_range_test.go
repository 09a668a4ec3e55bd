package schedules_test

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Times and durations at and beyond the representable range.
func TestRangeOfTime(t *testing.T) {
	t.Run("distant past is due immediately", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			for _, year := range []int{1678, 1700, 1969} {
				f := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.At(time.Date(year, 6, 1, 0, 0, 0, 0, time.UTC)))
				time.Sleep(time.Second)
				apitest.WantState(t, s, f.ID(), scheduler.Succeeded)
			}
		})
	})
	t.Run("maximum delay saturates", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			f := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(math.MaxInt64), scheduler.ExpireAfter(math.MaxInt64))
			time.Sleep(time.Hour)
			if r := apitest.Get(t, s, f.ID()); r.State != scheduler.Scheduled || r.Due.Year() != 2262 {
				t.Errorf("got %v, due %v; want scheduled for 2262", r.State, r.Due)
			}
		})
	})
	t.Run("a range until the year 9999", func(t *testing.T) {
		far := time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
		ticks, err := scheduler.Cron("@daily", scheduler.Between(time.Date(1, 2, 3, 0, 0, 0, 0, time.UTC), far)).Next(apitest.Epoch, 3)
		if err != nil || len(ticks) != 3 {
			t.Errorf("Next: got %v, %v, want three", ticks, err)
		}
		if ticks, err := scheduler.Cron("@daily").Next(far, 3); err != nil || len(ticks) != 0 {
			t.Errorf("Next after the end: got %v, %v, want none", ticks, err)
		}
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
			time.Sleep(150 * time.Second)
			if got := len(apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch, far))); got != 2 {
				t.Errorf("ledger: got %d ticks, want 2", got)
			}
		})
	})
}

func TestEvery_BetweenEndsDuringOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		from, until := apitest.Epoch.Add(5*time.Minute), apitest.Epoch.Add(10*time.Minute)
		apitest.MustSchedule(t, s, "s", scheduler.Every(time.Minute, scheduler.Between(from, until)))
		time.Sleep(7*time.Minute + 30*time.Second)
		apitest.Shutdown(t, s)
		time.Sleep(30 * time.Minute)
		s = apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		time.Sleep(time.Minute)
		var got []string
		for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "s", time.Time{}, time.Time{})) {
			got = append(got, tick.Nominal.Sub(apitest.Epoch).String()+" "+tick.Outcome.String())
		}
		apitest.WantLines(t, "ledger", got, "6m0s ran", "7m0s ran", "8m0s merged", "9m0s ran")
	})
}

func TestResumeSchedule_ClockSetBackDuringThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.ClockAt(apitest.Epoch.Add(12*time.Hour + 10*time.Second))
		s := apitest.Start(t, apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("* * * * *"))
		time.Sleep(150 * time.Second) // 12:02:40
		apitest.NoError(t, s.PauseSchedule(t.Context(), "s"))
		c.Step(-2 * time.Hour) // 10:02:40
		time.Sleep(time.Minute)
		apitest.NoError(t, s.ResumeSchedule(t.Context(), "s"))
		time.Sleep(5 * time.Minute)
		ticks := apitest.Collect(t, s.Ticks(t.Context(), "s", apitest.Epoch, apitest.Epoch.Add(11*time.Hour)))
		if len(ticks) != 5 || !ticks[0].Nominal.Equal(apitest.Epoch.Add(10*time.Hour+4*time.Minute)) {
			t.Errorf("ticks after the pause: got %+v, want five from 10:04 on", ticks)
		}
	})
}
