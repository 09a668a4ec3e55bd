package store

import (
	"cmp"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/internal/schedtable"
)

// A Leap is an unverified estimate of how long the whole cluster was down.
//
// After such an outage, the cluster's monotonic clock ([Elapsed]) jumps forward to make
// up the lost time. The size of the jump comes from a wall clock, which may be wrong.
// Runs and workflow timers that became due in the skipped time proceed. Expiry, timeouts
// and retention cannot be undone, so they wait until the leap is settled: either it is
// verified, or so much time has passed that they are due anyway.
type Leap struct {
	Wall int64  `msg:"w"` // ns wall, of the last entry before it
	Term uint64 `msg:"t"` // leader term of the last span

	// Over holds the skipped intervals (From, To], in ns elapsed. There are several
	// if all nodes stopped again before the leap was settled.
	Over []Span `msg:"o"`
}

// Passed reports whether the monotonic clock skipped time t when it jumped forward
// after a cluster outage. The jump is only an estimate, so a deadline at t may not
// really have been reached yet. A nil Leap returns false.
func (l *Leap) Passed(t int64) bool { return l != nil && l.outageIndex(t) >= 0 }

func (l *Leap) outageIndex(t int64) int {
	return slices.IndexFunc(l.Over, func(s Span) bool { return s.From < t && t <= s.To })
}

// To returns the monotonic time, in ns, to which the clock last jumped.
func (l *Leap) To() int64 { return l.Over[len(l.Over)-1].To }

// A Moment is a simultaneous reading of the wall and monotonic clocks, in ns.
type Moment struct {
	Wall    int64 `msg:"w"`
	Elapsed int64 `msg:"e"`
}

// Ahead returns Wall minus Elapsed, which is constant while both clocks are correct.
func (m Moment) Ahead() int64 { return m.Wall - m.Elapsed }

// A Boot relates the cluster's monotonic clock to the uptime of the leader's machine.
// Until that machine reboots, the clock reads Elapsed plus its uptime, so a restarted
// leader needs no [Leap]. It is zero if the machine does not report its uptime.
type Boot struct {
	ID      string `msg:"i"` // unique among all boots of all machines
	Elapsed int64  `msg:"e"` // ns elapsed at an uptime of 0
}

// FalseLeap returns how many ns too far the monotonic clock jumped after a cluster
// outage, or 0 if it did not overshoot. m.Leap describes the jump. The argument now
// must come from a wall clock that is known to be correct.
//
// FalseLeap compares now with m.Known, the last trusted clock reading before the outage.
// If m.Known is nil, it uses the timestamp of the last Raft log entry before the outage.
func (m *Meta) FalseLeap(now Moment) int64 {
	before := Moment{m.Leap.Wall, m.Leap.Over[0].From}
	if m.Known != nil {
		before = *m.Known
	}
	return max(before.Ahead()-now.Ahead(), 0)
}

// A clockJumpAdjuster corrects stored times after the cluster overestimated how long it
// was down and advanced its monotonic clock too far (see [Leap]). That clock cannot go
// back, so deadlines and event times are moved forward to match.
type clockJumpAdjuster struct {
	*Leap
	shifts []int64 // shift in ns for each span of the leap
}

// newAdjuster returns an adjuster that corrects stored times, given that l
// overestimated the cluster's downtime by excess ns in total.
func (l *Leap) newAdjuster(excess int64) *clockJumpAdjuster {
	c := &clockJumpAdjuster{l, make([]int64, len(l.Over))}
	sum := int64(0)
	// Assign the excess to the outages, latest first, each up to its length. A time
	// within an outage is postponed by that outage's share plus all later shares.
	for i, s := range slices.Backward(l.Over) {
		part := min(excess, s.To-s.From)
		excess -= part
		sum += part
		c.shifts[i] = sum
	}
	return c
}

// shift returns deadline t, corrected for a clock that jumped too far ahead. A deadline
// that the clock skipped is always postponed. A later deadline is postponed only if it
// was set before the jump, which the caller indicates by passing old = true.
func (c *clockJumpAdjuster) shift(t int64, old bool) int64 {
	by := int64(0)
	if i := c.outageIndex(t); i >= 0 {
		by = c.shifts[i]
	} else if old && t > c.To() {
		by = c.shifts[0]
	}
	return t + min(by, math.MaxInt64-t)
}

// shiftPast returns the corrected monotonic time of an event that happened at t. If the
// clock later jumped an hour too far ([Leap]), the event looks an hour older than it
// is. Moving t forward by that hour restores the event's true age.
func (c *clockJumpAdjuster) shiftPast(t int64) int64 {
	for i, s := range c.Over {
		if t <= s.From {
			return t + c.shifts[i]
		}
	}
	return t
}

func (c *clockJumpAdjuster) precedesJump(wall int64) bool { return wall <= c.Wall }

