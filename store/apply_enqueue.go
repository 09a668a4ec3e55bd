package store

import "fmt"

// enqueueCommandHandler applies the commands that enqueue, reschedule and manually
// retry runs.
type enqueueCommandHandler struct {
	*stateMachineContext
	history       *historySegmentTable
	sessions      *sessionTable
	runs          *runTable
	uniques       *uniqueKeyTable
	stepIndex     *stepIndex
	schedules     *scheduleTable
	scheduleRules *scheduleCommandHandler
	finisher      *runFinalizer
}

func (s *enqueueCommandHandler) enqueue(e *Enqueue) Result {
	specs, err := s.specs.internAll(e.Specs)
	if err != nil {
		return Result{Code: CodeInvalid, Text: err.Error()}
	}
	for _, spec := range specs {
		if !s.sessions.KnownTask(spec.Task) {
			return Result{Code: CodeUnknownTask, Text: spec.Task}
		}
	}
	res := s.plan(e, specs)
	if res.Code != OK {
		return res
	}

	created := res.created(e.Runs)
	if res := s.runs.queues.admit(specs, created, s.meta.Elapsed); res.Code != OK {
		return res
	}

	s.runs.queues.chargeEnqueue(specs, created)
	for i := range e.Runs {
		n := &e.Runs[i]
		if id, merged := res.Existing(i); id.IsZero() {
			s.add(n, specs[n.Spec])
		} else if merged {
			s.merge(s.runs.LiveRun(id), n, specs[n.Spec])
		} else if res.Each[i] == CodeStale && n.Debounce.Relayed {
			s.runs.recent.add(n.ID) // so that a redelivery does not get a run of its own
		}
		if n.Debounce != nil && n.Debounce.Relayed {
			s.uniques.raiseWatermark(specs[n.Spec], n)
		}
	}
	if e.Named {
		s.meta.Named = s.meta.Index
	}
	return res
}

func (s *enqueueCommandHandler) add(n *NewRun, spec *Spec) {
	r := &Run{
		ID: n.ID, Spec: spec, Input: nilIfEmpty(n.Input), Key: n.Key,
		Clock: n.Clock, Due: n.Due, Created: s.meta.Wall,
	}
	if n.Clock == Elapsed {
		r.Due = s.after(n.Due)
	}

	if n.Unique != "" || len(n.Meta) > 0 || n.Trace != "" || spec.ExpireAfter > 0 || n.Debounce != nil {
		r.More = &RunMore{Unique: n.Unique, Meta: n.Meta, Trace: n.Trace}
		r.More.expireAfter(spec, s.meta.Elapsed)
	}

	if n.Debounce != nil {
		s.addDebounced(r, n.Debounce)
		return
	}

	if spec.EndAfter > 0 {
		due := r.Due
		if r.Clock == Wall {
			due = max(s.elapsedAt(Wall, r.Due), s.meta.Elapsed)
		}
		r.setDeadline(due)
	}

	if n.Unique != "" {
		s.uniques.hold(r)
	}
	s.runs.publish(nil, r, EventEnqueued)
}

// retryNow makes a pending run due now, or requeues a finished one.
func (s *enqueueCommandHandler) retryNow(c *RunCommand) Result {
	if r := s.runs.LiveRun(c.ID); r != nil {
		return s.expedite(r)
	}
	if res := s.mayRevive(c); res.Code != OK {
		return res
	}
	s.revive(c)
	return Result{}
}

// expedite makes a pending run, and any of its steps that await a retry, due now. A
// run that is blocked by steps, its schedule or its debounce key keeps waiting.
func (s *enqueueCommandHandler) expedite(r *Run) Result {
	switch n, more := s.finisher.expedite(r, true); {
	case more:
		return Result{Code: CodeOutdated, Run: r.ID} // the next call handles the rest
	case n > 0:
		return Result{}
	case r.State != Scheduled:
		return Result{Code: CodeConflict, Run: r.ID, Text: "run has started"}
	case r.Debouncing():
		return s.reschedule(&Reschedule{ID: r.ID, SetDue: true})
	case r.Due == Never && (r.Step != nil || r.Steps() != nil): // blocked by steps
		return Result{}
	}
	if sc := s.schedules.of(r); sc != nil {
		if _, waits := sc.WaitsFor(r.ID); waits { // blocked by the overlap policy
			return Result{}
		}
	}

	n := *r
	n.Clock, n.Due, n.Asked = Elapsed, s.meta.Elapsed, false
	if !n.begun() {
		n.setDeadline(n.Due)
	}
	s.runs.publish(r, &n, EventRescheduled)
	return Result{}
}

