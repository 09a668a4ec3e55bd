package store

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"
)

// sessionTable holds the sessions of nodes and workers, and every task they have
// registered. It caches each command's result by sequence number until it is
// acknowledged, so that retries are idempotent.
type sessionTable struct {
	*stateMachineContext
	queues *queueTable

	byID          map[uint64]*sessionState
	dirtySessions map[uint64]struct{}
	tasks         map[string]struct{}
}

type sessionState struct {
	Session
	results map[uint64]Result
}

func newSessionTable(b *stateMachineContext, q *queueTable) *sessionTable {
	return &sessionTable{
		stateMachineContext: b, queues: q,
		byID: make(map[uint64]*sessionState), dirtySessions: make(map[uint64]struct{}), tasks: make(map[string]struct{}),
	}
}

func (s *sessionTable) load(rec *Session) {
	ses := &sessionState{Session: *rec, results: make(map[uint64]Result, len(rec.Results))}
	for _, k := range rec.Results {
		ses.results[k.Seq] = k.Result
	}
	ses.Results = nil
	s.byID[rec.ID] = ses
	s.queues.slots += ses.capacity()
}

func (s *sessionTable) addToFlush(f *Flush) {
	for id := range s.dirtySessions {
		f.Sessions[id] = s.byID[id].record()
	}
	clear(s.dirtySessions)
}

// deduplicate returns the sender's session if command c should be executed.
// Otherwise it returns nil and the cached result or rejection.
func (s *sessionTable) deduplicate(c *Command) (*sessionState, Result) {
	ses := s.byID[c.Session]
	if ses == nil || ses.Ended {
		return nil, Result{Code: CodeSessionGone}
	}
	if kept, ok := ses.results[c.Seq]; ok {
		return nil, kept
	}
	if c.Seq < ses.Acked {
		return nil, Result{Code: CodeRepeated}
	}

	ses.Seen = s.meta.Elapsed
	if c.Ack > ses.Acked {
		ses.acknowledge(c.Ack)
	}
	return ses, Result{}
}

func (s *sessionTable) open(o *OpenSession) Result {
	if o.Below != 0 {
		for id, ses := range s.byID { // order does not matter
			if ses.Node == o.Node && ses.Worker == o.Worker && id >= o.Below {
				return Result{Code: CodeConflict}
			}
		}
	}
	s.endAll(o.Node, o.Worker)

	s.meta.Session++
	id := s.meta.Session
	s.byID[id] = &sessionState{
		Session: Session{
			ID: id, Node: o.Node, Tasks: o.Tasks, Slots: o.Slots, Packs: o.Packs, App: o.App, Gen: o.Gen, Labels: o.Labels, Resources: o.Resources,
			Opened: s.meta.Elapsed, Seen: s.meta.Elapsed,
			Worker: o.Worker, Process: o.Process, Patience: o.Patience,
		},
		results: make(map[uint64]Result),
	}
	s.queues.slots += s.byID[id].capacity()
	s.dirtySessions[id] = struct{}{}

	for _, name := range slices.Concat(o.Tasks, o.Asks) {
		if _, known := s.tasks[name]; !known {
			s.tasks[name] = struct{}{}
			s.dirty.Tasks = append(s.dirty.Tasks, name)
		}
	}

	for _, name := range o.Uses {
		s.queues.register(name)
	}
	s.emit(Event{Kind: EventSessionOpened, Session: id})
	return Result{N: id}
}

func (s *sessionTable) stop(e *EndSession) Result {
	ses := s.byID[e.ID]
	if ses == nil {
		return Result{Code: CodeNotFound}
	}
	ses.Stops = true
	s.dirtySessions[e.ID] = struct{}{}
	return Result{}
}

func (s *sessionTable) end(e *EndSession) Result {
	ses := s.byID[e.ID]
	if ses == nil {
		return Result{Code: CodeNotFound}
	}
	s.queues.slots -= ses.capacity()
	delete(s.byID, e.ID)
	s.dirtySessions[e.ID] = struct{}{}
	s.emit(Event{Kind: EventSessionEnded, Session: e.ID})
	return Result{}
}

func (s *sessionTable) endAll(name string, worker bool) {
	for id, ses := range s.byID { // order does not matter
		if ses.Node == name && ses.Worker == worker && !ses.Ended {
			ses.Ended = true
			s.dirtySessions[id] = struct{}{}
		}
	}
}

// capacity returns how many non-Critical runs the worker can execute at once. It is
// unbounded if the worker has batch handlers or did not report Slots.
func (ses *Session) capacity() uint64 {
	if ses.Packs || ses.Slots == 0 && len(ses.Tasks) > 0 {
		return math.MaxUint32 + 1 // more than any limit
	}
	return uint64(ses.Slots)
}

func (ses *sessionState) record() *Session {
	if ses == nil {
		return nil
	}
	rec := ses.Session
	rec.Results = make([]Kept, 0, len(ses.results))
	for seq, res := range ses.results {
		rec.Results = append(rec.Results, Kept{seq, res})
	}
	slices.SortFunc(rec.Results, func(a, b Kept) int { return cmp.Compare(a.Seq, b.Seq) })
	return &rec
}

func (ses *sessionState) acknowledge(ack uint64) {
	if ack-ses.Acked <= uint64(len(ses.results)) {
		for seq := ses.Acked; seq < ack; seq++ {
			delete(ses.results, seq)
		}
	} else {
		maps.DeleteFunc(ses.results, func(seq uint64, _ Result) bool { return seq < ack })
	}
	ses.Acked = ack
}

// Session returns a node or worker session, without cached results, and whether it exists.
func (s *sessionTable) Session(id uint64) (Session, bool) {
	ses := s.byID[id]
	if ses == nil {
		return Session{}, false
	}
	return ses.Session, true
}

// Sessions yields all node and worker sessions, without cached results, in no order.
func (s *sessionTable) Sessions() iter.Seq[Session] {
	return func(yield func(Session) bool) {
		for _, ses := range s.byID {
			if !yield(ses.Session) {
				return
			}
		}
	}
}

// KnownTask reports whether any node has ever declared the task.
func (s *sessionTable) KnownTask(name string) bool {
	_, ok := s.tasks[name]
	return ok
}

// Tasks yields every task name that a node or worker has registered, in no order.
func (s *sessionTable) Tasks() iter.Seq[string] { return maps.Keys(s.tasks) }
