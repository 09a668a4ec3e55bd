package node

import (
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// onLeadership is called under the state lock when this node gains or loses leadership.
func (n *Node) onLeadership(st *store.State, leading bool) {
	n.dispatch.Lead(st, leading)
	term := uint64(0)
	if leading {
		term = n.Replica.Raft().Term()
	}
	n.connector.setLeaderTerm(term)
}

// onApply is called under the state lock after each log entry is applied.
func (n *Node) onApply(st *store.State, _ uint64, b *store.Batch, results []store.Result, events []store.Event) {
	n.dispatch.Applied(st, b, results, events)
	n.waiters.notify(events)
	n.Workflows.Applied(b, results, events)
	n.permits.notify(events)
	n.Storage.Applied(events)
	n.countScheduleEdits(events)
	n.usage.Applied(st, b, results, events)
	chansync.Notify(n.trouble.applied)
	n.Objectives.noteApplied(st)
	timeskip.Of(n.cfg.Clock).NoteChange()

	// Only the leader records events, so that each is counted and alerted once per cluster.
	if !n.Replica.Raft().Leading() {
		return
	}
	n.events.record(st, events)
}

func (n *Node) countScheduleEdits(events []store.Event) {
	for i := range events {
		if kind := events[i].Kind; kind == store.EventScheduleSet || kind == store.EventScheduleGone {
			n.scheduleEdits.Add(1)
			return
		}
	}
}

// ScheduleEdits returns a number that grows whenever a schedule may have been set or deleted.
func (n *Node) ScheduleEdits() uint64 { return n.scheduleEdits.Load() }

// An eventTelemetryReporter turns state machine events into metrics, alerts and warnings.
type eventTelemetryReporter struct {
	tel    *telemetry.Telemetry
	alerts *alertQueue
	log    *slog.Logger
}

func (rec *eventTelemetryReporter) record(st *store.State, events []store.Event) {
	for i := range events {
		e := &events[i]
		if e.Run != nil && e.Run.Step != nil && e.Run.Step.Inherited() != nil {
			continue // the step is not executed, and its outcome was already reported
		}
		switch e.Kind {
		case store.EventEnqueued:
			rec.tel.Enqueued(e.Run.Spec.Task, 1)
		case store.EventLeased:
			rec.recordLease(st, e.Run)
		case store.EventRunPaused:
			if r := e.Run; r.FailurePause() != nil && !r.Steps().Paused {
				rec.log.Warn("workflow failed and is paused before its cleanup", keyRun, r.ID, keyError, displayError(r))
			}
		case store.EventTick:
			rec.recordTick(e)
		case store.EventRescheduled, store.EventFinished:
			rec.recordEnd(st, e)
		default:
		}
	}
}

func (rec *eventTelemetryReporter) recordLease(st *store.State, r *store.Run) {
	now := st.Meta()
	at := now.Elapsed
	if r.Clock == store.Wall {
		at = now.Wall
	}
	rec.tel.Leased(r.Spec.Task, time.Duration(at-r.Due))
}

func (rec *eventTelemetryReporter) recordTick(e *store.Event) {
	rec.tel.Tick(e.Tick.Outcome)
	rec.alerts.addForTick(e.Schedule, e.Tick)
	if e.Tick.Outcome == store.TickSkipped && e.Schedule.Skips == store.ManySkips {
		rec.log.Warn("schedule skipped 3 ticks in a row because a run is unfinished; check that it has a timeout, and that its handler returns when its context is done",
			keySchedule, e.Schedule.ID, keyRun, e.Tick.Run, keySince, e.Tick.Run.Time())
	}
}

// attemptEnd returns when the attempt that e ends finished, in ns wall. That is before
// now if its report was delayed.
func attemptEnd(e *store.Event, now int64) int64 {
	if m := e.Run.More; m != nil && len(m.Attempts) > 0 && m.Attempts[len(m.Attempts)-1].Fence == e.Fence {
		return m.Attempts[len(m.Attempts)-1].Finished
	}
	if e.Run.State.Final() {
		return e.Run.Finished
	}
	return now
}

// recordEnd emits the metrics and alerts for a finished attempt, or for a run that
// finished while pending.
func (rec *eventTelemetryReporter) recordEnd(st *store.State, e *store.Event) {
	now := st.Meta()
	if e.Outcome != store.OutcomeSucceeded {
		var parent *store.Run
		if step := e.Run.Step; step != nil {
			parent = st.LiveRun(step.Parent)
		}
		rec.tel.Failed(e.Run, parent, e.Outcome, time.Duration(max(e.Run.Due-now.Elapsed, 0)))
	}
	rec.alerts.addForRun(e.Run, now.Wall, now.Elapsed)

	switch {
	case e.Fence != 0:
		duration := time.Duration(0)
		if e.Run.Started != 0 { // as reported by the worker
			duration = time.Duration(max(attemptEnd(e, now.Wall)-e.Run.Started, 0))
		}
		rec.tel.LeaseEnded(e.Outcome)
		rec.tel.Finished(e.Run.Spec.Task, e.Outcome, e.Run.State, duration)
	case e.Kind == store.EventFinished:
		rec.tel.Finished(e.Run.Spec.Task, 0, e.Run.State, 0)
	}
}
