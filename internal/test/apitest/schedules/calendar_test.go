package schedules_test

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The zone applies to calendars and to reported times.
func TestTimes_WithZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		tokyo := scheduler.Zone("Asia/Tokyo") // nine hours ahead
		times := scheduler.Times(apitest.Epoch.Add(14*time.Hour), apitest.Epoch.Add(16*time.Hour), apitest.Epoch.Add(40*time.Hour))
		apitest.MustSchedule(t, s, "s", times.With(tokyo, scheduler.Except(scheduler.Days("2000-01-01"))))
		if got := getSchedule(t, s, "s").Next.Format(time.DateTime); got != "2000-01-02 01:00:00" {
			t.Errorf("Next = %s, want 2000-01-02 01:00:00", got)
		}
		_, err := times.With(scheduler.Zone("Mars")).Next(apitest.Epoch, 1)
		apitest.WantErr(t, "unknown zone", err, scheduler.ErrInvalid)
	})
}

// A declared calendar exists on first start and does not overwrite later edits.
func TestWithCalendar(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		newYear := scheduler.NamedCalendar("holidays")
		opts := []scheduler.Option{
			scheduler.WithDataDir(dir), scheduler.WithTasks("echo"),
			scheduler.WithCalendar("holidays", scheduler.Days("2000-01-02")),
			scheduler.WithSchedule("s", scheduler.Cron("0 9 * * *", scheduler.Except(newYear)), apitest.Echo.With("")),
		}
		s := apitest.Start(t, opts...)
		if got := getSchedule(t, s, "s").Next.Format(time.DateTime); got != "2000-01-01 09:00:00" {
			t.Errorf("Next = %s, want 2000-01-01 09:00:00", got)
		}
		apitest.NoError(t, s.SetCalendar(t.Context(), "holidays", scheduler.Days("2000-01-01")))
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		if got := getSchedule(t, s, "s").Next.Format(time.DateTime); got != "2000-01-02 09:00:00" {
			t.Errorf("Next after a restart = %s, want 2000-01-02 09:00:00", got)
		}
		_, err := scheduler.New(scheduler.WithCalendar("a", newYear), scheduler.WithCalendar("a", scheduler.Days("2000-01-01")))
		apitest.WantErr(t, "nested named calendar", err, scheduler.ErrInvalid)
		apitest.WantErr(t, "duplicate name", err, scheduler.ErrDuplicate)
	})
}

func TestCalendar_MarshalsInFileFormat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithCalendar("holidays", scheduler.Calendars(
			scheduler.Days("2000-01-02", "2000-12-25"), scheduler.BlackoutWindow("0 22 * * FRI", 8*time.Hour),
			scheduler.Blackout(apitest.Epoch, apitest.Epoch.Add(time.Hour)))))
		c, err := s.Calendar(t.Context(), "holidays")
		if err != nil {
			t.Fatal(err)
		}
		got, err := json.Marshal(c)
		want := `[{"days":["2000-01-02","2000-12-25"]},{"window":"0 22 * * FRI","length":"8h0m0s"},{"from":"2000-01-01T00:00:00Z","to":"2000-01-01T01:00:00Z"}]`
		if err != nil || string(got) != want {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
		if err := s.SetCalendar(t.Context(), "weekend", scheduler.Calendars(c, scheduler.Days("2000-01-09"))); err != nil {
			t.Error(err)
		}
		_, err = s.Calendar(t.Context(), "nobody's")
		apitest.WantErr(t, "unknown calendar", err, scheduler.ErrNotFound)
		apitest.Shutdown(t, s)
	})
}

func TestSetCalendar_DoesNotReviveExhaustedSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, runs := t.TempDir(), make(chan struct{}, 10)
		start := func() *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithCalendar("h", scheduler.Days("2031-01-01")),
				scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { runs <- struct{}{}; return in, nil }),
				scheduler.WithSchedule("s", scheduler.Cron("@hourly", scheduler.Except(scheduler.NamedCalendar("h"))), apitest.Echo.With(""), scheduler.MaxRuns(1)))
		}
		s := start()
		time.Sleep(2 * time.Hour)
		apitest.NoError(t, s.SetCalendar(t.Context(), "h", scheduler.Days("2032-01-01")))
		time.Sleep(2 * time.Hour)
		apitest.Shutdown(t, s)
		s = start()
		time.Sleep(2 * time.Hour)
		if got := getSchedule(t, s, "s").Next; !got.IsZero() || len(runs) != 1 {
			t.Errorf("got %d runs and Next %v, want 1 and zero", len(runs), got)
		}
	})
}
