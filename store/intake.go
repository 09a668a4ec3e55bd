package store

import "fmt"

// intake decides which runs come in: those that callers enqueue, and ended ones that are taken up again.
type intake struct {
	*base
	history   *history
	sessions  *sessions
	runs      *runs
	uniques   *uniques
	families  *families
	schedules *schedules
	timetable *timetable
	ends      *ends
}

// enqueue adds new runs, all or none.
func (s *intake) enqueue(e *Enqueue) Result {
	specs, err := s.specs.internAll(e.Specs)
	if err != nil {
		return Result{Code: CodeInvalid, Text: err.Error()}
	}
	for _, spec := range specs {
		if !s.sessions.KnownTask(spec.Task) {
			return Result{Code: CodeUnknownTask, Text: spec.Task}
		}
	}
	if res := s.mayEnqueue(e, specs); res.Code != OK {
		return res
	}

	if res := s.runs.queues.admit(specs, e.Runs, s.meta.Elapsed); res.Code != OK {
		return res
	}

	s.runs.queues.admitted(specs, e.Runs)
	for i := range e.Runs {
		s.add(&e.Runs[i], specs[e.Runs[i].Spec])
	}
	if e.Named {
		s.meta.Named = s.meta.Index
	}
	return Result{}
}

// mayEnqueue looks at all runs of the command before any is added, so that there
// is nothing to take back.
//
// Nobody else has an ID that was minted for the call, unless the call was repeated by
// it. So such IDs are looked up only if callers have named runs since.
func (s *intake) mayEnqueue(e *Enqueue, specs []*Spec) Result {
	named := e.Named || e.AsOf < s.meta.Named
	if named && e.AsOf < s.meta.Forgotten {
		return Result{Code: CodeOutdated}
	}

	seen := doubles{ids: e.Runs}
	for i := range e.Runs {
		n := &e.Runs[i]
		switch {
		case int(n.Spec) >= len(specs):
			return Result{Code: CodeInvalid, Run: n.ID, Text: "no such spec"}
		case n.Clock > Wall:
			return Result{Code: CodeInvalid, Run: n.ID, Text: "no such clock"}
		case !n.ID.Valid():
			return Result{Code: CodeInvalid, Run: n.ID, Text: "run ID is not a UUIDv7"}
		case s.runs.live[n.ID] != nil || seen.id(i) || named && s.runs.lately.after(n.ID, e.AsOf):
			return Result{Code: CodeConflict, Run: n.ID}
		}

		if n.Unique == "" {
			continue
		}

		task := specs[n.Spec].Task
		holder, held := s.uniques.UniqueHolder(task, n.Unique, s.meta.Elapsed)
		if !held {
			holder, held = seen.holder(uniqueKey(task, n.Unique), n.ID)
		}
		if held {
			return Result{Code: CodeUnique, Run: holder, Text: n.Unique}
		}
	}
	return Result{}
}

// add adds a run that was looked at.
func (s *intake) add(n *NewRun, spec *Spec) {
	r := &Run{
		ID: n.ID, Spec: spec, Input: kept(n.Input), Key: n.Key,
		Clock: n.Clock, Due: n.Due, Created: s.meta.Wall,
	}
	if n.Clock == Elapsed {
		r.Due = s.in(n.Due)
	}

	if n.Unique != "" || len(n.Meta) > 0 || n.Trace != "" || spec.ExpireAfter > 0 {
		r.More = &RunMore{Unique: n.Unique, Meta: n.Meta, Trace: n.Trace}
		if spec.ExpireAfter > 0 {
			r.More.ExpireAt = s.in(spec.ExpireAfter)
		}
	}

	if spec.EndAfter > 0 {
		due := r.Due
		if r.Clock == Wall {
			due = max(s.elapsedAt(Wall, r.Due), s.meta.Elapsed)
		}
		r.endBy(due)
	}

	if n.Unique != "" {
		s.uniques.hold(r)
	}
	s.runs.publish(nil, r, EventEnqueued)
}

// retryNow lets a run start now that waits for its next attempt, or takes up one that has ended.
func (s *intake) retryNow(c *RunCommand) Result {
	if r := s.runs.live[c.ID]; r != nil {
		return s.hurry(r)
	}
	if res := s.mayRevive(c); res.Code != OK {
		return res
	}
	s.revive(c)
	return Result{}
}

// hurry makes a live run due now, unless it waits for more than time. So it does with the next attempts of its steps.
func (s *intake) hurry(r *Run) Result {
	switch n, more := s.ends.hasten(r, true); {
	case more:
		return Result{Code: CodeOutdated, Run: r.ID} // the others come with the next call
	case n > 0:
		return Result{}
	case r.State != Scheduled:
		return Result{Code: CodeConflict, Run: r.ID, Text: "run has started"}
	case r.Due == Never && (r.Step != nil || r.Steps() != nil): // it starts as soon as it may
		return Result{}
	}
	if sc := s.schedules.of(r); sc != nil {
		if _, waits := sc.WaitsFor(r.ID); waits { // so does this one
			return Result{}
		}
	}

	n := *r
	n.Clock, n.Due, n.Asked = Elapsed, s.meta.Elapsed, false
	if !n.begun() {
		n.endBy(n.Due)
	}
	s.runs.publish(r, &n, EventRescheduled)
	return Result{}
}

