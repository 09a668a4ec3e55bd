package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// StepLog returns this node's log of a run's steps.
func (n *Node) StepLog(run store.RunID) workflow.StepLog { return stepLog{&n.runs, run} }

// stepLog is the log of a run's steps on this node.
type stepLog struct {
	*runs
	run store.RunID
}

func (l stepLog) CatchUp(ctx context.Context) error { return l.Read(Linearizable(ctx)) }

func (l stepLog) Step(ctx context.Context, id store.RunID) (*store.Run, error) { return l.Get(ctx, id) }

func (l stepLog) Await(ctx context.Context, id store.RunID, most time.Duration) (*store.Run, error) {
	if most == 0 {
		return l.runs.Await(ctx, id)
	}
	timer := time.NewTimer(most)
	defer timer.Stop()
	return l.awaitUntil(ctx, id, timer.C)
}

func (l stepLog) Add(ctx context.Context, steps *store.AddSteps) (missed bool, err error) {
	res, err := l.raft.Call(ctx, store.Command{Kind: store.KindAddSteps, Steps: steps})
	if err != nil {
		return false, callError(err)
	}
	switch res.Code {
	case store.OK:
		return false, nil
	case store.CodeOutdated:
		return true, l.Read(ctx)
	case store.CodeStale:
		return false, worker.ErrLeaseLost
	default:
		return false, fmt.Errorf("steps of run %v: %w", l.run, ResultError(res))
	}
}

// manyLive is how many steps Live returns at a time.
const manyLive = 1 << 16

func (l stepLog) Live(_ context.Context, after uint32) (ids []store.RunID, last uint32, err error) {
	for r := range l.liveSteps(l.run) {
		if r.Step.Number <= after {
			continue
		}
		if ids = append(ids, r.ID); len(ids) == manyLive {
			return ids, r.Step.Number, nil
		}
	}
	return ids, 0, nil
}

func (l stepLog) Cancel(ctx context.Context, id store.RunID) error {
	err := l.Call(ctx, store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id, Dropped: true}})
	if errors.Is(err, store.ErrConflict) || errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return err
}
