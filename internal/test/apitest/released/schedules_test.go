package released_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// export backs off for so long that only a tick retries it.
var (
	slowRetry = apitest.ExactBackoff(time.Hour, 10)
	export    = scheduler.NewJob[string]("export", slowRetry)

	catchUpAll = scheduler.CatchUp{Policy: scheduler.CatchUpAll}
)

func exportEveryMinute(in string, opts ...scheduler.ScheduleOption) scheduler.Option {
	return scheduler.WithSchedule("books", everyMinute, export.With(in), opts...)
}

// firstTick returns the run of the first tick, half a minute before the second.
func (a *app) firstTick() scheduler.RunID {
	a.t.Helper()
	advanceTo(90 * time.Second)
	tick, err := a.ExplainTick(a.t.Context(), "books", apitest.Epoch.Add(time.Minute))
	apitest.NoError(a.t, err)
	return tick.Run
}

// recordTicks registers a handler for export that takes d. Its effect is its tick's minute.
func (a *app) recordTicks(d time.Duration) scheduler.Option {
	return scheduler.WithFunc(export, func(ctx context.Context, _ string) error {
		a.effects.Add("%v", scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch).Minutes())
		return work(ctx, d)
	})
}

func TestMergedTick_KeepsInputOfPartialWork(t *testing.T) {
	runCases(t, map[string]func(context.Context) error{
		"checkpoint":  func(ctx context.Context) error { return scheduler.Current(ctx).Checkpoint(500) },
		"inline step": func(ctx context.Context) error { return apitest.ErrOf(scheduler.Now(ctx, "began")) },
		"sleep":       func(ctx context.Context) error { return scheduler.Sleep(ctx, "settle", time.Second) },
	}, func(_ *testing.T, a *app, begin func(context.Context) error) {
		a.deploy(exportEveryMinute("old"), scheduler.WithFunc(export, func(ctx context.Context, _ string) error {
			return errors.Join(begin(ctx), errUpstream)
		}))
		id := a.firstTick()
		a.deploy(exportEveryMinute("new"), scheduler.WithFunc(export, a.record))
		a.wantSuccess(id)
		a.wantEffects("old")
	})
}

func TestMergedTick_DeliversCorrectedInput(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		handler := scheduler.WithFunc(export, func(ctx context.Context, in string) error {
			if in == "wrong" {
				return errUpstream
			}
			return a.record(ctx, in)
		})
		a.deploy(exportEveryMinute("wrong"), handler)
		a.firstTick()
		a.deploy(exportEveryMinute("right"), handler)
		advanceTo(125 * time.Second)
		a.wantEffects("right")
	})
}

func TestMergedTick_KeepsInputAfterEditAtRunTime(t *testing.T) {
	runCases(t, map[string]scheduler.Task[string, scheduler.None]{
		"restart":          export,
		"new task timeout": scheduler.NewJob[string]("export", slowRetry, scheduler.Timeout(time.Hour)),
	}, func(_ *testing.T, a *app, task scheduler.Task[string, scheduler.None]) {
		a.deploy(exportEveryMinute("old"), scheduler.WithFunc(export, fail))
		id := a.firstTick()
		a.edit("books", `{"input": "edited"}`)
		a.deploy(scheduler.WithSchedule("books", everyMinute, task.With("old")), scheduler.WithFunc(task, a.record))
		a.wantSuccess(id)
		a.wantEffects("old")
	})
}

// A run keeps its task, tenant, key and metadata, so it must not get an input meant for others.
func TestLongMergedTick_KeepsInputWithItsIdentity(t *testing.T) {
	archive := scheduler.NewJob[string]("archive")
	runCases(t, map[string][2]scheduler.Call{
		"task":     {export.With("export"), archive.With("archive")},
		"tenant":   {export.With("export acme", scheduler.ForTenant("acme")), export.With("export zeta", scheduler.ForTenant("zeta"))},
		"key":      {export.With("export acme", scheduler.Key("acme")), export.With("export zeta", scheduler.Key("zeta"))},
		"metadata": {export.With("export v1", scheduler.Meta("schema", "v1")), export.With("export v2", scheduler.Meta("schema", "v2"))},
	}, func(t *testing.T, a *app, calls [2]scheduler.Call) {
		check := func(ctx context.Context, in string) error {
			r := scheduler.Current(ctx).Run()
			apitest.WantEqual(t, "input", in, strings.TrimSpace(r.Task+" "+r.Tenant+r.Key+r.Meta["schema"]))
			return nil
		}
		a.deploy(scheduler.WithSchedule("books", everyMinute, calls[0]), scheduler.WithFunc(export, fail))
		id := a.firstTick()
		a.deploy(scheduler.WithSchedule("books", everyMinute, calls[1]), scheduler.WithFunc(export, check), scheduler.WithFunc(archive, check))
		a.wantSuccess(id)
	})
}

