package main

// This file is compiled into the generators from 73b42ea4 on.

import (
	"context"
	"encoding/json"
	"net"
	"os"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

func init() {
	if kind == "customers" {
		writeCustomers()
	}
}

// writeCustomers kills a node with schedules that a client has set, paused and purged, and
// with a late result that it could only keep.
func writeCustomers() {
	s := start("data", scheduler.WithTasks(remit.Name()),
		scheduler.WithHandler(statement, func(_ context.Context, in string) (string, error) { return in, nil }))
	await(func() bool { return s.Health(ctx).Level == store.FormatLevel })

	schedules := scheduler.SchedulesOf(s)
	for _, r := range must(schedules.SetEach(ctx, []scheduler.ScheduleSpec{
		statementSchedule("acme"), statementSchedule("large", scheduler.Timeout(10*time.Minute), scheduler.StartWithin(time.Hour)),
		statementSchedule("quiet"), statementSchedule("gone"),
	})) {
		check(r.Err)
	}
	check(schedules.Pause(ctx, "statement-quiet"))
	check(schedules.Delete(ctx, "statement-gone"))
	check(s.PurgeSchedules(ctx))
	keepLateResult(s)

	check(os.WriteFile("snapshot.json", must(json.Marshal(must(takeSnapshot(ctx, s)))), 0o600))
	check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	time.Sleep(time.Minute)
}

// keepLateResult cancels a run whose worker is disconnected and finishes it anyway.
func keepLateResult(s *scheduler.Scheduler) {
	address, stop := serve(s)
	started, cut := make(chan struct{}), make(chan struct{})
	handle := func(context.Context, string) (string, error) {
		close(started)
		<-cut
		return "sent anyway", nil
	}
	cfg := remote.Config{Addresses: []string{address}, Name: "bank", Patience: 10 * time.Second}
	go must(remote.NewWorker(cfg, quiet, scheduler.WithHandler(remit, handle))).Run(ctx)

	id := must(remit.Enqueue(ctx, s, "late")).ID()
	<-started
	stop()
	close(cut)
	check(s.Cancel(ctx, id))
	must(s.Await(ctx, id))
	time.Sleep(20 * time.Second) // the lease expires

	server := grpc.NewServer()
	remote.Register(server, s)
	go server.Serve(must(net.Listen("tcp", address)))
	await(func() bool { return len(must(s.Get(ctx, id)).LateResults) > 0 })
}

// statementSchedule returns a customer's schedule, which fires on the first of each month.
func statementSchedule(customer string, opts ...scheduler.ScheduleOption) scheduler.ScheduleSpec {
	return scheduler.ScheduleSpec{
		ID:      "statement-" + customer,
		When:    scheduler.Cron("0 9 1 * *", scheduler.Zone("America/Denver")),
		Call:    statement.With(customer),
		Options: append(opts, scheduler.ForTenant(customer)),
	}
}
