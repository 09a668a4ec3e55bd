package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// An addedStep is one that the handler of a dry run declared although the run has no record of it.
type addedStep struct {
	store.Step
	index    int // in [Probe].added
	task     string
	input    workFingerprint
	after    uint32 // the records up to this number precede it in the code
	frontier bool   // it follows the run's latest step, which has finished
	replaced bool   // an inserted step with its task and input precedes it
}

// A Divergence is a new step that would run before, or in place of, a recorded one.
type Divergence struct {
	Added, Recorded string // step names
	Doubt           string // how unchanged code could cause it, if it could
}

const errorPathDoubt = "that was on an error path"

// probeStepLocked notes a new step in a dry run.
func (t *StepTracker) probeStepLocked(ctx context.Context, step *store.Step, task string, input workFingerprint) {
	p, h := t.probe, &t.history
	a := addedStep{Step: *step, task: task, input: input, after: h.position, replaced: len(t.work.standIns[input]) > 0}
	if len(h.ahead) > 0 { // the last step was itself inserted
		a.after = min(a.after, h.ahead[len(h.ahead)-1]-1)
	}
	a.frontier = p.latest != nil && p.latest.State.Final() && h.reached(p.latest.Step.Number) && !p.run.Waits().Concurrent

	inputs := p.inputs // only this method assigns it
	if inputs == nil && input != 0 {
		inputs = make(map[store.RunID]workFingerprint)
		for _, r := range p.records {
			if r.Step.Kind == store.StepTask && isDeclared(r) && !h.reached(r.Step.Number) {
				inputs[r.ID] = t.fingerprintRecordLocked(ctx, r)
			}
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ended() {
		a.index = len(p.added)
		p.added, p.inputs = append(p.added, a), inputs
	}
}

// Divergences returns one for each such step that the replay has shown. Call it after End.
func (p *Probe) Divergences() (all []Divergence) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.added {
		if d := p.divergenceLocked(&p.added[i]); d.Added != "" {
			all = append(all, d)
		}
	}
	return all
}

func (p *Probe) divergenceLocked(a *addedStep) (doubtful Divergence) {
	generation := retryplan.Generation(p.run)
	for _, r := range p.records {
		if !p.displacesLocked(a, r) {
			continue
		}
		predatesRetry := r.ID != retryplan.StepID(p.run.ID, r.Step.Name, generation)
		switch {
		case p.stalled:
			return Divergence{a.Name, r.Step.Name, "a goroutine that waits for a lock or a channel declares that"}
		case !predatesRetry && !p.mayHaveReportedErrorLocked(a, r):
			return Divergence{a.Name, r.Step.Name, ""}
		case doubtful.Added == "":
			doubtful = Divergence{a.Name, r.Step.Name, errorPathDoubt}
		}
	}
	return doubtful
}

// displacesLocked reports whether the new step a runs before the record r, or repeats it.
func (p *Probe) displacesLocked(a *addedStep, r *store.Run) bool {
	unreached := p.unreached[r.ID] != nil
	switch {
	case !unreached && p.addedBefore[r.ID] <= a.index: // its number may be higher, as after a manual retry
		return false
	case unreached && p.repeatsLocked(a, r): // renamed, wherever it is
		return true
	case unreached && a.frontier && p.isLeftBehind(r):
		return false
	case unreached && hasSameTask(a, r): // renamed, and its input has changed too
		return true
	case a.When != store.StepNow || r.Step.When != store.StepNow: // cleanup runs at the end in any case
		return false
	case p.run.Waits().Concurrent: // the numbers interleave its goroutines
		return unreached && (r.Step.Kind == a.Kind || r.Step.Number > a.after)
	}

	// If the handler continues to an unfinished step without waiting, the new one merely widens
	// the current fan-out.
	return isDeclared(r) && r.Step.Number > a.after && (unreached || r.State.Final())
}

// repeatsLocked reports whether a has the task of the unreached record r, and its input as far
// as that is known.
func (p *Probe) repeatsLocked(a *addedStep, r *store.Run) bool {
	recorded := p.inputs[r.ID]
	return hasSameTask(a, r) && !a.replaced && (a.input == recorded || a.input == 0 || recorded == 0)
}

func hasSameTask(a *addedStep, r *store.Run) bool {
	return a.Kind == store.StepTask && r.Step.Kind == store.StepTask && a.When == r.Step.When && a.task == r.Spec.Task
}

// isLeftBehind reports whether correct code may pass the latest step without declaring r: that
// was removed, moved to a later place, declared on an error path, or is deferred.
func (p *Probe) isLeftBehind(r *store.Run) bool {
	switch earlier := r.Step.Number < p.latest.Step.Number; r.Step.When {
	case store.StepFinally:
		return true
	case store.StepUndo:
		return earlier
	default:
		return earlier && r.State.Final()
	}
}

// mayHaveReportedErrorLocked reports whether the handler may have declared r only because its
// attempt was failing. Inline steps have no input, so for them this case is indistinguishable from
// a rename.
func (p *Probe) mayHaveReportedErrorLocked(a *addedStep, r *store.Run) bool {
	if r != p.latest || !r.State.Final() || p.unreached[r.ID] == nil || !FailedAfterLastStep(p.run) {
		return false
	}
	if r.Step.Kind == store.StepValue {
		return a.Kind != store.StepValue
	}
	return r.Step.Kind == store.StepTask && !p.repeatsLocked(a, r)
}

// FailedAfterLastStep reports whether the handler of a workflow has returned an error since the
// run last made progress.
func FailedAfterLastStep(run *store.Run) bool {
	return run.Failures > 0 && run.More != nil && !run.More.Panicked
}
