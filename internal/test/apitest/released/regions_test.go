package released_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

func statementIn(region string, opts ...scheduler.RunOption) scheduler.Task[string, scheduler.None] {
	return scheduler.NewJob[string]("statement", append(opts, scheduler.Requires("region", region), scheduler.ForTenant(region))...)
}

func (a *app) startRegion(region string, generation uint64, opts ...scheduler.RunOption) (stop func()) {
	a.t.Helper()
	return a.startWorker(scheduler.WithApp("bank", generation), scheduler.WithLabel("region", region),
		scheduler.WithFunc(statementIn(region, opts...), func(ctx context.Context, in string) error {
			return a.record(ctx, fmt.Sprintf("%s: tenant %s, worker %s", in, scheduler.Current(ctx).Run().Tenant, region))
		}))
}

// scheduleIn sets a schedule that is named after its region.
func (a *app) scheduleIn(region string) {
	a.t.Helper()
	apitest.NoError(a.t, a.Schedule(a.t.Context(), region, yearly, statementIn(region).With(region)))
}

func runNow(t *testing.T, s *scheduler.Scheduler, schedule string) scheduler.Run {
	t.Helper()
	id, err := s.RunNow(t.Context(), schedule)
	apitest.NoError(t, err)
	return apitest.Get(t, s, id)
}

func (a *app) wantAtHome(regions ...string) {
	a.t.Helper()
	for _, region := range regions {
		a.wantSuccess(runNow(a.t, a.Scheduler, region).ID)
		a.wantEffects(fmt.Sprintf("%[1]s: tenant %[1]s, worker %[1]s", region))
	}
}

func TestLongRegions_KeepTheirSchedules(t *testing.T) {
	// Each history ends with workers in both regions.
	runCases(t, map[string]func(*app){
		"set before any worker": func(a *app) {
			a.scheduleIn("eu")
			a.scheduleIn("us")
			a.startRegion("eu", 1)
			a.startRegion("us", 1)
		},
		"set before its own worker": func(a *app) {
			a.startRegion("eu", 1)
			a.scheduleIn("eu")
			a.scheduleIn("us")
			a.startRegion("us", 1)
		},
		"first region was down when the second opened": func(a *app) {
			stop := a.startRegion("eu", 1)
			a.scheduleIn("eu")
			stop()
			a.startRegion("us", 1)
			a.scheduleIn("us")
			time.Sleep(time.Minute)
			a.startRegion("eu", 1)
		},
		"second region opened with a newer release": func(a *app) {
			stop := a.startRegion("eu", 1)
			a.scheduleIn("eu")
			a.startRegion("us", 2)
			a.scheduleIn("us")
			time.Sleep(time.Minute)
			a.startRegion("eu", 2)
			stop()
		},
		"third region opens": func(a *app) {
			for _, region := range []string{"eu", "us", "asia"} {
				a.startRegion(region, 1)
				a.scheduleIn(region)
				time.Sleep(time.Minute)
			}
		},
	}, func(_ *testing.T, a *app, history func(*app)) {
		a.deploy(scheduler.WithTasks("statement"))
		history(a)
		time.Sleep(time.Minute)
		a.wantAtHome("eu", "us")
		a.wantNoProblem("statement", "eu", "us")
	})
}

func TestLongRegions_ScheduleWaitsForItsStoppedRegion(t *testing.T) {
	runCases(t, map[string]func(*app){
		"other region restarts": func(a *app) { a.startRegion("us", 1) },
		"other region deploys often": func(a *app) {
			for i := range 10 {
				a.startRegion("us", uint64(i+2), scheduler.Cost(i+2))()
			}
			a.startRegion("us", 12)
		},
		"node restarts": func(a *app) {
			a.deploy()
			a.startRegion("us", 1)
		},
	}, func(t *testing.T, a *app, event func(*app)) {
		a.deploy()
		stopEU := a.startRegion("eu", 1)
		a.scheduleIn("eu")
		stopUS := a.startRegion("us", 1)
		a.scheduleIn("us")
		time.Sleep(time.Minute)
		stopEU()
		stopUS()

		event(a)
		a.edit("eu", `{"cron": "* * * * *"}`)
		time.Sleep(3 * time.Minute) // ticks merge into the pending run
		a.wantAtHome("us")
		apitest.WantEqual(t, "ready", a.Health(t.Context()).OK, true)

		a.startRegion("eu", 1)
		a.wantEffects("eu: tenant eu, worker eu")
	})
}

