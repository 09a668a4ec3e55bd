package console

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/failing"
)

// maxOutage limits how far back the start of an outage is traced.
const maxOutage = 7 * 24 * time.Hour

// recentCauses groups the failures since f.FinishedSince by cause. For a cause that
// could raise an alert, First is the start of the outage, which may be much earlier.
func recentCauses(ctx context.Context, sched *scheduler.Scheduler, f runMatcher) ([]Cause, error) {
	causes, err := groupByCause(ctx, sched, f, 20)
	for i := range causes {
		if c := &causes[i]; err == nil && c.N >= failing.MinFailures && !c.First.IsZero() {
			c.First, err = outageStart(ctx, sched, f.RunFilter, c)
		}
	}
	return causes, err
}

// outageStart returns the enqueue time of the first run that failed with cause c. It
// steps back from c.First, one [overviewWindow] at a time, until a window has no such
// failure. It reads one run per window, and all of the earliest.
func outageStart(ctx context.Context, sched *scheduler.Scheduler, f scheduler.RunFilter, c *Cause) (time.Time, error) {
	f.Cause, f.States, f.FinishedSince = c.Cause, []scheduler.RunState{scheduler.Failed}, time.Time{}
	start := c.First
	readWindow := func(end time.Time, limit int) (found bool, err error) {
		f.From, f.To, f.Limit = end.Add(-overviewWindow), end, limit
		err = forEachRun(ctx, sched, f, func(r *scheduler.Run) {
			if found = true; r.ID.Time().Before(start) {
				start = r.ID.Time()
			}
		})
		return found, err
	}

	var earliestEnd time.Time
	for end := c.First; c.First.Sub(end) < maxOutage; end = end.Add(-overviewWindow) {
		found, err := readWindow(end, 1)
		if err != nil {
			return start, err
		}
		if !found {
			break
		}
		earliestEnd = end
	}
	if earliestEnd.IsZero() {
		return start, nil
	}
	_, err := readWindow(earliestEnd, 0)
	return start, err
}
