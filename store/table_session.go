package store

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// sessionTable holds the sessions of nodes and workers, and every task they have
// registered. To make retries idempotent, it caches each command's result by sequence
// number until the sender acknowledges the result.
type sessionTable struct {
	*stateMachineContext
	queues   *queueTable
	defaults *taskDefaultsTable

	byID          map[uint64]*sessionState
	sites         map[string]*sessionState // by name, which an ordinary worker may also have
	dirtySessions map[uint64]struct{}
	tasks         map[string]struct{}
}

type sessionState struct {
	Session
	results map[uint64]Result
}

func newSessionTable(shared *stateMachineContext, q *queueTable, defaults *taskDefaultsTable) *sessionTable {
	return &sessionTable{
		stateMachineContext: shared, queues: q, defaults: defaults,
		byID: make(map[uint64]*sessionState), dirtySessions: make(map[uint64]struct{}), tasks: make(map[string]struct{}),
		sites: make(map[string]*sessionState),
	}
}

func (t *sessionTable) load(rec *Session) {
	ses := &sessionState{Session: *rec, results: make(map[uint64]Result, len(rec.Results))}
	for _, k := range rec.Results {
		ses.results[k.Seq] = k.Result
	}
	ses.Results = nil
	t.byID[rec.ID] = ses
	if ses.Site != nil {
		t.sites[ses.Node] = ses
	}
	t.queues.slots += ses.capacity()
	for _, id := range ses.Defaults {
		t.defaults.holders[id]++
	}
}

func (t *sessionTable) addToFlush(f *Flush) {
	for id := range t.dirtySessions {
		f.Sessions[id] = t.byID[id].record()
	}
	clear(t.dirtySessions)
}

// deduplicate returns the sender's session if command c should be executed.
// Otherwise it returns nil and the cached result or rejection.
func (t *sessionTable) deduplicate(c *Command) (*sessionState, Result) {
	ses := t.byID[c.Session]
	if ses == nil || ses.Ended {
		return nil, Result{Code: CodeSessionGone}
	}
	if cached, ok := ses.results[c.Seq]; ok {
		return nil, cached
	}
	if c.Seq < ses.Acked {
		return nil, Result{Code: CodeRepeated}
	}

	ses.Seen = t.meta.Elapsed
	if c.Ack > ses.Acked {
		ses.acknowledge(c.Ack)
	}
	return ses, Result{}
}

func (t *sessionTable) open(o *OpenSession) Result {
	if o.Below != 0 {
		for id, ses := range t.byID { // order does not matter
			if ses.Node == o.Node && ses.Worker == o.Worker && ses.Site == nil && id >= o.Below {
				return Result{Code: CodeConflict}
			}
		}
	}
	t.endAll(o.Node, o.Worker)

	t.meta.Session++
	id := t.meta.Session
	t.byID[id] = &sessionState{
		Session: Session{
			ID: id, Node: o.Node, Tasks: o.Tasks, Slots: o.Slots, Packs: o.Packs, App: o.App, Gen: o.Gen, Labels: o.Labels, Resources: o.Resources,
			Opened: t.meta.Elapsed, Seen: t.meta.Elapsed,
			Worker: o.Worker, Process: o.Process, Patience: o.Patience,
		},
		results: make(map[uint64]Result),
	}
	t.queues.slots += t.byID[id].capacity()
	t.dirtySessions[id] = struct{}{}

	t.register(slices.Concat(o.Tasks, o.Asks), o.Uses)
	if o.Defaults != nil {
		t.registerDefaults(&t.byID[id].Session, o.Defaults, false)
	}
	t.recordOmittedLabels()
	t.emit(Event{Kind: EventSessionOpened, Session: id})
	return Result{N: id}
}

// register makes tasks and queues known.
func (t *sessionTable) register(tasks, queues []string) {
	for _, name := range tasks {
		if _, known := t.tasks[name]; !known {
			t.tasks[name] = struct{}{}
			t.dirty.Tasks = append(t.dirty.Tasks, name)
		}
	}
	for _, name := range queues {
		t.queues.register(name)
	}
}

func (t *sessionTable) setDefaults(c *SetDefaults) Result {
	ses := t.byID[c.Session]
	if ses == nil || ses.Ended {
		return Result{Code: CodeNotFound}
	}
	t.registerDefaults(&ses.Session, c, c.Update != nil)
	t.recordOmittedLabels()
	t.dirtySessions[c.Session] = struct{}{}

	if u := c.Update; u != nil {
		t.queues.slots -= ses.capacity()
		ses.Tasks, ses.Warning, ses.Updated = u.Tasks, u.Warning, true
		ses.Slots = cmp.Or(u.Slots, ses.Slots)
		if u.Reload != "" && format.InheritedServerWait.Open(t) {
			ses.ReloadFence = t.meta.Fence
		}
		t.queues.slots += ses.capacity()
		t.register(slices.Concat(u.Tasks, u.Asks), u.Uses)
		t.emit(Event{Kind: EventSessionOpened, Session: ses.ID})
	}
	return Result{}
}

func (t *sessionTable) stop(e *EndSession) Result {
	ses := t.byID[e.ID]
	if ses == nil || ses.Site != nil {
		return Result{Code: CodeNotFound}
	}
	ses.Stops = true
	t.recordOmittedLabels()
	t.dirtySessions[e.ID] = struct{}{}
	return Result{}
}

func (t *sessionTable) end(e *EndSession) Result {
	ses := t.byID[e.ID]
	if ses == nil || ses.Site != nil {
		return Result{Code: CodeNotFound}
	}
	t.remove(ses)
	return Result{}
}

func (t *sessionTable) remove(ses *sessionState) {
	t.queues.slots -= ses.capacity()
	t.defaults.release(&ses.Session)
	delete(t.byID, ses.ID)
	t.recordOmittedLabels()
	t.dirtySessions[ses.ID] = struct{}{}
	t.emit(Event{Kind: EventSessionEnded, Session: ses.ID})
}

func (t *sessionTable) endAll(name string, worker bool) {
	for id, ses := range t.byID { // order does not matter
		if ses.Node == name && ses.Worker == worker && ses.Site == nil && !ses.Ended {
			ses.Ended = true
			t.dirtySessions[id] = struct{}{}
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

// Session returns the node or worker session with the given ID, and whether it exists.
// The session omits the command results that are cached to deduplicate retries.
func (t *sessionTable) Session(id uint64) (Session, bool) {
	ses := t.byID[id]
	if ses == nil {
		return Session{}, false
	}
	return ses.Session, true
}

// Sessions yields node and worker sessions, in no order, without cached command results.
func (t *sessionTable) Sessions() iter.Seq[Session] {
	return func(yield func(Session) bool) {
		for _, ses := range t.byID {
			if !yield(ses.Session) {
				return
			}
		}
	}
}

// KnownTask reports whether any node has ever declared the task.
func (t *sessionTable) KnownTask(name string) bool {
	_, ok := t.tasks[name]
	return ok
}

// Tasks yields every task name that a node or worker has registered, in no order.
func (t *sessionTable) Tasks() iter.Seq[string] { return maps.Keys(t.tasks) }
