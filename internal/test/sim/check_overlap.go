package sim

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// checkOverlap: under every policy but OverlapAllow a schedule has one live run, those
// that were taken up again included; ticks are skipped for the sake of a run that executes, one
// that waits starts with the tick; and no more starts wait than may.
func checkOverlap(s *Story) (b Breaches) {
	s.overlaps(&b)
	return b
}

// overlaps follows the schedules and their runs.
func (s *Story) overlaps(b *Breaches) *overlapModel {
	m := &overlapModel{
		schedules: make(map[string]*overlap), idle: make(map[store.RunID]bool), last: make(map[store.RunID]*store.Run),
		gone:      make(map[string]uint64),
		displaced: make(map[store.RunID]bool), out: b,
	}
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			m.event(a, &a.Events[j])
		}
	}
	return m
}

// overlap is a schedule in the naive model.
type overlap struct {
	gone     bool // it was deleted; its live runs go on, and belong to a new one with the same ID
	policy   store.Overlap
	queueMax int
	queued   int // starts that wait behind a live run
	live     map[store.RunID]bool
	ended    []store.RunID // canceled in entry
	entry    uint64
}

type overlapModel struct {
	schedules map[string]*overlap
	idle      map[store.RunID]bool // runs that have ended, or wait for their turn
	last      map[store.RunID]*store.Run
	gone      map[string]uint64 // the entry in which a schedule was deleted last
	out       *Breaches

	// displaced are the runs that were canceled because a later one has taken their place,
	// or because their schedule was deleted before their turn.
	displaced map[store.RunID]bool
}

func (m *overlapModel) event(a *Applied, e *store.Event) {
	switch e.Kind {
	case store.EventScheduleSet:
		o := m.schedules[e.Schedule.ID]
		if o == nil {
			o = &overlap{live: make(map[store.RunID]bool)}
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

// tick follows a tick that was to run.
func (m *overlapModel) tick(a *Applied, e *store.Event, o *overlap) {
	executes := false
	for id := range o.live {
		executes = executes || m.last[id].Phase(a.Batch.Wall, a.Elapsed) == store.Running
	}
	switch t := e.Tick; {
	case t.Outcome == store.TickSkipped:
		full := o.policy == store.OverlapQueue && o.queued >= o.queueMax
		if len(o.live) == 0 && o.queued == 0 || o.policy == store.OverlapQueue && !full {
			m.out.add("entry %d: schedule %q: tick %s is skipped, with %d live runs and %d that wait", a.Index, e.Schedule.ID, span(*t), len(o.live), o.queued)
		}
		if o.policy == store.OverlapSkip && len(o.live) > 0 && !executes {
			m.out.add("entry %d: schedule %q: tick %s is skipped for a run that does not execute", a.Index, e.Schedule.ID, span(*t))
		}
	case t.Outcome == store.TickMerged && !t.Run.IsZero():
		r := m.last[t.Run]
		if wait := time.Duration(r.Due - a.Elapsed - e.Schedule.Trigger.Jitter); wait > 0 && r.State == store.Scheduled && !r.Asked { // else a worker has it already
			m.out.add("entry %d: schedule %q: tick %s is merged into run %v, which goes on waiting for %v", a.Index, e.Schedule.ID, span(*t), t.Run, wait)
		}
	default: // met no run that was in its way
	}
}

// fires reports whether the tick was to run: what waits lapses when the schedule is
// changed or deleted.
func fires(a *Applied, e *store.Event) bool {
	return slices.ContainsFunc(a.Batch.Commands, func(c store.Command) bool {
		return c.Kind == store.KindTick && c.Tick.Schedule == e.Schedule.ID && c.Tick.Nominal == e.Tick.From
	})
}

// set follows the schedule's record.
func (o *overlap) set(a *Applied, sc *store.Schedule, b *Breaches) {
	if o.gone {
		o.gone, o.queued = false, 0
	}
	o.policy, o.queueMax = sc.Overlap, int(sc.QueueMax)
	queued := 0
	for _, w := range sc.Waiting {
		if w.Kind == store.WaitManual || w.Kind == store.WaitQueued {
			queued++
		}
	}
	if queued > o.queued && (o.policy != store.OverlapQueue || queued > o.queueMax) {
		b.add("entry %d: schedule %q: %d starts wait, %d may", a.Index, sc.ID, queued, o.queueMax)
	}
	o.queued = queued
}

// run follows a run of a schedule.
func (m *overlapModel) run(a *Applied, e *store.Event) {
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
	default: // begins and ends nothing
	}
}

// start follows a run that has its turn.
func (m *overlapModel) start(a *Applied, e *store.Event, o *overlap) {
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

// checkPauses: a schedule that is paused makes no run, except by hand.
func checkPauses(s *Story) (b Breaches) {
	paused := make(map[string]bool)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			switch e := &a.Events[j]; e.Kind {
			case store.EventScheduleSet:
				paused[e.Schedule.ID] = e.Schedule.Paused
			case store.EventScheduleGone:
				delete(paused, e.Schedule.ID)
			case store.EventEnqueued:
				if m := e.Run.More; m != nil && m.Nominal != 0 && paused[m.Schedule] {
					b.add("entry %d makes run %v of schedule %q, which is paused", a.Index, e.Run.ID, m.Schedule)
				}
			default: // makes no run
			}
		}
	}
	return b
}

// checkCalendars: a tick that comes after a calendar was set is not in it. One that is
// decided already, be it ahead of its time, came before.
func checkCalendars(s *Story) (b Breaches) {
	type stretch struct {
		spans []store.Exclusion
		since int64 // ns wall
	}

	calendars := make(map[string]stretch)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			e := &a.Events[j]
			if e.Kind == store.EventCalendarSet {
				calendars[e.Calendar.Name] = stretch{e.Calendar.Except, a.Batch.Wall}
			}
			if e.Kind != store.EventTick || e.Tick.Outcome != store.TickRan {
				continue
			}
			for _, x := range e.Schedule.Trigger.Except {
				c := calendars[x.Calendar]
				after := e.Tick.From > c.since+int64(2*releaseAhead)
				if after && slices.ContainsFunc(c.spans, func(x store.Exclusion) bool { return excludes(x, e.Tick.From) }) {
					b.add("entry %d: schedule %q: tick %s has run, and calendar %q excludes it", a.Index, e.Schedule.ID, at(e.Tick.From), x.Calendar)
				}
			}
		}
	}
	return b
}

// excludes reports whether one of the spans has the time.
func excludes(x store.Exclusion, t int64) bool {
	return slices.ContainsFunc(x.Spans, func(s store.Span) bool { return s.From <= t && t < s.To })
}
