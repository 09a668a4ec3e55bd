package store

import "github.com/escapement-go/scheduler/internal/format"

// countStopping adds the handler of r, whose lease has been revoked, to the [stoppingTable] if
// anything must wait for it. n is the record that replaced r. If the worker's session has
// CountsCanceled, the handler keeps counting toward its limits and its schedule's overlap policy,
// unless it is waiting and so holds no permit. An exclusive handler also delays a retry of its run.
func (f *runFinalizer) countStopping(r, n *Run) {
	ses := f.scheduleHandler.sessions.byID[r.Session]
	if ses == nil {
		return
	}
	keepsPermit := ses.CountsCanceled && r.Place == PlaceHeld && format.StoppingHandlers.Open(f)
	exclusive := r.Spec.Exclusive && r.Spec.Task != Locks && format.ExclusiveRetries.Open(f)
	if !keepsPermit && !exclusive {
		return
	}

	h := &Run{
		ID: r.ID, Fence: r.Fence, Session: r.Session, State: Canceled, Clock: Elapsed, Due: f.after(int64(StopTimeout)),
		Place: PlaceYielded, Spec: &Spec{Exclusive: exclusive}, More: &RunMore{TimedOut: n.More.TimedOut},
	}
	if keepsPermit {
		h.Place, h.Spec.Queue, h.Spec.Tenant, h.More.Schedule = PlaceHeld, r.Spec.Queue, r.Spec.Tenant, f.scheduleOfTree(r)
		if !n.HoldsKey() { // otherwise it counts once, and its cleanup waits for the handler
			h.Key = r.Key
		}
	}
	if exclusive {
		outermost := r
		if r.Step != nil {
			h.Step = &Step{Parent: r.Step.root()}
			outermost = f.runs.LiveRun(h.Step.Parent)
		}
		h.More.Revived = outermost.revivals()
	}
	f.runs.queues.stopping.add(h)
}

// scheduleOfTree returns the schedule of r or of its outermost workflow, or "".
func (f *runFinalizer) scheduleOfTree(r *Run) string {
	for r != nil && r.Step != nil {
		r = f.runs.LiveRun(r.Step.Owner())
	}
	if r == nil || r.More == nil {
		return ""
	}
	return r.More.Schedule
}

// suspendDeadlines removes the deadlines of the pending run r if it must wait for a canceled
// handler. [runFinalizer.releaseStopping] restarts them. It modifies r.More in place.
func (f *runFinalizer) suspendDeadlines(r *Run) {
	if r.Step == nil && len(f.runs.queues.stopping.BlockingRetry(r)) > 0 {
		r.More.ExpireAt, r.More.EndBy = 0, 0
	}
}

// yieldStopping permanently releases the permit of h, an entry of the [stoppingTable].
func (f *runFinalizer) yieldStopping(h *Run) {
	f.removeStopping(h)
	if h.Spec.Exclusive {
		n := *h
		n.Place, n.Key, n.Spec = PlaceYielded, "", &Spec{Exclusive: true}
		n.More = &RunMore{TimedOut: h.More.TimedOut, Revived: h.More.Revived}
		f.runs.queues.stopping.add(&n)
	}
}

// releaseStopping ends the effect of h, an entry of the [stoppingTable] or nil.
func (f *runFinalizer) releaseStopping(h *Run) {
	if h == nil {
		return
	}
	f.removeStopping(h)

	for _, id := range retriesAwaiting(h) {
		r := f.runs.LiveRun(id)
		waited := r != nil && r.State == Scheduled && r.Due != Never && blocksRetry(h, r)
		if !waited || len(f.runs.queues.stopping.BlockingRetry(r)) > 0 {
			continue
		}
		n := r.mutableCopy()
		if n.Step == nil { // see suspendDeadlines
			from := max(f.elapsedAt(r.Clock, r.Due), f.meta.Elapsed)
			n.More.setStartDeadline(n.Spec, from)
			n.setDeadline(from)
		}
		f.runs.publish(r, &n, EventRescheduled)
	}
}

func (f *runFinalizer) removeStopping(h *Run) {
	queues := f.runs.queues
	queues.stopping.remove(h)
	if h.Place != PlaceHeld {
		return
	}
	for _, name := range [...]string{h.Spec.Queue, TenantQueue(h.Spec.Tenant)} {
		if q := queues.peek(name); len(q.resuming) > 0 {
			queues.freed = append(queues.freed, q)
		}
	}
}

// expireStopping begins a log entry by releasing the handlers that have exceeded [StopTimeout].
func (s *State) expireStopping() {
	t := s.stopping
	t.changed = nil
	for len(t.all) > 0 && t.all[0].Due <= s.meta.Elapsed {
		s.finalizer.releaseStopping(t.all[0])
		s.attempts.resumeHandlers()
	}
}
