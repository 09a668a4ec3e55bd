package cluster

import (
	"errors"
	"runtime"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// run builds and submits batches until shutdown or until the senders s are replaced.
func (b *commandBatcher) run(s *batchSenderPool) {
	for {
		select {
		case <-s.token:
		case <-s.retired:
			return
		case <-b.quit:
			return
		}

		bt, r, to := b.nextBatch(s)
		if bt == nil {
			s.token <- struct{}{} // let the other senders exit
			return
		}
		if r == nil {
			settle := b.forward(bt, to)
			s.token <- struct{}{}
			settle()
			continue
		}

		// Release the token once Raft has the entry, so the next one is encoded
		// during the write.
		future, err := b.send(s, bt, r)
		s.token <- struct{}{}
		if future != nil {
			err = classify(outcomeOf(future))
		}

		if dropped := b.finish(bt, err); dropped && len(bt.body.Commands) > 0 {
			b.node.replica.drop()
			if errors.Is(err, ErrNotLeader) && !b.backOff() {
				return
			}
		}
	}
}

const rejectedBackoff = 10 * time.Millisecond

// backOff keeps a sender from spinning during a leadership transfer, when Raft
// rejects each entry immediately and OnDrop triggers another. It returns false on quit.
func (b *commandBatcher) backOff() bool {
	timer := time.NewTimer(rejectedBackoff)
	defer timer.Stop()

	select {
	case <-timer.C:
		return true
	case <-b.quit:
		return false
	}
}

// nextBatch waits for calls and returns a batch and where to send it: to the local
// Raft or, if r is nil, to the remote leader. A nil batch tells the sender to exit.
func (b *commandBatcher) nextBatch(s *batchSenderPool) (bt *proposalBatch, r *raft.Raft, to *peerConn) {
	for {
		select {
		case <-s.retired:
			b.wakeup.wake() // pass the signal on to the next group
			return nil, nil, nil
		default:
		}

		if b.hasWork() {
			// Yield so that callers who just got results can join this batch.
			runtime.Gosched()
			if bt, r, to = b.take(); bt != nil {
				return bt, r, to
			}
		}

		select {
		case <-b.wakeup:
		case <-s.retired:
		case <-b.quit:
			return nil, nil, nil
		}
	}
}

func (b *commandBatcher) hasWork() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.hasWorkLocked()
}

// hasWorkLocked reports whether a batch is due and can go to Raft or to a remote leader.
func (b *commandBatcher) hasWorkLocked() bool {
	if b.raft == nil && b.remote == nil {
		return false
	}
	return b.kicked || len(b.reports.waiters) > 0 || len(b.intake.waiters) > 0 && !b.node.flusher.full()
}

// take builds a batch from the queued calls, or returns nil if there is no work.
func (b *commandBatcher) take() (bt *proposalBatch, r *raft.Raft, to *peerConn) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if !b.hasWorkLocked() {
		return nil, nil, nil
	}
	b.kicked = false

	bt = &proposalBatch{started: time.Now(), released: make(chan struct{})}
	left := b.reports.move(bt, b.node.cfg.MaxBatchBytes)
	if !b.node.flusher.full() {
		b.intake.move(bt, b.intakeCapacityLocked(left))
	}

	bt.body.Commands = make([]store.Command, len(bt.waiters))
	for i, w := range bt.waiters {
		w.queued = false
		bt.body.Commands[i] = w.cmd
	}
	b.inflight = append(b.inflight, bt)
	return bt, b.raft, b.remote
}

// sharedBatchFactor limits the size of a batch of reports and one large call, as a
// multiple of MaxBatchBytes. Beyond it, a separate fsync adds little to the write.
const sharedBatchFactor = 4

// intakeCapacityLocked returns how many bytes of new work, such as enqueues, may
// join a batch. left is the space after attempt results, and may be negative.
//
// If all results are in the batch, it makes room for the oldest command. Otherwise
// bulk enqueues and their results would alternate, doubling the fsyncs.
func (b *commandBatcher) intakeCapacityLocked(left int) int {
	if len(b.reports.waiters) > 0 || len(b.intake.waiters) == 0 {
		return left
	}
	limit := b.node.cfg.MaxBatchBytes
	used, oldest := limit-left, b.intake.waiters[0].size
	if used+oldest > min(sharedBatchFactor*limit, MaxEntryBytes) {
		return left
	}
	return max(left, oldest)
}

// move transfers up to capacity bytes of queued commands to a batch, and at least
// one if the batch is empty. It returns the remaining capacity.
func (l *proposalQueue) move(bt *proposalBatch, capacity int) (left int) {
	n := 0
	for _, w := range l.waiters {
		if w.size > capacity && (n > 0 || len(bt.waiters) > 0) {
			break
		}
		capacity -= w.size
		l.bytes -= w.size
		n++
	}

	bt.waiters = append(bt.waiters, l.waiters[:n]...)
	clear(l.waiters[:n])
	l.waiters = l.waiters[n:]
	l.taken += min(n, 1)
	return capacity
}

// send prepares and encodes a batch and submits it to Raft. The caller must hold
// s.token. It returns nil, nil for an empty batch.
func (b *commandBatcher) send(s *batchSenderPool, bt *proposalBatch, r *raft.Raft) (raft.ApplyFuture, error) {
	if !b.node.replica.prepare(&bt.body) {
		return nil, ErrNotLeader
	}
	if len(bt.body.Commands) == 0 && bt.body.Leap == 0 {
		return nil, nil
	}
	data, err := store.EncodeBatch(nil, &bt.body)
	if err != nil {
		return nil, err
	}

	b.awaitPrevious(s)
	if !b.markSubmitted(s, bt, data) {
		return nil, ErrNotLeader
	}
	return r.ApplyLog(raft.Log{Data: data, Extensions: checksum(data)}, 0), nil
}

// awaitPrevious blocks a single node's sender until the previous batch has committed.
//
// Raft chooses at random between applying one entry and writing the next, and
// writing first delays workers by an fsync. Only a single node waits; in a cluster
// it would cost a round trip per entry.
func (b *commandBatcher) awaitPrevious(s *batchSenderPool) {
	if b.node.cfg.Cluster != nil {
		return
	}
	b.mu.Lock()
	past := b.lastReleased
	b.mu.Unlock()

	if past != nil {
		select {
		case <-past:
		case <-s.retired:
		}
	}
}

// markSubmitted records a batch's encoding just before it goes to Raft. If the
// sender pool s was replaced, it returns false and the batch must not be sent.
func (b *commandBatcher) markSubmitted(s *batchSenderPool, bt *proposalBatch, data []byte) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.senders != s {
		return false
	}
	bt.data, b.lastReleased = data, bt.released
	return true
}

// outcomeOf waits for a Raft log entry and returns its commit or apply error.
func outcomeOf(future raft.ApplyFuture) error {
	if err := future.Error(); err != nil {
		return err
	}
	if err, refused := future.Response().(error); refused {
		return err
	}
	return nil
}
