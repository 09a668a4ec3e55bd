package main

import (
	"context"

	"github.com/escapement-go/scheduler"
)

func init() {
	startBranch = scheduler.Go[string]
	changeQueueRuns = func(ctx context.Context, s *scheduler.Scheduler, act action) (int, error) {
		changes, err := s.ChangeRuns(ctx, scheduler.RunFilter{Queues: []string{act.Target}}, act.Options.list()...)
		return changes.Changed, err
	}
}
