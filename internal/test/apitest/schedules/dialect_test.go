package schedules_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The dialect is persisted and versioned with the trigger.
func TestDialect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, id string) (string, error) {
			journal.Add("%s %s", id, scheduler.Current(ctx).ScheduledAt().Format("01-02 15:04:05"))
			return "", nil
		})}
		s := apitest.Start(t, opts...)
		// 2000-01-01 is a Saturday. In Quartz 1 is Sunday; otherwise Monday.
		const expr = "30 0 12 ? * 1"
		apitest.MustSchedule(t, s, "own", scheduler.Cron(expr))
		apitest.MustSchedule(t, s, "quartz", scheduler.Cron(expr, scheduler.Dialect(cron.Quartz)))
		apitest.MustSchedule(t, s, "both", scheduler.Cron("0 6 2 * SUN 2000", scheduler.Dialect(cron.Standard|cron.Year|cron.And)))
		apitest.MustSchedule(t, s, "either", scheduler.Cron("0 5 3 * SUN"))
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		time.Sleep(37 * time.Hour)
		apitest.WantLines(t, "starts", journal.Take(), "either 01-02 05:00:00", "both 01-02 06:00:00", "quartz 01-02 12:00:30")
		for id, want := range map[string]string{"either": "2000-01-03 05:00:00", "both": "2000-04-02 06:00:00", "own": "2000-01-03 12:00:30", "quartz": "2000-01-09 12:00:30"} {
			if got := getSchedule(t, s, id).Next.Format(time.DateTime); got != want {
				t.Errorf("%s: next %s, want %s", id, got, want)
			}
		}
		apitest.MustSchedule(t, s, "own", scheduler.Cron(expr, scheduler.Dialect(cron.Quartz)))
		want := "dialect: v1 seconds?|n/step|wrap|ext|hash|tz → v1 seconds|year?|n/step|wrap|ext|quartz; trigger: at 12:00:30 on Mondays → at 12:00:30 on Sundays"
		if got := versions(t, s, "own"); len(got) != 2 || !strings.HasSuffix(got[1], want) {
			t.Errorf("versions %q, want %q", got, want)
		}
		apitest.MustSchedule(t, s, "own", scheduler.Cron(expr, scheduler.Dialect(cron.Quartz.Pinned())))
		if v := getSchedule(t, s, "own").Version; v != 2 {
			t.Errorf("version after reapplying the dialect = %d, want 2", v)
		}
	})
}

func TestDialect_Errors(t *testing.T) {
	syntax := func(err error) bool { _, ok := errors.AsType[*cron.SyntaxError](err); return ok }
	option := func(err error) bool { _, ok := errors.AsType[*cron.OptionError](err); return ok }
	for what, c := range map[string]struct {
		trigger scheduler.Trigger
		typed   func(error) bool
	}{
		"five fields in Quartz":       {scheduler.Cron("0 9 * * *", scheduler.Dialect(cron.Quartz)), syntax},
		"six fields in Plain":         {scheduler.Cron("0 0 9 * * *", scheduler.Dialect(cron.Plain)), syntax},
		"year in the default dialect": {scheduler.Cron("0 0 9 * * * 2026"), syntax},
		"H in Plain":                  {scheduler.Cron("H 9 * * *", scheduler.Dialect(cron.Plain)), syntax},
		"invalid duration":            {scheduler.Cron("@every 5"), syntax},
		"unknown flag":                {scheduler.Cron("* * * * *", scheduler.Dialect(1<<20)), option},
		"future version":              {scheduler.Cron("* * * * *", scheduler.Dialect(cron.Standard|99<<24)), option},
		"@every in Quartz":            {scheduler.Cron("@every 5m", scheduler.Dialect(cron.Quartz)), nil},
		"times":                       {scheduler.Times(apitest.Epoch).With(scheduler.Dialect(cron.Standard)), nil},
		"delay":                       {scheduler.After(time.Minute, scheduler.Dialect(cron.Standard)), nil},
	} {
		_, err := c.trigger.Next(apitest.Epoch, 1)
		apitest.WantErr(t, what, err, scheduler.ErrInvalid)
		if c.typed != nil && !c.typed(err) {
			t.Errorf("%s: %T, %v", what, err, err)
		}
	}
	if next, err := scheduler.Cron(" @every 5m", scheduler.Dialect(cron.Standard)).Next(apitest.Epoch, 1); err != nil || !next[0].Equal(apitest.Epoch.Add(5*time.Minute)) {
		t.Errorf("@every in Standard: got %v, %v; want a tick after 5m", next, err)
	}
}

func TestDialect_InScheduleFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, `schedules:
  - {id: a, cron: '30 0 12 ? * 1', dialect: quartz, task: echo}
  - {id: b, cron: '0 6 2 * SUN 2000', dialect: standard|year|and, task: echo}
`)
		s := apitest.Start(t, scheduler.WithTasks("echo"), scheduler.WithScheduleFile(path))
		apitest.WantLines(t, "schedules", scheduleLines(t, s), "a v1 at 12:00:30 on Sundays", "b v1 at 06:00 on the 2nd of every month if it is a Sunday in 2000")
		for entry, want := range map[string]string{
			"cron: '0 9 * * *', dialect: quarz":  `schedules.yaml:2:53: invalid: cron: option dialect: unknown name "quarz"`,
			"cron: '0 9 * * *', dialect: quartz": "schedules.yaml:2:32: invalid: cron: parse",
			"every: 1m, dialect: quartz":         "applies only to cron triggers",
		} {
			writeFile(t, path, "schedules:\n  - {id: a, task: echo, "+entry+"}\n")
			if _, err := s.Lint(t.Context(), scheduler.WithScheduleFile(path)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %s", entry, err, want)
			}
		}
	})
}

func TestDialect_SchemaMatchesParser(t *testing.T) {
	data, err := os.ReadFile("../../../schedfile/schedules.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var schema struct {
		Defs struct {
			Schedule struct {
				Properties struct{ Dialect struct{ Pattern string } }
			}
		} `json:"$defs"`
	}
	apitest.NoError(t, json.Unmarshal(data, &schema))
	pattern := regexp.MustCompile(schema.Defs.Schedule.Properties.Dialect.Pattern)
	_, all, _ := strings.Cut((cron.Quartz | 1<<11 - 1).String(), " ") // every flag
	for _, text := range []string{all, "plain", "aws", "standard | year?", "quartz|and", "", "Quartz", "standard|", "v1 plain", "quartz,and"} {
		if _, err := cron.ParseDialect(text); (err == nil) != pattern.MatchString(text) {
			t.Errorf("%q: parse error = %v, schema match = %v", text, err, pattern.MatchString(text))
		}
	}
}
