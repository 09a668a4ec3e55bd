package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A tickBurst tracks a period in which more ticks are due than fit in a log entry, as when
// every customer has a schedule at 09:00, or in which a [tickThrottle] postpones some.
// The zero value means that there is none.
type tickBurst struct {
	since, last int64 // when its first and its latest entry were built, elapsed ns
	served      int64 // when all lanes were last served, elapsed ns
	resumeAt    int64 // until when some wait, elapsed ns; see holds
}

// A tick holds about 5 KB until its records are flushed. So a burst requests a flush at a
// quarter of maxUnflushedTicks, and at that number waits for it. Other unflushed records do
// not count, or a flood of enqueues would starve the ticks.
var maxUnflushedTicks = threshold.New(10_000, 100)

const (
	burstPoll = int64(20 * time.Millisecond)

	// maxBurstPause lets ticks trickle through while the disk is failing.
	maxBurstPause = int64(4 * time.Second)
)

// delay returns the longest time (ns) for which a tick may have waited behind others. That
// does not make it a missed tick. A long gap between entries is an outage, and does.
func (b *tickBurst) delay(elapsed int64) int64 {
	if elapsed-b.last > missedAfter {
		return 0
	}
	return elapsed - b.since
}

// holds reports whether the ticks in q must wait for the disk. Urgent ticks wait only if
// they are a burst themselves, and declared ones never do.
func (b *tickBurst) holds(q *laneQueue, elapsed int64) bool {
	if elapsed >= b.resumeAt {
		return false
	}
	urgent := q.lane == criticalLane || q.lane == highLane
	return q.lane == bulkLane || urgent && q.streak >= maxUnflushedTicks.Get()/2
}

// pace makes the burst wait if the disk lags. Call it before deciding the ticks of e.
func (b *tickBurst) pace(e *logEntryBuilder, flush func()) {
	if b.last == 0 || e.elapsed < b.resumeAt {
		return
	}

	unflushed := countUnflushedTicks(e.st)
	if flush != nil && unflushed >= maxUnflushedTicks.Get()/4 {
		flush()
	}
	clockMoves := b.since < b.last // a test's clock may stand still
	if unflushed >= maxUnflushedTicks.Get() && clockMoves && e.elapsed-b.served < maxBurstPause {
		b.resumeAt = e.elapsed + burstPoll
	}
}

// update starts, continues or ends the burst, once the ticks of e have been decided.
func (b *tickBurst) update(e *logEntryBuilder, full bool) {
	waits := e.elapsed < b.resumeAt
	if !full && !waits {
		*b = tickBurst{}
		return
	}

	b.since, b.last = e.elapsed-b.delay(e.elapsed), e.elapsed
	if !waits {
		b.served = e.elapsed
	}
}

// countUnflushedTicks stops counting at maxUnflushedTicks.
func countUnflushedTicks(st *store.State) (n int) {
	limit := maxUnflushedTicks.Get()
	for range st.UnflushedTicks() {
		n++
		if n == limit {
			break
		}
	}
	return n
}
