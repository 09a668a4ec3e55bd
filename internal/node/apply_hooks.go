package node

import (
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// lead follows this node's leadership, under the state's lock.
func (n *Node) lead(st *store.State, leading bool) {
	n.dispatch.Lead(st, leading)
	term := uint64(0)
	if leading {
		term = n.Replica.raft.Term()
	}
	n.contact.lead(term)
}

// applied follows an applied entry, under the state's lock.
func (n *Node) applied(st *store.State, _ uint64, b *store.Batch, results []store.Result, events []store.Event) {
	n.dispatch.Applied(st, b, results, events)
	n.waiters.tell(events)
	n.places.tell(events)

	// The leader alone counts an event, and tells the application of it: so both happen once in the cluster.
	if !n.Replica.raft.Leading() {
		return
	}
	n.events.record(st, events)
}

// An eventRecorder turns state machine events into metrics, alerts and warnings.
type eventRecorder struct {
	tel    *telemetry.Telemetry
	alerts *alerts
	log    *slog.Logger
}

func (rec *eventRecorder) record(st *store.State, events []store.Event) {
	for i := range events {
		switch e := &events[i]; e.Kind {
		case store.EventEnqueued:
			rec.tel.Enqueued(e.Run.Spec.Task, 1)
		case store.EventLeased:
			rec.leased(st, e.Run)
		case store.EventTick:
			rec.ticked(e)
		case store.EventRescheduled, store.EventFinished:
			rec.ended(st, e)
		default: // is not counted
		}
	}
}

func (rec *eventRecorder) leased(st *store.State, r *store.Run) {
	now := st.Meta()
	at := now.Elapsed
	if r.Clock == store.Wall {
		at = now.Wall
	}
	rec.tel.Leased(r.Spec.Task, time.Duration(at-r.Due))
}

func (rec *eventRecorder) ticked(e *store.Event) {
	rec.tel.Tick(e.Tick.Outcome)
	rec.alerts.tickMissed(e.Schedule, e.Tick)
	if e.Tick.Outcome == store.TickSkipped && e.Schedule.Skips == store.ManySkips {
		rec.log.Warn("schedule has skipped 3 ticks in a row, for a run that has not ended: set scheduler.Timeout if it should have",
			keySchedule, e.Schedule.ID, keyRun, e.Tick.Run, keySince, e.Tick.Run.Time())
	}
}

// ended follows the end of an attempt, or of a run that has no lease.
func (rec *eventRecorder) ended(st *store.State, e *store.Event) {
	now := st.Meta()
	if e.Outcome != store.OutcomeSucceeded {
		rec.tel.Failed(e.Run, e.Outcome, time.Duration(max(e.Run.Due-now.Elapsed, 0)))
	}
	rec.alerts.runEnded(e.Run, now.Wall, now.Elapsed)

	switch {
	case e.Fence != 0:
		took := time.Duration(0)
		if e.Run.Started != 0 { // by the attempt's own report
			took = time.Duration(max(now.Wall-e.Run.Started, 0))
		}
		rec.tel.LeaseEnded(e.Outcome)
		rec.tel.Finished(e.Run.Spec.Task, e.Outcome, e.Run.State, took)
	case e.Kind == store.EventFinished:
		rec.tel.Finished(e.Run.Spec.Task, 0, e.Run.State, 0)
	}
}
