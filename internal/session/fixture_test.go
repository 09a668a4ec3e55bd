package session_test

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

func TestMain(m *testing.M) { testmain.Run(m) }

const (
	lostAfter   = 10 * time.Second
	ttl         = 5 * time.Second
	connTimeout = 3 * time.Second
	latency     = 2 * time.Millisecond
)

// A fixture is a state, a replaceable leader, and one pool attached over a
// simulated link. Log entries are applied immediately.
type fixture struct {
	t       *testing.T
	ctx     context.Context // canceled at cleanup
	session uint64
	pool    *worker.Pool
	client  *session.Client

	state  sync.Mutex // guards st, index and minted, as a node's state lock does
	st     *store.State
	index  uint64
	minted uint64

	mu          sync.Mutex
	leader      *leader // nil without a leader
	term        uint64
	streams     []*simLink // the last is the newest
	latency     time.Duration
	relayed     bool // route new connections through a relay
	cutAfter    int  // byte limit of new connections; < 0: none
	partitioned bool // the worker is partitioned
	started     []start
	samples     []time.Duration
	gone        []uint64
	causes      []error

	wg sync.WaitGroup
}

type start struct {
	run   store.RunID
	at    time.Time
	late  time.Duration
	fence uint64
}

// A leader holds the components of one leader term.
type leader struct {
	*fixture
	d      *dispatch.Dispatcher
	server *session.Server
	term   atomic.Uint64
	kick   chan struct{}
	ctx    context.Context // canceled when deposed
	stop   context.CancelFunc
	wg     sync.WaitGroup
}

var errUnreachable = errors.New("leader unreachable")

// newFixture starts a leader and a client that run until the test ends.
func newFixture(t *testing.T, slots int, handlers map[string]worker.Handler) *fixture {
	t.Helper()
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	r := &fixture{t: t, ctx: ctx, st: store.NewState(), latency: latency, cutAfter: -1}
	r.lead()
	res := r.must(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"work", "hang"}}})
	r.session = res[0].N
	if handlers == nil {
		handlers = map[string]worker.Handler{"work": r.work, "hang": r.hang}
	}
	var err error
	r.pool, err = worker.New(worker.Config{
		Slots: slots, Handlers: handlers,
		Report:     r.report,
		Checkpoint: func(context.Context, store.Checkpoint) error { return errUnreachable },
		OnCapacity: func(int) { r.client.NotifyCapacity() },
		Observer:   worker.Observer{Started: r.observe},
	})
	if err != nil {
		t.Fatal(err)
	}
	r.client = session.NewClient(session.ClientConfig{
		Dial: r.dial, Session: func() uint64 { return r.session }, Pool: r.pool, Tasks: []string{"work", "hang"}, Slots: slots,
		OnClockSample: func(offset, _ time.Duration) { r.locked(func() { r.samples = append(r.samples, offset) }) },
		OnSessionLost: func(s uint64) { r.locked(func() { r.gone = append(r.gone, s) }) },
		TTL:           ttl, PingInterval: time.Second, DialTimeout: connTimeout,
	})
	pool := make(chan struct{})
	go func() { // awaited below
		defer close(pool)
		_ = r.pool.Run(ctx)
	}()
	r.wg.Go(func() { r.client.Run(ctx) })
	t.Cleanup(func() {
		r.heal()
		stop()
		r.wg.Wait()
		r.depose()
		<-pool
		for _, s := range r.streams {
			s.release()
			s.gone.Wait()
		}
	})
	return r
}

func (r *fixture) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *fixture) observe(run *store.Run, late time.Duration) {
	r.locked(func() { r.started = append(r.started, start{run.ID, time.Now(), late, run.Fence}) })
}

// work is a handler that returns immediately.
func (r *fixture) work(context.Context, *worker.Execution) ([]byte, error) {
	return []byte("done"), nil
}

// hang is a handler that blocks until canceled.
func (r *fixture) hang(ctx context.Context, _ *worker.Execution) ([]byte, error) {
	<-ctx.Done()
	r.locked(func() { r.causes = append(r.causes, context.Cause(ctx)) })
	return nil, ctx.Err()
}

// starts returns the attempts started so far.
func (r *fixture) starts() []start {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]start(nil), r.started...)
}

func (r *fixture) ended() []error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]error(nil), r.causes...)
}

// wantEnded checks the causes with which handlers were canceled so far.
func (r *fixture) wantEnded(want ...error) {
	r.t.Helper()
	if got := r.ended(); !slices.EqualFunc(got, want, errors.Is) {
		r.t.Fatalf("causes: got %v, want %v", got, want)
	}
}

// lead replaces the leader.
func (r *fixture) lead() *leader {
	r.depose()
	ctx, stop := context.WithCancel(r.ctx)
	l := &leader{fixture: r, kick: make(chan struct{}, 1), ctx: ctx, stop: stop}
	alarm := clock.NewTimer()
	l.d = dispatch.New(dispatch.Config{
		Kick: func() {
			select {
			case l.kick <- struct{}{}:
			default: // already pending
			}
		},
		Now: func() (int64, int64) { now := time.Now().UnixNano(); return now, now },
		Compile: func(*store.State, *store.Schedule) (dispatch.CompiledTrigger, error) {
			return nil, errors.New("no schedules here")
		},
		Random: func() uint64 { return 0 },
		Alarm:  alarm, Logger: slog.New(slog.DiscardHandler), LostAfter: lostAfter,
	})
	l.server = session.NewServer(session.ServerConfig{
		Dispatcher: l.d, Term: l.term.Load,
		View: func(read func(*store.State)) {
			r.state.Lock()
			defer r.state.Unlock()
			read(r.st)
		},
		Retire: func(_ context.Context, id uint64) error {
			_, err := r.propose(store.Command{Kind: store.KindStopSession, End: &store.EndSession{ID: id}})
			return err
		},
	})
	r.state.Lock()
	l.d.Lead(r.st, true)
	r.state.Unlock()
	r.locked(func() {
		r.term++
		l.term.Store(r.term)
		r.leader = l
	})
	l.wg.Go(func() {
		defer alarm.Close()
		l.d.Run(ctx)
	})
	l.wg.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-l.kick:
				_, _ = r.propose() // harmless once deposed
			}
		}
	})
	return l
}