// mayRevive looks whether an ended run may be taken up again.
func (s *intake) mayRevive(c *RunCommand) Result {
	if c.Row == nil {
		return Result{Code: CodeNotFound, Run: c.ID}
	}
	if c.Row.ID != c.ID || c.Row.Spec == nil || !c.Row.State.Final() || c.Row.State == Succeeded {
		return Result{Code: CodeFinal, Run: c.ID, N: uint64(c.Row.State)}
	}
	if c.Row.Step != nil && (!s.AtLevel(Level2) || !c.Row.retryableCleanup()) {
		return Result{Code: CodeConflict, Run: c.ID, Text: "it is a step: retry its run, or ask for a new one if that has succeeded"}
	}
	if res := s.ends.mayRetryCleanup(c.Row); res.Code != OK {
		return res
	}
	if st := c.Row.Steps(); st != nil && st.Undone {
		return Result{Code: CodeOver, Run: c.ID, Text: "steps of it were undone, so it cannot go on: RunAgain begins a new run like it"}
	}

	// The row was read from the history, which applying does not read. So whoever has read it says when that was.
	if c.AsOf < s.meta.Forgotten {
		return Result{Code: CodeOutdated, Run: c.ID}
	}
	if s.runs.lately.after(c.ID, c.AsOf) {
		return Result{Code: CodeConflict, Run: c.ID, Text: "run has moved on"}
	}

	if sc := s.schedules.of(c.Row); sc != nil && len(sc.Waiting) >= maxWaiting {
		return Result{Code: CodeFull, Run: c.ID, Text: fmt.Sprintf("%d starts of its schedule wait for their turn already", len(sc.Waiting))}
	}
	if m := c.Row.More; m != nil && m.Unique != "" {
		if holder, held := s.uniques.UniqueHolder(c.Row.Spec.Task, m.Unique, s.meta.Elapsed); held && holder != c.ID {
			return Result{Code: CodeUnique, Run: holder, Text: m.Unique}
		}
	}

	// What has succeeded is known by the rows of the steps.
	if st := c.Row.Steps(); st != nil && st.Added > 0 {
		switch seg := s.history.segments[c.Segment]; {
		case seg == nil: // dropped since the row was read, or moved
			return Result{Code: CodeOutdated, Run: c.ID}
		case seg.Torn:
			return Result{Code: CodeOver, Run: c.ID, Text: "the history of its steps is gone, so they would all run again: RunAgain begins a new run like it"}
		}
	}
	return Result{}
}

// revive takes up an ended run that was looked at. It keeps its ID, its input and what it knows of its attempts.
func (s *intake) revive(c *RunCommand) {
	n := *c.Row
	n.Spec = s.specs.share(n.Spec)
	n.State, n.Clock, n.Due = Scheduled, Elapsed, s.meta.Elapsed
	n.Finished, n.Index, n.Failures, n.Crashes, n.Asked = 0, 0, 0, 0, false

	n.More = n.more()
	n.More.Revived++
	n.More.Unread, n.More.Failing, n.More.TimedOut = 0, 0, false
	if had := n.More.Steps; had != nil {
		*n.steps() = Steps{Added: had.Added, Tidied: had.Tidied, Signals: had.Signals} // a message that nobody has read is still for this run
		n.More.Steps.Published, n.More.Steps.Waits = had.Published, had.Waits.retried()
		s.families.use(n.ID)
	}
	n.More.expireAfter(n.Spec, n.Due)
	n.endBy(n.Due)
	if n.More.Unique != "" {
		s.uniques.hold(&n)
	}

	// Its row of the history goes with the next flush: a run has one row.
	n.More.Home = c.Segment.Part + 1
	s.history.dropRow(c.Segment, c.Row.weight())

	if n.Step != nil {
		s.history.dropStep(c.Segment, c.Row.weight())
		if n.Step.When == StepNow {
			s.ends.resumeChild(&n)
		} else {
			s.ends.retryCleanup(&n)
		}
		return
	}
	s.timetable.rejoin(&n)
	s.runs.publish(nil, &n, EventRescheduled)
}

// doubles tells whether a command names an ID or a unique key twice. IDs in order,
// as they are minted, need no memory for that.
type doubles struct {
	ids     []NewRun
	known   map[RunID]struct{}
	holders map[string]RunID
}

// id reports whether run i has the ID of one before it. It is asked for each i in
// order.
func (v *doubles) id(i int) bool {
	if v.known == nil {
		if i == 0 || v.ids[i-1].ID.Compare(v.ids[i].ID) < 0 {
			return false
		}
		v.known = make(map[RunID]struct{}, len(v.ids))
		for j := range v.ids[:i] {
			v.known[v.ids[j].ID] = struct{}{}
		}
	}
	_, twice := v.known[v.ids[i].ID]
	v.known[v.ids[i].ID] = struct{}{}
	return twice
}

// holder returns the run that was given the key before, or gives it to id.
func (v *doubles) holder(key string, id RunID) (RunID, bool) {
	if first, held := v.holders[key]; held {
		return first, true
	}
	if v.holders == nil {
		v.holders = make(map[string]RunID)
	}
	v.holders[key] = id
	return RunID{}, false
}

// kept returns b as a record has it: nil if it is empty, since that is how it is read again.
func kept(b []byte) []byte {
	if len(b) == 0 {
		return nil
	}
	return b
}
