package cluster

import (
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// claim takes the bytes of a committed log entry and returns the in-flight batch that
// produced them. It matches by memory address, so it returns nil for another node's
// entry. The caller must deliver the returned batch's results.
func (b *commandBatcher) claim(data []byte) *proposalBatch {
	if len(data) == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()

	for _, bt := range b.inflight {
		if !bt.abandoned && len(bt.data) == len(data) && &bt.data[0] == &data[0] {
			if !bt.claimed {
				bt.claimed = true
				close(bt.released)
			}
			return bt
		}
	}
	return nil
}

func (b *commandBatcher) deliver(bt *proposalBatch, results []store.Result) {
	for i, p := range bt.waiters {
		p.done <- proposalResult{result: results[i]}
	}

	latency := time.Since(bt.started)
	b.commitLatency.Store((7*b.commitLatency.Load() + int64(latency)) / 8) // only the apply goroutine writes this
	if observe := b.node.cfg.Observe.Batch; observe != nil {
		observe(len(results), len(bt.data), latency)
	}
}

// finish stops tracking the in-flight batch bt and reports whether it was still
// unapplied. If so, its callers receive err, although Raft may yet commit the batch.
func (b *commandBatcher) finish(bt *proposalBatch, err error) (dropped bool) {
	b.mu.Lock()
	claimed, abandoned := bt.claimed, bt.abandoned
	if !claimed {
		close(bt.released)
	}
	if at := slices.Index(b.inflight, bt); at >= 0 {
		b.inflight = slices.Delete(b.inflight, at, at+1)
	}
	b.mu.Unlock()

	if !claimed && !abandoned {
		bt.fail(err)
	}
	return !claimed
}

func (bt *proposalBatch) fail(err error) { failAll(bt.waiters, err) }

func failAll(waiters []*pendingProposal, err error) {
	for _, p := range waiters {
		p.done <- proposalResult{err: err}
	}
}

// classifyRaftError maps a Raft error to ErrNotLeader if the entry was certainly not
// appended, and to ErrOutcomeUnknown otherwise.
func classifyRaftError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader),
		errors.Is(err, raft.ErrEnqueueTimeout),
		errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrNotLeader
	case err == nil:
		return outcomeUnknown(errors.New("log entry was applied, but its results did not reach the caller"))
	}
	return outcomeUnknown(err)
}

// lead makes the batcher submit commands to the local Raft, r. Call it when this node
// becomes leader. It starts a batch right away, even with nothing queued, because the
// [Setup].Prepare hook may have commands of its own to append to that batch.
func (b *commandBatcher) lead(r *raft.Raft) {
	b.mu.Lock()
	b.raft, b.rejectErr, b.kicked = r, nil, true
	b.mu.Unlock()

	chansync.Notify(b.wakeup)
}

// reject makes queued and future commands fail with err. Batches already submitted to
// Raft continue. As an exception, ErrNotLeader fails nothing on a follower that is
// connected to the leader, because that follower can forward its commands.
func (b *commandBatcher) reject(err error) {
	b.mu.Lock()
	var waiting []*pendingProposal
	if b.raft != nil || b.remote == nil || !errors.Is(err, ErrNotLeader) { // otherwise they are forwarded
		waiting = append(b.reports.drain(), b.intake.drain()...)
	}
	b.raft, b.rejectErr, b.kicked = nil, err, false
	b.mu.Unlock()

	failAll(waiting, err)
}

// rejectThrottled fails the queued commands that add work, such as enqueues, with err.
// Call it when Storage fails, or they would wait for as long as the failure lasts.
func (b *commandBatcher) rejectThrottled(err error) {
	b.mu.Lock()
	var throttled []*pendingProposal
	if b.raft != nil || b.remote == nil { // otherwise they are forwarded to the leader
		throttled = b.intake.drain()
	}
	b.mu.Unlock()

	chansync.Notify(b.wakeup)
	failAll(throttled, err)
}
