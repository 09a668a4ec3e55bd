package main

import (
	"slices"

	"github.com/escapement-go/scheduler"
)

func releaseOptions() []scheduler.Option {
	return slices.Concat(workflows(func(string) {}), level2Workflows(), []scheduler.Option{
		scheduler.WithQueue("limited", scheduler.Queue{Limit: 1}),
	})
}

func startWorkflows(s *scheduler.Scheduler, phase string) {
	await(func() bool { return s.Health(ctx).Level == 2 })
	useLevel2(s, phase)
}