func TestMergedTick_GetsAnAttemptUnderTighterLimits(t *testing.T) {
	runCases(t, map[string]scheduler.RunOption{
		"total timeout": scheduler.TotalTimeout(20 * time.Second),
		"expiry":        scheduler.ExpireAfter(20 * time.Second),
		"attempts":      apitest.ExactBackoff(time.Second, 1),
	}, func(t *testing.T, a *app, limit scheduler.RunOption) {
		a.deploy(exportEveryMinute(""), scheduler.WithFunc(export, fail))
		id := a.firstTick()
		a.deploy(exportEveryMinute("", limit), a.recordTicks(time.Second))
		advanceTo(125 * time.Second)
		apitest.WantState(t, a.Scheduler, id, scheduler.Succeeded)
	})
}

func TestMergedTick_RenewsNoLimit(t *testing.T) {
	type limit struct {
		opts []scheduler.ScheduleOption
		want scheduler.RunState
	}
	runCases(t, map[string]limit{
		"attempts":      {[]scheduler.ScheduleOption{apitest.ExactBackoff(time.Hour, 3)}, scheduler.Failed},
		"total timeout": {[]scheduler.ScheduleOption{apitest.ExactBackoff(25*time.Second, 99), scheduler.TotalTimeout(140 * time.Second)}, scheduler.Failed},
		"expiry":        {[]scheduler.ScheduleOption{scheduler.Requires("gpu"), scheduler.ExpireAfter(140 * time.Second)}, scheduler.Expired},
	}, func(t *testing.T, a *app, c limit) {
		a.deploy(exportEveryMinute("", c.opts...), scheduler.WithFunc(export, fail))
		id := a.firstTick()
		a.edit("books", `{"priority": "high"}`)
		advanceTo(210 * time.Second)
		apitest.WantState(t, a.Scheduler, id, c.want)
	})
}

func TestMergedTick_KeepsOperatorsChoiceForRun(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deploy(exportEveryMinute("", scheduler.Priority(scheduler.Low)), scheduler.WithFunc(export, fail))
		id := a.firstTick()
		apitest.NoError(t, a.Reschedule(t.Context(), id, scheduler.InQueue("rescue")))
		apitest.NoError(t, a.Reschedule(t.Context(), id, scheduler.Priority(scheduler.Normal)))
		a.deploy(exportEveryMinute("", scheduler.Priority(scheduler.Low), scheduler.Timeout(time.Hour)), scheduler.WithFunc(export, succeed))
		a.wantSuccess(id)
		r := apitest.Get(t, a.Scheduler, id)
		apitest.WantEqual(t, "queue and priority", r.Queue+" "+r.Priority.String(), "rescue normal")
	})
}

func TestMergedTick_DoesNotReleaseHeldRun(t *testing.T) {
	type hold struct {
		err   error
		pause bool
	}
	runCases(t, map[string]hold{
		"paused queue": {err: errUpstream, pause: true},
		"RetryAfter":   {err: scheduler.RetryAfter(errUpstream, 290*time.Second)}, // ends between two ticks
		"Snooze":       {err: scheduler.Snooze(290 * time.Second)},
	}, func(t *testing.T, a *app, c hold) {
		queue := scheduler.WithQueue("bank", scheduler.Queue{Limit: 1})
		a.deploy(queue, exportEveryMinute("", scheduler.InQueue("bank")), scheduler.WithFunc(export, func(context.Context, string) error { return c.err }))
		id := a.firstTick()
		if c.pause {
			apitest.NoError(t, a.PauseQueue(t.Context(), "bank"))
		}
		a.deploy(queue, exportEveryMinute("", scheduler.InQueue("other")), a.recordTicks(0))
		advanceTo(330 * time.Second)
		a.wantEffects()

		apitest.NoError(t, a.ResumeQueue(t.Context(), "bank"))
		a.wantSuccess(id)
		a.wantEffects("1")
	})
}

