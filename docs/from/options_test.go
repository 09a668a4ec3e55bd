package from_test

// These tests check the outcomes of the guides' options. bench/peers compares
// them with the original libraries.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/migration"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/schedulertest"
)

const day = 24 * time.Hour

var errOutage = errors.New("service unavailable")

// The guides use these names unqualified.
var (
	AsynqTask        = migration.AsynqTask
	AsynqEnqueue     = migration.AsynqEnqueue
	RobfigOptions    = migration.RobfigOptions
	RobfigSchedule   = migration.RobfigSchedule
	GocronSchedule   = migration.GocronSchedule
	CrontabSchedule  = migration.CrontabSchedule
	TemporalActivity = migration.TemporalActivity
	TemporalWorkflow = migration.TemporalWorkflow
)

var queueGuides = map[string]struct {
	task func(uint32) []scheduler.RunOption
	opts []scheduler.Option
}{
	"asynq": {AsynqTask, migration.AsynqOptions("app", 1)},
	"River": {migration.RiverTask, riverOptions(databaseUp)},
}

func databaseUp(context.Context) error { return nil }

func riverOptions(ping func(context.Context) error) []scheduler.Option {
	return migration.RiverOptions("app", 1, map[string]int{"default": 10}, ping)
}

// runGuide runs a test with a guide's options, which must cause no usage or lint warning.
func runGuide(t *testing.T, guide []scheduler.Option, test func(*testing.T, *schedulertest.Scheduler), opts ...scheduler.Option) {
	var log apitest.LogBuffer
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		test(t, s)

		findings, err := s.Lint(t.Context())
		apitest.NoError(t, err)
		for _, f := range findings {
			if f.Severity >= scheduler.Warning {
				t.Errorf("Lint: %v", f)
			}
		}
		if log.CountLines(" rule=") > 0 {
			t.Errorf("the log has a usage warning:\n%s", &log)
		}
	}, slices.Concat(guide, opts, []scheduler.Option{apitest.ProductionRetention, log.Capture(slog.LevelWarn)})...)
}

func setLocalZone(t *testing.T, name string) {
	prereq.Unix(t, "the local time zone has no IANA name")
	t.Setenv("TZ", name)
}

func TestQueueGuides_TransfersWaitForFunds(t *testing.T) {
	setLocalZone(t, "UTC")
	check := func(t *testing.T, task []scheduler.RunOption, opts []scheduler.Option, applied int) {
		transfer := scheduler.NewJob[int]("transfer", task...)
		runGuide(t, opts, func(t *testing.T, s *schedulertest.Scheduler) {
			for i := range 5 {
				apitest.Enqueue(t, s.Scheduler, transfer, i, scheduler.Unique(fmt.Sprint(i)))
			}
			s.Advance(10 * time.Minute)
			s.WantRuns(t, "transfer", applied)
		}, scheduler.WithFunc(transfer, func(context.Context, int) error {
			if time.Since(apitest.Epoch) < time.Minute {
				return errors.New("insufficient funds")
			}
			return nil
		}))
	}
	for name, guide := range queueGuides {
		t.Run(name, func(t *testing.T) { check(t, guide.task(5), guide.opts, 5) })
	}
	t.Run("only the count", func(t *testing.T) {
		check(t, []scheduler.RunOption{scheduler.Retry(scheduler.Backoff{Attempts: 6})}, nil, 0)
	})
}

func TestQueueGuides_KeepPermanentAndSnooze(t *testing.T) {
	setLocalZone(t, "UTC")
	for name, guide := range queueGuides {
		t.Run(name, func(t *testing.T) {
			task := scheduler.NewJob[int]("poll", guide.task(25)...)
			runGuide(t, guide.opts, func(t *testing.T, s *schedulertest.Scheduler) {
				id := apitest.Enqueue(t, s.Scheduler, task, 0).ID()
				s.Advance(4 * time.Second)
				apitest.WantState(t, s.Scheduler, id, scheduler.Failed)
				apitest.WantEqual(t, "snoozes", apitest.Get(t, s.Scheduler, id).Snoozes, 3)
			}, scheduler.WithFunc(task, func(ctx context.Context, _ int) error {
				if scheduler.Current(ctx).Attempt() <= 3 {
					return scheduler.Snooze(time.Second)
				}
				return scheduler.Permanent(errOutage)
			}))
		})
	}
}

