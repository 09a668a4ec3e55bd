package main

import "github.com/escapement-go/scheduler"

var (
	boltLog = scheduler.WithLog(scheduler.LogBolt)
	runNow  = (*scheduler.Scheduler).Trigger

	withCluster = scheduler.WithCluster
)

func releaseOptions() []scheduler.Option {
	return []scheduler.Option{scheduler.WithQueue("limited", scheduler.QueueLimit(1))}
}

// This release has no workflows.
func startWorkflows(*scheduler.Scheduler, string) {}
