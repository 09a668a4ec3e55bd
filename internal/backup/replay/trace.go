package replay

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Story is what a log tells of some time.
type Story struct {
	Then *Fates // what became of all

	begun times
	end   int64                  // ns elapsed
	gaps  []store.Span           // in which nobody led: ns elapsed
	calls []call                 // in the order of time
	tries map[store.RunID][]*try // of each run, in order
	usual map[string]int64       // ns that an attempt takes which succeeds, by task: the median
	named map[tick]store.RunID   // the runs that ticks have made
}

// A call is something that came from outside at a time: a command, or a worker that was lost or came back.
type call struct {
	at      int64         // ns elapsed
	command store.Command // of no kind: a worker was lost, or came back
	session uint64        // that it has opened; of the worker
	back    bool          // it came back
}

// A try is what came from the worker during an attempt.
type try struct {
	begun   int64 // ns elapsed
	session uint64
	acts    []act
}

// An act is a command of a worker or of a handler.
type act struct {
	after   int64 // ns since the attempt has begun
	command store.Command
}

// Tell makes a story of the entries after a state, which it changes, up to a time. A worker out of contact has kept its leases for patience,
// unless its session says otherwise. check is called after each entry; its error ends all.
func Tell(state *store.State, entries iter.Seq2[store.Entry, error], to time.Time, patience time.Duration, check func(*store.State) error) (*Story, error) {
	m := state.Meta()
	s := &Story{
		Then: newFates(), begun: times{m.Wall, m.Elapsed}, tries: make(map[store.RunID][]*try), usual: make(map[string]int64),
		named: make(map[tick]store.RunID),
	}
	s.end = m.Elapsed + to.UnixNano() - m.Wall

	took := make(map[string][]int64)
	leases := make(map[uint64]*try)
	for r := range state.LiveRuns() {
		if r.State == store.Running {
			leases[r.Fence] = s.begin(r, m.Elapsed)
		}
	}

	contact := &contacts{story: s, patience: int64(patience), lost: make(map[uint64]bool)}
	done := make(map[[2]uint64]bool) // calls by session and number
	before := m
	for e, err := range entries {
		if err != nil {
			return nil, err
		}
		if len(e.Data) == 0 {
			state.Advance(e.Index, e.Term)
			continue
		}
		b, err := store.DecodeBatch(bytes.Clone(e.Data)) // the calls are kept
		if err != nil {
			return nil, err
		}

		contact.before(state, b, leases)
		results, events := state.Apply(e.Index, e.Term, b)
		now := state.Meta()
		if now.Term != before.Term {
			s.gaps = append(s.gaps, store.Span{From: before.Elapsed, To: now.Elapsed})
		}
		before = now

		// A call that was repeated is in the log twice, and was one.
		for i := range b.Commands {
			c := &b.Commands[i]
			id := [2]uint64{c.Session, c.Seq}
			if c.Seq != 0 && done[id] {
				continue
			}
			done[id] = true
			if fromOutside(c) {
				s.calls = append(s.calls, call{at: now.Elapsed, command: *c, session: results[i].N})
			} else {
				note(leases, c, &now)
			}
		}

		contact.after(events, now.Elapsed)
		s.follow(leases, took, events, &now)
		s.Then.See(state, events)
		if err := check(state); err != nil {
			return nil, err
		}
	}

	slices.SortStableFunc(s.calls, func(a, b call) int { return cmp.Compare(a.at, b.at) }) // that a worker was lost is known later
	for task, all := range took {
		slices.Sort(all)
		s.usual[task] = all[len(all)/2]
	}
	return s, nil
}

// begin notes that an attempt of a run begins at a time.
func (s *Story) begin(r *store.Run, at int64) *try {
	t := &try{begun: at, session: r.Session}
	s.tries[r.ID] = append(s.tries[r.ID], t)
	return t
}

// follow takes in what an entry has changed.
func (s *Story) follow(leases map[uint64]*try, took map[string][]int64, events []store.Event, now *store.Meta) {
	for i := range events {
		e := &events[i]
		switch e.Kind {
		case store.EventEnqueued:
			if m := e.Run.More; m != nil && m.Schedule != "" && m.Nominal != 0 {
				s.named[tick{m.Schedule, m.Nominal}] = e.Run.ID
			}
		case store.EventLeased:
			leases[e.Run.Fence] = s.begin(e.Run, startOf(now, e.Run))
		case store.EventRescheduled, store.EventFinished:
			t := leases[e.Fence]
			if t == nil {
				continue
			}
			delete(leases, e.Fence)
			switch e.Outcome {
			case store.OutcomeSucceeded:
				took[e.Run.Spec.Task] = append(took[e.Run.Spec.Task], now.Elapsed-t.begun)
			case store.OutcomeReleased: // it has never begun, and is granted again
				tries := s.tries[e.Run.ID]
				s.tries[e.Run.ID] = tries[:len(tries)-1]
			default:
			}
		default: // says nothing of attempts
		}
	}
}

// fromOutside reports whether somebody has asked for a command. All others are decisions of the leader, or come from attempts.
func fromOutside(c *store.Command) bool {
	switch c.Kind {
	case store.KindEnqueue, store.KindCancel, store.KindRetryNow, store.KindPauseRun, store.KindResumeRun, store.KindSignal,
		store.KindPutSchedule, store.KindPauseSchedule, store.KindDeleteSchedule, store.KindRunNow, store.KindBackfill, store.KindCanary,
		store.KindPutCalendar, store.KindOpenSession, store.KindStopSession:
		return true
	case store.KindPutQueue:
		return c.QueuePart != store.QueueShut // its breaker is the leader's
	default:
		return false
	}
}

// note keeps what came from an attempt, so that a stand-in can do it again. A checkpoint is not kept: its data are not recorded.
func note(leases map[uint64]*try, c *store.Command, now *store.Meta) {
	add := func(fence uint64, c store.Command) {
		if t := leases[fence]; t != nil {
			t.acts = append(t.acts, act{max(now.Elapsed-t.begun, 0), c})
		}
	}
	switch c.Kind {
	case store.KindComplete:
		for _, rep := range c.Complete.Reports {
			if t := leases[rep.Fence]; t != nil && rep.Started != 0 {
				t.waited(rep.Started + now.Elapsed - now.Wall - t.begun)
			}
			add(rep.Fence, store.Command{Kind: c.Kind, Complete: &store.Complete{Reports: []store.Report{rep}}})
		}
	case store.KindEndLease:
		add(c.EndLease.Fence, *c)
	case store.KindAddSteps:
		add(c.Steps.Fence, *c)
	case store.KindYield:
		add(c.Yield.Fence, *c)
	default: // the leader decides it again
	}
}

// waited notes that a worker has had a run for so long (ns) before its handler began: it had no slot.
func (t *try) waited(ns int64) {
	if ns <= 0 {
		return
	}
	t.begun += ns
	for i := range t.acts {
		t.acts[i].after = max(t.acts[i].after-ns, 0)
	}
}
