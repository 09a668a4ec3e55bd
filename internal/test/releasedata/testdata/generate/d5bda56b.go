package main

import (
	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/cluster/boltlog"
)

var (
	boltLog = scheduler.WithLog(boltlog.Open)
	runNow  = (*scheduler.Scheduler).RunNow
)

func withCluster(c cluster.Config) scheduler.Option {
	c.Secret = "the secret of the fixture cluster"
	return scheduler.WithCluster(c)
}

func releaseOptions() []scheduler.Option {
	return append(workflows(func(string) {}), scheduler.WithQueue("limited", scheduler.Queue{Limit: 1}))
}

func startWorkflows(s *scheduler.Scheduler, phase string) {
	for _, status := range []string{"delivered", "lost"} {
		id := must(order.Enqueue(ctx, s, phase+"-"+status)).ID()
		check(note.Send(ctx, s, id, "consumed"))
		check(note.Send(ctx, s, id, "unread"))
		await(func() bool {
			for r := range s.Runs(ctx, scheduler.RunFilter{}) {
				if r.Signal == delivery.Name() && must(s.Get(ctx, r.Parent)).Parent == id {
					return true
				}
			}
			return false
		})
	}
}
