package cluster

import (
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

const (
	// maxForwardedBatches leaves room for reads even on a leader of an earlier
	// release, which serves eight requests at once.
	maxForwardedBatches = 6

	forwardInterval = time.Millisecond
)

// forwardWindow limits the batches that a follower has in flight to the leader.
//
// On a slow disk, a call that waited for an earlier batch's reply would miss the
// leader's next entry. Unless [Setup].Depth is set, the window therefore admits more
// batches, but spaces those out, or a burst of calls would fill it with batches of one.
type forwardWindow struct {
	inflight atomic.Int64
	ended    chan struct{} // signaled when inflight falls
}

func (w *forwardWindow) begin() { w.inflight.Add(1) }

func (w *forwardWindow) end() {
	w.inflight.Add(-1)
	chansync.Notify(w.ended)
}

// awaitRoom blocks until another batch may be sent. The caller must hold
// commandSenderPool.token.
func (w *forwardWindow) awaitRoom(cfg *Setup) {
	limit := int64(cfg.Depth)
	if w.inflight.Load() < limit {
		return
	}

	timer := time.NewTimer(forwardInterval)
	defer timer.Stop()
	for w.inflight.Load() >= limit {
		select {
		case <-w.ended:
		case <-timer.C:
			limit = int64(cfg.maxForwarded)
		}
	}
}
