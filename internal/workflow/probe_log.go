package workflow

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// This file makes a [Probe] a [StepLog] that writes only to memory.

// CatchUp does nothing, since the data never changes.
func (*Probe) CatchUp(context.Context) error { return nil }

// Step returns a recorded or added step.
func (p *Probe) Step(ctx context.Context, id store.RunID) (*store.Run, error) {
	if r := p.find(id); r != nil {
		return r, nil
	}
	return p.StepLog.Step(ctx, id)
}

// Dependency is like Step for any run.
func (p *Probe) Dependency(ctx context.Context, id store.RunID) (*store.Run, error) {
	if r := p.find(id); r != nil {
		return r, nil
	}
	return p.StepLog.Dependency(ctx, id)
}

func (p *Probe) find(id store.RunID) *store.Run {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.overlay[id]
}

// Add makes steps readable. They never start.
func (p *Probe) Add(_ context.Context, add *store.AddSteps) (outdated bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended() {
		return false, worker.ErrLeaseLost
	}

	var specs store.Specs
	for i, n := range add.Steps {
		r := &store.Run{ID: n.Run.ID, Input: n.Run.Input, Step: &n.Step, More: &store.RunMore{Result: n.Result}}
		if r.Spec, err = specs.Intern(add.Specs[n.Run.Spec]); err != nil {
			return false, err
		}
		r.Step.Parent, r.Step.Number = add.Run, add.Before+uint32(i)+1
		if r.Step.Kind == store.StepValue {
			r.State = store.Succeeded
		}
		p.overlay[r.ID] = r
	}
	return false, nil
}

// Await returns a step that has finished. Otherwise it fails once the replay has ended.
func (p *Probe) Await(ctx context.Context, id store.RunID, _ time.Duration) (*store.Run, error) {
	if r, err := p.Step(ctx, id); err != nil || r.State.Final() {
		return r, err
	}
	p.noteBlocked()
	<-p.done
	return nil, worker.ErrLeaseLost
}

// Cancel does nothing.
func (*Probe) Cancel(context.Context, store.RunID) error { return nil }