// A LeapCorrection tracks progress in correcting the timestamps of unfinished runs after
// the cluster overestimated how long it was down (see [Leap]). From format [Level2] on,
// each log entry corrects only one batch of runs, in ID order. This limits memory use,
// because writing changed runs to disk holds all their payloads in memory.
type LeapCorrection struct {
	Leap   *Leap `msg:"j"`
	Excess int64 `msg:"f"` // ns by which the leap was too long
	At     int64 `msg:"e"` // ns elapsed at which the correction began
	Last   RunID `msg:"i"` // runs with higher IDs are not yet adjusted
}

// correctionBatchBytes limits the bytes of runs that one log entry rewrites during a
// [LeapCorrection], which fixes deadlines after the cluster's clock jumped too far.
const correctionBatchBytes = 8 << 20

// CorrectingLeap reports whether runs' timestamps are being corrected because the
// cluster overestimated how long it was down (see [LeapCorrection]). Meanwhile the
// leader must keep appending log entries, and should start no runs.
func (s *stateMachineContext) CorrectingLeap() bool { return s.meta.Correction != nil }

// correctLeap fixes stored times after a wrong wall clock made a full cluster outage
// seem longer than it was ([Leap]). correctRuns fixes unfinished runs later, in batches.
func (s *State) correctLeap(p *LeapCorrection) {
	s.meta.Correction = p
	c := p.Leap.newAdjuster(p.Excess)
	s.queueTable.usage.correctLeap(c) // before the runs, because replacing one evicts a rate limiter that appears idle
	s.uniqueKeyTable.correctLeap(c)
	s.scheduleTable.correctLeap(c)
	s.historySegmentTable.correctLeap(c)
	s.runTable.objectives.correctLeap(c)
}

// correctRuns postpones the deadlines of the next batch of unfinished runs. They would
// otherwise arrive early, because the cluster's clock jumped too far after an outage.
// s.meta.Correction records the progress, and is cleared after the last batch.
func (s *State) correctRuns() {
	p := *s.meta.Correction
	c, size := p.Leap.newAdjuster(p.Excess), int64(0)
	for r := range s.runTable.runsAfter(p.Last) {
		n := c.adjustRun(r, p.At, s.runTable)
		if n == nil {
			continue
		}
		if size >= correctionBatchBytes && s.AtLevel(Level2) {
			s.meta.Correction = &p
			return
		}

		s.runTable.replace(r, n)
		s.uniqueKeyTable.updateExpiry(n)
		size, p.Last = size+r.storedSize(), r.ID
		if s.runTable.eviction != nil {
			s.dirty.payloadBytes += decodedRunBytes // forces a flush; the row limit throttles only client calls
		}
	}
	s.meta.Correction = nil
}

func (t *uniqueKeyTable) updateExpiry(r *Run) {
	if r.More == nil || r.More.Unique == "" {
		return
	}
	if u := t.byKey[r.uniqueKey()]; u != nil && u.Holder == r.ID {
		t.byKey[u.Key] = &Unique{Key: u.Key, Holder: r.ID, Until: r.More.UniqueUntil}
	}
}

// correctFinishing keeps a finishing run from missing a clock correction. After the
// clock jumps too far ahead, a [LeapCorrection] postpones deadlines in batches, but only
// for unfinished runs. If it has not reached run r yet, r and its unique key's expiry
// are corrected now. The result is a corrected copy, or r if nothing changed.
func (t *uniqueKeyTable) correctFinishing(r *Run) *Run {
	if p := t.meta.Correction; p != nil && p.Last.Compare(r.ID) < 0 {
		r = cmp.Or(p.Leap.newAdjuster(p.Excess).adjustRun(r, p.At, t.runs), r)
		t.updateExpiry(r)
	}
	return r
}

// correctLeap corrects the expiry of finished runs' unique keys for a clock jump.
func (t *uniqueKeyTable) correctLeap(c *clockJumpAdjuster) {
	for key, u := range t.byKey { // order does not matter
		until := c.shift(u.Until, c.precedesJump(u.Holder.Time().UnixNano()))
		if until != u.Until && t.runs.LiveRun(u.Holder) == nil {
			n := &Unique{Key: key, Holder: u.Holder, Until: until}
			t.byKey[key], t.dirty.Uniques[key] = n, n
			t.scheduleExpiry(n)
		}
	}
}

func (t *scheduleTable) correctLeap(c *clockJumpAdjuster) {
	for ref := range t.slots.All() {
		if t.slots.Flags(ref)&(schedtable.Elapsed|schedtable.Deleted) != schedtable.Elapsed {
			continue
		}
		// A tick that is already due is decided unchanged; later ones derive from it.
		if sc := t.at(ref); sc.Next > t.meta.Elapsed && c.armedBeforeLeap(sc) {
			n := *sc
			n.Next = c.shift(sc.Next, true)
			t.set(&n)
		}
	}
	for sc := range t.ScheduleTombstones() {
		n := *sc
		if n.Deleted = c.shiftPast(sc.Deleted); n.Deleted != sc.Deleted {
			t.set(&n)
		}
	}
}

