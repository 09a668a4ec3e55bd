package workflow

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

const (
	maxResourceRecheck = 5 * time.Second
	maxStepsInspected  = 32 // per check; on a remote worker, each costs an RPC
)

// A resourceWatch shortens the in-memory wait of a handler whose worker resources a pending
// step needs. A blocked handler cannot lend them as it does its slot, since it may have memory
// or a device in use. So it is suspended, but only if the step does not start by itself.
type resourceWatch struct {
	left     time.Duration // of the in-memory wait
	interval time.Duration
}

// next returns the time to wait before the next check, or 0 once the wait is used up.
func (w *resourceWatch) next() time.Duration {
	w.interval = min(max(2*w.interval, firstRecheck), maxResourceRecheck)
	d := w.interval
	if w.left < 2*d {
		d = w.left
	}
	w.left -= d
	return d
}

// holdsUpStep reports whether one of the awaited steps, or a step that they depend on, is
// pending and uses a resource that the handler holds.
func (t *StepTracker) holdsUpStep(ctx context.Context, awaited []*store.Run) bool {
	held := func(u store.Use) bool {
		return slices.ContainsFunc(t.run.Spec.Uses, func(own store.Use) bool { return own.Name == u.Name })
	}

	ids := runIDs(awaited)
	for i := 0; i < min(len(ids), maxStepsInspected); i++ {
		r, err := t.log.Step(ctx, ids[i])
		switch {
		case err != nil: // it is no step of this run, or the wait reports the failure
		case r.State != store.Scheduled || r.Step == nil:
		case r.Due == store.Never && r.Steps() == nil:
			ids = append(ids, r.Step.Needs...)
		case r.Step.Kind == store.StepTask && slices.ContainsFunc(r.Spec.Uses, held):
			return true
		}
	}
	return false
}
