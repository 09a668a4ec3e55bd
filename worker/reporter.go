package worker

import (
	"log/slog"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

const (
	maxBatch      = 4096    // reports in one call of Report
	maxBatchBytes = 1 << 20 // of results and error texts in one call, unless a single report has more
	firstBackoff  = 10 * time.Millisecond
	maxBackoff    = time.Second
	maxSpare      = 4 * maxBatch // largest slice capacity retained for reuse
)

// sendLocked queues a report and wakes the reporter.
func (p *Pool) sendLocked(rep store.Report) {
	if p.gatherLocked(rep) {
		wake(p.reported)
	}
}

// gatherLocked queues a report, and returns true if the reporter must be woken. The
// queue is bounded, because unacknowledged attempts count against the pool's capacity.
func (p *Pool) gatherLocked(rep store.Report) (first bool) {
	p.out = append(p.out, rep)
	return len(p.out) == 1
}

// run delivers reports until ctx is done. Undelivered ones remain queued.
func (p *Pool) report() {
	defer close(p.silent)
	for {
		batch := p.collect()
		if batch == nil {
			return
		}

		for rest := batch; len(rest) > 0; {
			n := batchLen(rest)
			took, ok := p.deliver(rest[:n])
			if !ok {
				return
			}
			p.acked(rest[:n], rest[n:], took)
			rest = rest[n:]
		}

		clear(batch)
		if cap(batch) <= maxSpare {
			p.mu.Lock()
			p.spare = batch[:0]
			p.mu.Unlock()
		}
	}
}

// collect waits for a batch. It returns nil once ctx is done.
func (p *Pool) collect() []store.Report {
	for {
		p.mu.Lock()
		if p.state == closed {
			p.mu.Unlock()
			return nil
		}

		if batch := p.out; len(batch) > 0 {
			p.out, p.spare = p.spare, nil
			p.inFlight = batch
			p.mu.Unlock()
			return batch
		}
		p.mu.Unlock()

		select {
		case <-p.reported:
		case <-p.closed:
		}
	}
}

// batchLen returns how many of the reports go into one call.
func batchLen(reports []store.Report) int {
	size := 0
	for i := range reports {
		size += len(reports[i].Result) + len(reports[i].Error)
		if i == maxBatch || i > 0 && size > maxBatchBytes {
			return i
		}
	}
	return len(reports)
}

// deliver retries Report until it succeeds, and returns the duration (ns) of the
// last call. ok is false if ctx is done first.
func (p *Pool) deliver(batch []store.Report) (took int64, ok bool) {
	for wait := firstBackoff; ; wait = min(2*wait, maxBackoff) {
		begin := time.Now()
		err := p.cfg.Report(p.writes, batch)
		if err == nil {
			if wait > firstBackoff {
				p.cfg.Logger.LogAttrs(p.base, slog.LevelInfo, "report delivery recovered", slog.Int(keyReports, len(batch)))
			}
			return int64(time.Since(begin)), true
		}

		if p.writes.Err() != nil {
			return 0, false
		}

		if wait == firstBackoff {
			p.cfg.Logger.LogAttrs(p.base, slog.LevelWarn, "cannot deliver reports; retrying",
				slog.Int(keyReports, len(batch)), slog.Any(keyError, err))
		}
		if !p.pause(wait) {
			return 0, false
		}
	}
}

// Unreported returns the uncommitted reports in delivery order.
func (p *Pool) Unreported() []store.Report {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Concat(p.inFlight, p.out)
}

func (p *Pool) pause(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()

	select {
	case <-timer.C:
		return true
	case <-p.closed:
		return false
	}
}

// acked handles reports that were committed in took ns.
func (p *Pool) acked(done, rest []store.Report, took int64) {
	for part := range slices.Chunk(done, atOnce) {
		p.mu.Lock()
		for i := range part {
			p.forgetLocked(part[i].Fence)
		}
		p.mu.Unlock()
	}

	if f := p.cfg.Observer.Reported; f != nil {
		now := p.now().wall
		for i := range done {
			if done[i].Started != 0 {
				f(time.Duration(now - done[i].Finished))
			}
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.inFlight = rest
	p.prefetch.measureCommit(took)
	p.notifyLocked()
}
