package schedules_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// swappedDays has a holiday on Monday, January 3, and work on Saturday, January 8.
const swappedDays = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:元旦\nDTSTART:20000103\nEND:VEVENT\n" +
	"BEGIN:VEVENT\nSUMMARY:元旦 补班\nDTSTART:20000108T090000\nDTEND:20000108T180000\nEND:VEVENT\nEND:VCALENDAR\n"

func wantDays(t *testing.T, trigger scheduler.Trigger, want string) {
	t.Helper()
	ticks, err := trigger.Next(apitest.Epoch, len(strings.Fields(want)))
	var days []string
	for _, at := range ticks {
		days = append(days, at.Format("2"))
	}
	if got := strings.Join(days, " "); err != nil || got != want {
		t.Errorf("%s: got days %q, %v, want %q", trigger.Describe(), got, err, want)
	}
}

func TestWorkingDays_AddsWholeDays(t *testing.T) {
	saturday := apitest.Epoch.AddDate(0, 0, 7)
	for _, c := range []scheduler.Calendar{
		scheduler.Days("2000-01-08"),
		scheduler.Blackout(saturday.Add(20*time.Hour), saturday.Add(24*time.Hour)),
		scheduler.BlackoutWindow("0 0 8 * *", 24*time.Hour),
		scheduler.ICSEvents([]byte(swappedDays), scheduler.ICSFilter{Match: []string{"补班"}}),
	} {
		working := scheduler.WorkingDays(c)
		wantDays(t, scheduler.Cron("0 6 * * MON-FRI", working), "3 4 5 6 7 8 10")
		wantDays(t, scheduler.Cron("0 6 1-7 * +MON-FRI", working), "3 4 5 6 7 1")
		wantDays(t, scheduler.Cron("0 6 * * MON-FRI", working, scheduler.Except(scheduler.Days("2000-01-08"))), "3 4 5 6 7 10")
		_, err := scheduler.Cron("0 6 LW * *", working).Next(apitest.Epoch, 1)
		apitest.WantErr(t, "without weekdays", err, scheduler.ErrInvalid)
	}
}

func TestWorkingDays_FromScheduleFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		define(t, s, "a", fmt.Sprintf(`{"cron": "cron(0 6 ? * 2-6 *)", "dialect": "aws", "task": "echo", "except": [{"ics": %q}]}`, swappedDays))
		if found, err := s.Lint(t.Context()); err != nil || len(found) == 0 || found[0].Rule != scheduler.RuleCalendar {
			t.Errorf("Lint = %v, %v, want a calendar warning", found, err)
		}
		define(t, s, "a", fmt.Sprintf(`{"working_days": [{"ics": %q, "match": ["补班"]}]}`, swappedDays))
		define(t, s, "a", fmt.Sprintf(`{"except": [{"ics": %q, "skip": ["补班"]}]}`, swappedDays))
		wantDays(t, apitest.Collect(t, s.Schedules(t.Context()))[0].Trigger, "4 5 6 7 8 10")
	})
}

func TestWorkingDays_FollowsNamedCalendar(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var starts apitest.LineRecorder
		s := apitest.Start(t, recordStarts(&starts), scheduler.WithCalendar("extra", scheduler.Days("2000-01-08")))
		define(t, s, "a", `{"cron": "1 0 * * MON-FRI", "task": "echo", "working_days": [{"calendar": "extra"}]}`)
		apitest.NoError(t, s.SetCalendar(t.Context(), "extra", scheduler.Days("2000-01-01")))
		time.Sleep(2 * time.Minute)
		apitest.WantLines(t, "starts", starts.Take(), "1m0s")
	})
}

func TestWorkingDays_RequiresLevel2(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(1), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		define(t, s, "a", fmt.Sprintf(`{"cron": "0 6 * * MON-FRI", "task": "echo", "except": [{"ics": %q, "skip": ["补班"]}]}`, swappedDays))
		err := s.DefineSchedule(t.Context(), "a", 0, []byte(`{"working_days": [{"days": ["2000-01-08"]}]}`))
		apitest.WantErr(t, "DefineSchedule", err, store.ErrFormatLevel)
	})
}