func TestRegions_ScheduleFollowsDeploysWithGenerations(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deploy()
		stop := a.startRegion("eu", 1)
		a.scheduleIn("eu")
		for i, region := range []string{"us", "asia", "eu"} {
			stopNext := a.startRegion(region, uint64(i+2))
			time.Sleep(20 * time.Second)
			stop()
			stop = stopNext
			a.wantSuccess(runNow(t, a.Scheduler, "eu").ID)
			a.wantEffects(fmt.Sprintf("eu: tenant %[1]s, worker %[1]s", region))
		}
	})
}

// This test runs in real time, because a standby uses a socket.
func TestLongStandby_ScheduleKeepsWhatItsCallerChose(t *testing.T) {
	dir := t.TempDir()
	task := func(queue string) scheduler.Task[string, scheduler.None] {
		return scheduler.NewJob[string]("statement", scheduler.InQueue(queue))
	}
	added := scheduler.NewJob[string]("audit", scheduler.InQueue("audits"), scheduler.ForTenant("legal"))
	start := func(generation uint64, queue string, opts ...scheduler.Option) *scheduler.Scheduler {
		return apitest.StartRealTime(t, append(opts, scheduler.WithDataDir(dir), remote.WithStandby(),
			scheduler.WithApp("bank", generation), scheduler.WithFunc(task(queue), succeed))...)
	}
	cases := map[string]struct {
		call scheduler.Call
		opts []scheduler.ScheduleOption
		want string // queue and tenant
	}{
		"call-option":     {call: task("second").With("", scheduler.InQueue("second")), want: "second/"},
		"schedule-option": {call: task("second").With(""), opts: []scheduler.ScheduleOption{scheduler.InQueue("second")}, want: "second/"},
		"owners-value":    {call: task("second").With("", scheduler.InQueue("first")), want: "first/"},
		"own-definition":  {call: task("special").With(""), want: "special/"},
		"other-region":    {call: statementIn("eu", scheduler.InQueue("eu")).With(""), want: "eu/eu"},
		"by-name":         {call: scheduler.NewJob[string]("statement").With(""), want: "third/"},
		"new-task":        {call: added.With(""), want: "audits/legal"},
	}

	owner := start(1, "first")
	standby := start(2, "second", scheduler.WithFunc(added, succeed))
	for id, c := range cases {
		apitest.NoError(t, standby.Schedule(t.Context(), id, scheduler.Every(apitest.Year), c.call, c.opts...))
		apitest.NoError(t, scheduler.SchedulesOf(standby).Set(t.Context(), "client-"+id, scheduler.Every(apitest.Year), c.call, c.opts...))
	}
	early := runNow(t, standby, "new-task")
	apitest.WantEqual(t, "new task before the takeover", early.Queue+"/"+early.Tenant, "audits/legal")

	apitest.Shutdown(t, owner)
	apitest.Stats(t, standby) // waits for the takeover
	apitest.NoError(t, apitest.ErrOf(standby.Await(apitest.Context(t), early.ID)))
	apitest.Shutdown(t, standby)

	last := start(3, "third", scheduler.WithFunc(added, succeed))
	for name, c := range cases {
		for _, id := range []string{name, "client-" + name} {
			r := runNow(t, last, id)
			apitest.WantEqual(t, id, r.Queue+"/"+r.Tenant, c.want)
		}
	}
}
