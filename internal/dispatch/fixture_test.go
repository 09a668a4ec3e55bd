package dispatch_test

import (
	"encoding/binary"
	"log/slog"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/store"
)

// A fixture is a leader without a log: batches are applied immediately, on clocks
// that the test controls.
type fixture struct {
	t        *testing.T
	st       *store.State
	d        *dispatch.Dispatcher
	wall     int64
	elapsed  int64
	index    uint64
	session  uint64
	minted   uint64
	kicked   int
	worker   fakeWorker
	rules    map[string]dispatch.CompiledTrigger
	onEvents func([]store.Event) // if set, receives each entry's events
}

// fakeWorker records its calls.
type fakeWorker struct {
	grants   []dispatch.LeaseGrant
	canceled []store.RunID

	preempted []store.RunID
}

func (w *fakeWorker) Assign(g []dispatch.LeaseGrant)      { w.grants = append(w.grants, g...) }
func (w *fakeWorker) Cancel(run *store.Run, fence uint64) { w.canceled = append(w.canceled, run.ID) }
func (w *fakeWorker) Preempt(run *store.Run, _ uint64)    { w.preempted = append(w.preempted, run.ID) }

const (
	second = int64(time.Second)
	minute = int64(time.Minute)
)

// noon is the start time of every fixture.
var noon = time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC).UnixNano()

type option func(*dispatch.Config)

func newFixture(t *testing.T, capacity int, opts ...option) *fixture {
	t.Helper()
	w := &fixture{t: t, st: store.NewState(), wall: noon, elapsed: noon, rules: make(map[string]dispatch.CompiledTrigger)}
	cfg := dispatch.Config{
		Kick: func() { w.kicked++ },
		Now:  func() (int64, int64) { return w.wall, w.elapsed },
		Compile: func(_ *store.State, sc *store.Schedule) (dispatch.CompiledTrigger, error) {
			return every(sc.Trigger.Every), nil
		},
		Random:    func() uint64 { w.minted++; return w.minted },
		Logger:    slog.New(slog.DiscardHandler),
		LostAfter: 10 * time.Second,
	}
	for _, o := range opts {
		o(&cfg)
	}
	w.d = dispatch.New(cfg)
	w.d.Lead(w.st, true)
	res := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"work", "other"}}})
	w.session = res[0].N
	w.d.Attach(w.session, &w.worker, []string{"work", "other"}, 1)
	w.d.SetCapacity(w.session, capacity, 0)
	return w
}

// reopen replaces the worker's session with one that declares its slots.
func (w *fixture) reopen(slots, capacity int) {
	w.t.Helper()
	tasks, before := []string{"work", "other"}, w.session
	w.session = w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: tasks, Slots: uint32(slots)}})[0].N
	w.batch(store.Command{Kind: store.KindEndSession, End: &store.EndSession{ID: before}})
	w.d.Attach(w.session, &w.worker, tasks, slots)
	w.d.SetCapacity(w.session, capacity, 1)
}

// every is a rule with a tick at each multiple of itself.
type every int64

func (e every) Next(after int64) int64     { return (after/int64(e) + 1) * int64(e) }
func (e every) Last(armed, at int64) int64 { return max(armed, at/int64(e)*int64(e)) }

// pass advances both clocks and runs the dispatcher.
func (w *fixture) pass(d time.Duration) {
	w.wall += int64(d)
	w.elapsed += int64(d)
	w.batch()
}

// batch prepares and applies one entry, through the codec.
func (w *fixture) batch(cmds ...store.Command) []store.Result {
	w.t.Helper()
	b := w.prepare(cmds...)
	if len(b.Commands) == 0 {
		return nil
	}
	return w.apply(b)
}

func (w *fixture) prepare(cmds ...store.Command) *store.Batch {
	b := &store.Batch{Level: store.FormatLevel, Wall: w.wall, Elapsed: w.elapsed, Commands: cmds}
	w.d.Prepare(b, w.st)
	return b
}

func (w *fixture) apply(b *store.Batch) []store.Result {
	w.t.Helper()
	data, err := store.EncodeBatch(nil, b)
	if err != nil {
		w.t.Fatal(err)
	}
	decoded, err := store.DecodeBatch(data)
	if err != nil {
		w.t.Fatal(err)
	}
	w.index++
	results, events := w.st.Apply(w.index, 1, decoded)
	if w.onEvents != nil {
		w.onEvents(events)
	}
	w.d.Applied(w.st, decoded, results, events)
	return results
}

