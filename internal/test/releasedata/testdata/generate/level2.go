package main

// This file is compiled into the generators from a098e0ee on.

import (
	"time"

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

// useLevel2 leaves data that uses the features of format levels 1 and 2.
func useLevel2(s *scheduler.Scheduler, phase string) {
	useJobControls(s, phase)
	startOrders(s, phase)
	for _, end := range []string{"sold", "withdrawn"} {
		startAuction(s, phase+"-"+end)
	}
}

func startOrders(s *scheduler.Scheduler, phase string) {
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

// startAuction leaves an auction waiting for its end. Its bid has the key "bid".
func startAuction(s *scheduler.Scheduler, lot string) {
	first := must(bid.WithKey("bid").SendOrStart(ctx, s, auction.With("+"+lot, scheduler.Unique(lot)), "100"))
	await(func() bool {
		id := must(s.Get(ctx, first)).ContinuedAs
		for r := range s.Runs(ctx, scheduler.RunFilter{}) {
			if r.Parent == id && r.Step == "withdrawal" {
				return true
			}
		}
		return false
	})
}

// useJobControls leaves runs, settings and audit records that need format level 2.
func useJobControls(s *scheduler.Scheduler, phase string) {
	check(s.SetQueue(ctx, "ordered", orderedQueue))
	check(s.PauseQueue(scheduler.By(ctx, "ann", "maintenance"), "ordered"))
	inOrder := []scheduler.RunOption{scheduler.InQueue("ordered"), scheduler.Key("account")}
	must(s.EnqueueEach(ctx, []scheduler.Call{
		echo.With("ordered "+phase+" 1", append(inOrder, scheduler.Priority(scheduler.Low), scheduler.Cost(3))...),
		echo.With("ordered "+phase+" 2", append(inOrder, scheduler.AtMostOnce())...),
		echo.With("skipped duplicate", scheduler.Unique(phase)),
		echo.With("ordered "+phase+" 3", append(inOrder, scheduler.Priority(scheduler.Critical))...),
	}))

	for _, input := range []string{"replaced", "debounced"} {
		must(echo.Enqueue(ctx, s, input, scheduler.Debounce(phase, time.Minute), scheduler.DebounceMaxDelay(2*time.Minute)))
	}

	id := must(echo.Enqueue(ctx, s, "rescheduled", scheduler.In(24*time.Hour),
		scheduler.ForTenant("acme"), scheduler.Unique(phase), scheduler.UniquePerTenant())).ID()
	check(s.Reschedule(ctx, id, scheduler.In(time.Minute), scheduler.Priority(scheduler.High)))

	must(echo.EnqueueMany(ctx, s, []string{"bulk", "bulk"}, scheduler.In(time.Hour), scheduler.Meta("bulk", phase)))
	must(s.CancelMany(scheduler.By(ctx, "ann", "sent twice"), scheduler.RunFilter{Meta: map[string]string{"bulk": phase}}))

	must(must(scheduler.Broadcast(echo, scheduler.SkipIfLost).Enqueue(ctx, s, "broadcast")).Wait(ctx))

	workdays := scheduler.Cron("0 9 * * MON-FRI", scheduler.WorkingDays(scheduler.Days("2020-01-04")))
	check(s.Schedule(ctx, phase+"-workdays", workdays, echo.With("workday"), scheduler.Paused()))
}
