package retryplan

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A Planner decides the steps of one workflow that continues after a retry. A decision
// depends on the dependencies' decisions, so steps must be decided in an order in
// which the handler could declare them. A Planner is not safe for concurrent use.
type Planner struct {
	run        *store.Run
	generation uint32

	causes idSet // steps that made the workflow fail, or that the operator named
	tidied idSet // steps that a Finally step has cleaned up

	stale     idSet                  // steps that were cleaned up or repeated, and their dependents
	reverted  idSet                  // the stale steps whose dependents are repeated by default
	continued map[store.RunID]uint32 // by unsuccessful step of a strict workflow: the last generation that ran it
}

// NewPlanner returns the Planner of run, which is a workflow's record after the retry.
func NewPlanner(run *store.Run) Planner {
	p := Planner{run: run, generation: Generation(run)}
	if st := run.Steps(); st != nil && p.generation > 0 {
		p.causes.add(run.Waits().Repeat...)
		p.tidied.add(st.Tidied...)
		if run.Spec.StrictRetry {
			p.continued = make(map[store.RunID]uint32)
		}
	}
	return p
}

// Decide returns the decision for a step, given all its records, oldest first, and the
// policy with which it is declared. There must be at least one record.
func (p *Planner) Decide(records []*store.Run, declared Policy) Decision {
	if p.generation == 0 {
		return keep(Unfinished)
	}
	last := len(records) - 1
	r := records[last]
	policy := Policy{
		KeepDependents: guardKeepDependents(declared, p.run, r),
		WithNeeds:      guardWithNeeds(declared, r, slices.ContainsFunc(records, containsAtMostOnce)),
	}

	// An earlier retry has replaced these. Their dependents may still await their turn.
	for _, old := range records[:last] {
		p.stale.add(old.ID)
		p.noteReverted(old, policy, !IsStrict(p.run, old))
	}
	if p.createdIn(r) != p.generation {
		p.noteReverted(r, policy, !p.isPermanent(r))
	}

	d, ranIn := keep(Unfinished), p.ranIn(r)
	withdrawn := r.Step.When == store.StepFinally && p.causes[r.ID] // by the retry of a paused workflow
	if ranIn != p.generation && (r.State.Final() || withdrawn) {
		if p.stale.hasNeedOf(r) || p.cleanupReason(r, policy) != "" && !p.isPermanent(r) {
			p.stale.add(r.ID)
		}
		if d = p.decide(r, policy); d.Action != Keep {
			ranIn = p.generation
		}
	}
	for _, record := range records {
		if p.continued != nil && (record.State != store.Succeeded || IsWorkflow(record)) { // a child may have failed before it resumed
			p.continued[record.ID] = ranIn
		}
	}
	return d
}

// noteReverted records whether the dependents of r must repeat. cleanable is false if
// a Finally step that needs r does not revert it.
func (p *Planner) noteReverted(r *store.Run, policy Policy, cleanable bool) {
	if !policy.KeepDependents && (cleanable && p.tidied[r.ID] || p.reverted.hasNeedOf(r)) {
		p.reverted.add(r.ID)
	}
}

// isPermanent reports whether r's work is kept, even after cleanup.
func (p *Planner) isPermanent(r *store.Run) bool {
	if r.Resolution() != nil { // it remains among the causes, because it had failed
		return IsStrict(p.run, r) || r.Spec.AtMostOnce || !p.tidied[r.ID]
	}
	return IsStrict(p.run, r) || SucceededAtMostOnce(r) && !p.causes[r.ID]
}

// cleanupReason returns why cleanup makes r start over with a new key, or "".
func (p *Planner) cleanupReason(r *store.Run, policy Policy) Reason {
	switch {
	case IsStrict(p.run, r):
	case r.Step.When == store.StepFinally:
		return Cleanup
	case p.tidied[r.ID]:
		return CleanedUp
	case policy.WithNeeds && p.stale.hasNeedOf(r):
		return DependencyCleanedUp
	}
	return ""
}