// BenchmarkSharedCalendar starts and lints 1,000 schedules, with and without an
// iCalendar file of 200 holidays and 43 KB.
func BenchmarkSharedCalendar(b *testing.B) {
	calendar := []byte("BEGIN:VCALENDAR\n")
	for i := range 200 {
		day := time.Now().AddDate(0, 0, 18*i).Format("20060102")
		calendar = fmt.Appendf(calendar, "BEGIN:VEVENT\nDTSTART;VALUE=DATE:%s\nDESCRIPTION:%0150d\nEND:VEVENT\n", day, i)
	}
	calendar = append(calendar, "END:VCALENDAR\n"...)

	for name, except := range map[string]string{"without": "[]", "with": "[ics: h.ics]"} {
		b.Run(name, func(b *testing.B) {
			dir, file := b.TempDir(), []byte("schedules:\n")
			for i := range 1000 {
				file = fmt.Appendf(file, "- {id: s%d, task: echo, cron: H 9 * * *, except: %s}\n", i, except)
			}
			if err := errors.Join(os.WriteFile(filepath.Join(dir, "h.ics"), calendar, 0o600), os.WriteFile(filepath.Join(dir, "s.yaml"), file, 0o600)); err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				s, err := scheduler.New(scheduler.WithScheduleFile(dir), scheduler.WithStrictScheduleFiles(),
					scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithLogger(slog.New(slog.DiscardHandler)))
				if err != nil {
					b.Fatal(err)
				}
				startErr := s.Start(b.Context())
				_, err = s.Lint(b.Context())
				if err := errors.Join(startErr, err, s.Shutdown(b.Context())); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestLint_ReportsCalendarsWithoutFutureEvents(t *testing.T) {
	file := func(event string) scheduler.Calendar {
		return scheduler.ICS([]byte("BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:" + event + "\nEND:VEVENT\nEND:VCALENDAR\n"))
	}
	june, december := time.Date(2030, 6, 1, 0, 0, 0, 0, time.UTC), time.Date(2030, 12, 10, 0, 0, 0, 0, time.UTC)
	warning, note := []cron.Severity{cron.Warning}, []cron.Severity{cron.Note}
	for name, c := range map[string]struct {
		option scheduler.TriggerOption
		now    time.Time
		want   []cron.Severity
	}{
		"ended long ago":       {scheduler.Except(file("20201225")), june, warning},
		"ended on December 31": {scheduler.Except(file("20291231")), june, warning},
		"rule with an end":     {scheduler.Except(file("20200101\nRRULE:FREQ=YEARLY;UNTIL=20250101")), june, warning},
		"rule with a count":    {scheduler.Except(file("20200101\nRRULE:FREQ=YEARLY;COUNT=3")), june, warning},
		"working days":         {scheduler.WorkingDays(file("20201010")), june, warning},
		"year is ending":       {scheduler.Except(file("20300501")), december, warning},
		"one file per year":    {scheduler.Except(file("20291225"), file("20301225")), june, note},
		"covers this year":     {scheduler.Except(file("20300501")), june, nil},
		"event is ahead":       {scheduler.Except(file("20301225")), december, nil},
		"endless rule":         {scheduler.Except(file("20200101\nRRULE:FREQ=YEARLY")), june, nil},
		"added date":           {scheduler.Except(file("20200101\nRDATE:20350101")), june, nil},
	} {
		findings := scheduler.Cron("0 6 * * MON-FRI", c.option).Lint(c.now)
		var got []cron.Severity
		for _, f := range findings {
			if f.Rule == scheduler.RuleCalendar {
				got = append(got, f.Severity)
			}
		}
		apitest.WantEqual(t, name, got, c.want)
	}
}
