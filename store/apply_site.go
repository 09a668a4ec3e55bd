package store

import "iter"

// hubLeaseSpace is the [Record] namespace of a site's [HubLease] values, by run ID.
const hubLeaseSpace = "\x01hub-leases"

// HubLease returns the lease that this site holds on a run of its hub, or nil.
func (s *State) HubLease(run RunID) *HubLease {
	return decodeHubLease(s.documentTable.Record(hubLeaseSpace, string(run[:])))
}

// HubLeases yields the leases that this site holds, in no order.
func (s *State) HubLeases() iter.Seq[*HubLease] {
	return func(yield func(*HubLease) bool) {
		for r := range s.Records() {
			if l := decodeHubLease(r); l != nil && !yield(l) {
				return
			}
		}
	}
}

func decodeHubLease(r *Record) *HubLease {
	if r == nil || r.Space != hubLeaseSpace {
		return nil
	}
	l := new(HubLease)
	if _, err := l.UnmarshalMsg(r.Data); err != nil { // redacted by an export
		return nil
	}
	return l
}

func (s *State) acceptRuns(c *AcceptRuns) Result {
	for _, l := range c.Reported {
		if held := s.HubLease(l.Run); held != nil && held.Fence == l.Fence {
			s.documentTable.remove(hubLeaseSpace, string(l.Run[:]))
		}
	}

	var res Result
	for i := range c.Runs {
		res.setItem(i, len(c.Runs), s.acceptRun(&c.Runs[i], c.AsOf))
	}
	return res
}

// acceptRun records a lease and creates, retries or adopts its copy. A copy that is to be
// canceled is created too, so that a delayed duplicate of its assignment finds it.
func (s *State) acceptRun(a *AcceptedRun, asOf uint64) Code {
	lease := a.Lease
	switch held := s.HubLease(lease.Run); {
	case held != nil && held.Fence == lease.Fence && !held.Reserved:
		lease = *held
	case a.New != nil:
		if a.New.Spec == nil || !lease.Copy.Valid() {
			return CodeInvalid
		}
		if asOf < s.meta.Forgotten || s.finalizer.changedSince(lease.Copy, asOf) {
			return CodeOutdated
		}
		s.addCopy(a)
	case a.Retry != nil:
		if s.LiveRun(a.Retry.ID) != nil || s.enqueuer.checkRetry(a.Retry).Code != OK {
			return CodeOutdated
		}
		s.enqueuer.retryFinished(a.Retry, new(WaitUpdate))
		s.adoptCopy(s.LiveRun(a.Retry.ID), a)
	default:
		if r := s.liveCopy(&lease); r != nil && !a.Source.Run.IsZero() {
			s.adoptCopy(r, a)
		}
	}
	s.documentTable.store(&Record{Space: hubLeaseSpace, Key: string(lease.Run[:]), Data: mustEncode(lease.MarshalMsg(nil))})

	switch r := s.liveCopy(&lease); {
	case r == nil:
	case a.Cancel != "" && s.finalizer.cleaningUp(r) && r.continuesAsNew():
		s.finalizer.cancelSuccessor(r, a.Cancel)
	case a.Cancel != "":
		s.finalizer.cancel(r, a.Cancel)
	case a.ExpireIn < 0 || a.EndIn < 0:
		s.finalizer.expire(&Expire{Runs: []RunID{r.ID}})
	}
	return OK
}

// liveCopy returns the unfinished copy of a lease, or the run that continued it, or nil.
func (s *State) liveCopy(l *HubLease) *Run {
	if r := s.LiveRun(l.Copy); r != nil || l.Copy.IsZero() {
		return r
	}
	return s.LiveSuccessor(l.Copy)
}

// addCopy enqueues a new copy. No quota applies, since the hub has admitted the run.
func (s *State) addCopy(a *AcceptedRun) {
	r := &Run{
		ID: a.Lease.Copy, Spec: s.specs.internSpec(a.New.Spec), Input: nilIfEmpty(a.New.Input), Key: a.New.Key,
		Due: s.after(a.New.Due), Created: s.meta.Wall, More: a.New.cloneMore(),
	}
	r.More.Site = new(a.Source)
	r.More.FirstDue, r.More.Missed = 0, false // the hub has its own clock and objective
	s.setCopyDeadlines(r.More, a)
	s.runTable.publish(nil, r, EventEnqueued)
	s.meta.Named = s.meta.Index
}

// adoptCopy makes the unfinished copy r serve a new lease.
func (s *State) adoptCopy(r *Run, a *AcceptedRun) {
	n := r.mutableCopy()
	n.More.Site = new(a.Source)
	if a.Retry != nil {
		s.setCopyDeadlines(n.More, a)
	}
	s.runTable.publish(r, &n, EventSteps)
}

func (s *State) setCopyDeadlines(m *RunMore, a *AcceptedRun) {
	if a.ExpireIn != 0 {
		m.ExpireAt = s.after(a.ExpireIn)
	}
	if a.EndIn != 0 {
		m.EndBy = s.after(a.EndIn)
	}
}

// checkLocalRetry rejects a site's own retry of a finished copy, whose outcome the hub
// would never receive.
func checkLocalRetry(c *RunCommand) Result {
	if c.Row != nil && c.Row.HubSource() != nil {
		return Result{Code: CodeConflict, Run: c.ID, Text: "the run belongs to this site's hub; retry it there"}
	}
	return Result{}
}
