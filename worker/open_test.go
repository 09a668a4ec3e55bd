package worker_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A process can be stopped after it has leases but before Run is scheduled.
func TestPool_ReleasesAssignmentsWhenDrainedBeforeRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := new(leader)
		p, err := worker.New(worker.Config{
			Slots: 1, Handlers: handlers{"job": ok}, Report: l.report, Checkpoint: l.checkpoint,
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := p.Open(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := p.Open(t.Context()); !errors.Is(err, worker.ErrStarted) {
			t.Errorf("second Open: got %v, want %v", err, worker.ErrStarted)
		}
		early := l.grant("job", time.Hour)
		p.Assign([]worker.Assignment{early})
		drained, ran := make(chan error), make(chan error)
		go func() { drained <- p.Drain(context.WithoutCancel(t.Context())) }()
		synctest.Wait()
		go func() { ran <- p.Run(t.Context()) }()
		if err := errors.Join(<-drained, <-ran); err != nil {
			t.Errorf("Drain and Run: %v", err)
		}
		if got := l.of(early); len(got) != 1 || got[0].Outcome != store.OutcomeReleased {
			t.Errorf("reports = %+v, want one release", got)
		}
	})
}