func (t *historySegmentTable) correctLeap(c *clockJumpAdjuster) {
	for key, seg := range t.segments {
		if last := c.shiftPast(seg.Last); last != seg.Last {
			seg.Last = last
			t.dirtySegments[key] = struct{}{}
		}
	}
	t.sortByLastWrite()
}

// adjustRun returns a copy of r with its due time and deadlines postponed to make up
// for the clock jump, or nil if none of them changes.
func (c *clockJumpAdjuster) adjustRun(r *Run, now int64, runs *runTable) *Run {
	n := *r
	if r.State == Scheduled && r.Clock == Elapsed {
		// A retry due after the jump is not moved: its backoff may have been computed
		// from the new clock, and would then be correct already.
		n.Due = c.shift(r.Due, r.Attempt == 0 && r.Due > now && c.predatesLeap(r, r.Due, 0))
	}
	if m := r.More; m != nil {
		expires := c.shift(m.ExpireAt, c.predatesLeap(r, m.ExpireAt, r.Spec.ExpireAfter))
		ends := c.shift(m.EndBy, c.predatesLeap(r, m.EndBy, r.Spec.EndAfter))
		unique := c.shift(m.UniqueUntil, c.precedesJump(r.Created))
		if expires != m.ExpireAt || unique != m.UniqueUntil || ends != m.EndBy {
			n.More = r.cloneMore()
			n.More.ExpireAt, n.More.UniqueUntil, n.More.EndBy = expires, unique, ends
		}
		if first := c.shiftPast(m.FirstDue); m.FirstDue != 0 && first != m.FirstDue && !m.Missed {
			n.More = n.cloneMore()
			n.More.FirstDue = first
		}
		c.shiftDebounce(&n, now)
		c.shiftSteps(&n, runs)
	}

	if n.Due == r.Due && n.More == r.More {
		return nil
	}
	return &n
}

func (c *clockJumpAdjuster) shiftDebounce(n *Run, now int64) {
	if !n.Debouncing() {
		return
	}
	d := *n.More.Debounce
	d.Since, d.Due = c.shiftPast(d.Since), c.shift(d.Due, d.Due > now && c.predatesLeap(n, d.Due, 0))
	if d != *n.More.Debounce {
		n.More = n.cloneMore()
		n.More.Debounce = &d
	}
}

// shiftSteps corrects run n's workflow deadlines for the clock jump, in place.
func (c *clockJumpAdjuster) shiftSteps(n *Run, runs *runTable) {
	if st := n.Steps(); st != nil && st.StopBy != 0 {
		n.More = n.cloneMore()
		n.editSteps().StopBy = c.shift(st.StopBy, st.StopBy-int64(StopTimeout) < c.Over[0].To)
	}
	if p := n.FailurePause(); p != nil {
		shifted := *p
		shifted.Until = c.shift(p.Until, p.Until-n.Spec.PauseOnFailure < c.Over[0].To)
		n.More = n.cloneMore()
		n.editSteps().FailurePause = &shifted
	}

	if held := slices.Clone(n.Waits().Held); len(held) > 0 {
		for i, h := range held {
			if wait := runs.LiveRun(h.Step); wait != nil {
				held[i].ExpireAt = c.shift(h.ExpireAt, c.predatesLeap(wait, h.ExpireAt, wait.Spec.ExpireAfter))
			}
		}
		n.More = n.cloneMore()
		n.editSteps().editWaits().Held = held
	}
}

// predatesLeap reports whether run r's deadline t was certainly set before the clock
// jumped. offset is the timeout, in ns, from which t was computed.
func (c *clockJumpAdjuster) predatesLeap(r *Run, t, offset int64) bool {
	// A step, manual run or rescheduled run can get its deadline after its creation.
	// For those, compare the start of the timeout, t-offset, with the jump.
	switch m := r.More; {
	case r.Step != nil && r.Step.More != nil && (r.Step.More.ExpireAt == t || r.Step.More.EndBy == t && t != 0): // inherited from an older step
		return t-offset < c.Over[0].To
	case !c.precedesJump(r.Created) || m != nil && m.Revived > 0:
		return false
	case m != nil && !c.precedesJump(m.Rescheduled):
		return t-offset < c.Over[0].To
	case r.Step != nil:
		return t-offset-r.Step.Delay < c.Over[0].To
	case m != nil && m.Schedule != "" && m.Nominal == 0:
		return t-offset < c.Over[0].To
	}
	return true
}

func (c *clockJumpAdjuster) armedBeforeLeap(sc *Schedule) bool {
	since := func(to int64) bool { return to > c.Over[0].From }
	return c.precedesJump(sc.ChangedAt) &&
		!slices.ContainsFunc(sc.Decided, func(d Span) bool { return since(d.To) }) &&
		!slices.ContainsFunc(sc.Loose, func(t Tick) bool { return since(t.To) })
}
