package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
)

// A tickBurst tracks a period in which more ticks are due than fit in a log entry, as when
// every customer has a schedule at 09:00. The zero value means that there is none.
type tickBurst struct {
	since, last int64 // when the first and the latest full entry were built, elapsed ns
	resumeAt    int64 // until when the bulk wheels wait, elapsed ns
}

// A tick holds about 5 KB until its three records are flushed. So a burst requests a flush at
// a third of burstUnflushed records, and at that number slows down to one full entry per
// burstPause. It never stops, since the disk may be failing.
var burstUnflushed = threshold.New(90_000, 2000)

const burstPause = int64(250 * time.Millisecond)

// delay returns the longest time (ns) for which a tick may have waited behind others. That
// does not make it a missed tick. A long gap between entries is an outage, and does.
func (b *tickBurst) delay(elapsed int64) int64 {
	if elapsed-b.last > missedAfter {
		return 0
	}
	return elapsed - b.since
}

// update starts, continues or ends the burst, once the ticks of e have been decided.
func (b *tickBurst) update(e *logEntryBuilder, full bool, flush func()) {
	switch {
	case e.elapsed < b.resumeAt:
	case !full:
		*b = tickBurst{}
	default:
		b.since, b.last = e.elapsed-b.delay(e.elapsed), e.elapsed
		if flush != nil && e.decisions > 0 && e.st.Unflushed() >= burstUnflushed.Get()/3 {
			flush()
		}
		if e.st.Unflushed() >= burstUnflushed.Get() && b.since < b.last { // a test's clock may stand still
			b.resumeAt = e.elapsed + burstPause
		}
	}
}
