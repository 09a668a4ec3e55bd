package store

import "slices"

func (h *attemptCommandHandler) acquit(c *Acquit) Result {
	if c.Process == 0 {
		return Result{Code: CodeInvalid}
	}
	if losses := h.meta.Losses; losses != nil {
		for _, q := range losses.Tasks {
			if q.Process == c.Process {
				h.releaseTask(q.Task)
			}
		}
	}
	for _, id := range c.Runs {
		if r := h.runs.LiveRun(id); r != nil && r.Quarantine().Process == c.Process {
			h.acquitRun(r)
		}
	}
	return Result{}
}

func (h *attemptCommandHandler) acquitRun(r *Run) {
	q, n := r.Quarantine(), *r
	n.setQuarantine(nil)
	if r.State != Scheduled || r.Due == Never || !q.Suspect {
		h.runs.publish(r, &n, EventSteps) // its due time stays the same
		return
	}

	// A due time beyond the pause is an operator's choice.
	if r.Clock == Elapsed && r.Due <= h.after(q.Pause) {
		n.Due = min(r.Due, h.meta.Elapsed)
	}
	h.runs.replace(r, &n)
	h.emit(Event{Kind: EventRescheduled, Run: &n, Previous: r})
}

func usesAcquittal(c *Command) bool {
	namesProcess := func(q Quarantine) bool { return q.Process != 0 }
	return c.Kind == KindAcquit ||
		c.EndLease != nil && c.EndLease.Quarantine != nil && namesProcess(*c.EndLease.Quarantine) ||
		c.Lose != nil && slices.ContainsFunc(c.Lose.Tasks, namesProcess)
}
