package cluster

import (
	"context"
	"fmt"
	"math"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// Still returns a node that shows one state and never changes it: a moment of the past. It has no goroutine and no log, and needs no
// Shutdown. Nobody knows more of that moment, so it counts as the leader. Its clocks go on from the state by the Clock of cfg.
//
// All that changes something gets the error refusal, which must wrap [ErrClosed].
func Still(ctx context.Context, cfg Setup, state *store.State, refusal error) (*Node, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	n := newNode(ctx, cfg)
	n.end()
	n.batcher.refusal = refusal
	n.session.Store(&session{low: 1})
	n.flusher.at.Store(&position{index: math.MaxUint64}) // there is nothing to flush
	n.replica.replace(state, nil)
	n.replica.leading.Store(true)
	return n, nil
}

// Rehearse has a node of [Still] change its state until end is called: what is proposed is applied at once, as if a log had it. Nothing
// happens by itself: whoever rehearses moves the Clock, and calls [Node.Enter] when the host has something to decide.
func (n *Node) Rehearse() (end func()) {
	n.rehearses.Store(true)
	return func() { n.rehearses.Store(false) }
}

// Enter applies commands of a rehearsal as one entry, with what Setup.Prepare adds to them, and returns their results. Not for
// concurrent use.
func (n *Node) Enter(commands ...store.Command) ([]store.Result, error) {
	b := &store.Batch{Commands: commands}
	if !n.replica.prepare(b) {
		return nil, n.parking.err()
	}
	if len(b.Commands) == 0 && b.Leap == 0 {
		return nil, nil
	}

	// Only what was decoded is applied as everywhere.
	data, err := store.EncodeBatch(nil, b)
	if err == nil {
		b, err = store.DecodeBatch(data)
	}
	if err != nil {
		return nil, err
	}
	at := n.replica.meta()
	return n.replica.apply(&raft.Log{Index: at.Index + 1, Term: at.Term}, b)
}

func (n *Node) enterOne(cmd store.Command) (store.Result, error) {
	results, err := n.Enter(cmd)
	if err != nil || len(results) == 0 {
		return store.Result{}, fmt.Errorf("rehearse: %w", err)
	}
	return results[0], nil
}
