package cluster

import (
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// A follower batches calls too and forwards each batch as one frame. A frame and a
// wakeup per call would cost the leader more than the call itself.

// follow sets the connection on which commands are forwarded to the leader, or
// clears it if conn is nil. It reports whether the connection changed.
func (b *commandBatcher) follow(conn *peerConn) (updated bool) {
	b.mu.Lock()
	updated = b.remote != conn
	b.remote = conn
	var waiting []*pendingProposal
	if conn == nil && b.raft == nil {
		waiting = append(b.reports.drain(), b.intake.drain()...)
	}
	b.mu.Unlock()

	failAll(waiting, ErrNotLeader)
	if updated {
		chansync.Notify(b.wakeup)
	}
	return updated
}

func (b *commandBatcher) leaderConn() *peerConn {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.remote
}

// forward sends a batch to the leader and returns a function that waits for the
// reply and delivers the results. The caller must hold commandSenderPool.token.
func (b *commandBatcher) forward(bt *proposalBatch, conn *peerConn) (awaitReply func()) {
	req, err := b.buildForwardRequest(bt)
	var response <-chan *forwardResponse
	if err == nil {
		response, err = conn.sendRequest(req)
	}
	if err != nil {
		return func() { b.finish(bt, outcomeUnknown(err)) }
	}

	return func() {
		select {
		case reply := <-response:
			b.deliverReply(bt, reply)
		case <-conn.closed:
			select { // prefer a reply that has just arrived
			case reply := <-response:
				b.deliverReply(bt, reply)
			default:
				b.finish(bt, outcomeUnknown(conn.err))
			}
		}
	}
}

// buildForwardRequest encodes each command of bt separately. It uses the cluster's
// active data format version, because the leader may run an older build.
func (b *commandBatcher) buildForwardRequest(bt *proposalBatch) (*forwardRequest, error) {
	level := b.node.replica.meta().Level
	req := &forwardRequest{Calls: make([][]byte, len(bt.waiters))}
	for i, p := range bt.waiters {
		var err error
		body := store.Batch{Level: level, Commands: bt.body.Commands[i : i+1]}
		if req.Calls[i], err = store.EncodeBatch(make([]byte, 0, p.size+64), &body); err != nil {
			return nil, err
		}
	}
	return req, nil
}

func (b *commandBatcher) deliverReply(bt *proposalBatch, reply *forwardResponse) {
	if len(reply.Outcomes) != len(bt.waiters) {
		b.finish(bt, outcomeUnknown(errFrame))
		return
	}
	storeMax(&b.node.ackedIndex, reply.Index)
	b.mu.Lock()
	bt.claimed = true // keeps finish from failing the callers
	b.mu.Unlock()

	for i, p := range bt.waiters {
		outcome := &reply.Outcomes[i]
		out := proposalResult{err: outcome.err()}
		switch {
		case out.err != nil:
		case len(outcome.Results) != 1:
			out.err = outcomeUnknown(errFrame)
		default:
			out.result = outcome.Results[0]
		}
		p.done <- out
	}
	b.finish(bt, nil)
}

func storeMax(v *atomic.Uint64, n uint64) {
	for {
		current := v.Load()
		if current >= n || v.CompareAndSwap(current, n) {
			return
		}
	}
}
