package store

import (
	"slices"
	"time"
)

// Limits on [Meta].Kept, which every flush writes.
const (
	keptNoticeLifetime = int64(24 * time.Hour)
	maxKeptNotices     = 256
)

// keepResult adds kept to its run, and changes nothing else about the run. It is idempotent.
func (f *runFinalizer) keepResult(c *RunCommand, kept *KeptResult) Result {
	r := f.runs.LiveRun(c.ID)
	if r == nil {
		r = c.Row
		finished := r != nil && r.ID == c.ID && r.Spec != nil && r.State.Final()
		if !finished || f.rowOutdated(c) {
			return Result{Code: CodeOutdated, Run: c.ID}
		}
	}

	n := r.mutableCopy()
	if slices.ContainsFunc(n.More.Kept, func(k KeptResult) bool { return k.Attempt.Fence == kept.Attempt.Fence }) {
		return Result{}
	}
	n.More.Kept = appendLatest(n.More.Kept, KeptResult{kept.Attempt, nilIfEmpty(kept.Result)}, maxRetainedAttempts)
	if r.State.Final() {
		f.replaceRow(c, &n)
	} else {
		f.runs.replace(r, &n)
	}
	f.emit(Event{Kind: EventSteps, Run: &n})
	f.addKeptNotice(&n, &kept.Attempt)
	return Result{}
}

// addKeptNotice replaces the notice of run r with one for its attempt a.
func (s *stateMachineContext) addKeptNotice(r *Run, a *Attempt) {
	notice := KeptResultNotice{Run: r.ID, Task: r.Spec.Task, Outcome: a.Outcome, Until: s.after(keptNoticeLifetime)}
	resolvedByWorker := r.Resolution() != nil && r.Resolution().By == a.Worker
	if r.Step != nil && resolvedByWorker {
		notice.Workflow = r.Step.Parent
	}
	s.dismissKeptNotice(r.ID)
	s.meta.Kept = appendLatest(s.meta.Kept, notice, maxKeptNotices)
}

func (s *stateMachineContext) dismissKeptNotice(run RunID) {
	s.deleteKeptNotices(func(n KeptResultNotice) bool { return n.Run == run })
}

// dismissKeptSteps deletes the notices that asked for the retry of a workflow.
func (s *stateMachineContext) dismissKeptSteps(workflow RunID) {
	s.deleteKeptNotices(func(n KeptResultNotice) bool { return n.Workflow == workflow })
}

func (s *stateMachineContext) expireKeptNotices() {
	if len(s.meta.Kept) > 0 && s.meta.Kept[0].Until <= s.meta.Elapsed {
		s.deleteKeptNotices(func(n KeptResultNotice) bool { return n.Until <= s.meta.Elapsed })
	}
}

func (s *stateMachineContext) deleteKeptNotices(matches func(KeptResultNotice) bool) {
	if !slices.ContainsFunc(s.meta.Kept, matches) {
		return
	}
	s.meta.Kept = slices.DeleteFunc(slices.Clone(s.meta.Kept), matches) // shared with copies of Meta
	if len(s.meta.Kept) == 0 {
		s.meta.Kept = nil // as after loading
	}
}
