package sim

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// checkOverlap verifies the overlap policies of schedules:
//
//   - A schedule has at most one unfinished run, except under OverlapAllow.
//   - The number of queued ticks is bounded.
//   - A tick is skipped only while an earlier run is executing.
//   - If a tick reuses a pending run instead of creating one, that run is due at once.
func checkOverlap(s *Trace) (b Violations) {
	s.overlaps(&b)
	return b
}

// overlaps replays the log, adds overlap policy violations to b and returns each
// schedule's final overlap state.
func (s *Trace) overlaps(b *Violations) *overlapPolicyModel {
	m := &overlapPolicyModel{
		schedules: make(map[string]*scheduleModel), idle: make(map[store.RunID]bool), last: make(map[store.RunID]*store.Run),
		gone:      make(map[string]uint64),
		displaced: make(map[store.RunID]bool), out: b,
	}
	for a, e := range s.events() {
		m.event(a, e)
	}
	return m
}

type scheduleModel struct {
	gone     bool // deleted; its live runs carry over if it is recreated
	policy   store.Overlap
	queueMax int
	queued   int // starts waiting behind a live run
	live     map[store.RunID]bool
	ended    []store.RunID // canceled in entry
	entry    uint64
}

type overlapPolicyModel struct {
	schedules map[string]*scheduleModel
	idle      map[store.RunID]bool // finished or queued runs
	last      map[store.RunID]*store.Run
	gone      map[string]uint64 // index of each schedule's last deletion
	out       *Violations

	// displaced holds runs canceled by a replacement, or by deleting their schedule
	// while they were queued.
	displaced map[store.RunID]bool
}

func (m *overlapPolicyModel) event(a *AppliedEntry, e *store.Event) {
	switch e.Kind {
	case store.EventScheduleSet:
		o := m.schedules[e.Schedule.ID]
		if o == nil {
			o = &scheduleModel{live: make(map[store.RunID]bool)}
			m.schedules[e.Schedule.ID] = o
		}
		o.set(a, e.Schedule, m.out)
	case store.EventScheduleGone:
		m.schedules[e.Schedule.ID].gone = true
		m.gone[e.Schedule.ID] = a.Index
	case store.EventTick:
		if o := m.schedules[e.Schedule.ID]; o != nil && !o.gone && fires(a, e) {
			m.tick(a, e, o)
		}
	default:
		if e.Run != nil && e.Run.More != nil && e.Run.More.Schedule != "" {
			m.last[e.Run.ID] = e.Run
			m.run(a, e)
		}
	}
}

// tick verifies that the overlap policy justifies skipping or merging a due tick.
func (m *overlapPolicyModel) tick(a *AppliedEntry, e *store.Event, o *scheduleModel) {
	executes := false
	for id := range o.live {
		executes = executes || m.last[id].Phase(a.Batch.Wall, a.Elapsed) == store.Running
	}
	switch t := e.Tick; {
	case t.Outcome == store.TickSkipped:
		full := o.policy == store.OverlapQueue && o.queued >= o.queueMax
		if len(o.live) == 0 && o.queued == 0 || o.policy == store.OverlapQueue && !full {
			m.out.add("entry %d: schedule %q: tick %s is skipped, with %d live runs and %d queued", a.Index, e.Schedule.ID, formatSpan(*t), len(o.live), o.queued)
		}
		if o.policy == store.OverlapSkip && len(o.live) > 0 && !executes {
			m.out.add("entry %d: schedule %q: tick %s was skipped as overlapping, but no earlier run is executing", a.Index, e.Schedule.ID, formatSpan(*t))
		}
	case t.Outcome == store.TickMerged && !t.Run.IsZero():
		r := m.last[t.Run]
		if wait := time.Duration(r.Due - a.Elapsed - e.Schedule.Trigger.Jitter); wait > 0 && r.State == store.Scheduled && !r.Asked { // otherwise already leased
			m.out.add("entry %d: schedule %q: tick %s is merged into run %v, which is still delayed by %v", a.Index, e.Schedule.ID, formatSpan(*t), t.Run, wait)
		}
	default:
	}
}

// fires reports whether the tick in event e is firing in the given log entry. A tick
// event can also mean that a postponed tick was dropped because its schedule changed.
func fires(a *AppliedEntry, e *store.Event) bool {
	return slices.ContainsFunc(a.Batch.Commands, func(c store.Command) bool {
		return c.Kind == store.KindTick && c.Tick.Schedule == e.Schedule.ID && c.Tick.Nominal == e.Tick.From
	})
}

