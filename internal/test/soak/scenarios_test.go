//go:build unix

package soak_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// A scenario enqueues runs that the operator's random actions leave alone, and checks their outcome.
type scenario struct {
	name  string
	pause time.Duration // between rounds
	play  func(context.Context) error
}

// offSite keeps the runs of scenarios in the cluster, including the processes that are killed.
var offSite = scheduler.Requires("process", "a", "b", "c", lostNode, steadyWorker, deployedWorker, lostWorker)

// startScenarios plays each scenario at least once, and repeats it until running is done.
func (l *load) startScenarios(ctx, running context.Context) {
	for _, s := range []scenario{
		{"backlog", 20 * time.Second, l.playBacklog},
		{"branches", 2 * time.Second, l.playPayroll},
		{"change runs", 10 * time.Second, l.playRunChange},
		{"bad deploy", 30 * time.Second, l.playBadDeploy},
	} {
		l.actions.Go(func() {
			for again := true; again; again = harness.Sleep(running, s.pause) == nil {
				if err := s.play(ctx); err != nil {
					l.fail("%s: %v", s.name, err)
				}
				l.count("scenario: " + s.name)
			}
		})
	}
}

// enqueueCopies enqueues n runs, each once even during an outage.
func enqueueCopies[In, Out any](ctx context.Context, c client, n int, task scheduler.Task[In, Out], in In, opts ...scheduler.RunOption) ([]scheduler.RunID, error) {
	ids, calls := make([]scheduler.RunID, n), make([]scheduler.Call, n)
	for i := range ids {
		ids[i] = scheduler.NewRunID()
		calls[i] = task.With(in, append([]scheduler.RunOption{scheduler.WithID(ids[i])}, opts...)...)
	}
	return ids, insist(ctx, func(ctx context.Context) error {
		_, err := c.EnqueueEach(ctx, calls)
		return err
	})
}

// awaitSuccess returns the finished runs, or an error unless they all succeed. It polls all of
// them, because retention may delete one while another is unfinished.
func (l *load) awaitSuccess(ctx context.Context, ids []scheduler.RunID) ([]scheduler.Run, error) {
	runs := make([]scheduler.Run, len(ids))
	err := eventually(ctx, func() (unfinished error) {
		for i, id := range ids {
			var err error
			if !runs[i].State.Final() {
				runs[i], err = l.runs.get(ctx, id)
			}
			if !runs[i].State.Final() {
				unfinished = fmt.Errorf("run %v has not finished (lookup error: %v)", id, err)
			}
		}
		return unfinished
	})
	for _, run := range runs {
		if run.State != scheduler.Succeeded {
			return nil, errors.Join(err, fmt.Errorf("a run did not succeed: %s", explain(ctx, l.node, run)))
		}
	}
	return runs, nil
}
