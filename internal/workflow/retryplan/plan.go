package retryplan

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A Step is one entry of a plan.
type Step struct {
	Record *store.Run // the step's latest
	Decision
	AfterFailure bool // it ran because of the failure
	Objection    Objection
}

// NeedsConfirmation reports whether s ran because of the failure, or succeeded and would
// run again.
func (s Step) NeedsConfirmation() bool {
	return s.AfterFailure || s.Record.State == store.Succeeded && s.Action != Keep
}

// An Objection is a reason to reject a retry.
type Objection uint8

// The objections, in the order in which to report them. The zero value is none.
const (
	_                 Objection = iota
	RanAfterFailure             // in a strict workflow, the step ran because of the failure
	RepeatsStrictStep           // a strict step would start over
	UnknownOutcome              // an at-most-once step may already have had its effect
	RepeatsAtMostOnce           // an at-most-once step has had its effect, and cannot be kept
)

// MayObject reports whether the plan of a retry of run can have an [Objection]. If not,
// a retry need not read the steps.
func MayObject(run *store.Run) bool {
	st := run.Steps()
	// Cleanup may have started after the run finished, without setting its flags.
	return st != nil && (run.Spec.StrictRetry || st.AtMostOnce || st.StrictSteps || len(st.FailedCleanup) > 0)
}

// Make returns the plan for a retry of the workflow run. named holds the steps that the
// operator wants to repeat, along with the child workflows that contain them.
//
// The steps are in order of declaration, and a child that runs again is followed by
// its steps. Markers are omitted.
func Make(src Source, run *store.Run, named []store.RunID) ([]Step, error) {
	if !IsWorkflow(run) {
		return nil, nil
	}
	lineage, err := withAncestors(src, run)
	if err != nil {
		return nil, err
	}
	t := tree{src: src, namedList: named}
	t.named.add(named...)
	err = t.resume(run, lineage[1:], len(named) > 0)
	if wasCompensated(run) { // nothing runs again, because the state machine rejects the retry
		for i := range t.steps {
			if step := &t.steps[i]; step.Objection != RanAfterFailure {
				step.Objection = 0
			}
		}
	}
	return t.steps, err
}

// RetryCleanup returns the plan for a retry of only the given failed cleanup steps.
func RetryCleanup(failed []*store.Run) (plan []Step) {
	for _, r := range failed {
		step := Step{Record: r, Decision: Decision{Action: Resume, Reason: Cleanup, Key: idempotencyKey(r)}}
		if r.OutcomeUnknown() {
			step.Objection = UnknownOutcome
		}
		plan = append(plan, step)
	}
	return plan
}

// A tree collects the plan of a workflow and its descendants.
type tree struct {
	src       Source
	namedList []store.RunID
	named     idSet
	steps     []Step
	inCleanup int // enclosing cleanup steps that run again for a workflow without StrictRetry
}

// resume plans a workflow that continues. ancestors holds the records of the enclosing
// workflows after the retry. confirmed is set if the operator named it or one of its steps.
func (t *tree) resume(run *store.Run, ancestors []*store.Run, confirmed bool) error {
	run, err := Upgrade(t.src, run)
	if err != nil {
		return err
	}
	histories, err := t.histories(run)
	if err != nil {
		return err
	}
	earlier, err := EarlierExecutions(t.src.Run, run)
	if err != nil {
		return err
	}
	retried := t.retried(run)
	restart := &Restart{t.src, earlier, slices.Insert(slices.Clone(ancestors), 0, retried)}
	decideAll(retried, histories)
	reaction := firstReaction(run, histories)

	seen := make(map[string]bool, len(histories))
	for _, h := range histories {
		step := Step{Record: h.latest(), Decision: h.decision, AfterFailure: h.ranAfter(reaction)}
		if step.Action != Keep && MissedInheritance(step.Record) {
			continue // it is planned like a step that this execution has not reached
		}
		seen[step.Record.Step.Name] = true
		if step.AfterFailure && run.Spec.StrictRetry && !confirmed {
			step.Objection = RanAfterFailure
		}
		if err := t.add(run, step, restart.lineage); err != nil {
			return err
		}
	}
	return t.restart(restart, seen, true)
}

// retried returns the record that a workflow has after the retry.
func (t *tree) retried(run *store.Run) *store.Run {
	waits := *run.Waits()
	waits.Repeat, waits.Causes = slices.Concat(waits.Repeat, waits.Causes, t.namedList), nil
	if len(t.namedList) > 0 {
		waits.Forced = t.namedList
	}
	run = WithWaits(run, &waits)
	run.More.Revived++
	return run
}