func TestLongQueueGuides_FailuresDoNotBlockTicks(t *testing.T) {
	setLocalZone(t, "UTC")
	for name, guide := range queueGuides {
		t.Run(name, func(t *testing.T) {
			var calls atomic.Int64
			task := scheduler.NewJob[int]("sync", guide.task(25)...)
			runGuide(t, guide.opts, func(t *testing.T, s *schedulertest.Scheduler) {
				s.Advance(10*time.Minute + time.Second)
				runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{"sync"}, Retrying: true}))
				apitest.WantEqual(t, "runs being retried", len(runs), 10)
				if got := calls.Load(); got < 10 {
					t.Errorf("an ordinary schedule made %d calls in 10 ticks", got)
				}
			}, scheduler.WithFunc(task, func(context.Context, int) error { return errOutage }),
				migration.Periodic("sync.tick", "* * * * *", task.With(0)),
				scheduler.WithCron("ordinary", "* * * * *", func(context.Context) error { calls.Add(1); return errOutage }))
		})
	}
}

func TestLongAsynq_DelaysGrowOnRemoteWorker(t *testing.T) {
	task := scheduler.NewJob[int]("transfer", AsynqTask(5)...)
	runGuide(t, nil, func(t *testing.T, s *schedulertest.Scheduler) {
		remotetest.StartWorker(t, s.Scheduler, append(migration.AsynqOptions("app", 1),
			scheduler.WithFunc(task, func(context.Context, int) error { return errOutage }))...)
		_, err := apitest.Enqueue(t, s.Scheduler, task, 0).Wait(t.Context())
		if took := time.Since(apitest.Epoch); err == nil || took < 7*time.Minute || took > 15*time.Minute {
			t.Errorf("Wait returned %v after %v, want an error after 7 to 15 minutes", err, took)
		}
	}, scheduler.WithTasks("transfer"))
}

func TestAsynq_TenantLimitsSeveralQueues(t *testing.T) {
	task := scheduler.NewJob[int]("transfer", scheduler.Timeout(time.Minute), scheduler.ForTenant("ledger"))
	runGuide(t, nil, func(t *testing.T, s *schedulertest.Scheduler) {
		for i := range 22 {
			apitest.Enqueue(t, s.Scheduler, task, i, scheduler.InQueue(fmt.Sprint("shard-", i)))
		}
		s.Advance(1500 * time.Millisecond)
		s.WantRuns(t, "transfer", 4)
	}, scheduler.WithTenant("ledger", scheduler.Tenant{Limit: 4}),
		scheduler.WithFunc(task, func(context.Context, int) error { time.Sleep(time.Second); return nil }))
}

func TestLongCronGuides_CallOncePerTick(t *testing.T) {
	setLocalZone(t, "UTC")
	for name, guide := range map[string]struct {
		schedule []scheduler.ScheduleOption
		opts     []scheduler.Option
	}{
		"robfig":  {RobfigSchedule, RobfigOptions("app", 1)},
		"gocron":  {GocronSchedule, migration.GocronOptions("app", 1)},
		"crontab": {CrontabSchedule, migration.CrontabOptions("app", 1)},
	} {
		// Each job works for the given time, and then fails.
		check := func(scenario, expr string, took time.Duration, test func(t *testing.T, s *schedulertest.Scheduler, started, ended *atomic.Int64)) {
			t.Run(name+"/"+scenario, func(t *testing.T) {
				var started, ended atomic.Int64
				runGuide(t, guide.opts, func(t *testing.T, s *schedulertest.Scheduler) { test(t, s, &started, &ended) },
					scheduler.WithDataDir("data"), scheduler.WithCron("job", expr, func(ctx context.Context) error {
						started.Add(1)
						defer ended.Add(1)
						select {
						case <-time.After(took):
						case <-ctx.Done():
						}
						return errOutage
					}, guide.schedule...))
			})
		}

		check("errors", "* * * * *", 0, func(t *testing.T, s *schedulertest.Scheduler, started, _ *atomic.Int64) {
			s.Advance(time.Hour + time.Second)
			apitest.WantEqual(t, "calls", started.Load(), 60)
		})
		check("deploy", "*/10 * * * *", 25*time.Second, func(t *testing.T, s *schedulertest.Scheduler, started, _ *atomic.Int64) {
			s.Advance(10*time.Minute + time.Second)
			s.Outage(21 * time.Minute)
			s.Advance(5 * time.Minute)
			apitest.WantEqual(t, "calls", started.Load(), 1)
		})
		check("overlap without timeout", "*/2 * * * *", day, func(t *testing.T, s *schedulertest.Scheduler, started, ended *atomic.Int64) {
			s.Advance(81 * time.Minute)
			apitest.WantEqual(t, "started and ended calls", []int64{started.Load(), ended.Load()}, []int64{40, 0})
		})
	}
}

