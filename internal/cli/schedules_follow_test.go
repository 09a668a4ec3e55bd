package cli_test

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func strandedSchedules(o *operator) {
	release := func(region string) {
		report := scheduler.NewJob[any]("report", scheduler.Requires("region", region))
		o.start(scheduler.WithDataDir("data"), scheduler.WithLabel("region", region), scheduler.WithFunc(report, func(context.Context, any) error { return nil }))
	}
	release("old")
	o.run("schedules set yearly --task report --cron @yearly", 0)
	elsewhere := &store.Spec{Task: "report", Labels: []store.Pair{{Key: "region", Value: "other"}}}
	overlap := store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{
		Node: "other", Worker: true, Defaults: &store.SetDefaults{Tasks: []store.TaskDefaults{{Task: "report", Spec: elsewhere}}},
	}}
	replica := apitest.Root.Node(o.sched).Replica
	session, err := replica.Propose(o.ctx, overlap)
	apitest.NoError(o.T, err)
	confirm := &store.SettleVarying{Task: "report", Confirmed: []string{"requires=region"}}
	apitest.NoError(o.T, replica.Call(o.ctx, store.Command{Kind: store.KindSettleVarying, Varying: confirm}))
	o.run("schedules follow report -y", exit.Conflict, "still differ in requires.region")
	apitest.NoError(o.T, replica.Call(o.ctx, store.Command{Kind: store.KindEndSession, End: &store.EndSession{ID: session.N}}))

	release("new")
	time.Sleep(time.Minute)
	o.run("schedules follow unknown -y", exit.NotFound)
	o.run("schedules follow report --dry-run", 0, `requires.region +old +new +1 +yearly`)
	o.wantNoAlerts(0)
	apitest.NoError(o.T, apitest.ErrOf(o.sched.RunNow(o.ctx, "yearly")))
	time.Sleep(time.Minute)
	o.wantAlert()
	o.follow("schedules follow", "report -y")
	o.wantNoAlerts(time.Minute)
	o.run("audit", 0, `follow task +report`)
	o.run("schedules follow report --json", 0, `"schedules": ?0`)
}