func (o *scheduleModel) set(a *AppliedEntry, sc *store.Schedule, b *Violations) {
	if o.gone {
		o.gone, o.queued = false, 0
	}
	o.policy, o.queueMax = sc.Overlap, int(sc.QueueMax)
	queued := 0
	for _, w := range sc.Waiting {
		if w.Kind == store.WaitManual || w.Kind == store.WaitQueued {
			queued++
		}
		queued += int(w.Queued)
	}
	if queued > o.queued && (o.policy != store.OverlapQueue || queued > o.queueMax) {
		b.add("entry %d: schedule %q: %d starts queued, limit %d", a.Index, sc.ID, queued, o.queueMax)
	}
	o.queued = queued
}

// run updates the model for an event of a run that a schedule created.
func (m *overlapPolicyModel) run(a *AppliedEntry, e *store.Event) {
	id := e.Run.More.Schedule
	o := m.schedules[id]
	switch e.Kind {
	case store.EventFinished:
		if m.idle[e.Run.ID] && m.gone[id] == a.Index {
			m.displaced[e.Run.ID] = true
		}
		m.idle[e.Run.ID] = true
		if o == nil {
			return
		}

		delete(o.live, e.Run.ID)
		if o.entry != a.Index {
			o.entry, o.ended = a.Index, nil
		}
		if e.Run.State == store.Canceled {
			o.ended = append(o.ended, e.Run.ID)
		}
	case store.EventEnqueued, store.EventRescheduled:
		starts := e.Kind == store.EventEnqueued || m.idle[e.Run.ID]
		m.idle[e.Run.ID] = e.Run.Due == store.Never
		if o != nil && starts && !m.idle[e.Run.ID] {
			m.start(a, e, o)
		}
	default:
	}
}

// start marks a run as live and reports any overlap that its schedule forbids.
func (m *overlapPolicyModel) start(a *AppliedEntry, e *store.Event, o *scheduleModel) {
	for other := range o.live {
		if o.policy != store.OverlapAllow && !o.gone {
			m.out.add("entry %d starts run %v of schedule %q, while run %v is live", a.Index, e.Run.ID, e.Run.More.Schedule, other)
		}
	}
	o.live[e.Run.ID] = true
	if o.policy == store.OverlapReplace && o.entry == a.Index {
		for _, run := range o.ended {
			m.displaced[run] = true
		}
	}
}

// checkPauses verifies that a paused schedule starts only manual runs.
func checkPauses(s *Trace) (b Violations) {
	paused := make(map[string]bool)
	for a, e := range s.events() {
		switch e.Kind {
		case store.EventScheduleSet:
			paused[e.Schedule.ID] = e.Schedule.Paused
		case store.EventScheduleGone:
			delete(paused, e.Schedule.ID)
		case store.EventEnqueued:
			if m := e.Run.More; m != nil && m.Nominal != 0 && paused[m.Schedule] {
				b.add("entry %d enqueues run %v of schedule %q, which is paused", a.Index, e.Run.ID, m.Schedule)
			}
		default:
		}
	}
	return b
}

// checkCalendars verifies that ticks excluded by a calendar do not run. Ticks due just
// after the calendar was set are exempt, because the leader decides ticks in advance.
func checkCalendars(s *Trace) (b Violations) {
	type calendarExclusionVersion struct {
		spans []store.Exclusion
		since int64 // ns wall
	}

	calendars := make(map[string]calendarExclusionVersion)
	for a, e := range s.events() {
		if e.Kind == store.EventCalendarSet {
			calendars[e.Calendar.Name] = calendarExclusionVersion{e.Calendar.Except, a.Batch.Wall}
		}
		if e.Kind != store.EventTick || e.Tick.Outcome != store.TickRan {
			continue
		}
		for _, x := range e.Schedule.Trigger.Except {
			c := calendars[x.Calendar]
			after := e.Tick.From > c.since+int64(2*releaseAhead)
			if after && slices.ContainsFunc(c.spans, func(x store.Exclusion) bool { return excludes(x, e.Tick.From) }) {
				b.add("entry %d: schedule %q: tick %s ran although calendar %q excludes it", a.Index, e.Schedule.ID, formatTime(e.Tick.From), x.Calendar)
			}
		}
	}
	return b
}

func excludes(x store.Exclusion, t int64) bool {
	return slices.ContainsFunc(x.Spans, func(s store.Span) bool { return s.From <= t && t < s.To })
}
