package worker

import (
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// A prefetchEstimator computes how many attempts to request in advance, so that
// slots stay busy while results are committed. It uses recent handler and commit durations.
type prefetchEstimator struct {
	slots   int
	typical int64 // ns a handler holds its slot: a moving average; 0 before the first
	commit  int64 // moving average of report commit latency, ns
	offered int   // the capacity last passed to Config.OnCapacity
	away    int   // yielded minus lost handlers when offered was set
}

const (
	ahead       = int64(5 * time.Millisecond)  // work buffered per slot, in addition to two commits
	maxAhead    = int64(50 * time.Millisecond) // well below maxSlotWait, or prefetched runs would be released
	maxPrefetch = 8192
	smoothing   = 16 // time constant of the moving averages, in samples
)

func (f *prefetchEstimator) measure(took int64) {
	took = max(took, 1)
	if f.typical == 0 {
		f.typical = took
		return
	}
	f.typical = max(f.typical+(took-f.typical)/smoothing, 1)
}

func (f *prefetchEstimator) measureCommit(took int64) { f.commit += (took - f.commit) / smoothing }

// collapse disables prefetching until handlers finish quickly again. The average handler
// duration cannot trigger this, because it omits slow handlers that are still running.
func (f *prefetchEstimator) collapse() { f.typical = max(f.typical, int64(f.slots)*maxAhead+1) }

func (f *prefetchEstimator) want() int {
	if f.typical == 0 {
		return 0
	}
	work := min(ahead+2*f.commit, maxAhead)
	return int(min(int64(f.slots)*work/f.typical, maxPrefetch))
}

// Capacity returns how many due attempts the pool can hold at once. A finished
// attempt counts until its result is committed. Capacity is zero while the pool is
// draining.
//
// It is [Pool.Slots] plus an allowance for prefetched runs. The allowance keeps
// each slot busy for 5 ms plus twice the commit latency, and is capped at 50 ms of
// work and 8,192 runs.
func (p *Pool) Capacity() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.capacityLocked()
}

// Reserved returns how many [store.Critical] assignments the pool accepts beyond
// [Pool.Capacity].
func (p *Pool) Reserved() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state >= draining {
		return 0
	}
	return p.slots.reserved
}

// Slots returns the pool's current concurrency: Config.Slots, plus the handlers
// waiting in [Execution.Yield], minus those still running without a lease. It is
// zero while draining.
func (p *Pool) Slots() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state >= draining {
		return 0
	}
	return max(1, p.cfg.Slots+p.slots.yielded-p.slots.lost)
}

func (p *Pool) capacityLocked() int {
	if p.state >= draining {
		return 0
	}
	return max(0, p.cfg.Slots+p.slots.yielded-p.slots.lost+p.slots.batchDemand(p.epoch)+p.prefetch.want())
}

// batchFillPause is how long (ns) the pool stops requesting extra runs to fill
// batches, after the scheduler used that capacity for runs of other tasks.
const batchFillPause = int64(10 * time.Second)

// openSeatsLocked lets up to n more attempts of a task join a batch that is being
// filled. They share the batch's worker slot, so they need not wait for a free one.
// Attempts that are already queued join first.
func (p *Pool) openSeatsLocked(task string, n int) {
	for _, x := range p.ready.pull(task, n) {
		p.joining.push(x)
		n--
	}
	p.slots.seats[task] = n
	p.wakeGoroutineLocked(p.now().at)
	p.offerLocked()
}

// measureLocked records how long (ns) a handler held its worker slot.
func (p *Pool) measureLocked(took int64) {
	p.prefetch.measure(took)
	p.offerLocked()
}

// offerLocked schedules a call to Config.OnCapacity if the pool's capacity changed by
// more than an eighth. It also does so whenever a handler frees its slot with
// [Execution.Yield], because the run that the handler awaits may need that slot.
func (p *Pool) offerLocked() {
	c, f := p.capacityLocked(), &p.prefetch
	away := p.slots.yielded - p.slots.lost
	if diff := c - f.offered; diff > f.offered/8 || -diff > f.offered/8 || f.away != away {
		f.offered, f.away = c, away
		p.timers.offer = true
		chansync.Notify(p.wakeTimers)
	}
}
