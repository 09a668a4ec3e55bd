package store

import "slices"

// A handler that publishes the ID of a signal wait may store that wait before it blocks. Such an
// early wait receives signals, but its deadlines do not run until a later command starts them. So
// if an attempt fails or is lost before it blocks, the sender still has the full time to signal.

func usesEarlyWaits(c *Command) bool {
	return c.Steps != nil && c.Steps.Waits != nil && len(c.Steps.Waits.Early)+len(c.Steps.Waits.StartEarly) > 0
}

func (st *Steps) addEarlyWaits(ids []RunID) {
	if len(ids) > 0 {
		w := st.editWaits()
		w.Early = slices.Concat(w.Early, ids)
	}
}

func (f *runFinalizer) isEarlyWait(r *Run) bool {
	if !r.IsSignalWait() {
		return false
	}
	parent := f.runs.LiveRun(r.Step.Parent)
	return parent != nil && slices.Contains(parent.Waits().Early, r.ID)
}

// startEarlyWaits starts the deadlines of the workflow run's early waits that are listed in ids. It
// ignores other IDs.
func (f *runFinalizer) startEarlyWaits(run RunID, ids []RunID) {
	if len(ids) == 0 {
		return
	}
	r := f.runs.LiveRun(run)
	if r == nil {
		return
	}

	var starting, rest []RunID
	for _, id := range r.Waits().Early {
		if slices.Contains(ids, id) {
			starting = append(starting, id)
		} else {
			rest = append(rest, id)
		}
	}
	if len(starting) == 0 {
		return
	}
	f.updateSteps(r, func(st *Steps) { st.editWaits().Early = rest })

	for _, id := range starting {
		wait := f.runs.LiveRun(id)
		if wait.isStepOf(run) && wait.IsSignalWait() && wait.Step.node.unmet == 0 { // otherwise its last need starts them
			f.startDeadlines(wait)
		}
	}
}

func (f *runFinalizer) startDeadlines(wait *Run) {
	n := wait.mutableCopy()
	f.makeDue(&n)

	// A wait that holds a signal must not expire unless that signal is rejected, so move its expiry
	// to the held signal.
	parent := f.runs.LiveRun(wait.Step.Parent)
	if at := slices.IndexFunc(parent.Waits().Held, func(h HeldSignal) bool { return h.Step == wait.ID }); at >= 0 {
		held := slices.Clone(parent.Waits().Held)
		held[at].ExpireAt, n.More.ExpireAt = n.More.ExpireAt, 0
		f.updateSteps(parent, func(st *Steps) { st.editWaits().Held = held })
	}
	f.runs.publish(wait, &n, EventRescheduled)
}
