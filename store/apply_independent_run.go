package store

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Started returns the independent run that the step has started, or nil.
func (s *Step) Started() *IndependentRun {
	if s == nil || s.More == nil {
		return nil
	}
	return s.More.Started
}

// Watch returns the state of a [StepWatch], or nil for any other step.
func (s *Step) Watch() *RunWatch {
	if s == nil || s.More == nil {
		return nil
	}
	return s.More.Watch
}

func (n *NewStep) usesIndependentRuns() bool {
	return n.Enqueue != nil || n.Step.Kind == StepWatch || n.Step.Started() != nil || n.Step.Watch() != nil
}

// validateIndependentRuns validates the steps that start or watch an independent run.
func (h *workflowStepCommandHandler) validateIndependentRuns(steps []NewStep) Result {
	enqueues := false
	for i := range steps {
		n := &steps[i]
		if !n.usesIndependentRuns() {
			continue
		}
		// A second enqueue could fail after the first has taken effect.
		if !n.validIndependentRun() || enqueues && n.Enqueue != nil {
			return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "no step: " + n.Step.Name}
		}
		enqueues = enqueues || n.Enqueue != nil

		if w := n.Step.Watch(); w != nil && w.Ended == nil && n.Skipped == "" && !n.Step.skipsExecution() {
			switch target := h.runs.LiveRun(w.Run); {
			case target == nil:
				return Result{Code: CodeOutdated, Run: w.Run}
			case target.Step != nil:
				return Result{Code: CodeInvalid, Run: n.Run.ID, Text: "no step: " + n.Step.Name}
			}
		}
	}
	return Result{}
}

func (n *NewStep) validIndependentRun() bool {
	step, e := &n.Step, n.Enqueue
	if step.Kind == StepWatch {
		return step.Watch() != nil && step.Started() == nil && e == nil && len(step.Needs) == 0
	}
	isStart := step.Kind == StepValue && step.Started() != nil && step.Watch() == nil && n.Error == "" && n.Skipped == ""
	return isStart && (e == nil || len(e.Runs) == 1 && e.Signal == nil && e.SkipDuplicates)
}

// startRun applies the enqueue among the validated steps of workflow r, if any. It returns
// a with the run's ID in that step. Unless the result is OK, nothing has changed.
func (h *workflowStepCommandHandler) startRun(r *Run, a *AddSteps) (*AddSteps, Result) {
	at := slices.IndexFunc(a.Steps, func(n NewStep) bool { return n.Enqueue != nil })
	if at < 0 {
		return a, Result{}
	}

	e := *a.Steps[at].Enqueue
	run := e.Runs[0]
	if run.ID == r.ID || slices.ContainsFunc(a.Steps, func(n NewStep) bool { return n.Run.ID == run.ID }) {
		return a, Result{Code: CodeConflict, Run: run.ID}
	}
	if r.More != nil {
		run.Meta = InheritMeta(r.More.Meta, run.Meta)
	}
	e.Runs = []NewRun{run}
	res := h.enqueuer.enqueueFor(r.ID, &e)
	if res.Code != OK {
		return a, res
	}
	if existing, _ := res.Existing(0); !existing.IsZero() {
		run.ID = existing
	}

	// The command may still belong to its proposer.
	a = new(*a)
	a.Steps = slices.Clone(a.Steps)
	n := &a.Steps[at]
	n.Step.More = n.Step.More.Clone()
	n.Step.More.Started = &IndependentRun{Task: n.Step.More.Started.Task, Run: run.ID}
	n.Result = fmt.Appendf(nil, "%q", run.ID)
	return a, Result{}
}

// WatchFinished makes n, a new [StepWatch], finish at once with the outcome of r. It does not
// modify the previous n.Step.More.
func (n *NewStep) WatchFinished(r *Run) {
	ended := &RunEnding{State: r.State, Attempt: r.Attempt}
	n.Step.More = n.Step.More.Clone()
	n.Step.More.Watch = &RunWatch{Run: r.ID, Ended: ended}
	switch {
	case r.More == nil:
	case r.State == Succeeded:
		n.Result = r.More.Result
	default:
		ended.TimedOut, ended.Unknown, n.Typed = r.More.TimedOut, r.OutcomeUnknown(), r.TypedErrors()
		if r.State == Failed {
			line, _, _ := strings.Cut(r.More.Error, "\n")
			ended.Error = strings.Clone(line)
		}
		if last := r.lastAttempt(); last != nil {
			ended.Last = last.Outcome
		}
	}
}

// finishWatch finishes the watch step r with the outcome in from.
func (f *runFinalizer) finishWatch(r *Run, from *NewStep) {
	w := from.Step.Watch()
	n := r.mutableCopy()
	n.Step = r.Step.withWatch(w)
	switch {
	case w.Ended.Missing:
		n.State, n.More.Error = Skipped, fmt.Sprintf("%srun %v was deleted", skippedPrefix, w.Run)
	case w.Ended.State == Succeeded:
		n.State, n.More.Result = Succeeded, nilIfEmpty(from.Result)
	default:
		n.State, n.More.Error, n.More.Typed = Skipped, fmt.Sprintf("%srun %v %v", skippedPrefix, w.Run, w.Ended.State), from.Typed
	}
	f.finish(r, &n, 0)
}

func (s *Step) withWatch(w *RunWatch) *Step {
	s = new(*s)
	s.More = s.More.Clone()
	s.More.Watch = w
	return s
}

// notifyWatches passes the outcome of the finished run n to the steps that watch it. If n has
// continued as next, they watch that run instead.
func (f *runFinalizer) notifyWatches(n, next *Run) {
	watches := f.runs.watches[n.ID]
	if len(watches) == 0 {
		return
	}
	var outcome NewStep
	outcome.WatchFinished(n)
	for _, id := range slices.SortedFunc(maps.Keys(watches), RunID.Compare) {
		r := f.runs.LiveRun(id)
		if next == nil {
			f.finishWatch(r, &outcome)
			continue
		}
		moved := *r
		moved.Step = r.Step.withWatch(&RunWatch{Run: next.ID})
		f.runs.publish(r, &moved, EventRescheduled)
	}
}

// skipWatches finishes the watch steps of a workflow whose handler has succeeded, so that
// the runs that it started do not keep it open.
func (f *runFinalizer) skipWatches(workflow RunID) {
	if len(f.runs.watches) == 0 {
		return
	}
	for r := range f.stepIndex.LiveSteps(workflow) {
		if r.Step.Kind == StepWatch {
			f.skip(r, "its run's handler has returned without it", nil)
		}
	}
}

// countWatch adds (delta = 1) or removes (delta = -1) a live watch step in the index.
func (t *runTable) countWatch(r *Run, delta int) {
	target := r.Step.Watch().Run
	if delta < 0 {
		delete(t.watches[target], r.ID)
		if len(t.watches[target]) == 0 {
			delete(t.watches, target)
		}
		return
	}
	if t.watches == nil {
		t.watches = make(map[RunID]map[RunID]struct{})
	}
	if t.watches[target] == nil {
		t.watches[target] = make(map[RunID]struct{})
	}
	t.watches[target][r.ID] = struct{}{}
}
