package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker"
)

func TestComparison_NeedsRightsToBothRuns(t *testing.T) {
	backup := scheduler.NewJob[bool]("backup")
	handler := scheduler.WithFunc(backup, func(ctx context.Context, fails bool) error {
		worker.Current(ctx).Say("stdout", "starting")
		if !fails {
			return nil
		}
		worker.Current(ctx).Say("stderr", "rejected password=hunter2")
		return scheduler.Permanent(errors.New("aborted"))
	})
	denyIn := func(queue string, denied console.Action) console.Config {
		return console.Config{Authorize: func(_ *http.Request, action console.Action, target console.Target) error {
			if action == denied && target.Queue == queue {
				return errors.New("denied")
			}
			return nil
		}}
	}
	newQueue := func(*http.Request) console.Scope { return console.Scope{Queues: []string{"new"}} }

	const withoutLogs, nothing = "true [schedule_version: 1 → 2] []", "false [] []"
	for name, tc := range map[string]struct {
		config console.Config
		want   string
	}{
		"all rights":           {console.Config{}, "true [command: pg_dump shop → pg_dumpall schedule_version: 1 → 2] [rejected password=••••]"},
		"failure's log denied": {denyIn("new", console.ReadInput), withoutLogs},
		"success's log denied": {denyIn("old", console.ReadInput), withoutLogs},
		"success denied":       {denyIn("old", console.Read), nothing},
		"success out of scope": {console.Config{Scope: newQueue}, nothing},
	} {
		t.Run(name, func(t *testing.T) {
			catalog, commands := backupCommand()
			withConsole(t, tc.config, func(w *fixture) {
				ctx := w.Context()
				apitest.NoError(w.T, w.s.DefineSchedule(ctx, "dump", 0, []byte(`{"cron": "* * * * *", "task": "backup", "input": false, "queue": "old"}`)))
				time.Sleep(90 * time.Second)
				catalog.Set(map[string]taskinfo.Summary{"backup": {CommandLine: "pg_dumpall"}})
				apitest.NoError(w.T, w.s.DefineSchedule(ctx, "dump", 0, []byte(`{"input": true, "queue": "new"}`)))
				time.Sleep(time.Minute)

				failed := apitest.Collect(w.T, w.s.Runs(ctx, scheduler.RunFilter{Schedule: "dump"}))[0]
				var c struct {
					scheduler.RunComparison
					LogsHidden bool `json:"logs_hidden"`
				}
				w.mustDo(&c, "GET runs/"+failed.ID.String()+"/comparison", "")
				apitest.WantEqual(w.T, "comparison", fmt.Sprint(!c.LastSuccess.IsZero(), c.Changes, c.NewLines), tc.want)
				apitest.WantEqual(w.T, "logs hidden", c.LogsHidden, tc.want == withoutLogs)
			}, commands, handler, scheduler.WithQueue("old", scheduler.Queue{}), scheduler.WithQueue("new", scheduler.Queue{}))
		})
	}
}
