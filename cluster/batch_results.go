package cluster

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// claim returns the entry of this node's that raft has as data, nil if it is another's. The
// caller answers it.
//
// An entry is this node's if data is the very same memory. Then the batch that was encoded is
// what decoding would give, and need not be decoded.
func (b *batcher) claim(data []byte) *batch {
	if len(data) == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()

	for _, bt := range b.inflight {
		if !bt.left && len(bt.data) == len(data) && &bt.data[0] == &data[0] {
			if !bt.claimed {
				bt.claimed = true
				close(bt.past)
			}
			return bt
		}
	}
	return nil
}

// answer gives the callers of a claimed entry their results.
func (b *batcher) answer(bt *batch, results []store.Result) {
	for i, w := range bt.waiters {
		w.done <- outcome{result: results[i]}
	}

	took := time.Since(bt.began)
	b.pace.Store((7*b.pace.Load() + int64(took)) / 8) // only the apply goroutine stores
	if seen := b.node.cfg.Observe.Batch; seen != nil {
		seen(len(results), len(bt.data), took)
	}
}

// settle ends the entry's time in flight; callers that the apply goroutine does
// not answer get err. It reports whether the entry was dropped: not applied
// through here, whatever else became of it.
func (b *batcher) settle(bt *batch, err error) (dropped bool) {
	b.mu.Lock()
	claimed, left := bt.claimed, bt.left
	if !claimed {
		close(bt.past)
	}
	if at := slices.Index(b.inflight, bt); at >= 0 {
		b.inflight = slices.Delete(b.inflight, at, at+1)
	}
	if len(b.inflight) == 0 && b.drained != nil {
		close(b.drained)
		b.drained = nil
	}
	b.mu.Unlock()

	if !claimed && !left {
		bt.fail(err)
	}
	return !claimed
}

// fail gives the callers of an entry an error.
func (bt *batch) fail(err error) { refuseAll(bt.waiters, err) }

func refuseAll(waiters []*waiter, err error) {
	for _, w := range waiters {
		w.done <- outcome{err: err}
	}
}

// classify turns the fate of an entry into the error of its callers: either it
// was certainly not appended, or nobody knows.
func classify(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader),
		errors.Is(err, raft.ErrEnqueueTimeout),
		errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrNotLeader
	case err == nil:
		return unknown(errors.New("applied by another way"))
	}
	return unknown(err)
}

// lead begins to send to r, first what the host has to decide as a new leader.
func (b *batcher) lead(r *raft.Raft) {
	b.mu.Lock()
	b.raft, b.refusal, b.asked = r, nil, true
	b.mu.Unlock()

	b.wakeup.wake()
}

// refuse ends sending: calls that wait for an entry, and later ones, get err.
// What is in flight goes on to its fate.
func (b *batcher) refuse(err error) {
	b.mu.Lock()
	var waiting []*waiter
	if b.raft != nil || b.remote == nil || !errors.Is(err, ErrNotLeader) { // else they go to the leader
		waiting = append(b.reports.empty(), b.adding.empty()...)
	}
	b.raft, b.refusal, b.asked = nil, err, false
	b.mu.Unlock()

	refuseAll(waiting, err)
}

// refuseHeld gives err to the calls that are held back while Storage lags, unless they can go to
// another node that leads.
func (b *batcher) refuseHeld(err error) {
	b.mu.Lock()
	var held []*waiter
	if b.raft != nil || b.remote == nil {
		held = b.adding.empty()
	}
	b.mu.Unlock()

	b.wakeup.wake()
	refuseAll(held, err)
}

// idle returns a channel that is closed once nothing is in flight. The batcher
// must have been told to refuse.
func (b *batcher) idle() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.drained == nil {
		b.drained = make(chan struct{})
	}
	drained := b.drained
	if len(b.inflight) == 0 {
		close(drained)
		b.drained = nil
	}
	return drained
}