func TestMergedTick_KeepsAtMostOnce(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		once := scheduler.NewJob[string]("export")
		a.deploy(scheduler.WithTasks("export"))
		apitest.NoError(t, a.Schedule(t.Context(), "books", everyMinute, once.With("", scheduler.AtMostOnce())))
		id := a.firstTick()
		apitest.NoError(t, a.Schedule(t.Context(), "books", everyMinute, once.With("", apitest.ExactBackoff(time.Second, 5))))
		advanceTo(130 * time.Second)
		a.deploy(scheduler.WithFunc(once, fail))
		advanceTo(170 * time.Second)
		apitest.WantEqual(t, "failed attempts", apitest.Get(t, a.Scheduler, id).FailedAttempts, 1)
	})
}

func TestOverlapQueue_RetriedRunKeepsItsInput(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		queued := scheduler.Overlap(scheduler.OverlapQueue(3))
		a.deploy(exportEveryMinute("old", queued), scheduler.WithFunc(export, fail))
		a.firstTick()
		a.deploy(exportEveryMinute("new", queued), scheduler.WithFunc(export, a.record))
		advanceTo(150 * time.Second)
		a.wantEffects("old", "new")
	})
}

func TestCatchUp_StartsAsSoonAsNodeIsBack(t *testing.T) {
	source := func(text string, err error) scheduler.Option {
		return scheduler.WithScheduleSource("db", func(context.Context) ([]byte, error) { return []byte(text), err })
	}
	working := source(`{"schedules": [{"id": "books", "cron": "* * * * *", "task": "export", "input": "", "catch_up": "all"}]}`, nil)
	declared := exportEveryMinute("", catchUpAll)

	runCases(t, map[string][2][]scheduler.Option{
		"unchanged":            {{declared}, {declared}},
		"no longer declared":   {{declared}, {}},
		"older generation":     {{declared, scheduler.WithApp("erp", 2)}, {exportEveryMinute(""), scheduler.WithApp("erp", 1)}},
		"source fails":         {{working}, {source("", errUpstream)}},
		"source is invalid":    {{working}, {source("schedules: [", nil)}},
		"another source fails": {{declared}, {declared, source("", errUpstream)}},
	}, func(_ *testing.T, a *app, releases [2][]scheduler.Option) {
		a.deploy(append(releases[0], a.recordTicks(0))...)
		a.stop()
		advanceTo(200 * time.Second)
		a.deploy(append(releases[1], a.recordTicks(0))...)
		advanceTo(203 * time.Second)
		a.wantEffects("1", "2", "3")
	})
}

func TestCatchUpNone_RunsTickOfShortRestartDespiteSlowSource(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		declared := exportEveryMinute("", scheduler.CatchUp{Policy: scheduler.CatchUpNone})
		a.deploy(declared, a.recordTicks(0))
		a.stop()
		advanceTo(67 * time.Second)
		a.deploy(declared, a.recordTicks(0), scheduler.WithScheduleSource("db", func(ctx context.Context) ([]byte, error) {
			return []byte("schedules: []"), work(ctx, 4*time.Second)
		}))
		advanceTo(110 * time.Second)
		a.wantEffects("1")
	})
}

