package store

import "iter"

// An unblockedRunPredictor predicts which runs a batch of completions will unblock, so the
// leader can lease them in the same log entry as the completions. It does not change
// the state. If another command invalidates the prediction, Apply rejects the lease.
type unblockedRunPredictor struct {
	steps   *stepIndex
	yield   func(*Run) bool
	met     map[*stepGraphNode]int   // finishing needs, by dependent
	done    map[*workflowStepSet]int // finishing steps, by group
	stopped bool                     // yield returned false
}

// SetFree yields the waiting workflows and steps that applying the given attempt
// reports would unblock, in report order. Despite its name, it changes nothing. Its
// cost is linear in the reports and the runs that depend on them.
func (s *stepIndex) SetFree(reports iter.Seq[*Report]) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		if len(s.byParent) == 0 {
			return
		}

		p := unblockedRunPredictor{steps: s, yield: yield}
		for rep := range reports {
			r := s.runs.leasedRun(rep.Run, rep.Fence)
			if r == nil || r.Step == nil || rep.Outcome != OutcomeSucceeded {
				continue
			}

			if r.Steps() != nil {
				if group := s.byParent[r.ID]; group.live+group.liveCleanup > 0 || !rep.Follow.IsZero() {
					continue // it still waits for its steps
				}
			}
			p.assumeSuccess(r)
			if p.stopped {
				return
			}
		}
	}
}

// assumeSuccess yields the runs that would be unblocked if step succeeded.
func (p *unblockedRunPredictor) assumeSuccess(step *Run) {
	for _, other := range step.Step.node.dependents {
		if other.unmet == 0 {
			continue // no longer waiting
		}
		if p.stopped || other.unmet > 1 && increment(&p.met, other) < other.unmet {
			continue
		}
		if r := p.steps.runs.LiveRun(other.run); r != nil && !r.Step.held() && (other.run == step.Step.Parent || r.Step.When == StepNow) {
			p.stopped = !p.yield(r)
		}
	}

	// A child workflow whose handler has returned finishes with its last step.
	group := step.Step.node.group
	if group.parent.group == nil || step.Step.When != StepNow {
		return
	}
	if done := increment(&p.done, group); group.liveCleanup == 0 && group.live == done && !p.stopped {
		parent := p.steps.runs.LiveRun(group.parent.run)
		if st := parent.Steps(); st.Ending == Succeeded && st.Failed == "" {
			p.assumeSuccess(parent)
		}
	}
}

func increment[K comparable](n *map[K]int, key K) int {
	if *n == nil {
		*n = make(map[K]int)
	}
	(*n)[key]++
	return (*n)[key]
}
