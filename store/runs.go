package store

import (
	"iter"
	"maps"
)

// runs knows the live runs, and where their rows are among those that the next flush takes.
//
// A record is never changed: whoever changes a run makes a copy, changes that, and publishes it with [runs.replace].
type runs struct {
	*base
	queues *queues
	lately *lately

	live    map[RunID]*Run
	misfits map[RunID]struct{} // see [State.Misfits]
	unread  map[string]Unread  // by task, see [State.Unread]
	paused  int                // live runs that are paused themselves

	successors map[RunID]RunID // by [Waits].Origin
}

func newRuns(b *base, q *queues) *runs {
	return &runs{
		base: b, queues: q, lately: &lately{base: b}, live: make(map[RunID]*Run), misfits: make(map[RunID]struct{}), unread: make(map[string]Unread),
		successors: make(map[RunID]RunID),
	}
}

func (s *runs) load(r *Run) {
	r.Spec = s.specs.share(r.Spec)
	s.live[r.ID] = r
	s.count(r, +1)
}

// count counts a record of a live run in, or out again.
func (s *runs) count(r *Run, by int) {
	s.queues.count(r, by)
	if st := r.Steps(); st != nil && st.Paused {
		s.paused += by
	}
	if st := r.Steps(); st != nil && st.Waits != nil {
		s.countSuccessor(r, by)
	}
	if why := r.lacksCode(); why != 0 { // nearly never
		s.countUnfit(r, why, by)
	}
}

// replace publishes n as the new version of the live run r (nil for a new run).
func (s *runs) replace(r, n *Run) {
	if r != nil {
		s.count(r, -1)
	} else {
		n.window, n.listed = s.window, 0 // if it has ended in this window, that stays a change of its own
		s.lately.add(n.ID)
	}
	if r == nil || n.Key != r.Key || n.Spec != r.Spec { // a start by hand gets the key that its schedule has when its turn comes
		n.hash = 0
	}
	s.count(n, +1)
	s.live[n.ID] = n
	*s.changed(n) = ChangedRun{ID: n.ID, Run: n}
}

// publish replaces the live run r (nil for a new run) by n, and tells of it.
func (s *runs) publish(r, n *Run, kind EventKind) {
	s.replace(r, n)
	s.emit(Event{Kind: kind, Run: n})
}

// wait publishes n, a run that goes back to waiting. outcome says how its attempt ended, if one did.
func (s *runs) wait(r, n *Run, outcome Outcome) {
	n.State, n.Place = Scheduled, PlaceHeld
	if outcome.ReturnsStart() {
		s.queues.startReturned(r) // first: the meter of a key may be forgotten with its last run at work
	}
	s.replace(r, n)
	e := Event{Kind: EventRescheduled, Run: n, Outcome: outcome}
	if r.State == Running {
		e.Session, e.Fence = r.Session, r.Fence
	}
	s.emit(e)
}

// end takes the live run r out of the live ones. n, which it has become, is a row of a segment of the history from now on.
func (s *runs) end(r, n *Run, seg SegmentKey) {
	s.count(r, -1)
	delete(s.live, r.ID)
	*s.changed(n) = ChangedRun{ID: n.ID, Run: n, Final: true, Segment: seg, Gone: r.window != s.window}
	s.dirty.ended.add(s.dirty.Runs, n.slot)
}

// changed returns the entry of n, which is about to be published, in the list of
// changed runs.
func (s *runs) changed(n *Run) *ChangedRun {
	if n.listed != s.window {
		n.listed, n.slot = s.window, s.dirty.addRun()
	}
	return &s.dirty.Runs[n.slot]
}

// alive returns the runs that have not ended, nil if all have.
func (s *runs) alive(ids []RunID) (live []RunID) {
	for _, id := range ids {
		if s.live[id] != nil {
			live = append(live, id)
		}
	}
	return live
}

// fresh reports whether the live runs are one that has not started yet. To put another in its place would
// take it out of its line, and where a run waits for longer than it is to the next tick none would ever start.
func (s *runs) fresh(live []RunID) bool { return len(live) == 1 && !s.live[live[0]].begun() }

// PausedBy returns the run whose pause keeps another one from starting: the run itself, or one of which it is a step,
// directly or not. It returns nil if none does.
//
// A pause is kept with the run that was paused, and not with its steps: there may be a million of them, and those that the
// handler asks for later have to wait too.
func (s *runs) PausedBy(r *Run) *Run {
	if s.paused == 0 { // as nearly always; and it is asked before each start
		return nil
	}
	for r != nil {
		if st := r.Steps(); st != nil && st.Paused {
			return r
		}
		if r.Step == nil {
			return nil
		}
		r = s.live[r.Step.Owner()]
	}
	return nil
}

// Run returns the newest version of a run that is live, or final and not yet
// flushed; nil otherwise: then the backend may have it.
//
// What is flushed differs between the nodes of a cluster, so applying must not
// ask for more than the live runs.
func (s *runs) Run(id RunID) *Run {
	if r := s.live[id]; r != nil {
		return r
	}
	return s.final(id)
}

// final returns the unflushed row of a run that has ended, nil if there is none.
func (s *runs) final(id RunID) *Run {
	if c := s.dirty.ended.find(s.dirty.Runs, id); c != nil {
		return c.Run
	}
	if s.taken == nil {
		return nil
	}
	c := s.taken.ended.find(s.taken.Runs, id)
	if c == nil || s.dirty.dropped(c) {
		return nil
	}
	return c.Run
}

// LiveRun returns a run that has not ended, or nil.
func (s *runs) LiveRun(id RunID) *Run { return s.live[id] }

// Newest reports whether r, a record out of the events of the last applied entry,
// is live and has not been replaced by a later event. It costs no look-up.
func (s *runs) Newest(r *Run) bool {
	if r.listed != s.window || int(r.slot) >= len(s.dirty.Runs) {
		return s.live[r.ID] == r
	}
	c := &s.dirty.Runs[r.slot]
	return c.Run == r && !c.Final
}

// LiveRuns yields the live runs in no order.
func (s *runs) LiveRuns() iter.Seq[*Run] { return maps.Values(s.live) }

// Live returns the number of live runs.
func (s *runs) Live() int { return len(s.live) }

// An Unflushed is a run that has changed since the last flush that is on disk.
type Unflushed struct {
	ID  RunID
	Run *Run // its newest record; nil: it is gone
}

// UnflushedRuns yields the runs that have changed and are not yet known to be durable, in no order. One may come twice.
func (s *runs) UnflushedRuns() iter.Seq[Unflushed] {
	return func(yield func(Unflushed) bool) {
		for _, f := range s.unflushed() {
			for i := range f.Runs {
				c := &f.Runs[i]
				newest := s.Run(c.ID)
				if newest == nil && c.Run != nil {
					continue // it was flushed meanwhile, or its row was pruned
				}
				if !yield(Unflushed{c.ID, newest}) {
					return
				}
			}
		}
	}
}
