package store

import (
	"cmp"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

func (h *enqueueCommandHandler) reschedule(c *Reschedule) Result {
	r := h.runs.LiveRun(c.ID)
	switch {
	case c.Clock > Wall || c.Priority > Critical || c.Queue == Locks:
		return Result{Code: CodeInvalid, Run: c.ID, Text: "invalid clock, priority or queue"}
	case r == nil:
		return Result{Code: CodeNotFound, Run: c.ID}
	}
	if reason := c.conflictReason(r); reason != "" {
		return Result{Code: CodeConflict, Run: c.ID, Text: reason}
	}

	n, spec := *r, r.Spec.Copy()
	if spec.Queue = cmp.Or(c.Queue, spec.Queue); c.SetPriority {
		spec.Priority = c.Priority
	}
	n.Spec = h.specs.internSpec(spec)
	if spec.Queue != r.Spec.Queue {
		to := quotaIncrement{q: h.runs.queues.peek(spec.Queue), runs: 1, hasLowPriority: spec.Priority == Low}
		if reason := cmp.Or(h.runs.queues.fullReason(to.q, 1), to.lowFullReason()); reason != "" {
			return Result{Code: CodeQuota, Of: spec.Queue, Text: reason, N: uint64(time.Second)}
		}
	}

	if c.SetDue {
		if due := h.setDue(&n, c.Clock, c.Due); n.Deadline() != 0 && n.Deadline() <= due {
			return Result{Code: CodeConflict, Run: c.ID, Text: "the run would expire or time out before the new due time"}
		}
	}

	// A retry of the workflow declares a rescheduled step with its original options.
	if changed := r.Spec.differingOptions(spec); changed != 0 && r.Step == nil && format.RunChanges.Open(h) {
		n.More = n.cloneMore()
		n.More.Overridden |= changed
	}
	h.runs.publishMoved(r, &n)
	return Result{}
}

func (c *Reschedule) conflictReason(r *Run) string {
	moves := c.Queue != "" && c.Queue != r.Spec.Queue
	switch {
	case r.Spec.Task == Locks || r.Step != nil && r.Step.Kind != StepTask:
		return "a lock, timer or signal wait cannot be rescheduled"
	case r.State != Scheduled || r.suspended():
		return "the run is running or assigned to a worker"
	case r.Due == Never && (r.Step != nil || r.More != nil && r.More.Schedule != ""):
		return "the run is blocked by other steps or by its schedule"
	case moves && (r.hasSteps() || r.DebounceState() != nil):
		return "a debounced run or started workflow cannot change its queue"
	}
	return ""
}

// setDue sets the due time of run n in place, and returns that time on the monotonic
// clock. The argument due, in ns, is a timestamp if clock is Wall, and otherwise a delay.
func (h *enqueueCommandHandler) setDue(n *Run, clock Clock, due int64) (elapsed int64) {
	delay := due
	if clock == Wall {
		delay = max(due, 0) - h.meta.Wall
	}
	elapsed = min(h.after(delay), Never-1) // Never would mark the run as blocked

	n.More = n.cloneMore()
	n.More.Rescheduled = h.meta.Wall
	if n.Debouncing() {
		d := *n.More.Debounce
		d.Due = elapsed
		n.setDebounce(d)
		return elapsed
	}

	if n.Clock, n.Due, n.Asked = clock, elapsed, true; clock == Wall {
		n.Due = min(max(due, 1), Never-1)
	}
	if !n.hasStarted() {
		n.setDeadline(elapsed)
	}
	return elapsed
}

func (t *runTable) publishMoved(r, n *Run) {
	t.replace(r, n)
	t.emit(Event{Kind: EventRescheduled, Run: n, Previous: r})
}

func (c *Reschedule) describe() string {
	var changes []string
	switch {
	case c.SetDue && c.Clock == Wall:
		changes = append(changes, "at="+time.Unix(0, c.Due).UTC().Format(time.RFC3339))
	case c.SetDue:
		changes = append(changes, "in="+time.Duration(c.Due).String())
	}
	if c.SetPriority {
		changes = append(changes, "priority="+c.Priority.String())
	}
	if c.Queue != "" {
		changes = append(changes, "queue="+c.Queue)
	}
	return strings.Join(changes, " ")
}
