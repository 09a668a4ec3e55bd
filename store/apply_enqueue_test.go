package store_test

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/store"
)

const second = int64(time.Second)

var epoch = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).UnixNano()

// machine applies one command at a time.
type machine struct {
	tb            testing.TB
	s             *store.State
	index         uint64
	wall, elapsed int64
	events        []store.Event // emitted by the last command
}

// newMachine returns a level-1 state with the task mail.send and session 1.
func newMachine(tb testing.TB) *machine {
	tb.Helper()
	m := &machine{tb: tb, s: store.NewState(), wall: epoch, elapsed: epoch}
	m.mustApply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"mail.send"}}})
	return m
}

func (m *machine) do(c store.Command) store.Result {
	m.index++
	b := &store.Batch{Level: 1, Wall: m.wall, Elapsed: m.elapsed, Commands: []store.Command{c}}
	results, events := m.s.Apply(m.index, 1, b)
	m.events = events
	return results[0]
}

func (m *machine) mustApply(c store.Command) store.Result {
	m.tb.Helper()
	res := m.do(c)
	if res.Code != store.OK || res.Each != nil {
		m.tb.Fatalf("command of kind %d: %+v", c.Kind, res)
	}
	return res
}

func (m *machine) sleep(ns int64) { m.wall, m.elapsed = m.wall+ns, m.elapsed+ns }

func id(n uint64) store.RunID {
	var entropy [10]byte
	binary.BigEndian.PutUint64(entropy[2:], n)
	return store.NewRunID(time.Unix(0, epoch), entropy)
}

var mail = store.Spec{Task: "mail.send", Queue: "default", Retry: store.Retry{Initial: second, Max: 60 * second, Factor: 2, Attempts: 3}}

func enqueue(spec store.Spec, runs ...store.NewRun) store.Command {
	return store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: runs}}
}

func lease(ids ...store.RunID) store.Command {
	return store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: 1, Runs: ids}}
}

func TestEnqueue_RejectionChangesNothing(t *testing.T) {
	held := store.NewRun{ID: id(1), Unique: "held"}
	expired := store.NewRun{ID: id(2), Unique: "expired"}
	for name, c := range map[string]struct {
		runs []store.NewRun
		want store.Result
	}{
		"live ID": {
			[]store.NewRun{{ID: id(10)}, {ID: id(1)}},
			store.Result{Code: store.CodeConflict, Run: id(1)},
		},
		"duplicate ID": {
			[]store.NewRun{{ID: id(10)}, {ID: id(11)}, {ID: id(10)}},
			store.Result{Code: store.CodeConflict, Run: id(10)},
		},
		"adjacent duplicate ID": {
			[]store.NewRun{{ID: id(10)}, {ID: id(10)}},
			store.Result{Code: store.CodeConflict, Run: id(10)},
		},
		"no ID": {
			[]store.NewRun{{ID: id(10)}, {}},
			store.Result{Code: store.CodeInvalid, Text: "run ID is not a UUIDv7"},
		},
		"no such spec": {
			[]store.NewRun{{ID: id(10)}, {ID: id(11), Spec: 1}},
			store.Result{Code: store.CodeInvalid, Run: id(11), Text: "no such spec"},
		},
		"invalid clock": {
			[]store.NewRun{{ID: id(10)}, {ID: id(11), Clock: store.Wall + 1}},
			store.Result{Code: store.CodeInvalid, Run: id(11), Text: "no such clock"},
		},
		"held key": {
			[]store.NewRun{{ID: id(10), Unique: "free"}, {ID: id(11), Unique: "held"}},
			store.Result{Code: store.CodeUnique, Run: id(1), Text: "held"},
		},
		"duplicate key": {
			[]store.NewRun{{ID: id(10), Unique: "free"}, {ID: id(11), Unique: "free"}},
			store.Result{Code: store.CodeUnique, Run: id(10), Text: "free"},
		},
		"expired key, then invalid ID": {
			[]store.NewRun{{ID: id(10), Unique: "expired"}, {}},
			store.Result{Code: store.CodeInvalid, Text: "run ID is not a UUIDv7"},
		},
	} {
		m, still := newMachine(t), newMachine(t)
		for _, x := range []*machine{m, still} {
			short := mail
			short.UniqueFor = second
			x.mustApply(enqueue(short, expired))
			x.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: expired.ID}})
			x.sleep(2 * second)
			x.mustApply(enqueue(mail, held))
		}
		got := m.do(enqueue(mail, c.runs...))
		still.index++
		still.s.Apply(still.index, 1, &store.Batch{Level: 1, Wall: still.wall, Elapsed: still.elapsed})
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s: -want +got\n%s", name, diff)
		}
		if len(m.events) != 0 {
			t.Errorf("%s: %d events", name, len(m.events))
		}
		if m.s.Digest() != still.s.Digest() {
			t.Errorf("%s: the state has changed", name)
		}
		if got, want := m.s.Unflushed(), still.s.Unflushed(); got != want {
			t.Errorf("%s: Unflushed = %d, want %d", name, got, want)
		}
	}
}

// An out-of-range priority would crash every leader in turn.
func TestEnqueue_RejectsInvalidPriority(t *testing.T) {
	m, other := newMachine(t), mail
	other.Priority = store.Critical + 1
	if res := m.do(enqueue(other, store.NewRun{ID: id(1)})); res.Code != store.CodeInvalid || m.s.Live() != 0 {
		t.Errorf("got %+v and %d runs, want CodeInvalid and none", res, m.s.Live())
	}
}