func TestLongCronGuides_TicksDuringDrain(t *testing.T) {
	for name, c := range map[string]struct {
		schedule []scheduler.ScheduleOption
		late     int
	}{
		"dropped":  {RobfigSchedule, 0},
		"merged":   {append(CrontabSchedule, scheduler.Overlap(scheduler.OverlapSkip)), 1},
		"together": {CrontabSchedule, 5},
	} {
		t.Run(name, func(t *testing.T) {
			setLocalZone(t, "UTC")
			runGuide(t, migration.CrontabOptions("app", 1), func(t *testing.T, s *schedulertest.Scheduler) {
				s.Advance(time.Minute + time.Second)
				s.Outage(0)
				s.Advance(time.Second)
				s.WantRuns(t, "long", 1)
				s.WantRuns(t, "short", 1+c.late)
			}, scheduler.WithDataDir("data"),
				scheduler.WithCron("long", "1 * * * *", func(ctx context.Context) error { time.Sleep(330 * time.Second); return ctx.Err() }, c.schedule...),
				scheduler.WithCron("short", "* * * * *", func(context.Context) error { return nil }, c.schedule...))
		})
	}
}

func TestGocron_IntervalFromCompletion(t *testing.T) {
	runGuide(t, nil, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(10*time.Minute + time.Second)
		s.WantRuns(t, SendReport.Name(), 5)
	}, scheduler.WithFunc(SendReport, func(context.Context, Report) error { time.Sleep(time.Minute); return nil }),
		scheduler.WithSchedule("report", scheduler.After(time.Minute), SendReport.With(Report{}),
			append(GocronSchedule, scheduler.Overlap(scheduler.OverlapSkip))...))
}

func TestCrontab_PlusRequiresBothDays(t *testing.T) {
	for expr, want := range map[string]int{"0 0 */2 * MON": 5, "0 0 */2 * +MON": 17} {
		ticks, err := scheduler.Cron(expr).Next(apitest.Epoch.Add(3*day), 1)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "next day of "+expr, ticks[0].Day(), want)
	}
}

func TestChangeRuns_AppliesGuideToStoredRuns(t *testing.T) {
	runGuide(t, nil, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx := t.Context()
		earlier := scheduler.NewJob[Email](SendEmail.Name(), scheduler.Timeout(time.Second), scheduler.Retry(scheduler.Backoff{Attempts: 2}))
		old := apitest.Enqueue(t, s.Scheduler, earlier, Email{}, scheduler.In(time.Hour))
		current := apitest.Enqueue(t, s.Scheduler, SendEmail, Email{}, scheduler.In(time.Hour))

		emails := scheduler.RunFilter{Tasks: []string{SendEmail.Name()}}
		_, err := s.ChangeRuns(ctx, emails, scheduler.FromTask("timeout", "retry"))
		apitest.NoError(t, err)

		got, want := apitest.Get(t, s.Scheduler, old.ID()).Options, apitest.Get(t, s.Scheduler, current.ID()).Options
		apitest.WantEqual(t, "options", []any{got["timeout"], got["attempts"]}, []any{want["timeout"], 6.0})
	}, scheduler.WithFunc(SendEmail, sendEmail))
}
