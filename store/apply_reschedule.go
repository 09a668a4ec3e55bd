package store

import (
	"cmp"
	"strings"
	"time"
)

func (s *enqueueCommandHandler) reschedule(c *Reschedule) Result {
	r := s.runs.LiveRun(c.ID)
	switch {
	case c.Clock > Wall || c.Priority > Critical || c.Queue == Locks:
		return Result{Code: CodeInvalid, Run: c.ID, Text: "invalid clock, priority or queue"}
	case r == nil:
		return Result{Code: CodeNotFound, Run: c.ID}
	}
	if reason := c.obstacle(r); reason != "" {
		return Result{Code: CodeConflict, Run: c.ID, Text: reason}
	}

	n, spec := *r, r.Spec.Copy()
	if spec.Queue = cmp.Or(c.Queue, spec.Queue); c.SetPriority {
		spec.Priority = c.Priority
	}
	n.Spec = s.specs.share(spec)
	if spec.Queue != r.Spec.Queue {
		to := quotaRequest{q: s.runs.queues.peek(spec.Queue), runs: 1, low: spec.Priority == Low}
		if reason := cmp.Or(s.runs.queues.fullReason(to.q, 1), to.lowFullReason()); reason != "" {
			return Result{Code: CodeQuota, Of: spec.Queue, Text: reason, N: uint64(time.Second)}
		}
	}

	if c.SetDue {
		if due := s.setDue(&n, c.Clock, c.Due); n.Deadline() != 0 && n.Deadline() <= due {
			return Result{Code: CodeConflict, Run: c.ID, Text: "the run would expire or time out before the new due time"}
		}
	}
	s.runs.publishMoved(r, &n)
	return Result{}
}

// obstacle returns why the unfinished run r cannot be rescheduled as c asks, or "".
func (c *Reschedule) obstacle(r *Run) string {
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

// setDue sets the due time of run n in place, and returns it on the monotonic
// clock. due is a timestamp if clock is Wall, and otherwise a delay, in ns.
func (s *enqueueCommandHandler) setDue(n *Run, clock Clock, due int64) (elapsed int64) {
	delay := due
	if clock == Wall {
		delay = max(due, 0) - s.meta.Wall
	}
	elapsed = min(s.after(delay), Never-1) // Never would mark the run as blocked

	n.More = n.more()
	n.More.Rescheduled = s.meta.Wall
	if n.Debouncing() {
		d := *n.More.Debounce
		d.Due = elapsed
		n.setDebounce(d)
		return elapsed
	}

	if n.Clock, n.Due, n.Asked = clock, elapsed, true; clock == Wall {
		n.Due = min(max(due, 1), Never-1)
	}
	if !n.begun() {
		n.setDeadline(elapsed)
	}
	return elapsed
}

// publishMoved replaces the pending run r with n, whose due time or options may differ.
func (s *runTable) publishMoved(r, n *Run) {
	s.replace(r, n)
	s.emit(Event{Kind: EventRescheduled, Run: n, Previous: r})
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