// decide decides a step whose latest record r finished before the retry.
func (p *Planner) decide(r *store.Run, policy Policy) Decision {
	waits := p.run.Waits()
	switch {
	case waits.Withdrawn.Has(r.Step.Number):
		return keep(Abandoned)
	case r.State == store.Succeeded:
		return p.decideSucceeded(r, policy)
	case p.causes[r.ID]:
	case r.Step.Inherited() != nil && !MissedInheritance(r):
		return keep(Handled)
	case waits.Handled.Has(r.Step.Number) && !endedWithParent(r):
		return keep(Handled)
	}
	return p.runAgain(r, policy, failureReason(r))
}

func (p *Planner) decideSucceeded(r *store.Run, policy Policy) Decision {
	if r.Step.Kind == store.StepValue && (p.causes[r.ID] || p.reopensRace(r)) { // the marker of a failed wait
		return p.runAgain(r, policy, Failed)
	}
	if IsStrict(p.run, r) || p.cleanupReason(r, policy) == "" && !p.reverted.hasNeedOf(r) {
		return keep(keptReason(r))
	}

	// Keeping a Finally step would leak the resource that its dependency acquires again. The retry is
	// rejected instead, until the operator names the step.
	leaks := r.Step.When == store.StepFinally && p.stale.hasNeedOf(r)
	if p.isPermanent(r) && !leaks {
		return keep(protectedReason(r))
	}
	return p.runAgain(r, policy, DependencyCleanedUp)
}

// reopensRace reports whether marker records a race whose winner had failed, and has
// continued since.
func (p *Planner) reopensRace(marker *store.Run) bool {
	more := marker.Step.More
	return more != nil && !more.Winner.IsZero() && p.continued[more.Winner] > p.createdIn(marker)
}

// runAgain returns how r, which is not kept for the given reason, executes again.
func (p *Planner) runAgain(r *store.Run, policy Policy, why Reason) Decision {
	if cleanup := p.cleanupReason(r, policy); cleanup != "" {
		return Decision{Action: Repeat, Reason: cleanup}
	}
	if wasCompensated(r) {
		return Decision{Action: Repeat, Reason: Compensated}
	}

	d := Decision{Action: Repeat, Reason: why, Key: idempotencyKey(r)}
	switch strict := IsStrict(p.run, r); {
	case r.Step.When != store.StepNow:
		if d.Reason = Cleanup; strict && !IsWorkflow(r) { // only a regular step can continue in place
			d.Action = Resume
		}
	case !strict && p.reverted.hasNeedOf(r):
		if r.State != store.Skipped {
			d.Reason = DependencyCleanedUp
		}
	case r.State != store.Succeeded && (strict || r.Step.Kind == store.StepTask):
		d.Action = Resume
	}
	return d
}

// createdIn returns the generation in which the record r was created.
func (p *Planner) createdIn(r *store.Run) (generation uint32) {
	for generation < p.generation && StepID(p.run.ID, r.Step.Name, generation) != r.ID {
		generation++
	}
	return generation
}

// ranIn returns the generation in which the record r was created or last resumed.
func (p *Planner) ranIn(r *store.Run) uint32 {
	if more := r.Step.More; more != nil {
		return max(p.createdIn(r), more.Resumed)
	}
	return p.createdIn(r)
}

func failureReason(r *store.Run) Reason {
	switch {
	case endedWithParent(r):
		return Interrupted
	case r.State == store.Skipped:
		return Skipped
	}
	return Failed
}

// StoppedWithBranch reports whether the finished step r was canceled with its branch, or has not
// been released since. A retry holds the step that continues it; see [store.StepMore].Held.
func StoppedWithBranch(r *store.Run) bool {
	more := r.Step.More
	return more != nil && (more.Held && r.State != store.Succeeded || more.BranchCanceled && endedWithParent(r))
}

// WasInterrupted reports whether step r was canceled before it had an outcome of its own.
func WasInterrupted(r *store.Run) bool { return failureReason(r) == Interrupted }

// endedWithParent reports whether step r was canceled only because its workflow ended, or
// with its branch.
func endedWithParent(r *store.Run) bool {
	if isLegacy(r) {
		return legacyEndedWithParent(r)
	}
	return r.State == store.Canceled && r.More.EndedWithParent
}
