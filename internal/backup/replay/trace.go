package replay

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Trace holds the commands and run outcomes recorded in part of the Raft log.
type Trace struct {
	Recorded *RunOutcomeCollector

	start          elapsedToWallConverter
	end            int64                              // ns elapsed
	gaps           []store.Span                       // leaderless periods, ns elapsed
	inputs         []recordedInputEvent               // in time order
	attempts       map[store.RunID][]*recordedAttempt // of each run, in order
	medianDuration map[string]int64                   // of successful attempts by task, ns
	tickRuns       map[scheduleTickKey]store.RunID
}

// A recordedInputEvent is a recorded API call, worker disconnection or reconnection.
type recordedInputEvent struct {
	at          int64         // ns elapsed
	command     store.Command // zero for a worker event
	session     uint64        // the worker's session, or the one that the command opened
	reconnected bool
}

// A recordedAttempt holds the actions that a worker took during one attempt.
type recordedAttempt struct {
	start   int64 // ns elapsed
	session uint64
	actions []recordedCommandFromWorker
}

type recordedCommandFromWorker struct {
	after   int64 // ns since the attempt started
	command store.Command
}

// NewTrace applies the log entries to state and returns their commands and run outcomes
// as a [Trace] that ends at time "to". lostAfter is the worker timeout for sessions
// that set none; it is used to estimate when a lost worker disconnected. check is
// called after each entry, and aborts by returning an error.
func NewTrace(state *store.State, entries iter.Seq2[store.Entry, error], to time.Time, lostAfter time.Duration, check func(*store.State) error) (*Trace, error) {
	m := state.Meta()
	s := &Trace{
		Recorded: newOutcomeCollector(), start: elapsedToWallConverter{m.Wall, m.Elapsed}, attempts: make(map[store.RunID][]*recordedAttempt), medianDuration: make(map[string]int64),
		tickRuns: make(map[scheduleTickKey]store.RunID),
	}
	s.end = m.Elapsed + to.UnixNano() - m.Wall

	durations := make(map[string][]int64)
	leases := make(map[uint64]*recordedAttempt)
	for r := range state.LiveRuns() {
		if r.State == store.Running {
			leases[r.Fence] = s.addAttempt(r, m.Elapsed)
		}
	}

	disconnects := &workerDisconnectDetector{trace: s, lostAfter: int64(lostAfter), lost: make(map[uint64]bool)}
	seen := make(map[[2]uint64]bool) // calls by session and number
	previous := m
	for e, err := range entries {
		if err != nil {
			return nil, err
		}
		if len(e.Data) == 0 {
			state.Advance(e.Index, e.Term)
			continue
		}
		b, err := store.DecodeBatch(bytes.Clone(e.Data)) // the commands outlive the entry
		if err != nil {
			return nil, err
		}

		disconnects.beforeApply(state, b, leases)
		results, events := state.Apply(e.Index, e.Term, b)
		now := state.Meta()
		if now.Term != previous.Term {
			s.gaps = append(s.gaps, store.Span{From: previous.Elapsed, To: now.Elapsed})
		}
		previous = now

		// Deduplicate retried calls.
		for i := range b.Commands {
			c := &b.Commands[i]
			id := [2]uint64{c.Session, c.Seq}
			if c.Seq != 0 && seen[id] {
				continue
			}
			seen[id] = true
			if isExternal(c) {
				s.inputs = append(s.inputs, recordedInputEvent{at: now.Elapsed, command: *c, session: results[i].N})
			} else {
				recordAction(leases, c, &now)
			}
		}

		disconnects.afterApply(events, now.Elapsed)
		s.observe(leases, durations, events, &now)
		s.Recorded.Observe(state, events)
		if err := check(state); err != nil {
			return nil, err
		}
	}

	slices.SortStableFunc(s.inputs, func(a, b recordedInputEvent) int { return cmp.Compare(a.at, b.at) }) // disconnections are detected late
	for task, all := range durations {
		slices.Sort(all)
		s.medianDuration[task] = all[len(all)/2]
	}
	return s, nil
}

