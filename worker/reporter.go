package worker

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

const (
	maxBatch     = 4096 // reports in one call of Report
	firstBackoff = 10 * time.Millisecond
	maxBackoff   = time.Second
	maxSpare     = 4 * maxBatch // largest slice capacity retained for reuse
)

// maxBatchBytes limits the result and error bytes per call. A single report may exceed it.
var maxBatchBytes = threshold.New(1<<20, 1)

// A resultReporter batches the results of finished attempts and delivers them in order.
type resultReporter struct {
	cfg             *Config
	now             func() clockReading
	forgetLocked    func(Lease)                                  // called for each committed report
	committedLocked func(took int64)                             // called after each commit
	groupWaitLocked func(done, waiting int) (int, time.Duration) // see [prefetchEstimator.groupWait]

	wake chan struct{} // signaled when out becomes non-empty or complete
	done chan struct{} // closed when run returns

	timer *time.Timer // fires at deadline; used only by run

	// mu is the pool's mutex, so that finishing an attempt takes a single lock.
	mu       *sync.Mutex
	out      []store.Report // the next batch
	spare    []store.Report // reusable buffer
	inFlight []store.Report
	expected int       // out is complete at this length
	deadline time.Time // when out is delivered even if it is incomplete
}

func (r *resultReporter) lenLocked() int                { return len(r.inFlight) + len(r.out) }
func (r *resultReporter) pendingLocked() []store.Report { return slices.Concat(r.inFlight, r.out) }

func (r *resultReporter) sendLocked(rep store.Report) {
	if r.gatherLocked(rep) {
		chansync.Notify(r.wake)
	}
}

// gatherLocked queues an attempt's result and reports whether the caller must wake the
// delivery goroutine. The queue needs no limit, because unacknowledged attempts count
// against the pool's capacity.
func (r *resultReporter) gatherLocked(rep store.Report) (wake bool) {
	if len(r.out) == cap(r.out) { // append grows by a quarter, and would copy a burst five times
		r.out = slices.Grow(r.out, len(r.out))
	}
	r.out = append(r.out, rep)
	return len(r.out) == 1 || len(r.out) == r.expected
}

// run delivers attempt results until ctx is done. Undelivered ones remain queued.
func (r *resultReporter) run(ctx context.Context) {
	defer close(r.done)
	r.timer = time.NewTimer(0)
	defer r.timer.Stop()
	for {
		batch := r.collect(ctx)
		if batch == nil {
			return
		}

		for rest := batch; len(rest) > 0; {
			n := batchLen(rest)
			took, ok := r.deliver(ctx, rest[:n])
			if !ok {
				return
			}
			r.acked(rest[:n], rest[n:], took)
			rest = rest[n:]
		}

		clear(batch)
		if cap(batch) <= maxSpare {
			r.mu.Lock()
			r.spare = batch[:0]
			r.mu.Unlock()
		}
	}
}

// collect waits for attempt results to deliver. It returns nil once ctx is done.
func (r *resultReporter) collect(ctx context.Context) []store.Report {
	for {
		r.mu.Lock()
		if ctx.Err() != nil {
			r.mu.Unlock()
			return nil
		}

		var overdue <-chan time.Time
		if batch := r.out; len(batch) > 0 {
			left := time.Until(r.deadline)
			if len(batch) >= r.expected || left <= 0 {
				r.out, r.spare, r.expected = r.spare, nil, 0
				r.inFlight = batch
				r.mu.Unlock()
				return batch
			}
			r.timer.Reset(left)
			overdue = r.timer.C
		}
		r.mu.Unlock()

		select {
		case <-r.wake:
		case <-overdue:
		case <-ctx.Done():
		}
	}
}

// batchLen returns how many attempt results fit in one call of Config.Report.
func batchLen(reports []store.Report) int {
	size := 0
	for i := range reports {
		size += len(reports[i].Result) + len(reports[i].Error) + reports[i].Typed.Size()
		if i == maxBatch || i > 0 && size > maxBatchBytes.Get() {
			return i
		}
	}
	return len(reports)
}

// deliver passes attempt results to Config.Report until it succeeds, and returns
// the duration (ns) of the last call. ok is false if ctx is done first.
func (r *resultReporter) deliver(ctx context.Context, batch []store.Report) (took int64, ok bool) {
	for wait := firstBackoff; ; wait = min(2*wait, maxBackoff) {
		begin := time.Now()
		err := r.cfg.Report(ctx, batch)
		if err == nil {
			if wait > firstBackoff {
				r.cfg.Logger.LogAttrs(ctx, slog.LevelInfo, "delivery of attempt results recovered", slog.Int(keyReports, len(batch)))
			}
			return int64(time.Since(begin)), true
		}

		if ctx.Err() != nil {
			return 0, false
		}

		if wait == firstBackoff {
			r.cfg.Logger.LogAttrs(ctx, slog.LevelWarn, "cannot deliver attempt results; retrying",
				slog.Int(keyReports, len(batch)), slog.Any(keyError, err))
		}
		if !clock.Sleep(ctx, wait) {
			return 0, false
		}
	}
}

// acked removes attempts from the pool once their reports are committed. done holds
// the committed reports, and rest holds those still being delivered. took is the
// commit latency in ns.
func (r *resultReporter) acked(done, rest []store.Report, took int64) {
	for part := range slices.Chunk(done, lockChunk) {
		r.mu.Lock()
		for i := range part {
			r.forgetLocked(Lease{Run: part[i].Run, Fence: part[i].Fence})
		}
		r.mu.Unlock()
	}

	if f := r.cfg.Observer.Reported; f != nil {
		now := r.now().wall
		for i := range done {
			if done[i].Started != 0 {
				f(time.Duration(now - done[i].Finished))
			}
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.inFlight = rest
	r.committedLocked(took)
	expected, wait := r.groupWaitLocked(len(done), len(r.out))
	r.expected, r.deadline = expected, time.Now().Add(wait)
}
