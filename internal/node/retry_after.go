package node

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// room tells callers that a full queue or tenant has refused when to come back: after the time in which as many runs as they have too many
// went lately. It only knows of those that have refused somebody in the last minute.
type room struct {
	mu sync.Mutex
	of map[string]*leaving // by the name of the queue
}

// leaving is how fast runs leave a queue.
type leaving struct {
	since int64         // ns elapsed
	left  uint64        // [store.QueueStats.Left] at that time
	each  time.Duration // between two of them, before that time
}

// maxRefusing is how many queues and tenants are remembered.
const maxRefusing = 1000

// in returns after what time there may be room for so many runs.
func (r *room) in(q *store.QueueStats, missing int, now int64) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.of[q.Name]
	if l == nil || now-l.since > int64(time.Minute) || q.Left < l.left { // a snapshot does not have the number
		if r.of == nil || len(r.of) >= maxRefusing {
			r.of = make(map[string]*leaving)
		}
		l = &leaving{now, q.Left, time.Second / time.Duration(missing)} // nobody knows yet
		r.of[q.Name] = l
	}

	if spent := now - l.since; spent >= int64(time.Second) {
		l.each = time.Duration(spent) / time.Duration(max(q.Left-l.left, 1))
		l.since, l.left = now, q.Left
	}
	wait := min(max(float64(l.each)*float64(missing), float64(100*time.Millisecond)), float64(time.Minute))
	return scattered(time.Duration(wait))
}

// scattered returns up to a fifth more or less, so that those who were refused do not come back together.
func scattered(wait time.Duration) time.Duration {
	return time.Duration(float64(wait) * (0.8 + 0.4*rand.Float64())).Round(time.Millisecond)
}
