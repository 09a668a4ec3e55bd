package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/replay"
	"github.com/escapement-go/scheduler/internal/dispatch"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A ReplayMismatch is a scheduling decision that differs from its recording.
type ReplayMismatch = replay.OutcomeMismatch

// Export writes an anonymized recording of a time range, for [Replay]. If to is
// zero, the range ends now. Errors: those of [Node.At] and w.
func (n *Node) Export(ctx context.Context, w io.Writer, from, to time.Time) error {
	if n.live != nil {
		return n.live.Export(ctx, w, from, to)
	}
	return n.Storage.Export(ctx, w, from, to)
}

// Replay prepares to rerun a recording from [Node.Export] with the tasks, queues
// and schedules in cfg. n is an offline node in the recording's initial state.
// Calling play reruns the recording on n, returns the scheduling decisions that
// differ from the recorded ones, and leaves n read-only.
//
// Errors: [store.ErrCorrupt], [store.ErrNewer], and those of the reader and ctx.
// play may also return [ErrStateMismatch].
func Replay(ctx context.Context, cfg Config, recording io.Reader) (n *Node, play func() ([]ReplayMismatch, error), err error) {
	rec, err := archive.ReadRecording(recording)
	if err != nil {
		return nil, nil, nodeerr.StorageError(err)
	}
	r := &archivedLogReplayer{recording: rec, check: func(st *store.State) error { return errors.Join(storageops.CheckViewSize(st), context.Cause(ctx)) }}
	if err := r.loadTrace(); err != nil {
		return nil, nil, nodeerr.StorageError(err)
	}

	state, err := rec.State()
	if err != nil {
		return nil, nil, nodeerr.StorageError(err)
	}
	r.player = replay.NewTracePlayer(r.trace, state, slices.Collect(maps.Keys(cfg.Handlers)))
	r.now.Store(state.Meta().Wall)
	cfg.Cluster, cfg.OpenLog = nil, nil
	n, err = newOfflineNode(ctx, cfg, &offlineNodeConfig{
		id: "replay", past: storageops.WithoutHistory(state), clock: r,
		dispatch: func(c *dispatch.Config) {
			c.Mint, c.Random = r.player.Mint, rand.New(rand.NewPCG(1, 2)).Uint64 // deterministic
			c.Compile = func(st *store.State, sc *store.Schedule) (dispatch.CompiledTrigger, error) {
				return trigger.Compile(&sc.Trigger, n.Triggers.Env(st.Calendar, sc, n.Triggers.Query(ctx)))
			}
		},
		setup: func(s *cluster.Setup) {
			s.Prepare = func(b *store.Batch, st *store.State) { n.dispatch.Prepare(b, st) }
			s.OnApply = func(st *store.State, _ uint64, b *store.Batch, results []store.Result, events []store.Event) {
				n.dispatch.Applied(st, b, results, events)
				r.onApply(st, b, events)
			}
		},
	})
	if err != nil {
		return nil, nil, err
	}
	return n, func() ([]ReplayMismatch, error) { return r.play(ctx, n) }, nil
}

// ErrStateMismatch means that applying a recording's entries did not reproduce its
// final state.
var ErrStateMismatch = errors.New("replaying the log with this build did not reproduce the recorded state")

// An archivedLogReplayer drives an offline node through recorded log entries and acts
// as its clock.
type archivedLogReplayer struct {
	recording *archive.RaftLogRecording
	trace     *replay.Trace
	player    *replay.TracePlayer
	check     func(*store.State) error
	mismatch  bool // see ErrStateMismatch
	now       atomic.Int64
	declaring bool
}

func (r *archivedLogReplayer) Now() time.Time { return time.Unix(0, r.now.Load()) }

// loadTrace works out what originally happened, so that a replay can be compared with
// it. It applies the recorded log entries to the snapshot that starts the recording.
// It stores their commands and the resulting run outcomes in r.trace.
func (r *archivedLogReplayer) loadTrace() error {
	state, err := r.recording.State()
	if err != nil {
		return err
	}
	r.trace, err = replay.NewTrace(state, r.recording.Entries(state.Meta().Index), r.recording.To, workerLossTimeout, r.check)
	r.mismatch = err == nil && !r.recording.Matches(state)
	return err
}

// onApply is called after each log entry is applied during a replay. It collects run
// outcomes, to compare them with those in the archived log.
func (r *archivedLogReplayer) onApply(st *store.State, b *store.Batch, events []store.Event) {
	if r.declaring {
		// The replaying program's own queues and schedules replace the archived ones.
		r.player.Override(b)
		return
	}
	r.player.Outcomes.Observe(st, events)
}

func (r *archivedLogReplayer) play(ctx context.Context, n *Node) ([]ReplayMismatch, error) {
	end := n.Replica.Raft().Rehearse()
	defer end()
	r.declaring = true
	err := r.declare(ctx, n)
	r.declaring = false
	if err != nil {
		return nil, fmt.Errorf("apply the configured queues and schedules: %w", err)
	}

	err = r.player.Play(replay.SimulatedScheduler{Dispatcher: n.dispatch, Set: r.now.Store, Enter: n.Replica.Raft().Enter, View: n.Replica.View}, r.check)
	if err == nil && r.mismatch {
		err = ErrStateMismatch
	}
	return r.trace.Differences(r.player.Outcomes), err
}

// declare registers the configured tasks, queues and schedules on n before a replay.
// If a schedule's custom trigger is missing, a node keeps retrying that schedule in the
// background. A replay cannot supply the trigger, so declare stops n's background work.
func (r *archivedLogReplayer) declare(ctx context.Context, n *Node) error {
	n.Replica.View(func(st *store.State) { n.dispatch.Lead(st, true) })
	known := slices.Collect(cluster.Walk(n.Replica.Raft(), (*store.State).Tasks))
	open := store.OpenSession{Node: n.Replica.ID(), App: n.cfg.App, Gen: n.cfg.Generation}
	for task := range n.cfg.Handlers {
		if !slices.Contains(known, task) {
			open.Asks = append(open.Asks, task)
		}
	}
	if len(open.Asks) > 0 { // an unneeded session would shift later session IDs
		if _, err := n.Replica.Raft().Enter(store.Command{Kind: store.KindOpenSession, Open: &open}); err != nil {
			return err
		}
	}

	err := n.declareOnce(ctx)

	n.stop()
	n.loops.Wait()
	n.runCtx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	return err
}
