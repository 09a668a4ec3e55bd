package node

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/throttle"
	"github.com/escapement-go/scheduler/store"
)

// errReadOnly rejects writes to a historical view.
const errReadOnly notRunningError = "a historical view is read-only"

// maxViewRows limits the history rows that a historical view holds in memory to
// about 1 GiB.
const maxViewRows = 1 << 20

// At returns a read-only view of the node as of time t, including log entries
// stamped exactly t. The view has no goroutines and needs no Shutdown.
//
// At rebuilds the state by replaying archived Raft log entries. History from before
// the replay's starting point is read from the node's current storage.
//
// Errors: [store.ErrNotFound] if t is not archived; [cluster.ErrOverloaded] if the
// view is too large; [ErrCorrupt]; the context's error.
func (n *Node) At(ctx context.Context, t time.Time) (*Node, error) {
	if n.live != nil {
		return n.live.At(ctx, t)
	}
	all, err := n.openArchive(ctx, t)
	if err != nil {
		return nil, err
	}

	spill := newSpillFile(n.cfg.Dir)
	eviction := &store.Eviction{CacheBytes: cmp.Or(n.cfg.RunCache, store.DefaultCacheBytes), Source: spill, Spill: spill.put}
	from, common := all.Covering(t)
	state, index, err := from.State(n.throttle.Context(ctx), t, common, eviction, checkViewSize)
	if err != nil {
		spill.discard()
		return nil, WithRemedy(StorageError(err), n.cfg.Backups.Dir)
	}
	return n.historicalView(ctx, state, eviction, index, t)
}

// openArchive opens the archive of past Raft log entries, first making sure that it
// includes the entries up to time t.
func (n *Node) openArchive(ctx context.Context, t time.Time) (*archive.Archive, error) {
	if err := n.Replica.Read(ctx); err != nil {
		return nil, err
	}
	if n.cfg.Backups.Dir == "" {
		return nil, fmt.Errorf("viewing the scheduler's state at a past time requires WithBackups: %w", store.ErrNotFound)
	}
	if now := n.Replica.clock.Now(); t.After(now) {
		return nil, fmt.Errorf("requested time %v is in the future: %w", t.UTC().Format(time.RFC3339), store.ErrInvalid)
	}
	return n.backups.OpenArchive(ctx, t)
}

func checkViewSize(st *store.State) error {
	if st.Unflushed() <= maxViewRows {
		return nil
	}
	return fmt.Errorf("loading the state as of that time would need more than 1 GiB of memory; use RestoreAt instead: %w",
		cluster.ErrOverloaded)
}

// newThrottle returns a budget of about a tenth of a CPU for work on the log archive.
// If GOMAXPROCS is greater than four, it returns nil, for no limit.
func newThrottle() *throttle.CPUBudget {
	if runtime.GOMAXPROCS(0) > 4 {
		return nil
	}
	return &throttle.CPUBudget{Pause: time.Millisecond}
}

type fixedClock time.Time

func (f fixedClock) Now() time.Time { return time.Time(f) }

// historicalView returns a read-only node that shows the given state as of time t.
// That node reads history from n's storage, up to the given log index.
func (n *Node) historicalView(ctx context.Context, state *store.State, eviction *store.Eviction, index uint64, t time.Time) (*Node, error) {
	view, err := newOfflineNode(ctx, n.cfg, &offlineNodeConfig{
		id: n.Replica.id, state: state, clock: fixedClock(t),
		storage:  &pointInTimeStorage{Storage: n.Replica.storage, upTo: index, state: state, wall: t.UnixNano(), eviction: eviction},
		setup:    func(s *cluster.Setup) { s.Eviction = eviction },
		dispatch: func(c *dispatch.Config) { c.Query = func(*dispatch.TriggerEvalRequest) {} },
	})
	if err != nil {
		return nil, err
	}
	view.live = n
	for session := range state.Sessions() {
		if !session.Ended && len(session.Tasks) > 0 {
			view.dispatch.Attach(session.ID, noopWorker{}, session.Tasks, int(session.Slots))
			view.dispatch.SetCapacity(session.ID, int(session.Slots), 0)
		}
	}
	view.Replica.View(func(st *store.State) { view.dispatch.Lead(st, true) })
	return view, nil
}

