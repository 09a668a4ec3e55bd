package sim

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

type heldLease struct {
	session, fence uint64
}

// checkLeases verifies that a run has at most one lease at a time and finishes once,
// that fencing tokens increase, and that no lease ends without a command that ends it.
func checkLeases(s *Trace) (b Violations) {
	m := leaseModel{leases: make(map[store.RunID]heldLease), states: make(map[store.RunID]store.RunState), out: &b}
	for a, e := range s.events() {
		if e.Run != nil {
			m.event(a, e)
		}
	}
	return b
}

type leaseModel struct {
	leases map[store.RunID]heldLease
	states map[store.RunID]store.RunState // Scheduled, Running or final
	fence  uint64
	out    *Violations
}

func (m *leaseModel) event(a *AppliedEntry, e *store.Event) {
	id := e.Run.ID
	state, known := m.states[id]
	switch e.Kind {
	case store.EventEnqueued:
		if known {
			m.out.add("entry %d enqueues run %v, which is %v", a.Index, id, state)
		}
		m.states[id] = store.Scheduled
	case store.EventLeased:
		m.lease(a, e, state)
	case store.EventRescheduled, store.EventFinished:
		m.end(a, e, state)
	case store.EventCheckpointed:
		if state != store.Running {
			m.out.add("entry %d checkpoints run %v, which is %v", a.Index, id, state)
		}
	default:
	}
}

func (m *leaseModel) lease(a *AppliedEntry, e *store.Event, state store.RunState) {
	id := e.Run.ID
	if state != store.Scheduled {
		m.out.add("entry %d leases run %v, which is %v under fence %d", a.Index, id, state, m.leases[id].fence)
	}
	if e.Fence <= m.fence {
		m.out.add("entry %d issues fence %d to run %v after fence %d", a.Index, e.Fence, id, m.fence)
	}
	m.fence = max(m.fence, e.Fence)
	m.states[id] = store.Running
	m.leases[id] = heldLease{e.Session, e.Fence}
}

// end checks and applies e, an event that reschedules or finishes a run. The event
// must end the run's current lease, if any. state is the run's state before e.
func (m *leaseModel) end(a *AppliedEntry, e *store.Event, state store.RunState) {
	id := e.Run.ID
	has, leased := m.leases[id]
	switch {
	case e.Fence == 0 && leased:
		m.out.add("entry %d moves run %v to %v without ending lease %d", a.Index, id, e.Run.State, has.fence)
	case e.Fence != 0 && (!leased || has != heldLease{e.Session, e.Fence}):
		m.out.add("entry %d ends lease %d of run %v, but its current lease is %+v", a.Index, e.Fence, id, has)
	case !m.caused(a, e):
		m.out.add("entry %d moves run %v to %v (%v, fence %d) without a matching command", a.Index, id, e.Run.State, e.Outcome, e.Fence)
	}
	if state.Final() {
		if e.Kind == store.EventFinished {
			m.out.add("entry %d finishes run %v as %v, but it already finished as %v", a.Index, id, e.Run.State, state)
		} else if state == store.Succeeded {
			m.out.add("entry %d retries run %v, which had succeeded", a.Index, id)
		}
	}
	delete(m.leases, id)
	m.states[id] = e.Run.State
}

// caused reports whether a command in the given log entry could explain event e.
// Workflows and runs that use [scheduler.Debounce] can change state with no command.
// caused returns true for such changes, because other checkers verify them.
func (m *leaseModel) caused(a *AppliedEntry, e *store.Event) bool {
	id := e.Run.ID
	canceled := e.Run.State == store.Canceled || e.Outcome == store.OutcomeCanceled // a run with steps finishes later
	if e.Run.Step != nil && (e.Fence == 0 || canceled) || (e.Run.Steps() != nil || e.Run.DebounceState() != nil) && e.Fence == 0 {
		return true
	}
	for i := range a.Batch.Commands {
		switch c := &a.Batch.Commands[i]; c.Kind {
		case store.KindComplete:
			if e.Fence == 0 || c.Complete.Session != e.Session {
				continue
			}
			for j := range c.Complete.Reports {
				if r := &c.Complete.Reports[j]; r.Run == id && r.Fence == e.Fence && (r.Outcome == e.Outcome || !r.Follow.IsZero() && e.Outcome == store.OutcomeWaits) {
					return true
				}
			}
		case store.KindEndLease:
			if e.Fence != 0 && c.EndLease.Run == id && c.EndLease.Fence == e.Fence {
				return true
			}
		case store.KindCancel:
			if c.Run.ID == id && canceled {
				return true
			}
		case store.KindRetryNow:
			if c.Run.ID == id && e.Fence == 0 && e.Kind == store.EventRescheduled {
				return true
			}
		case store.KindReschedule:
			if c.Reschedule.ID == id && e.Fence == 0 && e.Kind == store.EventRescheduled {
				return true
			}
		case store.KindTick:
			if replaces(e, c.Tick.Schedule) || retriedByTick(e, c.Tick) {
				return true
			}
		case store.KindRunNow:
			if replaces(e, c.RunNow.Schedule) {
				return true
			}
		case store.KindStart:
			if e.Fence == 0 && e.Kind == store.EventRescheduled && c.Start.Wait.Run == id {
				return true
			}
		case store.KindDeleteSchedule:
			if e.Fence == 0 && replaces(e, c.Delete.ID) {
				return true
			}
		case store.KindPutSchedule:
			if e.Fence == 0 && e.Kind == store.EventRescheduled && c.Schedule.Declared != 0 && e.Run.More != nil && e.Run.More.Schedule == c.Schedule.Schedule.ID {
				return true
			}
		case store.KindExpire:
			if slices.Contains(c.Expire.Runs, id) && (e.Run.State == store.Expired || e.Outcome == store.OutcomeTimedOut) {
				return true
			}
		default:
		}
	}
	return false
}

func replaces(e *store.Event, schedule string) bool {
	return e.Run.State == store.Canceled && e.Run.More != nil && e.Run.More.Schedule == schedule
}

// retriedByTick reports whether e shows that tick t cut short a run's retry backoff.
func retriedByTick(e *store.Event, t *store.TickCommand) bool {
	return e.Kind == store.EventRescheduled && e.Fence == 0 && t.Nominal != 0 && e.Run.More != nil && e.Run.More.Schedule == t.Schedule
}

// checkUniques verifies that no run takes a unique key while the key's previous run
// is unfinished or still within its UniqueFor period.
func checkUniques(s *Trace) (b Violations) {
	type uniqueKeyHolder struct {
		by    store.RunID
		until int64
	}

	holds := make(map[string]uniqueKeyHolder)
	live := make(map[store.RunID]bool)
	for a, e := range s.events() {
		if e.Run == nil {
			continue
		}
		id := e.Run.ID
		begins := e.Kind == store.EventEnqueued || e.Kind == store.EventRescheduled && !live[id]
		if begins && e.Run.More != nil && e.Run.More.Unique != "" {
			key := e.Run.Spec.Task + " " + e.Run.More.Unique
			h, held := holds[key]
			if held && h.by != id && (live[h.by] || h.until > a.Elapsed) {
				b.add("entry %d enqueues run %v with key %q, which run %v holds", a.Index, id, key, h.by)
			}
			holds[key] = uniqueKeyHolder{id, e.Run.More.UniqueUntil}
		}
		live[id] = e.Kind != store.EventFinished
	}
	return b
}
