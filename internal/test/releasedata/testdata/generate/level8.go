package main

// This file is compiled into the generators from ccd718cc on.

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

func init() {
	if kind == "regions" {
		writeRegions()
	}
}

// writeRegions kills a node whose task varies by process, with a schedule for each region,
// and a pending step that has its workflow's tick.
func writeRegions() {
	s := start("data", regionOptions("east", func(string) {})...)
	await(func() bool { return s.Health(ctx).Level == store.FormatLevel })

	address, _ := serve(s)
	west := regionOptions("west", func(string) {})[0]
	go must(remote.NewWorker(remote.Config{Addresses: []string{address}, Name: "west"}, quiet, west)).Run(ctx)
	time.Sleep(20 * time.Second) // the leader confirms the disagreement
	daily := scheduler.Cron(time.Now().UTC().Add(time.Hour).Format("4 15 * * *"), scheduler.Zone("UTC"))
	for _, region := range []string{"east", "west"} {
		check(s.Schedule(ctx, "levy-"+region, daily, levyIn(region).With(region)))
	}
	check(s.Backup(ctx, io.Discard))

	soon := time.Now().Add(5 * time.Second).In(must(time.LoadLocation("Asia/Tokyo")))
	monthly := fmt.Sprintf("%d %d %d %d * *", soon.Second(), soon.Minute(), soon.Hour(), soon.Day())
	check(s.Schedule(ctx, "books", scheduler.Cron(monthly, scheduler.Zone("Asia/Tokyo")), closeBooks.With("")))
	time.Sleep(15 * time.Second) // the workflow is suspended

	check(os.WriteFile("tick", []byte(soon.Format(time.RFC3339)), 0o600))
	check(os.WriteFile("snapshot.json", must(json.Marshal(must(takeSnapshot(ctx, s)))), 0o600))
	check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	time.Sleep(time.Minute)
}