func TestState_ResultsAreIndependentOfFlushes(t *testing.T) {
	late, early := newMachine(t), newMachine(t)
	flush := func(m *machine) { m.s.Flushed(m.s.TakeFlush()) }
	both := func(c store.Command) {
		t.Helper()
		if a, b := late.do(c), early.do(c); !cmp.Equal(a, b) {
			t.Errorf("command of kind %d: %+v without a flush, %+v with", c.Kind, a, b)
		}
		flush(early)
	}
	cancel := store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}}
	both(enqueue(mail, store.NewRun{ID: id(1)}))
	both(cancel)
	both(cancel)
	both(enqueue(mail, store.NewRun{ID: id(1)}))
	both(cancel)
	if late.s.Digest() != early.s.Digest() {
		t.Error("the states differ")
	}
}

// The run finishes, is retried and finishes again within one flush window.
func TestFlush_DeletesLiveRowOfRunThatFinishesTwice(t *testing.T) {
	for _, again := range []string{"retried", "enqueued"} {
		m := newMachine(t)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		m.s.Flushed(m.s.TakeFlush()) // the live row
		cancel := store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}}
		m.mustApply(cancel)
		if again == "retried" {
			m.mustApply(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id(1), Row: m.s.Run(id(1)), AsOf: m.index}})
		} else {
			m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		}
		m.mustApply(cancel)
		f := m.s.TakeFlush()
		gone := slices.ContainsFunc(f.Runs, func(c store.ChangedRun) bool { return c.Gone })
		if last := f.Runs[len(f.Runs)-1]; !last.Final || !gone {
			t.Errorf("%s: flush has %+v, want a final row and a deleted live row", again, f.Runs)
		}
	}
}

func TestFlush_DropsPrunedSegmentBeforeRefillingIt(t *testing.T) {
	m := newMachine(t)
	cancel := func(n uint64) {
		m.mustApply(enqueue(mail, store.NewRun{ID: id(n)}))
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(n)}})
	}
	cancel(1)
	m.s.Flushed(m.s.TakeFlush())
	key := slices.Collect(m.s.Segments())[0].Key()
	m.mustApply(store.Command{Kind: store.KindPrune, Prune: &store.Prune{Segments: []store.SegmentKey{key}}})
	cancel(2)
	f := m.s.TakeFlush()
	if diff := cmp.Diff([]store.SegmentKey{key}, f.Dropped); diff != "" {
		t.Errorf("dropped: -want +got\n%s", diff)
	}
	if seg := f.Segments[key]; seg == nil || seg.Rows != 1 {
		t.Errorf("segment %+v, want one row", seg)
	}
}

// An overflow would start or expire the run immediately.
func TestEnqueue_SaturatesHugeDurations(t *testing.T) {
	m := newMachine(t)
	spec := mail
	spec.ExpireAfter, spec.UniqueFor = math.MaxInt64, math.MaxInt64
	m.mustApply(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{{ID: id(1), Due: math.MaxInt64, Unique: "k"}},
	}})
	r := m.s.LiveRun(id(1))
	if r.Due != math.MaxInt64 || r.More.ExpireAt != math.MaxInt64 || r.More.UniqueUntil != math.MaxInt64 {
		t.Errorf("Due = %d, ExpireAt = %d, UniqueUntil = %d, want MaxInt64", r.Due, r.More.ExpireAt, r.More.UniqueUntil)
	}
}

func TestPutQueue_KeepsConfigAndPauseIndependent(t *testing.T) {
	m := newMachine(t)
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "q", Limit: 3}, QueuePart: store.QueueConfig})
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "q", Paused: true}, QueuePart: store.QueuePause})
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "q", Limit: 4}, QueuePart: store.QueueConfig})
	if q := m.s.Queue("q").Queue; q != (store.Queue{Name: "q", Limit: 4, Paused: true, Known: true}) {
		t.Errorf("queue = %+v, want paused with limit 4", q)
	}
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "q"}, QueuePart: store.QueuePause})
	if q := m.s.Queue("q").Queue; q != (store.Queue{Name: "q", Limit: 4, Known: true}) {
		t.Errorf("queue = %+v, want resumed with limit 4", q)
	}
}

// An unknown queue name is probably a typo.
func TestPutQueue_RejectsPauseOfUnknownQueue(t *testing.T) {
	m := newMachine(t)
	pause := func(name string) store.Code {
		return m.do(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: name, Paused: true}, QueuePart: store.QueuePause}).Code
	}
	m.mustApply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"mail"}, Uses: []string{"task-queue"}}})
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "configured"}, QueuePart: store.QueueConfig})
	spec := mail
	spec.Queue = "run-queue"
	m.mustApply(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: []store.NewRun{{ID: id(1), Due: 5}}}})
	for _, name := range []string{"task-queue", "configured", "run-queue"} {
		if got := pause(name); got != store.OK {
			t.Errorf("queue %q: %v", name, got)
		}
	}
	if got := pause("unknown"); got != store.CodeNotFound {
		t.Errorf("unknown queue: got %v, want CodeNotFound", got)
	}
}

// An abandoned request may arrive after its retry.
func TestOpenSession_DelayedRequestKeepsNewerSession(t *testing.T) {
	m := newMachine(t)
	open := func(below uint64) store.Command {
		return store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Below: below}}
	}
	late := open(2)
	res := m.mustApply(open(2))
	if got := m.do(late); got.Code != store.CodeConflict || len(m.events) != 0 {
		t.Errorf("delayed request: got %+v and %d events, want a conflict", got, len(m.events))
	}
	if ses, ok := m.s.Session(res.N); !ok || ses.Ended {
		t.Errorf("session %d = %+v, want open", res.N, ses)
	}
	next := m.mustApply(open(res.N + 1))
	if ses, ok := m.s.Session(res.N); !ok || !ses.Ended || next.N == res.N {
		t.Errorf("session %d after opening %d = %+v, want Ended", res.N, next.N, ses)
	}
	m.mustApply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "b", Below: 1}})
}
