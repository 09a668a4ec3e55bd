package node

import (
	"context"
	"iter"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/store"
)

// At returns a read-only view of the node as of time t, including log entries
// stamped exactly t. The view has no goroutines and needs no Shutdown.
//
// At rebuilds the state by replaying archived Raft log entries. History from before
// the replay's starting point is read from the node's current storage.
//
// Errors: [store.ErrNotFound] if t is not archived; [cluster.ErrOverloaded] if the
// view is too large; [nodeerr.ErrCorrupt]; the context's error.
func (n *Node) At(ctx context.Context, t time.Time) (*Node, error) {
	if n.live != nil {
		return n.live.At(ctx, t)
	}
	past, err := n.Storage.At(ctx, t)
	if err != nil {
		return nil, err
	}
	return n.historicalView(ctx, past, t)
}

type fixedClock time.Time

func (f fixedClock) Now() time.Time { return time.Time(f) }

// historicalView returns a read-only node that shows past as of time t.
func (n *Node) historicalView(ctx context.Context, past *storageops.Past, t time.Time) (*Node, error) {
	view, err := newOfflineNode(ctx, n.cfg, &offlineNodeConfig{
		id: n.Replica.ID(), past: past, clock: fixedClock(t),
		dispatch: func(c *dispatch.Config) { c.Query = func(*dispatch.TriggerEvalRequest) {} },
	})
	if err != nil {
		return nil, err
	}
	view.live = n
	for session := range past.State.Sessions() {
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
	id    string
	past  *storageops.Past
	clock clock.Clock

	dispatch func(*dispatch.Config) // adjusts the dispatcher's configuration
	setup    func(*cluster.Setup)   // optional
}

// newOfflineNode creates a node that serves queries from a given state, without goroutines.
func newOfflineNode(ctx context.Context, cfg Config, s *offlineNodeConfig) (*Node, error) {
	cfg.Dir, cfg.Backups, cfg.Clock = "", backup.Policy{}, s.clock
	cfg.LogHandler, cfg.Meters, cfg.ScrapedMeters, cfg.Tracers = slog.DiscardHandler, nil, nil, nil
	cfg.Failed, cfg.Recovered, cfg.Missed, cfg.Undeclared = nil, nil, nil, nil
	view, err := New(cfg)
	if err != nil {
		return nil, err
	}
	view.Replica.SetStorage(s.id, s.past.Storage)
	view.runCtx, view.stop = context.WithCancel(context.WithoutCancel(ctx))
	view.Storage.SetLifetime(view.runCtx) //nolint:contextcheck // it derives from ctx
	view.Triggers.evaluator.Start(ctx)
	view.waiters.Close() // unfinished runs never finish here
	view.Workflows.Close()

	dispatchCfg := dispatch.Config{
		Kick: func() {}, Steady: true, Random: rand.Uint64, Logger: view.log, LostAfter: workerLossTimeout,
		Now:     func() (wall, elapsed int64) { return view.Replica.Raft().Now() },
		Compile: view.Triggers.compile, PlanPeriods: view.Triggers.planPeriods, NoOvertaking: cfg.NoOvertaking,
	}
	s.dispatch(&dispatchCfg)
	view.setDispatcher(dispatch.New(dispatchCfg))

	setup := cluster.Setup{ID: view.Replica.ID(), Storage: s.past.Storage, Eviction: s.past.Eviction, Clock: cfg.Clock, Logger: view.log}
	if s.setup != nil {
		s.setup(&setup)
	}
	if err := view.Replica.Freeze(ctx, setup, s.past.State); err != nil {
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
		run, err := n.Runs.Resolve(ctx, id)
		if err != nil {
			yield(runlog.AttemptLogLine{}, err)
			return
		}
		id := run.ID
		if n.live == nil { // a replay has no logs
			return
		}

		end := n.Replica.Clock().Now().UnixNano()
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