// restart plans the steps of x's earlier executions, except those that are seen.
// sameKey is false if the workflow starts over with a new key, and so keeps nothing.
func (t *tree) restart(x *Restart, seen map[string]bool, sameKey bool) error {
	for _, owner := range x.executions {
		histories, err := t.histories(owner)
		if err != nil {
			return err
		}
		for _, h := range histories {
			step := Step{Record: h.latest(), Decision: Decision{Action: Repeat, Reason: ParentRestarted}}
			if seen[step.Record.Step.Name] || MissedInheritance(step.Record) {
				continue
			}
			seen[step.Record.Step.Name] = true
			if sameKey {
				if step.Decision, err = x.decide(step.Record); err != nil {
					return err
				}
			}
			if step.Record.Step.When != store.StepNow && step.Action != Keep {
				step.Reason, step.AfterFailure = Cleanup, HasRun(step.Record)
			}
			if err := t.add(owner, step, x.lineage); err != nil {
				return err
			}
		}
	}
	return nil
}

// decide decides the step whose latest record is r, by the stored policies.
func (x *Restart) decide(r *store.Run) (Decision, error) {
	policy := PolicyOf(r.Step)
	outcome, err := x.Outcome(r.Step.Name)
	if err != nil {
		return Decision{}, err
	}
	var cleanedUp []Policy
	for _, step := range outcome.CleanedUp {
		cleanedUp = append(cleanedUp, PolicyOf(step.Step))
	}

	d := Decision{Action: Repeat, Reason: ParentRestarted}
	switch kept := outcome.Record; {
	case kept == nil || !Inherits(kept, policy, cleanedUp):
		if r.Step.Kind == store.StepTask && r.Step.When == store.StepNow {
			d.Key, err = x.Key(r.Step.Name, policy)
		}
		return d, err
	case kept.State != store.Succeeded:
		return keep(Handled), nil
	case isProtected(kept):
		return keep(protectedReason(kept)), nil
	}
	return keep(Succeeded), nil
}

// add appends owner's step to the plan, followed by the steps of a child that runs again.
func (t *tree) add(owner *store.Run, step Step, ancestors []*store.Run) error {
	r := step.Record
	if isMarker(r) {
		return nil
	}
	if step.Action == Keep {
		t.steps = append(t.steps, step)
		return t.addAdoptedUndo(owner, r)
	}

	if t.src.Level1 && IsWorkflow(r) {
		step.Action = Repeat
	}
	if t.named[r.ID] && step.Action == Resume {
		step.Reason = Requested
	}
	step.Objection = cmp.Or(step.Objection, t.objection(owner, step))
	t.steps = append(t.steps, step)
	if IsWorkflow(r) && (step.Action == Resume || step.Objection == RepeatsStrictStep) { // the latter never starts over
		return t.resume(r, ancestors, t.named[r.ID])
	}

	earlier, err := EarlierExecutions(t.src.Run, r)
	if err != nil {
		return err
	}
	if r.Step.When != store.StepNow && !owner.Spec.StrictRetry {
		t.inCleanup++
		defer func() { t.inCleanup-- }()
	}
	restart := &Restart{t.src, slices.Insert(earlier, 0, r), ancestors}
	return t.restart(restart, make(map[string]bool), !step.Key.IsZero() && !t.src.Level1)
}

// objection returns the objection to running owner's step again.
func (t *tree) objection(owner *store.Run, step Step) Objection {
	switch r := step.Record; {
	case step.Action == Repeat && IsStrict(owner, r) && t.inCleanup == 0 && (r.State == store.Succeeded || IsWorkflow(r)):
		return RepeatsStrictStep
	case t.named[r.ID]:
	case r.OutcomeUnknown():
		return UnknownOutcome
	case SucceededAtMostOnce(r):
		return RepeatsAtMostOnce
	}
	return 0
}

// addAdoptedUndo appends the Undo steps of a kept child that ran in owner's cleanup.
func (t *tree) addAdoptedUndo(owner, child *store.Run) error {
	if !wasCompensated(owner) || !child.Step.UndoWithParent || child.State != store.Succeeded {
		return nil
	}
	histories, err := t.histories(child)
	for _, h := range histories {
		if r := h.latest(); r.Step.When == store.StepUndo && HasRun(r) {
			step := Step{Record: r, Decision: keep(keptReason(r)), AfterFailure: true}
			if owner.Spec.StrictRetry {
				step.Objection = RanAfterFailure
			}
			t.steps = append(t.steps, step)
		} else if err := t.addAdoptedUndo(owner, r); err != nil {
			return err
		}
	}
	return err
}

func keptReason(r *store.Run) Reason {
	switch {
	case r.Resolution() != nil:
		return Resolved
	case r.State == store.Succeeded:
		return Succeeded
	}
	return Handled
}

// protectedReason explains why r is kept where another successful step would repeat.
func protectedReason(r *store.Run) Reason {
	if r.Resolution() != nil {
		return Resolved
	}
	return AtMostOnce
}
