package store

import "github.com/escapement-go/scheduler/internal/format"

// countStopping keeps the handler of r, whose lease has been revoked, counting toward its
// limits and its schedule's overlap policy, if its worker has asked for that. n is the
// record that replaced r. A waiting handler has no permit to keep.
func (f *runFinalizer) countStopping(r, n *Run) {
	ses := f.scheduleHandler.sessions.byID[r.Session]
	if ses == nil || !ses.CountsCanceled || r.Place != PlaceHeld || !format.StoppingHandlers.Open(f) {
		return
	}

	h := &Run{
		ID: r.ID, Fence: r.Fence, Session: r.Session, State: Canceled, Key: r.Key, Clock: Elapsed, Due: f.after(int64(StopTimeout)),
		Spec: &Spec{Queue: r.Spec.Queue, Tenant: r.Spec.Tenant, Exclusive: r.Spec.Exclusive && r.Step == nil},
		More: &RunMore{Schedule: f.scheduleOfTree(r), TimedOut: n.More.TimedOut},
	}
	if n.HoldsKey() { // it counts once, and its cleanup waits for the handler
		h.Key = ""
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

// releaseStopping ends the effect of h, an entry of the [stoppingTable] or nil.
func (f *runFinalizer) releaseStopping(h *Run) {
	if h == nil {
		return
	}
	queues := f.runs.queues
	queues.stopping.remove(h)
	for _, name := range [...]string{h.Spec.Queue, TenantQueue(h.Spec.Tenant)} {
		if q := queues.peek(name); len(q.resuming) > 0 {
			queues.freed = append(queues.freed, q)
		}
	}

	// The retry of an exclusive run has waited without deadlines.
	if r := f.runs.LiveRun(h.ID); h.Spec.Exclusive && r != nil && r.State == Scheduled && r.Due != Never {
		n, from := r.mutableCopy(), max(f.elapsedAt(r.Clock, r.Due), f.meta.Elapsed)
		n.More.setStartDeadline(n.Spec, from)
		n.setDeadline(from)
		f.runs.publish(r, &n, EventRescheduled)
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
