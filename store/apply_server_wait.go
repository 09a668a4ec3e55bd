package store

import "github.com/escapement-go/scheduler/internal/format"

// Under [OverlapReplace], a tick must not repeat an HTTP request sooner than its server allowed. A
// scheduled run therefore keeps the server's delay in a [ServerWait], and passes it on to the run
// of the tick that replaces it. If the request may have changed, the tick starts at once: that
// costs one rejected request at worst, whereas a wait would delay a correction.

// serverWait returns the wait that rep, a report of run r, imposes on later ticks, or nil.
func (h *attemptCommandHandler) serverWait(r *Run, rep *Report) *ServerWait {
	scheduled := r.More != nil && r.More.Schedule != ""
	if !scheduled || rep.Outcome != OutcomeRetryAfter || rep.ServerDelay <= 0 || !format.InheritedServerWait.Open(h) {
		return nil
	}
	return &ServerWait{Until: h.after(rep.ServerDelay), Session: r.Session, Fence: r.Fence}
}

// clearServerWait removes the wait of r, which it modifies in place.
func (r *Run) clearServerWait() {
	if r.More != nil && r.More.ServerWait != nil {
		r.More = r.cloneMore()
		r.More.ServerWait = nil
	}
}

// serverWaitEnd returns when the server's delay ends for the scheduled run r, in ns elapsed, or 0
// if r has no such delay. Rescheduling the run to an earlier time also shortens the delay.
func (s *stateMachineContext) serverWaitEnd(r *Run) int64 {
	if r.More.ServerWait == nil {
		return 0
	}
	return min(r.More.ServerWait.Until, s.elapsedAt(r.Clock, r.Due))
}

// replaceable reports whether a tick under [OverlapReplace] replaces the scheduled run r, instead
// of merging into it. A run that only waits for a worker is kept. Each replacement would go to
// the back of the queue, so none would ever start if the queueing delay exceeded the interval.
func (s *stateMachineContext) replaceable(r *Run) bool {
	return r.hasStarted() || s.serverWaitEnd(r) > s.meta.Elapsed
}

// inheritedWait returns the wait that the new run r takes over from the runs in live, or nil.
func (s *scheduledRunCreator) inheritedWait(r *Run, live []RunID) *ServerWait {
	for _, id := range live {
		old := s.runs.LiveRun(id)
		if old == nil || s.serverWaitEnd(old) <= s.meta.Elapsed {
			continue
		}
		wait := *old.More.ServerWait
		wait.Until = s.serverWaitEnd(old)

		sameCall := old.More.Version == r.More.Version && old.Spec.Task == r.Spec.Task && old.hasInput(r.Input)
		if sameCall && s.sessions.keepsHandlers(wait.Session, wait.Fence) {
			return &wait
		}
	}
	return nil
}

// postponeUntil makes the new run r wait until the end of wait, which may be nil. Its deadline
// to start then counts from there, so that the wait cannot make it expire.
func (r *Run) postponeUntil(wait *ServerWait) {
	if wait == nil || wait.Until <= r.Due {
		return
	}
	r.Due, r.Asked, r.More.ServerWait = wait.Until, true, wait
	r.More.setStartDeadline(r.Spec, r.Due)
}

// keepsHandlers reports whether a session still has the handlers with which it executed the lease
// fence. An HTTP task's endpoint exists only in that process, so a restart or a reload may change
// it.
func (t *sessionTable) keepsHandlers(session, fence uint64) bool {
	ses := t.byID[session]
	return ses != nil && !ses.Ended && !ses.Stops && ses.ReloadFence < fence
}
