package schedules_test

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The new release may have been deployed to correct the old declaration.
func TestLongWithSchedule_CatchUpUsesNewDeclaration(t *testing.T) {
	var (
		pay   = scheduler.NewJob[string]("pay")
		payV2 = scheduler.NewJob[string]("pay.v2")
		daily = scheduler.Cron("0 2 * * *")
	)
	file := func(text string) func(*testing.T, string) scheduler.Option {
		return func(t *testing.T, dir string) scheduler.Option {
			path := filepath.Join(dir, "schedules.yaml")
			writeFile(t, path, text)
			return scheduler.WithScheduleFile(path)
		}
	}
	code := func(when scheduler.Trigger, call scheduler.Call, opts ...scheduler.ScheduleOption) func(*testing.T, string) scheduler.Option {
		return func(*testing.T, string) scheduler.Option {
			return scheduler.WithSchedule("payroll", when, call, opts...)
		}
	}
	for _, c := range []struct {
		name    string
		was, is func(*testing.T, string) scheduler.Option
		want    []string
	}{
		{
			"another input", code(daily, pay.With("wrong")), code(daily, pay.With("right")),
			[]string{"26h30m0s pay right for 26h0m0s", "50h0m0s pay right for 50h0m0s"},
		},
		{
			"another task and queue", code(daily, pay.With("wrong")), code(daily, payV2.With("right", scheduler.InQueue("money"))),
			[]string{"26h30m0s pay.v2 right for 26h0m0s", "50h0m0s pay.v2 right for 50h0m0s"},
		},
		{
			"another input and time", code(daily, pay.With("wrong")), code(scheduler.Cron("0 1 * * *"), pay.With("right")),
			[]string{"26h30m0s pay right for 26h0m0s", "49h0m0s pay right for 49h0m0s"},
		},
		{
			"CatchUpAll", code(scheduler.Cron("0 */8 * * *"), pay.With("wrong"), scheduler.CatchUp{Policy: scheduler.CatchUpAll}),
			code(scheduler.Cron("0 */8 * * *"), pay.With("right"), scheduler.CatchUp{Policy: scheduler.CatchUpAll}),
			[]string{
				"26h30m0s pay right for 8h0m0s", "26h30m0s pay right for 16h0m0s", "26h30m0s pay right for 24h0m0s",
				"32h0m0s pay right for 32h0m0s", "40h0m0s pay right for 40h0m0s", "48h0m0s pay right for 48h0m0s",
			},
		},
		{
			"CatchUpAll with a new trigger", code(scheduler.Cron("0 */8 * * *"), pay.With("wrong"), scheduler.CatchUp{Policy: scheduler.CatchUpAll}),
			code(scheduler.Cron("0 3 * * *"), pay.With("right"), scheduler.CatchUp{Policy: scheduler.CatchUpAll}),
			[]string{
				"26h30m0s pay right for 8h0m0s", "26h30m0s pay right for 16h0m0s", "26h30m0s pay right for 24h0m0s",
				"27h0m0s pay right for 27h0m0s",
			},
		},
		{
			"CatchUpAll with a new trigger and lower MaxRuns",
			code(scheduler.Cron("0 */8 * * *"), pay.With("wrong"), scheduler.CatchUp{Policy: scheduler.CatchUpAll}, scheduler.MaxRuns(5)),
			code(scheduler.Cron("0 3 * * *"), pay.With("right"), scheduler.CatchUp{Policy: scheduler.CatchUpAll}, scheduler.MaxRuns(2)),
			[]string{"26h30m0s pay right for 8h0m0s", "26h30m0s pay right for 16h0m0s"},
		},
		{
			"changed custom trigger", code(scheduler.Custom("each", map[string]any{"Every": 24 * time.Hour}), pay.With("wrong")),
			code(scheduler.Custom("each", map[string]any{"Every": 100 * time.Hour}), pay.With("right")),
			[]string{"26h30m0s pay right for 24h0m0s", "44h0m0s pay right for 44h0m0s"},
		},
		{
			"in a file", file("schedules: [{id: payroll, cron: '0 2 * * *', task: pay, input: wrong}]"),
			file("schedules: [{id: payroll, cron: '0 2 * * *', task: pay, input: right}]"),
			[]string{"26h30m0s pay right for 26h0m0s", "50h0m0s pay right for 50h0m0s"},
		},
		{
			"no longer declared", code(daily, pay.With("old")), func(*testing.T, string) scheduler.Option { return scheduler.WithTasks() },
			[]string{"26h30m0s pay old for 26h0m0s", "50h0m0s pay old for 50h0m0s"},
		},
		{
			"no longer declared, and pruned", code(daily, pay.With("old")), func(*testing.T, string) scheduler.Option { return scheduler.WithPrune() },
			nil,
		},
		{
			"no longer in a file that prunes", file("{prune: true, schedules: [{id: payroll, cron: '0 2 * * *', task: pay, input: old}]}"), file("{prune: true, schedules: []}"),
			nil,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				work := func(ctx context.Context, in string) error {
					run := scheduler.Current(ctx)
					journal.Add("%v %s %s for %v", time.Since(apitest.Epoch).Truncate(time.Second), run.Task(), in, run.ScheduledAt().Sub(apitest.Epoch))
					return nil
				}
				dir := t.TempDir()
				boot := func(generation uint64, declares func(*testing.T, string) scheduler.Option) *scheduler.Scheduler {
					return apitest.Start(t, scheduler.WithDataDir(filepath.Join(dir, "data")), scheduler.WithApp("app", generation),
						scheduler.WithFunc(pay, work), scheduler.WithFunc(payV2, work), scheduler.WithTrigger("each", newPeriodicTrigger), declares(t, dir))
				}

				s := boot(1, c.was)
				time.Sleep(3 * time.Hour)
				apitest.Shutdown(t, s)
				journal.Take()
				time.Sleep(23*time.Hour + 30*time.Minute)

				boot(2, c.is)
				time.Sleep(24 * time.Hour)
				synctest.Wait()
				apitest.WantLines(t, "runs", journal.Take(), c.want...)
			})
		})
	}
}

// Queued catch-up ticks keep the times of the trigger that produced them.
func TestDeleteSchedule_RecordsQueuedCatchUpAsMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		block, _ := apitest.Blocker()
		dir := t.TempDir()
		boot := func(when scheduler.Trigger) *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Block, block),
				scheduler.WithSchedule("payroll", when, apitest.Block.With(0), scheduler.CatchUp{Policy: scheduler.CatchUpAll}))
		}

		apitest.Shutdown(t, boot(scheduler.Cron("@hourly")))
		time.Sleep(4*time.Hour + time.Minute)
		s := boot(scheduler.Cron("30 12 * * *"))
		time.Sleep(time.Minute)
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "payroll"))
		apitest.WantLines(t, "ledger", apitest.Ledger(t, s, "payroll", 0, 24*time.Hour),
			"1h0m0s ran late 3h1m0s: it was made up", "2h0m0s…4h0m0s missed: the schedule was deleted")
	})
}
