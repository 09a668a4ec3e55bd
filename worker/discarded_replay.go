package worker

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// A discardedReplayError is the cancellation cause of a workflow's replay whose
// outcome no longer depends on its handler. It matches [ErrShutdown], because
// the handler must react in the same way: the run continues elsewhere or later.
type discardedReplayError struct {
	mismatch error // why the run must wait for other code, or nil to replay it at once
}

func (*discardedReplayError) Error() string   { return "the workflow's replay was abandoned" }
func (*discardedReplayError) Unwrap() []error { return []error{ErrShutdown, context.Canceled} }

// discardReplay implements workerbridge.DiscardReplay.
func (x *Execution) discardReplay(mismatch error) {
	cause := &discardedReplayError{mismatch}
	x.steps.discarded.Store(cause)

	p := x.pool
	now := p.now().at
	p.mu.Lock()
	if x.state == stateRunning {
		p.watchdog.expectReturn(x, now)
	}
	p.mu.Unlock()

	x.end(cause)
}

// reportDiscarded completes the report of a discarded replay.
func (x *Execution) reportDiscarded(rep store.Report, mismatch error) store.Report {
	if mismatch != nil {
		rep.Outcome, rep.Error = store.OutcomeMisfit, cutText(mismatch.Error(), x.pool.cfg.MaxError)
		return rep
	}
	rep.Outcome, rep.Logged = store.OutcomeWaits, x.steps.loggedRecords()
	rep.Awaits = []store.RunID{x.run.ID} // not a step, so the run is due at once
	return rep
}

// sharedState implements workerbridge.SharedState.
func (x *Execution) sharedState(create func() any) any {
	p := x.pool
	p.sharedOnce.Do(func() { p.shared = create() })
	return p.shared
}
