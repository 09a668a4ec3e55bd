package main

// This file is compiled into the generators from 4001e350 on.

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

func init() {
	if kind == "billing" {
		writeBilling()
	}
}

// writeBilling kills a node with packed monthly schedules. Two have had this month's tick.
// A bulk pause is in state.db; a bulk deletion and an erasure are only in the log.
func writeBilling() {
	s := start("data", scheduler.WithFunc(bill, func(context.Context, string) error { return nil }))
	await(func() bool { return s.Health(ctx).Level == store.FormatLevel })

	soon := time.Now().Add(5 * time.Second).In(must(time.LoadLocation("Australia/Sydney")))
	for _, customer := range []string{"billed", "left"} {
		check(setBill(ctx, s, customer, fmt.Sprintf("%d %d %d %d * *", soon.Second(), soon.Minute(), soon.Hour(), soon.Day())))
	}
	for _, customer := range []string{"due", "paused", "deleted", "erased"} {
		check(setBill(ctx, s, customer, "0 9 30L * *"))
	}
	await(func() bool {
		finished := 0
		for r, err := range s.Runs(ctx, scheduler.RunFilter{}) {
			check(err)
			must(s.Await(ctx, r.ID))
			finished++
		}
		return finished == 2
	})

	check(scheduler.SchedulesOf(s).Delete(ctx, "bill-left"))
	must(s.PauseSchedules(scheduler.AsOperation(ctx, bulkPause), scheduler.ScheduleFilter{Tenants: []string{"paused"}}))
	check(s.Backup(ctx, io.Discard))
	must(s.DeleteSchedules(scheduler.AsOperation(ctx, bulkDeletion), scheduler.ScheduleFilter{Tenants: []string{"deleted"}}))
	must(s.EraseTenant(ctx, "erased"))

	check(os.WriteFile("snapshot.json", must(json.Marshal(must(takeSnapshot(ctx, s)))), 0o600))
	check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	time.Sleep(time.Minute)
}