// offlineNodeConfig configures a node that has no Raft log.
type offlineNodeConfig struct {
	id      string
	state   *store.State
	clock   clock.Clock
	storage Storage // serves the history

	dispatch func(*dispatch.Config) // adjusts the dispatcher's configuration
	setup    func(*cluster.Setup)   // optional
}

// newOfflineNode creates a node that serves queries from a given state, without goroutines.
func newOfflineNode(ctx context.Context, cfg Config, s *offlineNodeConfig) (*Node, error) {
	cfg.Dir, cfg.Backups, cfg.Clock = "", backup.Policy{}, s.clock
	cfg.LogHandler, cfg.Meters, cfg.Tracers = slog.DiscardHandler, nil, nil
	cfg.Failed, cfg.Recovered, cfg.Missed, cfg.Undeclared = nil, nil, nil, nil
	view, err := New(cfg)
	if err != nil {
		return nil, err
	}
	view.Replica.historical, view.Replica.id, view.Replica.storage = true, s.id, s.storage
	view.runCtx, view.stop = context.WithCancel(context.WithoutCancel(ctx))
	view.snapshots.runCtx = view.runCtx
	view.Triggers.evaluator.Start(ctx)
	view.waiters.Close() // unfinished runs never finish here
	view.Runs.Close()

	dispatchCfg := dispatch.Config{
		Kick: func() {}, Steady: true, Random: rand.Uint64, Logger: view.log, LostAfter: workerLossTimeout,
		Now:     func() (wall, elapsed int64) { return view.Replica.raft.Now() },
		Compile: view.Triggers.compile,
	}
	s.dispatch(&dispatchCfg)
	view.setDispatcher(dispatch.New(dispatchCfg))

	setup := cluster.Setup{ID: view.Replica.id, Storage: view.Replica.storage, Clock: cfg.Clock, Logger: view.log}
	if s.setup != nil {
		s.setup(&setup)
	}
	if view.Replica.raft, err = cluster.Still(ctx, setup, s.state, errReadOnly); err != nil {
		return nil, err
	}
	view.lifecycle.phase = running
	close(view.lifecycle.ready)
	return view, nil
}

// noopWorker stands in for a worker in a point-in-time view, so that Explain can
// report why a run had not started.
type noopWorker struct{}

func (noopWorker) Assign([]dispatch.LeaseGrant) {}
func (noopWorker) Cancel(*store.Run, uint64)    {}
func (noopWorker) Preempt(*store.Run, uint64)   {}

// historicalLogs yields the log lines that a run had at the viewed point in time.
func (n *Node) historicalLogs(ctx context.Context, id store.RunID, f LogFilter) iter.Seq2[runlog.AttemptLogLine, error] {
	return func(yield func(runlog.AttemptLogLine, error) bool) {
		if _, err := n.Runs.Get(ctx, id); err != nil {
			yield(runlog.AttemptLogLine{}, err)
			return
		}
		if n.live == nil { // a replay has no logs
			return
		}

		end := n.Replica.clock.Now().UnixNano()
		last := f.Last
		f.Last, f.Follow = 0, false // apply Last after filtering by time
		var lines []runlog.AttemptLogLine
		for line, err := range n.live.Logs(ctx, id, f) {
			if err != nil {
				yield(line, err)
				return
			}
			if line.Time <= end {
				lines = append(lines, line)
			}
		}

		if last > 0 {
			lines = lines[max(len(lines)-last, 0):]
		}
		for _, line := range lines {
			if !yield(line, nil) {
				return
			}
		}
	}
}

func (r *Replica) historicalMembers() (list []cluster.Member) {
	for _, m := range r.meta().Nodes {
		list = append(list, cluster.Member{ID: m.ID, Address: m.Address, Voter: !m.Observer, Observer: m.Observer, Contact: -1})
	}
	if len(list) == 0 {
		list = []cluster.Member{{ID: r.id, Voter: true, Leader: true}}
	}
	return list
}