// The deploy that ends an outage also moves the schedule. Its catch-up policy is unchanged.
func TestLongCatchUp_RunsTicksOfReplacedTrigger(t *testing.T) {
	holidays := scheduler.Except(scheduler.NamedCalendar("holidays"))
	type change struct {
		from, to scheduler.Trigger
		policy   scheduler.CatchUp
		want     string
	}
	hourly := scheduler.Cron("30 * * * *")
	runCases(t, map[string]change{
		"all":                  {everyMinute, hourly, catchUpAll, "1 2 3"},
		"all with MaxCount":    {everyMinute, hourly, scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: 100}, "1 2 3"},
		"all with MaxAge":      {everyMinute, hourly, scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxAge: 2 * time.Minute}, "2 3"},
		"all with calendar":    {everyMinute.With(holidays), hourly.With(holidays), catchUpAll, "1 2 3"},
		"latest":               {everyMinute, hourly, scheduler.CatchUp{}, "3"},
		"latest with calendar": {everyMinute, everyMinute.With(holidays), scheduler.CatchUp{}, "3"},
		"latest to interval":   {everyMinute, scheduler.Every(time.Hour), scheduler.CatchUp{}, "3"},
	}, func(_ *testing.T, a *app, c change) {
		calendar := scheduler.WithCalendar("holidays", scheduler.Days("2000-12-25"))
		a.deploy(calendar, scheduler.WithSchedule("books", c.from, export.With(""), c.policy), a.recordTicks(0))
		a.stop()
		advanceTo(200 * time.Second)
		a.deploy(calendar, scheduler.WithSchedule("books", c.to, export.With(""), c.policy), a.recordTicks(0))
		advanceTo(230 * time.Second)
		a.wantEffects(strings.Fields(c.want)...)
	})
}

// missTenTicks returns at 10:30 minutes, when the catch-up begins. Each run takes 40 seconds.
func (a *app) missTenTicks(policy scheduler.CatchUp) {
	a.t.Helper()
	release := []scheduler.Option{exportEveryMinute("", policy, scheduler.Overlap(scheduler.OverlapQueue(1))), a.recordTicks(40 * time.Second)}
	a.deploy(release...)
	a.stop()
	advanceTo(630 * time.Second)
	a.deploy(release...)
}

func (a *app) wantEffectsToInclude(want ...string) {
	a.t.Helper()
	got := slices.DeleteFunc(a.effects.Take(), func(effect string) bool { return !slices.Contains(want, effect) })
	apitest.WantLines(a.t, "selected effects", got, want...)
}

func TestOverlapQueue_CatchUpLosesNoTick(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		a.missTenTicks(catchUpAll)
		advanceTo(35*time.Minute + 50*time.Second)
		var want []string
		for i := range 35 {
			want = append(want, strconv.Itoa(i+1))
		}
		a.wantEffectsInAnyOrder(want...)
	})
}

func TestOverlapQueue_AcceptsRunNowDuringCatchUp(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.missTenTicks(catchUpAll)
		advanceTo(13*time.Minute + 30*time.Second)
		a.wantSuccess(runNow(t, a.Scheduler, "books").ID)
	})
}

func TestOverlapQueue_NewTicksPassPacedCatchUp(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		a.missTenTicks(scheduler.CatchUp{Policy: scheduler.CatchUpAll, Pace: 10 * time.Minute})
		advanceTo(13*time.Minute + 50*time.Second)
		a.wantEffectsToInclude("11", "12", "13")
	})
}

func TestOverlapQueue_NewTicksPassBackfill(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		advanceTo(630 * time.Second)
		a.deploy(exportEveryMinute("", catchUpAll, scheduler.Overlap(scheduler.OverlapQueue(1))), a.recordTicks(40*time.Second))
		apitest.NoError(t, apitest.ErrOf(a.Backfill(t.Context(), "books", apitest.Epoch, time.Now(), 0)))
		advanceTo(13*time.Minute + 45*time.Second)
		a.wantEffectsToInclude("11", "12", "13")
	})
}

// A handler that is slower than its schedule relies on the limit to shed ticks.
func TestOverlapQueue_StaysBoundedAfterOutage(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		release := []scheduler.Option{exportEveryMinute("", catchUpAll, scheduler.Overlap(scheduler.OverlapQueue(1))), a.recordTicks(130 * time.Second)}
		a.deploy(release...)
		a.stop()
		advanceTo(200 * time.Second)
		a.deploy(release...)
		advanceTo(time.Hour)

		ticks := a.effects.Take()
		last, err := strconv.Atoi(ticks[len(ticks)-1])
		if err != nil || last < 50 {
			t.Errorf("got ticks %v within an hour, want the last to be recent", ticks)
		}
	})
}

