package schedules_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestWithCron(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, scheduler.WithCron("sync", "30 9 * * *", func(ctx context.Context) error {
			journal.Add("%s at %s", scheduler.Current(ctx).Schedule(), time.Now().UTC().Format(time.TimeOnly))
			return nil
		}, scheduler.Zone("Asia/Shanghai"), scheduler.ForTenant("a")))
		time.Sleep(24 * time.Hour)
		apitest.WantLines(t, "runs in one day", journal.Take(), "sync at 01:30:00")
		for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{"sync"}})) {
			if r.Schedule != "sync" || r.State != scheduler.Succeeded || r.Tenant != "a" {
				t.Errorf("got schedule %q, state %v and tenant %q; want sync, succeeded and a", r.Schedule, r.State, r.Tenant)
			}
		}
	})
}

func TestWithCron_RejectsInvalidArguments(t *testing.T) {
	work := func(context.Context) error { return nil }
	for what, c := range map[string]struct {
		opts []scheduler.Option
		want error
	}{
		"nil function":   {[]scheduler.Option{scheduler.WithCron("a", "@daily", nil)}, scheduler.ErrInvalid},
		"no name":        {[]scheduler.Option{scheduler.WithCron("", "@daily", work)}, scheduler.ErrInvalid},
		"bad expression": {[]scheduler.Option{scheduler.WithCron("a", "0 25 * * *", work)}, scheduler.ErrInvalid},
		"nil option":     {[]scheduler.Option{scheduler.WithCron("a", "@daily", work, nil)}, scheduler.ErrInvalid},
		"duplicate name": {[]scheduler.Option{scheduler.WithCron("a", "@daily", work), scheduler.WithCron("a", "@hourly", work)}, scheduler.ErrDuplicate},
	} {
		_, err := scheduler.New(c.opts...)
		apitest.WantErr(t, what, err, c.want)
	}
}

// WithZone is the default for all cron expressions, regardless of their source or
// of option order.
func TestWithZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, `schedules:
  - {id: file, cron: '0 9 * * *', task: echo}
  - {id: file-zone, cron: '0 9 * * *', zone: America/New_York, task: echo}
`)
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithSchedule("code", scheduler.Cron("0 9 * * *"), apitest.Echo.With("")),
			scheduler.WithSchedule("code-every", scheduler.Cron("@every 90s"), apitest.Echo.With("")),
			scheduler.WithSchedule("code-prefix", scheduler.Cron("TZ=America/New_York 0 9 * * *"), apitest.Echo.With("")),
			scheduler.WithSchedule("code-zone", scheduler.Cron("0 9 * * *"), apitest.Echo.With(""), scheduler.Zone("UTC")),
			scheduler.WithScheduleFile(path), scheduler.WithZone("Asia/Shanghai"))
		apitest.MustSchedule(t, s, "call", scheduler.Cron("0 9 * * *"))
		apitest.MustSchedule(t, s, "call-interval", scheduler.Every(time.Minute))

		var next []string
		for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
			next = append(next, sc.ID+" "+sc.Next.Format("15:04:05 MST"))
		}
		apitest.WantLines(t, "next ticks", next, "call 09:00:00 CST", "call-interval 00:01:00 UTC", "code 09:00:00 CST", "code-every 00:01:30 UTC",
			"code-prefix 09:00:00 EST", "code-zone 09:00:00 UTC", "file 09:00:00 CST", "file-zone 09:00:00 EST")
	})
}

func TestWithZone_PreservesStoredTriggerZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		original := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"))
		apitest.MustSchedule(t, original, "old", scheduler.Cron("0 9 * * *"))
		apitest.Shutdown(t, original)

		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"), scheduler.WithZone("Asia/Shanghai"))
		sc := apitest.Collect(t, s.Schedules(t.Context()))[0]
		apitest.MustSchedule(t, s, "old", sc.Trigger)
		apitest.WantLines(t, "stored trigger reapplied", scheduleLines(t, s), "old v1 at 09:00 every day")
		apitest.MustSchedule(t, s, "old", scheduler.Cron("0 9 * * *"))
		apitest.WantLines(t, "set again", scheduleLines(t, s), "old v2 at 09:00 every day (Asia/Shanghai)")
	})
}

func TestWithZone_RejectsUnknownZone(t *testing.T) {
	for _, zone := range []string{"Atlantis/Town", "localtime"} {
		_, err := scheduler.New(scheduler.WithZone(zone))
		if !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), zone) {
			t.Errorf("zone %q: got error %v, want ErrInvalid naming the zone", zone, err)
		}
	}
}

// Lint uses the zone and handlers passed to it, or else the scheduler's zone.
func TestLint_WithCronAndWithZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := filepath.Join(dir, "schedules.yaml")
		writeFile(t, path, "schedules:\n  - {id: file, cron: '30 2 * * *', task: echo}\n")
		night := scheduler.WithCron("night", "30 2 * * *", func(context.Context) error { return nil })
		file := scheduler.WithScheduleFile(path)
		berlin := scheduler.WithZone("Europe/Berlin")
		want := []string{
			"schedules.yaml:2:10: file: note: gap: 02", "schedules.yaml:2:10: file: note: overlap: 02",
			"night: note: gap: 02", "night: note: overlap: 02",
		}

		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), night)
		apitest.WantLines(t, "in UTC", findings(t, s, dir, night, file))
		apitest.WantLines(t, "in a declared zone", findings(t, s, dir, file, night, berlin), want...)
		apitest.WantLines(t, "in UTC again", findings(t, s, dir, night, file))
		in := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), berlin)
		apitest.WantLines(t, "in the zone of the scheduler", findings(t, in, dir, file, night), want...)
	})
}
