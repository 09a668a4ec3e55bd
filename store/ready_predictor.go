package store

import "iter"

// A readyRunPredictor predicts which runs a batch of completions will unblock, so
// the leader can lease them in the same log entry. It does not change the state. If
// another command invalidates the prediction, Apply rejects the lease.
type readyRunPredictor struct {
	s       *stepIndex
	yield   func(*Run) bool
	met     map[*stepGraphNode]int   // finishing needs, by dependent
	done    map[*workflowStepSet]int // finishing steps, by group
	stopped bool                     // yield returned false
}

// SetFree yields the runs that the reported attempt outcomes are expected to
// unblock, in order. It does not change the state. Cost: O(reports and their dependents).
func (s *stepIndex) SetFree(reports iter.Seq[*Report]) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		if len(s.byParent) == 0 {
			return
		}

		o := readyRunPredictor{s: s, yield: yield}
		for rep := range reports {
			r := s.runs.leasedRun(rep.Run, rep.Fence)
			if r == nil || r.Step == nil || rep.Outcome != OutcomeSucceeded {
				continue
			}

			if r.Steps() != nil {
				if f := s.byParent[r.ID]; f.live+f.liveCleanup > 0 || !rep.Follow.IsZero() {
					continue // it still waits for its steps
				}
			}
			o.succeeds(r)
			if o.stopped {
				return
			}
		}
	}
}

// succeeds yields the runs that would be unblocked if step succeeded.
func (o *readyRunPredictor) succeeds(step *Run) {
	for _, other := range step.Step.node.dependents {
		if other.open == 0 {
			continue // no longer waiting
		}
		if o.stopped || other.open > 1 && increment(&o.met, other) < other.open {
			continue
		}
		if r := o.s.runs.LiveRun(other.run); r != nil && (other.run == step.Step.Parent || r.Step.When == StepNow) {
			o.stopped = !o.yield(r)
		}
	}

	// A child workflow whose handler has returned finishes with its last step.
	f := step.Step.node.group
	if f.parent.group == nil || step.Step.When != StepNow {
		return
	}
	if done := increment(&o.done, f); f.liveCleanup == 0 && f.live == done && !o.stopped {
		parent := o.s.runs.LiveRun(f.parent.run)
		if st := parent.Steps(); st.Ending == Succeeded && st.Failed == "" {
			o.succeeds(parent)
		}
	}
}

func increment[K comparable](n *map[K]int, of K) int {
	if *n == nil {
		*n = make(map[K]int)
	}
	(*n)[of]++
	return (*n)[of]
}
