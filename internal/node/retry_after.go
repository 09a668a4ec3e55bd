package node

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A retryAfterEstimator predicts when a full queue or tenant will have capacity,
// from its recent drain rate. It tracks only those that rejected a call in the last minute.
type retryAfterEstimator struct {
	mu    sync.Mutex
	rates map[string]*queueDrainRate // by queue name
}

type queueDrainRate struct {
	since    int64         // ns elapsed
	left     uint64        // [store.QueueStats.Left] at that time
	interval time.Duration // mean time between departures in the previous window
}

// maxTrackedQueues limits the estimator's memory.
const maxTrackedQueues = 1000

// estimate predicts how long q needs to free capacity for the given number of runs.
func (r *retryAfterEstimator) estimate(q *store.QueueStats, missing int, now int64) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.rates[q.Name]
	if l == nil || now-l.since > int64(time.Minute) || q.Left < l.left { // a snapshot install resets the counter
		if r.rates == nil || len(r.rates) >= maxTrackedQueues {
			r.rates = make(map[string]*queueDrainRate)
		}
		l = &queueDrainRate{now, q.Left, time.Second / time.Duration(missing)} // initial guess
		r.rates[q.Name] = l
	}

	if spent := now - l.since; spent >= int64(time.Second) {
		l.interval = time.Duration(spent) / time.Duration(max(q.Left-l.left, 1))
		l.since, l.left = now, q.Left
	}
	wait := min(max(float64(l.interval)*float64(missing), float64(100*time.Millisecond)), float64(time.Minute))
	return jitter(time.Duration(wait))
}

// jitter varies wait by up to 20%, so that rejected callers do not retry together.
func jitter(wait time.Duration) time.Duration {
	return time.Duration(float64(wait) * (0.8 + 0.4*rand.Float64())).Round(time.Millisecond)
}
