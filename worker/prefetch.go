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

// collapse turns prefetching off when runs have waited too long for a slot. Prefetching
// is based on the average handler duration, which misses slow handlers that are still
// running. So collapse inflates that average. Fast handlers later bring it back down.
func (f *prefetchEstimator) collapse() { f.typical = max(f.typical, int64(f.slots)*maxAhead+1) }

func (f *prefetchEstimator) want() int {
	if f.typical == 0 {
		return 0
	}
	work := min(ahead+2*f.commit, maxAhead)
	return int(min(int64(f.slots)*work/f.typical, maxPrefetch))
}

// groupWait returns how many results the next commit should include, and how long it may
// wait for them. The last commit had done results, and waiting more have arrived since.
//
// A worker that may prefetch few runs, as on their last attempt, gets new ones only by
// committing results. If its runs form two groups, each waits for the other's commit as
// well as its own, so merging the groups is worth up to one commit. Waiting gains nothing
// if the slots are not all used, if prefetching hides the latency, or if handlers are slow.
func (f *prefetchEstimator) groupWait(done, waiting int) (int, time.Duration) {
	wait := min(f.commit, ahead)
	if done+waiting < f.slots || done > 2*f.slots || 2*f.typical > wait {
		return 0, 0
	}
	// With a backlog, each committed run is replaced. Some replacements may already be
	// among the waiting results, so the sum could be more than will ever arrive.
	return max(done, f.slots), time.Duration(wait)
}

// Capacity returns how many due attempts the pool accepts at once: queued, running,
// or finished with an uncommitted result. It is zero while the pool is draining.
//
// Capacity is [Pool.Slots], plus room to fill open batches, plus up to 8,192
// prefetched runs. The pool prefetches enough to keep each slot busy for 5 ms plus
// twice the commit latency, but for no more than 50 ms.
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

// Slots returns how many attempts the pool can run at once, or 0 while it is draining.
// The base is Config.Slots. Each handler waiting in [Execution.Yield] adds one, and each
// handler that is still running after losing its lease subtracts one, down to 1.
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

// batchFillPause is how long (ns) the pool stops requesting extra runs to fill a
// [Batch]. The pause starts when an unbatched run is returned for lack of a slot, a
// sign that the scheduler is using the extra capacity for other tasks.
const batchFillPause = int64(10 * time.Second)

// setBatchVacanciesLocked lets up to n more attempts of a task join a batch, a group of attempts
// that run together in one worker slot. They need not wait for a free slot. Attempts
// already in the pool's ready queue join first.
func (p *Pool) setBatchVacanciesLocked(task string, n int) {
	for _, x := range p.ready.pull(task, n) {
		p.joining.push(x)
		n--
	}
	p.slots.batchVacancies[task] = n
	p.wakeGoroutineLocked(p.now().at)
	p.offerLocked()
}

// measureLocked records how long (ns) a handler held its worker slot.
func (p *Pool) measureLocked(took int64) {
	if p.testClock != nil { // a test must not depend on the speed of its handlers
		took = 0
	}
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