func (t *Trace) addAttempt(r *store.Run, at int64) *recordedAttempt {
	attempt := &recordedAttempt{start: at, session: r.Session}
	t.attempts[r.ID] = append(t.attempts[r.ID], attempt)
	return attempt
}

func (t *Trace) observe(leases map[uint64]*recordedAttempt, durations map[string][]int64, events []store.Event, now *store.Meta) {
	for i := range events {
		e := &events[i]
		switch e.Kind {
		case store.EventEnqueued:
			if m := e.Run.More; m != nil && m.Schedule != "" && m.Nominal != 0 {
				t.tickRuns[scheduleTickKey{m.Schedule, m.Nominal}] = e.Run.ID
			}
		case store.EventLeased:
			leases[e.Run.Fence] = t.addAttempt(e.Run, attemptStart(now, e.Run))
		case store.EventRescheduled, store.EventFinished:
			attempt := leases[e.Fence]
			if attempt == nil {
				continue
			}
			delete(leases, e.Fence)
			switch e.Outcome {
			case store.OutcomeSucceeded:
				durations[e.Run.Spec.Task] = append(durations[e.Run.Spec.Task], now.Elapsed-attempt.start)
			case store.OutcomeReleased: // never started
				attempts := t.attempts[e.Run.ID]
				t.attempts[e.Run.ID] = attempts[:len(attempts)-1]
			default:
			}
		default:
		}
	}
}

// isExternal reports whether c is an API call, rather than a leader's decision or a
// command sent by a running attempt.
func isExternal(c *store.Command) bool {
	switch c.Kind {
	case store.KindEnqueue, store.KindCancel, store.KindRetryNow, store.KindResolve, store.KindPauseRun, store.KindResumeRun, store.KindReschedule, store.KindSignal,
		store.KindPutSchedule, store.KindPauseSchedule, store.KindDeleteSchedule, store.KindUndoSchedule, store.KindRunNow, store.KindBackfill, store.KindCanary,
		store.KindPutCalendar, store.KindOpenSession, store.KindSetDefaults, store.KindStopSession, store.KindAcceptRuns, store.KindRemoveSite, store.KindChangeRun:
		return true
	case store.KindSettleVarying:
		return len(c.Varying.Ended) > 0
	case store.KindPutQueue:
		return c.QueuePart != store.QueueShut && c.QueuePart != store.QueueKeyShut // the leader trips circuit breakers
	default:
		return false
	}
}

// recordAction appends the worker command c to the recording of the attempt that it
// concerns. It skips checkpoints, because recordings omit checkpoint data.
func recordAction(leases map[uint64]*recordedAttempt, c *store.Command, now *store.Meta) {
	add := func(fence uint64, c store.Command) {
		if attempt := leases[fence]; attempt != nil {
			attempt.actions = append(attempt.actions, recordedCommandFromWorker{max(now.Elapsed-attempt.start, 0), c})
		}
	}
	switch c.Kind {
	case store.KindComplete:
		for _, rep := range c.Complete.Reports {
			if attempt := leases[rep.Fence]; attempt != nil && rep.Started != 0 {
				attempt.delayStart(rep.Started + now.Elapsed - now.Wall - attempt.start)
			}
			add(rep.Fence, store.Command{Kind: c.Kind, Complete: &store.Complete{Reports: []store.Report{rep}}})
		}
	case store.KindEndLease:
		add(c.EndLease.Fence, *c)
	case store.KindAddSteps:
		add(c.Steps.Fence, *c)
	case store.KindYield:
		add(c.Yield.Fence, *c)
	default: // the dispatcher decides it again
	}
}

// delayStart moves the attempt's start later by the time that it waited for a worker slot.
func (a *recordedAttempt) delayStart(ns int64) {
	if ns <= 0 {
		return
	}
	a.start += ns
	for i := range a.actions {
		a.actions[i].after = max(a.actions[i].after-ns, 0)
	}
}
