package outbox

import (
	"math"
	"time"

	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// This file adapts a relay to the clock of schedulertest.RealIO.

// A delayRebaser moves the start of rows' delays from the writer's clock to a test's.
// The writer cannot do that, since parallel tests may share a [Box]. The test's
// clock moves only after the relay has polled, so a row was committed at the time
// at which it is first read. A nil *delayRebaser changes nothing.
type delayRebaser struct {
	clock     *timeskip.Clock
	firstRead map[delayedRow]int64 // Unix ns; a rejected row is read again
}

type delayedRow struct {
	id    store.RunID
	start int64
}

func newDelayRebaser(clock *timeskip.Clock) *delayRebaser {
	if clock == nil {
		return nil
	}
	return &delayRebaser{clock, make(map[delayedRow]int64)}
}

// rebase adjusts the due time of run, whose delay began at start, or 0 if it has none.
func (d *delayRebaser) rebase(run *store.NewRun, start int64) {
	if d == nil || start == 0 {
		return
	}
	row := delayedRow{run.ID, start}
	if d.firstRead[row] == 0 {
		d.firstRead[row] = d.clock.Now().UnixNano()
	}
	run.Due = d.firstRead[row] + min(run.Due-start, math.MaxInt64-d.firstRead[row])
}

// retriesOnTestClock reports whether the relay has rejected rows or an error, whose
// retries and health problems must keep up with a test's clock.
func (r *relay) retriesOnTestClock() bool { return r.testClock != nil && len(r.problems()) > 0 }

// retryInterval returns how often to poll on a test's clock while nothing changes.
func (r *relay) retryInterval() time.Duration {
	if !r.retriesOnTestClock() {
		return timeskip.Never
	}
	return maxPollInterval
}
