package store

import (
	"iter"
	"maps"

	"github.com/escapement-go/scheduler/internal/format"
)

// A replayed handler looks up its steps by name, and a deploy may have changed a
// step's task or result type. Failing the run would compensate its work, and
// continuing would return wrong data. The attempt is instead retried, without being
// counted, until a worker has compatible code.

// Retry backoff range, in ns, for a run that a worker could not decode or replay.
const (
	minIncompatibleDelay = int64(1e9)
	maxIncompatibleDelay = int64(600e9)
)

// incompatibleDelay returns the retry delay, in ns, for a run that no worker could
// decode or replay. It doubles with each consecutive attempt that ends the same way.
func incompatibleDelay(outcomes []Outcome) int64 {
	delay := minIncompatibleDelay
	last := len(outcomes) - 1
	for i := last - 1; i >= 0 && outcomes[i] == outcomes[last]; i-- {
		delay *= 2
	}
	return min(delay, maxIncompatibleDelay)
}

// awaitsDecoder reports whether r is exempt from [maxDecodeFailures]. Unlimited attempts
// under an ordered key mean that later runs depend on r, and failing it would start them.
// A lifted limit means that no default may start a workflow's cleanup.
func (h *attemptCommandHandler) awaitsDecoder(r *Run) bool {
	keepsOrder := r.Spec.Retry.Attempts >= Unlimited && format.UndecodableKeepsOrder.Open(h) && h.runs.holdsOrderedKey(r)
	return (keepsOrder || r.Spec.LiftedAttempts) && !h.finalizer.blocksCleanup(r)
}

// incompatibility returns the reason why r is waiting for a worker with compatible code:
//   - [OutcomeUnreadable]: the last worker could not decode r's input.
//   - [OutcomeMisfit]: the workflow's code did not match the steps that r had recorded.
//   - 0: r is not waiting for either reason.
func (r *Run) incompatibility() Outcome {
	last := r.lastAttempt()
	if r.State != Scheduled || last == nil || last.Fence != r.Fence { // a later attempt did not fail
		return 0
	}
	if last.Outcome == OutcomeMisfit || last.Outcome == OutcomeUnreadable && r.More.Unread > 0 { // Unread is reset by a manual retry
		return last.Outcome
	}
	return 0
}

// countIncompatible tracks the pending runs whose input or workflow steps are
// incompatible with a worker's code. It adds r if delta = 1, and removes r if delta = -1.
func (t *runTable) countIncompatible(r *Run, reason Outcome, delta int) {
	if reason == OutcomeMisfit {
		if t.incompatible[r.ID] = struct{}{}; delta < 0 {
			delete(t.incompatible, r.ID)
		}
		return
	}

	u := t.undecodable[r.Spec.Task]
	u.Task, u.Runs = r.Spec.Task, u.Runs+delta
	if delta > 0 {
		u.Error, u.Run = r.More.Error, r.ID
	}
	if t.undecodable[u.Task] = u; u.Runs == 0 {
		delete(t.undecodable, u.Task)
	}
}

// Misfits yields, in no order, the pending workflow runs whose last attempt found that
// the handler's code does not match the recorded steps. Each run's error names the step.
func (t *runTable) Misfits() iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for id := range t.incompatible {
			if !yield(t.LiveRun(id)) {
				return
			}
		}
	}
}

// Unread summarizes one task's pending runs whose input a worker failed to decode.
type Unread struct {
	Task  string
	Runs  int
	Error string // the latest error, or an arbitrary one after a restart
	Run   RunID  // the run that had Error; it may have left the pending state since
}

// Unread reports pending runs whose input a worker failed to decode. It yields one
// summary per affected task, in unspecified order, without scanning the runs.
func (t *runTable) Unread() iter.Seq[Unread] { return maps.Values(t.undecodable) }
