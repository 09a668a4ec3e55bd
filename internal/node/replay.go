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
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// A Difference is something that this build, with its options, decides otherwise than was recorded.
type Difference = replay.Difference

// Record writes what has happened between two times into w, without personal data, for [Rehearse]. The zero time is now.
// Errors: as of [Node.At]; those of w.
func (n *Node) Record(ctx context.Context, w io.Writer, from, to time.Time) error {
	if n.present != nil {
		return n.present.Record(ctx, w, from, to)
	}
	if to.IsZero() {
		to = n.Replica.clock.Now()
	}
	if !from.Before(to) {
		return fmt.Errorf("it ends at %s, and begins at %s: %w", to.UTC().Format(time.RFC3339), from.UTC().Format(time.RFC3339), store.ErrInvalid)
	}
	all, err := n.openArchive(ctx, to)
	if err != nil {
		return err
	}
	return StorageError(all.Record(n.calm.Context(ctx), w, from, to, bounded))
}

// Rehearse makes a node that is as it was when a recording began, and has no log. play plays the recording with what cfg declares. Then
// the node is a moment of a past that has not been, and changes no more. play returns what was decided otherwise.
// Errors: [store.ErrCorrupt], [store.ErrNewer], those of the recording's reader and of ctx. play also returns [ErrOtherState].
func Rehearse(ctx context.Context, cfg Config, recording io.Reader) (n *Node, play func() ([]Difference, error), err error) {
	rec, err := archive.ReadRecording(recording)
	if err != nil {
		return nil, nil, StorageError(err)
	}
	r := &rehearsal{recording: rec, check: func(st *store.State) error { return errors.Join(bounded(st), context.Cause(ctx)) }}
	if err := r.tell(); err != nil {
		return nil, nil, StorageError(err)
	}

	state, err := rec.State()
	if err != nil {
		return nil, nil, StorageError(err)
	}
	r.player = replay.NewPlayer(r.story, state, slices.Collect(maps.Keys(cfg.Handlers)))
	r.hand.Store(state.Meta().Wall)
	cfg.Cluster, cfg.OpenLog = nil, nil
	n, err = stillNode(ctx, cfg, &scene{
		id: "replay", state: state, clock: r, storage: &pastStorage{Storage: memstore.New(memstore.Options{}), state: state},
		dispatch: func(c *dispatch.Config) {
			c.Mint, c.Random = r.player.Mint, rand.New(rand.NewPCG(1, 2)).Uint64 // the same each time
			c.Compile = func(st *store.State, sc *store.Schedule) (dispatch.Rule, error) {
				return trigger.Compile(&sc.Trigger, n.Triggers.Env(st.Calendar, sc, n.Triggers.Query(ctx)))
			}
		},
		setup: func(s *cluster.Setup) {
			s.Prepare = func(b *store.Batch, st *store.State) { n.dispatch.Prepare(b, st) }
			s.OnApply = func(st *store.State, _ uint64, b *store.Batch, results []store.Result, events []store.Event) {
				n.dispatch.Applied(st, b, results, events)
				r.applied(st, b, events)
			}
		},
	})
	if err != nil {
		return nil, nil, err
	}
	return n, func() ([]Difference, error) { return r.play(ctx, n) }, nil
}

// ErrOtherState means that the entries of a recording do not make the state that they made when they were recorded.
var ErrOtherState = errors.New("this build makes another state of the same log")

// rehearsal plays a recording. It is the clock of the node that does.
type rehearsal struct {
	recording *archive.Recording
	story     *replay.Story
	player    *replay.Player
	check     func(*store.State) error
	other     bool // see ErrOtherState
	hand      atomic.Int64
	declares  bool
}

// Now implements [clock.Clock].
func (r *rehearsal) Now() time.Time { return time.Unix(0, r.hand.Load()) }

// tell applies the recording as it is.
func (r *rehearsal) tell() error {
	state, err := r.recording.State()
	if err != nil {
		return err
	}
	r.story, err = replay.Tell(state, r.recording.Entries(state.Meta().Index), r.recording.To, lostAfter, r.check)
	r.other = err == nil && !r.recording.Made(state)
	return err
}

// applied follows an entry of the rehearsal.
func (r *rehearsal) applied(st *store.State, b *store.Batch, events []store.Event) {
	if r.declares {
		r.player.Fix(b)
		return
	}
	r.player.Fates.See(st, events)
}

func (r *rehearsal) play(ctx context.Context, n *Node) ([]Difference, error) {
	end := n.Replica.raft.Rehearse()
	defer end()
	r.declares = true
	err := r.declare(ctx, n)
	r.declares = false
	if err != nil {
		return nil, fmt.Errorf("declare what the options have: %w", err)
	}

	err = r.player.Play(replay.Stage{Dispatcher: n.dispatch, Set: r.hand.Store, Enter: n.Replica.raft.Enter, View: n.Replica.View}, r.check)
	if err == nil && r.other {
		err = ErrOtherState
	}
	return r.story.Differences(r.player.Fates), err
}

// declare puts in force what the options declare, and nothing later: no trigger comes that is not there now.
func (r *rehearsal) declare(ctx context.Context, n *Node) error {
	n.Replica.View(func(st *store.State) { n.dispatch.Lead(st, true) })
	known := slices.Collect(cluster.Walk(n.Replica.raft, (*store.State).Tasks))
	asks := store.OpenSession{Node: n.Replica.id, App: n.cfg.App, Gen: n.cfg.Generation}
	for task := range n.cfg.Handlers {
		if !slices.Contains(known, task) {
			asks.Asks = append(asks.Asks, task)
		}
	}
	if len(asks.Asks) > 0 { // else all sessions keep their numbers
		if _, err := n.Replica.raft.Enter(store.Command{Kind: store.KindOpenSession, Open: &asks}); err != nil {
			return err
		}
	}

	err := n.declareQueues(ctx)
	if err == nil && n.cfg.Declare != nil {
		err = n.cfg.Declare(ctx)
	}

	n.stop()
	n.loops.Wait()
	n.works, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	return err
}
