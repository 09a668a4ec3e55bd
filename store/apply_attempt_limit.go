package store

import "github.com/escapement-go/scheduler/internal/format"

// A workflow that runs out of attempts starts its cleanup, even if the program never chose a limit.
// To prevent that, the process that executes it may request that the default limit be lifted; see
// [AddSteps].LiftAttempts. This file decides which runs are eligible. The result is stored in their
// options, so it applies regardless of which process executes them later.

// defaultAttempts is the attempt limit of a run whose program chose none.
const defaultAttempts = 25

// An attemptLimit is the attempt limit of a [Spec] together with its origin.
type attemptLimit struct {
	attempts       uint32
	chosen, lifted bool
}

// The three states of the default limit: implicit, chosen explicitly, and lifted.
var (
	defaultLimit = attemptLimit{attempts: defaultAttempts}
	chosenLimit  = attemptLimit{attempts: defaultAttempts, chosen: true}
	liftedLimit  = attemptLimit{attempts: Unlimited, lifted: true}
)

func (s *Spec) limit() attemptLimit {
	return attemptLimit{s.Retry.Attempts, s.ChosenAttempts, s.LiftedAttempts}
}

func (s *Spec) setLimit(l attemptLimit) {
	s.Retry.Attempts, s.ChosenAttempts, s.LiftedAttempts = l.attempts, l.chosen, l.lifted
}

// A specVariant identifies a result of [Specs.withLimit].
type specVariant struct {
	of    *Spec
	limit attemptLimit
}

// withLimit returns the shared instance of the immutable s with another attempt limit.
func (c *Specs) withLimit(s *Spec, limit attemptLimit) *Spec {
	key := specVariant{s, limit}
	if variant := c.variants[key]; variant != nil {
		return variant
	}
	if c.variants == nil || len(c.variants) >= maxSharedSpecs.Get() {
		c.variants = make(map[specVariant]*Spec)
	}

	variant := s.Copy()
	variant.setLimit(limit)
	c.variants[key] = c.internSpec(variant)
	return c.variants[key]
}

// withChosenLimit returns the options of the new run n, whose command has spec.
func (s *stateMachineContext) withChosenLimit(spec *Spec, n *NewRun) *Spec {
	if !n.ChosenAttempts || spec.limit() != defaultLimit || !format.LiftedAttempts.Open(s) {
		return spec
	}
	return s.specs.withLimit(spec, chosenLimit)
}

// isLiftable reports whether s has the default limit, and is meant for a handler of the
// application in this cluster. A broadcast or a file's steps only wrap ordinary jobs.
func (s *Spec) isLiftable() bool {
	return s.limit() == defaultLimit && s.Task != format.StepsTask && !s.broadcasts() && !requiresSite(s.Labels)
}

// isIndependent reports whether r belongs to no workflow, schedule or hub. A scheduled run that
// retried forever would block later ticks, and a site cannot see which runs depend on r at the hub.
func (r *Run) isIndependent() bool { return r.CanContinue() && r.HubSource() == nil }

// mayLiftAttempts reports whether the process that executes workflow r can lift its limit. A child
// workflow's limit is decided when the child is declared.
func (r *Run) mayLiftAttempts() bool { return r.Spec.isLiftable() && r.isIndependent() }

// isRequired reports whether the failure of s is meant to affect its workflow. Otherwise
// endless retries would only keep the workflow open, or block the cleanup steps that follow.
func (s *Step) isRequired() bool { return s.When == StepNow && !s.Optional }

// needsNoSteps reports whether a workflow's handler has returned, and no success of a step can
// change its outcome anymore.
func (st *Steps) needsNoSteps() bool {
	return st.hasOwnResult() || st.Ending == Succeeded && st.Failed != ""
}

// liftWorkflow lifts the limit of the running workflow r, if it is eligible.
func (h *workflowStepCommandHandler) liftWorkflow(r *Run) Result {
	if spec := h.liftedWorkflowSpec(r); spec != r.Spec {
		n := *r
		n.Spec = spec
		h.runs.publish(r, &n, EventSteps)
	}
	return Result{}
}

// liftedWorkflowSpec returns the options of the running workflow r after a request to lift its
// limit. If the task chose its limit explicitly, the options record that, so that the process does
// not repeat the request.
func (h *workflowStepCommandHandler) liftedWorkflowSpec(r *Run) *Spec {
	if !r.mayLiftAttempts() {
		return r.Spec
	}

	const attemptsOption = 1 << 9
	chosen := r.overridden()&attemptsOption != 0 // by an operator, before level 10
	if ses := h.sessions.byID[r.Session]; ses != nil {
		d := h.sessions.defaults.SessionDefaults(&ses.Session, r.Spec.Task)
		chosen = chosen || d != nil && d.ChosenAttempts
	}
	if chosen {
		return h.specs.withLimit(r.Spec, chosenLimit)
	}
	return h.specs.withLimit(r.Spec, liftedLimit)
}

// mayLiftSteps reports whether the new steps of workflow r are eligible. It must have no limit
// itself, and be required by each enclosing workflow.
func (h *workflowStepCommandHandler) mayLiftSteps(r *Run) bool {
	if r.Spec.Retry.Attempts < Unlimited || r.Spec.broadcasts() || r.Spec.Task == format.StepsTask {
		return false
	}
	for r.Step != nil {
		parent := h.runs.LiveRun(r.Step.Parent)
		if parent == nil || !r.Step.isRequired() || parent.Steps().needsNoSteps() {
			return false
		}
		r = parent
	}
	return r.isIndependent()
}

// liftedStepSpec returns the options of the new step n, whose workflow passed mayLiftSteps. It also
// checks the task's registered defaults, since a handler in another process may have chosen a
// limit.
func (h *workflowStepCommandHandler) liftedStepSpec(n *NewStep, spec *Spec) *Spec {
	if n.Step.Kind != StepTask || !n.Step.isRequired() || n.Run.ChosenAttempts || !spec.isLiftable() {
		return spec
	}
	if d := h.sessions.defaults.TaskDefaults(spec.Task, h.meta.Elapsed); d != nil && d.ChosenAttempts {
		return spec
	}
	return h.specs.withLimit(spec, liftedLimit)
}

// restoreLimitIfLeftBehind restores the default limit of n, the updated copy of a run whose attempt
// failed, if it is a step that an enclosing workflow no longer needs. Doing this only after a
// failure avoids rewriting all of a workflow's steps when its handler returns.
func (h *attemptCommandHandler) restoreLimitIfLeftBehind(n *Run) {
	if !n.Spec.LiftedAttempts {
		return
	}
	for r := n; r != nil && r.Step != nil; {
		r = h.runs.LiveRun(r.Step.Parent)
		if r != nil && r.Steps().needsNoSteps() {
			n.Spec = h.specs.withLimit(n.Spec, defaultLimit)
			return
		}
	}
}
