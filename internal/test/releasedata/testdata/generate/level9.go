package main

// This file is compiled into the generators from d1b01c80 on.

import (
	"encoding/json"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

func init() {
	if kind == "branches" {
		writeBranches()
	}
}

// writeBranches kills a node with two suspended workflows whose branches are halfway, and two
// runs whose timeout an operator has changed. One of each follows the last backup.
func writeBranches() {
	s := start("data", branchOptions(func(string) {})...)
	await(func() bool { return s.Health(ctx).Level == store.FormatLevel })

	for _, flush := range []bool{true, false} {
		must(dispatchOrder.Enqueue(ctx, s, ""))
		must(orderReport.Enqueue(ctx, s, "", scheduler.In(time.Hour)))
		must(s.ChangeRuns(ctx, scheduler.RunFilter{Tasks: []string{orderReport.Name()}}, scheduler.Timeout(5*time.Minute)))
		time.Sleep(15 * time.Second) // the workflow is suspended
		if flush {
			check(s.Backup(ctx, io.Discard))
		}
	}

	check(os.WriteFile("snapshot.json", must(json.Marshal(must(takeSnapshot(ctx, s)))), 0o600))
	check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	time.Sleep(time.Minute)
}