// mayRevive checks whether a finished run may be retried.
func (s *enqueueCommandHandler) mayRevive(c *RunCommand) Result {
	if c.Row == nil {
		return Result{Code: CodeNotFound, Run: c.ID}
	}
	if c.Row.ID != c.ID || c.Row.Spec == nil || !c.Row.State.Final() || c.Row.State == Succeeded {
		return Result{Code: CodeFinal, Run: c.ID, N: uint64(c.Row.State)}
	}
	if c.Row.Step != nil && (!s.AtLevel(Level2) || !c.Row.retryableCleanup()) {
		return Result{Code: CodeConflict, Run: c.ID, Text: "it is a step: retry its run, or ask for a new one if that has succeeded"}
	}
	if res := s.finisher.mayRetryCleanup(c.Row); res.Code != OK {
		return res
	}
	if st := c.Row.Steps(); st != nil && st.Undone {
		return Result{Code: CodeOver, Run: c.ID, Text: "steps of it were undone, so it cannot go on: RunAgain begins a new run like it"}
	}

	// Apply cannot read the history, so verify that Row is still current.
	if c.AsOf < s.meta.Forgotten {
		return Result{Code: CodeOutdated, Run: c.ID}
	}
	if s.runs.recent.arrivedAfter(c.ID, c.AsOf) {
		return Result{Code: CodeConflict, Run: c.ID, Text: "run has moved on"}
	}

	if sc := s.schedules.of(c.Row); sc != nil && len(sc.Waiting) >= maxWaiting {
		return Result{Code: CodeFull, Run: c.ID, Text: fmt.Sprintf("%d starts of its schedule wait for their turn already", len(sc.Waiting))}
	}
	if m := c.Row.More; m != nil && m.Unique != "" {
		if holder, held := s.uniques.UniqueHolder(c.Row.Spec.Task, c.Row.Spec.ScopeUnique(m.Unique), s.meta.Elapsed); held && holder != c.ID {
			return Result{Code: CodeUnique, Run: holder, Text: m.Unique}
		}
	}
	if d := c.Row.DebounceState(); d != nil && !s.uniques.debounced.get(c.Row.Spec, d.Key).current.IsZero() {
		return Result{Code: CodeConflict, Run: c.ID, Text: "another run with its debounce key is unfinished"}
	}

	// Replay needs the step rows to skip completed work.
	if c.Row.hasSteps() {
		switch seg := s.history.segments[c.Segment]; {
		case seg == nil: // dropped or moved since Row was read
			return Result{Code: CodeOutdated, Run: c.ID}
		case seg.Torn:
			return Result{Code: CodeOver, Run: c.ID, Text: "the history of its steps is gone, so they would all run again: RunAgain begins a new run like it"}
		}
	}
	return Result{}
}

// revive requeues a finished run with the same ID, input and attempt history. c
// must have passed mayRevive.
func (s *enqueueCommandHandler) revive(c *RunCommand) {
	n := *c.Row
	n.Spec = s.specs.share(n.Spec)
	n.State, n.Clock, n.Due = Scheduled, Elapsed, s.meta.Elapsed
	n.Finished, n.Index, n.Failures, n.Crashes, n.Asked = 0, 0, 0, 0, false

	n.More = n.more()
	n.More.Revived++
	n.More.Unread, n.More.Failing, n.More.TimedOut = 0, 0, false
	if had := n.More.Steps; had != nil {
		*n.steps() = Steps{Added: had.Added, Tidied: had.Tidied, Signals: had.Signals, AtMostOnce: had.AtMostOnce} // unread signals survive
		n.More.Steps.Published, n.More.Steps.Waits = had.Published, had.Waits.retried()
		s.stepIndex.ensure(n.ID)
	}
	n.More.expireAfter(n.Spec, n.Due)
	n.setDeadline(n.Due)
	if n.More.Unique != "" {
		s.uniques.hold(&n)
	}
	if d := n.More.Debounce; d != nil {
		s.uniques.debounced.add(n.Spec, d.Key, n.ID)
		n.setDebounce(DebounceState{Key: d.Key, Calls: d.Calls, Since: n.Due, Due: n.Due})
	}

	// The next flush deletes its history row.
	n.More.Home = c.Segment.Part + 1
	s.history.dropRow(c.Segment, c.Row)

	if n.Step != nil {
		if n.Step.When == StepNow {
			s.finisher.resumeChild(&n)
		} else {
			s.finisher.retryCleanup(&n)
		}
		return
	}
	s.scheduleRules.addRetriedRun(&n)
	s.runs.publish(nil, &n, EventRescheduled)
}

// duplicateChecker detects repeated run IDs and unique keys within a command. It
// does not allocate for IDs in ascending order, as generated IDs are.
type duplicateChecker struct {
	ids       []NewRun
	known     map[RunID]struct{}
	holders   map[string]RunID
	debounced map[debounceKeyHash]debounceBatchState
}

// id reports whether run i of the enqueue command has the same ID as an earlier one.
// Calls must be in ascending order of i.
func (v *duplicateChecker) id(i int) bool {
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

// holder returns the ID of the first run in the enqueue command that uses the given
// unique key. If the key is still unused, it assigns the key to id and returns false.
func (v *duplicateChecker) holder(key string, id RunID) (RunID, bool) {
	if first, held := v.holders[key]; held {
		return first, true
	}
	if v.holders == nil {
		v.holders = make(map[string]RunID)
	}
	v.holders[key] = id
	return RunID{}, false
}