// view is a [dispatch.StateView].
func (w *fixture) view(read func(*store.State)) { read(w.st) }

func (w *fixture) id() store.RunID {
	w.minted++
	var entropy [10]byte
	binary.BigEndian.PutUint64(entropy[:], w.minted)
	return store.NewRunID(time.Unix(0, w.wall), entropy)
}

func spec(change ...func(*store.Spec)) *store.Spec {
	s := &store.Spec{
		Task: "work", Queue: "default", Priority: store.Normal,
		Retry: store.Retry{Initial: second, Max: minute, Factor: 2, Attempts: 3},
	}
	for _, c := range change {
		c(s)
	}
	return s
}

// enqueue adds one run due after a delay and returns its ID.
func (w *fixture) enqueue(s *store.Spec, delay time.Duration) store.RunID {
	w.t.Helper()
	id := w.id()
	res := w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{s.Encode()}, Runs: []store.NewRun{{ID: id, Due: int64(delay), Key: s.Key}},
	}})
	if res[0].Code != store.OK {
		w.t.Fatalf("enqueue: got %+v, want OK", res[0])
	}
	return id
}

// complete reports the outcome of a grant.
func (w *fixture) complete(g dispatch.LeaseGrant, o store.Outcome) store.Result {
	w.t.Helper()
	return w.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: w.session,
		Reports: []store.Report{{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: o, Error: "failed"}},
	}})[0]
}

// blockingGate returns the first closed gate for a run, or "".
func (w *fixture) blockingGate(id store.RunID) string {
	w.t.Helper()
	all, ok := w.d.Explain(w.st.LiveRun(id))
	if !ok {
		w.t.Fatal("Explain: the dispatcher is not the leader")
	}
	for _, g := range all {
		if !g.Open {
			return g.Name
		}
	}
	return ""
}

func (w *fixture) wantGate(id store.RunID, want string) {
	w.t.Helper()
	if got := w.blockingGate(id); got != want {
		w.t.Errorf("blocking gate of run %v: got %q, want %q", id, got, want)
	}
}

func (w *fixture) wantCrashes(id store.RunID, want uint32) {
	w.t.Helper()
	if got := w.st.LiveRun(id).Crashes; got != want {
		w.t.Errorf("crashes: got %d, want %d", got, want)
	}
}

// take returns the grants made since the last call.
func (w *fixture) take() []dispatch.LeaseGrant {
	g := w.worker.grants
	w.worker.grants = nil
	return g
}

func (w *fixture) wantGranted(ids ...store.RunID) []dispatch.LeaseGrant {
	w.t.Helper()
	got := w.take()
	if len(got) != len(ids) {
		w.t.Fatalf("grants: got %d, want %d", len(got), len(ids))
	}
	for i, g := range got {
		if g.Run.ID != ids[i] {
			w.t.Fatalf("grant %d: got run %v, want %v", i, g.Run.ID, ids[i])
		}
	}
	return got
}

// put makes a schedule that ticks at each multiple of period on the elapsed
// clock.
func (w *fixture) put(id string, period time.Duration, change ...func(*store.Schedule)) {
	w.t.Helper()
	sc := store.Schedule{
		ID: id, Spec: spec(),
		Trigger: store.Trigger{Kind: store.TriggerEvery, Every: int64(period)},
	}
	for _, c := range change {
		c(&sc)
	}
	now := w.elapsed
	if sc.Trigger.TickClock() == store.Wall {
		now = w.wall
	}
	res := w.batch(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{
		Schedule: sc, Next: every(sc.Trigger.Every).Next(now),
	}})
	if res[0].Code != store.OK {
		w.t.Fatalf("put schedule: got %+v, want OK", res[0])
	}
}

// onWall makes a schedule count on the wall clock, as cron does.
func onWall(sc *store.Schedule) { sc.Trigger.Kind = store.TriggerCron }

// ticks returns the whole ledger; the fixture never flushes.
func (w *fixture) ticks() []store.Tick {
	var rows []store.Tick
	for t := range w.st.UnflushedTicks() {
		rows = append(rows, *t)
	}
	return rows
}

// inMode sets how faults are treated until the test ends.
func inMode(t *testing.T, m invariant.Mode) {
	before := invariant.SetMode(m)
	t.Cleanup(func() { invariant.SetMode(before) })
}
