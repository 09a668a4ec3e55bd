package node

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A retryAfterEstimator predicts when a full queue or tenant will have capacity,
// from its recent drain rate. The rate is sampled only when a call is rejected, and
// samples expire after a minute.
type retryAfterEstimator struct {
	mu    sync.Mutex
	rates map[string]*queueDrainRate // by queue name
}

type queueDrainRate struct {
	since      int64         // ns elapsed
	departures uint64        // [store.QueueStats.Left] at that time
	interval   time.Duration // mean time between departures in the previous window
}

const maxTrackedQueues = 1000

// estimate predicts how long q needs to free capacity for the given number of runs.
func (e *retryAfterEstimator) estimate(q *store.QueueStats, excess int, now int64) time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	rate := e.rates[q.Name]
	if rate == nil || now-rate.since > int64(time.Minute) || q.Left < rate.departures { // a snapshot install resets the counter
		if e.rates == nil || len(e.rates) >= maxTrackedQueues {
			e.rates = make(map[string]*queueDrainRate)
		}
		rate = &queueDrainRate{now, q.Left, time.Second / time.Duration(excess)} // initial guess
		e.rates[q.Name] = rate
	}

	if window := now - rate.since; window >= int64(time.Second) {
		rate.interval = time.Duration(window) / time.Duration(max(q.Left-rate.departures, 1))
		rate.since, rate.departures = now, q.Left
	}
	wait := min(max(float64(rate.interval)*float64(excess), float64(100*time.Millisecond)), float64(time.Minute))
	return jitter(time.Duration(wait))
}

// jitter varies wait by up to 20%, so that rejected callers do not retry together.
func jitter(wait time.Duration) time.Duration {
	return time.Duration(float64(wait) * (0.8 + 0.4*rand.Float64())).Round(time.Millisecond)
}
