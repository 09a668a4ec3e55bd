package schedules_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func withIdleTask(name string, defaults ...scheduler.RunOption) scheduler.Option {
	return scheduler.WithFunc(scheduler.NewJob[any](name, defaults...), func(context.Context, any) error { return nil })
}

func wantInDefinition(t *testing.T, s *scheduler.Scheduler, id string, parts ...string) {
	t.Helper()
	got := string(getSchedule(t, s, id).Definition())
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("got %s, want it to contain %s", got, part)
		}
	}
}

func wantEditRefused(t *testing.T, s *scheduler.Scheduler, id, fields, name string) {
	t.Helper()
	err := s.DefineSchedule(t.Context(), id, 0, json.RawMessage(fields))
	apitest.WantErr(t, fields, err, scheduler.ErrInvalid)
	if !strings.Contains(fmt.Sprint(err), name) {
		t.Errorf("%s: got %v, want it to name %s", fields, err, name)
	}
}

func TestDefineSchedule_NewTaskKeepsOnlyOwnLabels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, withIdleTask("render", scheduler.Requires("pool", "front"), scheduler.Requires("fonts")),
			withIdleTask("reindex", scheduler.Requires("pool", "search", "spare")))
		define(t, s, "a", `{"cron": "@daily", "task": "render", "requires": {"zone": "eu"}}`)
		define(t, s, "a", `{"task": "reindex"}`)
		wantInDefinition(t, s, "a", `"requires":{"zone":["eu"]}`)
		apitest.WantEqual[any](t, "inherited", getSchedule(t, s, "a").Inherited["requires"], map[string]any{"pool": []any{"search", "spare"}})

		define(t, s, "a", `{"requires": {"pool": "spare"}}`)
		wantEditRefused(t, s, "a", `{"task": "render"}`, "requires")
		define(t, s, "a", `{"task": "render", "requires": {"pool": "spare"}}`)
		define(t, s, "a", `{"task": "reindex"}`)
		wantInDefinition(t, s, "a", `"requires":{"pool":["spare"]}`)
	})
}

func TestDefineSchedule_IntervalDropsCalendarsWithWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LogBuffer
		s := apitest.Start(t, withIdleTask("job"), log.Capture(slog.LevelWarn))
		for _, field := range []string{"except", "working_days"} {
			for _, trigger := range []string{`"every": "1h"`, `"cron": "@every 1h"`, `"after": "1h"`, `"after_all": ["b"]`} {
				log.Reset()
				define(t, s, "a", fmt.Sprintf(`{"cron": "0 9 * * MON", "task": "job", %q: [{"days": ["2000-05-01"]}]}`, field))
				define(t, s, "a", `{"cron": "0 8 * * MON"}`)
				wantInDefinition(t, s, "a", "2000-05-01")

				define(t, s, "a", "{"+trigger+"}")
				if got := string(getSchedule(t, s, "a").Definition()); strings.Contains(got, field) {
					t.Errorf("%s kept %s: %s", trigger, field, got)
				}
				synctest.Wait() // the node logs asynchronously
				apitest.WantEqual(t, "warnings", log.CountLines("lost its calendars"), 1)
			}
		}
	})
}

func TestDefineSchedule_StepPlacementNeedsItsLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, withIdleTask("job", scheduler.Requires("pool")), apitest.WithMaxLevel(format.OptionTable.Level()-1))
		define(t, s, "own", `{"cron": "@daily", "task": "job", "requires": {"zone": "eu"}}`)
		define(t, s, "inherited", `{"cron": "@daily", "steps": [{"name": "a", "task": "job"}]}`)

		err := s.DefineSchedule(t.Context(), "step", 0, json.RawMessage(`{"cron": "@daily", "steps": [{"name": "a", "task": "job", "uses": {"gpu": 1}}]}`))
		apitest.WantErr(t, "a step's own placement", err, scheduler.ErrFormatLevel)
	})
}

func TestLongScheduleFile_CorrectsLostRetryFieldsOnce(t *testing.T) {
	const file = `schedules:
  - {id: plain, cron: "@daily", task: job, backoff: 10m%[1]s}
  - {id: steps, cron: "@daily", steps: [{name: a, task: job, backoff: 10m%[1]s}]}
  - {id: moved, cron: "@daily", task: job, backoff: 10m%[1]s}
  - {id: overridden, cron: "@daily", task: job, backoff: 10m%[1]s}
  - {id: trial, cron: "@daily", task: job, backoff: 10m%[1]s}
  - {id: unaffected, cron: "@daily", task: job, timeout: 10m}
`
	synctest.Test(t, func(t *testing.T) {
		dir, level := t.TempDir(), format.OptionTable.Level()
		restart := func(extra string, level uint16, wantLogged int, check func(*scheduler.Scheduler)) {
			t.Helper()
			var log bytes.Buffer
			s := apitest.Start(t, withIdleTask("job", scheduler.Retry(scheduler.Backoff{Attempts: 2})), scheduler.WithDataDir(dir),
				apitest.WithMaxLevel(level), scheduler.WithLogger(slog.New(slog.NewTextHandler(&log, nil))), scheduler.WithStrictScheduleFiles(),
				scheduler.WithScheduleSource("test", func(context.Context) ([]byte, error) { return fmt.Appendf(nil, file, extra), nil }))
			time.Sleep(time.Minute)
			check(s)
			apitest.Shutdown(t, s)
			apitest.WantEqual(t, "logged corrections", strings.Count(log.String(), "attempts: 25 -> 2"), wantLogged)
		}

		// This stores the definitions and hashes that 0.6.0 did without the extra field.
		restart(", attempts: 25", level-1, 0, func(s *scheduler.Scheduler) {
			define(t, s, "moved", `{"cron": "@weekly"}`)
			define(t, s, "overridden", `{"attempts": 9}`)
			define(t, s, "trial", `{"timeout": "1m", "canary": {"share": 0.5}}`)
		})
		restart("", level-1, 2, func(s *scheduler.Scheduler) {
			wantInDefinition(t, s, "plain", `"attempts":2,"backoff":"10m0s"`)
			wantInDefinition(t, s, "steps", `"attempts":2,"backoff":"10m0s"`)
			wantInDefinition(t, s, "moved", `"attempts":25`, "@weekly")
		})
		restart("", level, 1, func(s *scheduler.Scheduler) {
			wantInDefinition(t, s, "moved", `"attempts":2,`, "@weekly")
			apitest.NoError(t, s.PromoteSchedule(t.Context(), "trial"))
			apitest.NoError(t, s.RollbackSchedule(t.Context(), "plain", 1))
		})
		restart("", level, 1, func(s *scheduler.Scheduler) { wantInDefinition(t, s, "trial", `"timeout":"1m0s","attempts":2,`) })
		restart("", level, 0, func(s *scheduler.Scheduler) {
			wantInDefinition(t, s, "plain", `"attempts":25`)
			wantInDefinition(t, s, "overridden", `"attempts":9`)
			apitest.WantEqual(t, "version of the unaffected schedule", getSchedule(t, s, "unaffected").Version, 1)
		})
	})
}
