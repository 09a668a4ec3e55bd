package replica

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/worker"
)

// TrackWait marks ctx's handler, if any, as waiting for this node to apply the Raft log.
// If a disk fault stalls the node, marked handlers are canceled so that their runs can
// move elsewhere. Call end when the wait is over.
func (r *Replica) TrackWait(ctx context.Context) (end func()) {
	if r.cfg.SingleNode {
		return func() {}
	}
	attempts := worker.CurrentBatch(ctx)
	if x := worker.Current(ctx); x != nil && attempts == nil {
		attempts = []*worker.Execution{x}
	}
	if len(attempts) == 0 {
		return func() {}
	}
	r.waiting.add(attempts, 1)
	return func() { r.waiting.add(attempts, -1) }
}

// waitingAttempts is the set of attempts whose handlers are waiting for this node to
// apply Raft log entries. The zero value is ready for concurrent use.
type waitingAttempts struct {
	mu    sync.Mutex
	waits map[*worker.Execution]int // a handler may wait on several goroutines
}

func (s *waitingAttempts) add(attempts []*worker.Execution, delta int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waits == nil {
		s.waits = make(map[*worker.Execution]int)
	}
	for _, x := range attempts {
		if s.waits[x] += delta; s.waits[x] == 0 {
			delete(s.waits, x)
		}
	}
}

// Waiting returns the attempts that [Replica.TrackWait] has marked.
func (r *Replica) Waiting() []*worker.Execution {
	r.waiting.mu.Lock()
	defer r.waiting.mu.Unlock()
	return slices.Collect(maps.Keys(r.waiting.waits))
}