// depose stops the current leader.
func (r *fixture) depose() {
	r.mu.Lock()
	l := r.leader
	r.leader = nil
	r.mu.Unlock()
	if l == nil {
		return
	}
	l.term.Store(0)
	l.stop()
	l.wg.Wait()
}

// dial connects the node to the leader.
func (r *fixture) dial(context.Context) (session.Conn, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.leader
	if r.partitioned || l == nil {
		return nil, errUnreachable
	}
	s := newSimLink(r.latency)
	if r.cutAfter >= 0 {
		s.left = r.cutAfter
	}
	r.streams = append(r.streams, s)
	near, far := s.near, s.far
	if r.relayed {
		next := newSimLink(r.latency)
		r.streams = append(r.streams, next)
		from, to := session.NewConn(s.far, connTimeout), session.NewConn(next.near, connTimeout)
		r.wg.Go(func() { _ = session.Relay(from, to) }) // exits when either link closes
		far = next.far
	}
	l.wg.Go(func() { _ = l.server.Serve(l.ctx, session.NewConn(far, connTimeout)) })
	return session.NewConn(near, connTimeout), nil
}

// partition isolates the worker, stalling data in flight.
func (r *fixture) partition() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.partitioned = true
	for _, s := range r.streams {
		s.hold()
	}
}

// heal ends the partition.
func (r *fixture) heal() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.partitioned = false
	for _, s := range r.streams {
		s.release()
	}
}

func (r *fixture) stream() *simLink {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.streams[len(r.streams)-1]
}

func (r *fixture) connections() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.streams)
}

// propose commits an entry through the current leader.
func (r *fixture) propose(cmds ...store.Command) ([]store.Result, error) {
	r.mu.Lock()
	l := r.leader
	r.mu.Unlock()
	if l == nil {
		return nil, errUnreachable
	}
	r.state.Lock()
	defer r.state.Unlock()
	now := time.Now().UnixNano()
	b := &store.Batch{Level: store.FormatLevel, Wall: now, Elapsed: now, Commands: cmds}
	l.d.Prepare(b, r.st)
	if len(b.Commands) == 0 {
		return nil, nil
	}
	data, err := store.EncodeBatch(nil, b)
	if err != nil {
		return nil, err
	}
	if b, err = store.DecodeBatch(data); err != nil {
		return nil, err
	}
	r.index++
	results, events := r.st.Apply(r.index, 1, b)
	l.d.Applied(r.st, b, results, events)
	return results, nil
}

func (r *fixture) must(cmds ...store.Command) []store.Result {
	r.t.Helper()
	results, err := r.propose(cmds...)
	if err != nil {
		r.t.Fatal(err)
	}
	for _, res := range results[:len(cmds)] {
		if res.Code != store.OK {
			r.t.Fatalf("command: got %+v, want OK", res)
		}
	}
	return results
}

// report commits reports directly, bypassing the simulated link.
func (r *fixture) report(_ context.Context, reports []store.Report) error {
	r.mu.Lock()
	cut := r.partitioned
	r.mu.Unlock()
	if cut {
		return errUnreachable
	}
	_, err := r.propose(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: r.session, Reports: reports}})
	return err
}

// enqueue adds n runs that are due after the delay.
func (r *fixture) enqueue(task string, n int, delay time.Duration, change ...func(*store.Spec)) []store.RunID {
	r.t.Helper()
	spec := &store.Spec{
		Task: task, Queue: "default", Priority: store.Normal,
		Retry: store.Retry{Initial: int64(time.Second), Max: int64(time.Minute), Factor: 2, Attempts: 9},
	}
	for _, f := range change {
		f(spec)
	}
	e := &store.Enqueue{Specs: [][]byte{spec.Encode()}}
	ids := make([]store.RunID, n)
	r.state.Lock()
	for i := range ids {
		r.minted++
		var entropy [10]byte
		binary.BigEndian.PutUint64(entropy[2:], r.minted)
		ids[i] = store.NewRunID(time.Now(), entropy)
		e.Runs = append(e.Runs, store.NewRun{ID: ids[i], Due: int64(delay), Input: []byte("input")})
	}
	r.state.Unlock()
	r.must(store.Command{Kind: store.KindEnqueue, Enqueue: e})
	return ids
}

// run returns a run's current state.
func (r *fixture) run(id store.RunID) *store.Run {
	r.t.Helper()
	r.state.Lock()
	defer r.state.Unlock()
	run := r.st.Run(id)
	if run == nil {
		r.t.Fatalf("run %v is unknown", id)
	}
	return run
}

func (r *fixture) wantState(id store.RunID, want store.RunState) {
	r.t.Helper()
	if got := r.run(id); got.State != want {
		r.t.Fatalf("run %v: got %v, want %v: %+v", id, got.State, want, got)
	}
}

// advance advances virtual time and waits for goroutines to block.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