func TestBackfill_KeepsItsPaceAfterDeploy(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		declare := func(pace time.Duration) scheduler.Option {
			return scheduler.WithSchedule("books", scheduler.Cron("1-3 0 * * *"), export.With(""), scheduler.CatchUp{Policy: scheduler.CatchUpAll, Pace: pace})
		}
		advanceTo(5 * time.Minute)
		a.deploy(declare(5*time.Minute), a.recordTicks(0))
		apitest.NoError(t, apitest.ErrOf(a.Backfill(t.Context(), "books", apitest.Epoch, time.Now(), 5*time.Minute)))
		advanceTo(6 * time.Minute)
		a.deploy(declare(time.Second), a.recordTicks(0))
		advanceTo(12 * time.Minute)
		a.wantEffects("1", "2")
	})
}

func TestDeclaration_AppliesAfterOperatorsEdit(t *testing.T) {
	type release struct {
		task     []scheduler.RunOption
		schedule []scheduler.ScheduleOption
		option   string
		want     any
	}
	minute, hour := scheduler.Timeout(time.Minute), scheduler.Timeout(time.Hour)
	runCases(t, map[string]release{
		"unchanged keeps the edit":  {[]scheduler.RunOption{minute}, nil, "cost", 3.0},
		"changed replaces the edit": {[]scheduler.RunOption{minute}, []scheduler.ScheduleOption{hour}, "cost", nil},
		"task's new timeout":        {[]scheduler.RunOption{scheduler.Timeout(5 * time.Second)}, nil, "timeout", "5s"},
		"task's removed timeout":    {nil, nil, "timeout", nil},
		"task becomes AtMostOnce":   {[]scheduler.RunOption{minute, scheduler.AtMostOnce()}, nil, "at_most_once", true},
	}, func(t *testing.T, a *app, c release) {
		deploy := func(r release) {
			task := scheduler.NewJob[string]("export", r.task...)
			a.deploy(scheduler.WithFunc(task, succeed), scheduler.WithSchedule("books", yearly, task.With(""), r.schedule...))
		}
		deploy(release{task: []scheduler.RunOption{minute}})
		a.edit("books", `{"cost": 3}`)
		deploy(c)
		apitest.WantEqual(t, c.option, runNow(t, a.Scheduler, "books").Options[c.option], c.want)
	})
}

// The guide's CI check and lint --strict both fail on a warning.
func TestLongLint_DoesNotWarnOfInitialPauseOrCalendar(t *testing.T) {
	calendar := func(days ...string) scheduler.Option {
		return scheduler.WithCalendar("holidays", scheduler.Days(days...))
	}
	holidays := scheduler.Except(scheduler.NamedCalendar("holidays"))
	active, paused := exportEveryMinute("", holidays), exportEveryMinute("", holidays, scheduler.Paused())
	christmas := calendar("2000-12-25")
	type history struct {
		before, after []scheduler.Option
		operator      func(*app) error
	}
	runCases(t, map[string]history{
		"Paused added":  {before: []scheduler.Option{active, christmas}, after: []scheduler.Option{paused, christmas}},
		"holiday added": {before: []scheduler.Option{active, christmas}, after: []scheduler.Option{active, calendar("2000-01-01", "2000-12-25")}},
		"resumed": {[]scheduler.Option{paused, christmas}, []scheduler.Option{paused, christmas}, func(a *app) error {
			return a.ResumeSchedule(a.t.Context(), "books")
		}},
		"calendar set": {[]scheduler.Option{active, christmas}, []scheduler.Option{active, christmas}, func(a *app) error {
			return a.SetCalendar(a.t.Context(), "holidays", scheduler.Days("2000-12-26"))
		}},
	}, func(t *testing.T, a *app, c history) {
		a.deploy(append(c.before, a.recordTicks(0))...)
		if c.operator != nil {
			apitest.NoError(t, c.operator(a))
		}
		release := append(slices.Clip(c.after), a.recordTicks(0))
		a.deploy(release...)
		a.firstTick()
		a.wantEffects("1")
		if c.operator != nil {
			a.wantNoProblem("books", "holidays")
		}

		for _, s := range []*scheduler.Scheduler{a.Scheduler, apitest.NewScheduler(t, release...)} {
			findings, err := s.Lint(t.Context())
			apitest.NoError(t, err)
			for _, f := range findings {
				if f.Severity >= scheduler.Warning {
					t.Errorf("got finding %q, want at most a note", f)
				}
			}
		}
	})
}
