package cluster

import (
	"context"
	"fmt"
	"math"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// Still returns a read-only node that serves a historical state. It has no log or
// goroutines, needs no Shutdown, and reports itself as leader. Its time starts at
// the state's last timestamp and advances with cfg.Clock.
//
// Writes fail with the error passed as rejection, which must wrap [ErrClosed].
func Still(ctx context.Context, cfg Setup, state *store.State, rejection error) (*Node, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	n := newNode(ctx, cfg)
	n.cancel()
	n.batcher.rejectErr = rejection
	n.session.Store(&proposalSequencer{low: 1})
	n.flusher.flushed.Store(&flushedLogPosition{index: math.MaxUint64}) // there is nothing to flush
	n.replica.replace(state, nil)
	n.replica.leading.Store(true)
	return n, nil
}

// Rehearse lets the caller replay history on a read-only node created by [Still].
// Until end is called, the node accepts writes and applies them immediately, in memory.
// To replay, advance the node's Clock and apply commands with [Node.Enter].
func (n *Node) Rehearse() (end func()) {
	n.replaying.Store(true)
	return func() { n.replaying.Store(false) }
}

// Enter applies commands, plus any that Setup.Prepare adds, as one log entry during a
// replay started by [Node.Rehearse]. It is not safe for concurrent use.
func (n *Node) Enter(commands ...store.Command) ([]store.Result, error) {
	b := &store.Batch{Commands: commands}
	if !n.replica.prepare(b) {
		return nil, n.haltState.err()
	}
	if len(b.Commands) == 0 && b.Leap == 0 {
		return nil, nil
	}

	// Round-trip the batch so that it applies as it would from the log.
	data, err := store.EncodeBatch(nil, b)
	if err == nil {
		b, err = store.DecodeBatch(data)
	}
	if err != nil {
		return nil, err
	}
	meta := n.replica.meta()
	return n.replica.apply(&raft.Log{Index: meta.Index + 1, Term: meta.Term}, b)
}

func (n *Node) replayCommand(cmd store.Command) (store.Result, error) {
	results, err := n.Enter(cmd)
	if err != nil || len(results) == 0 {
		return store.Result{}, fmt.Errorf("replay: %w", err)
	}
	return results[0], nil
}
