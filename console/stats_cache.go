package console

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

type statsCache struct {
	sched *scheduler.Scheduler
	now   func() time.Time

	counts                   cacheMap[string, []Count] // by filter
	hourByState, hourByQueue lastHourCache
	startDelays              cachedValue[[]time.Duration]
	baselineMetrics          cachedValue[*UsualFigures]
	baselineFailures         cachedValue[map[string]int] // by cause
}

// count returns grouped run counts, cached by filter where possible.
func (sc *statsCache) count(q *apiRequest, filter *runsFilter, f runMatcher, by ...string) ([]Count, error) {
	if !f.isNative() {
		return countRuns(q.ctx(), sc.sched, f, by...)
	}
	return cachedIfUnrestricted(q, sc.counts.entry(fmt.Sprint(filter.hash(), f.withDurations, by)), 0, func(ctx context.Context) ([]Count, error) { return countRuns(ctx, sc.sched, f, by...) })
}

// lastHour counts the last hour's runs by minute and state.
func (sc *statsCache) lastHour(q *apiRequest, f runMatcher) ([]Count, error) {
	return sc.countLastHour(q, &sc.hourByState, f, "state")
}

// finishedInLastHour counts the last hour's finished runs in scope by minute and queue.
func (sc *statsCache) finishedInLastHour(q *apiRequest) ([]Count, error) {
	f := q.scopeMatcher()
	f.States = []scheduler.RunState{scheduler.Succeeded, scheduler.Failed, scheduler.Canceled, scheduler.Expired, scheduler.Skipped}
	return sc.countLastHour(q, &sc.hourByQueue, f, "queue")
}

// A lastHourCache has two parts, since counting requires a scan. Completed minutes are
// recounted once a minute, and newer runs after shortTTL.
type lastHourCache struct {
	completedMinutes cachedValue[runCountsByMinute]
	currentMinutes   cachedValue[[]Count]
}

func (sc *statsCache) countLastHour(q *apiRequest, cache *lastHourCache, f runMatcher, by string) ([]Count, error) {
	count := func(ctx context.Context, from, to time.Time) ([]Count, error) {
		part := f
		part.From, part.To = from, to
		return countRuns(ctx, sc.sched, part, "minute", by)
	}
	minute := sc.now().UTC().Truncate(time.Minute)
	windowStart := minute.Add(-59 * time.Minute)
	if !q.scope.unrestricted() {
		return count(q.ctx(), windowStart, time.Time{})
	}

	completed, err := cache.completedMinutes.get(q, time.Minute, func(ctx context.Context) (runCountsByMinute, error) {
		counts, err := count(ctx, windowStart, minute)
		return runCountsByMinute{counts, minute}, err
	})
	if err != nil {
		return nil, err
	}
	current, err := cache.currentMinutes.get(q, shortTTL, func(ctx context.Context) ([]Count, error) { return count(ctx, completed.until, time.Time{}) })
	overlaps := func(c Count) bool { return c.Time.Before(completed.until) } // the two parts may have been cached at different times
	return slices.Concat(completed.counts, slices.DeleteFunc(slices.Clone(current), overlaps)), err
}

type runCountsByMinute struct {
	counts []Count
	until  time.Time
}

// lateness returns the start delays of recent runs that succeeded on their first
// attempt, sampling up to 1,000.
func (sc *statsCache) lateness(q *apiRequest, f runMatcher) ([]time.Duration, error) {
	f.From, f.States, f.Limit = sc.now().Add(-overviewWindow), []scheduler.RunState{scheduler.Succeeded}, 1000
	return cachedIfUnrestricted(q, &sc.startDelays, shortTTL, func(ctx context.Context) (delays []time.Duration, err error) {
		err = forEachRun(ctx, sc.sched, f.RunFilter, func(r *scheduler.Run) {
			if r.Attempt == 1 && !r.Due.IsZero() { // a workflow that waited for its steps has no due time
				delays = append(delays, max(0, r.Started.Sub(r.Due)))
			}
		})
		return delays, err
	})
}

// baselineTTL is the cache lifetime of statistics that cover whole days.
const baselineTTL = 10 * time.Minute

const baselineDays = 7

// baseline returns the run metrics for this hour on previous days, or nil without a
// day of history.
func (sc *statsCache) baseline(q *apiRequest, f runMatcher) (*UsualFigures, error) {
	hour := sc.now().UTC().Truncate(time.Hour)
	f.From, f.To = hour.AddDate(0, 0, -baselineDays), hour
	return cachedIfUnrestricted(q, &sc.baselineMetrics, baselineTTL, func(ctx context.Context) (*UsualFigures, error) {
		counts, err := countRuns(ctx, sc.sched, f, "hour", "state")
		return computeBaseline(counts, hour), err
	})
}

// baselineCauses counts the last day's failures by cause.
func (sc *statsCache) baselineCauses(q *apiRequest) (map[string]int, error) {
	return sc.baselineFailures.get(q, baselineTTL, func(ctx context.Context) (map[string]int, error) {
		f := scheduler.RunFilter{From: sc.now().AddDate(0, 0, -1), States: []scheduler.RunState{scheduler.Failed}}
		counts, err := sc.sched.Count(ctx, f, "cause")
		byCause := make(map[string]int)
		for _, c := range counts {
			byCause[c.Cause] = c.N
		}
		return byCause, err
	})
}

// computeBaseline averages run counts for the same hour on previous days. It skips
// the earliest hour on record, which may be incomplete.
func computeBaseline(counts []Count, hour time.Time) *UsualFigures {
	if len(counts) == 0 {
		return nil
	}
	days := int((hour.Sub(counts[0].Time) - 1) / (24 * time.Hour))
	if days < 1 {
		return nil
	}

	var sameHour finishedRunCounts
	for _, c := range counts[1:] {
		if !c.Time.Equal(counts[0].Time) && hour.Sub(c.Time)%(24*time.Hour) == 0 {
			sameHour.add(c)
		}
	}
	perSecond, failedShare := sameHour.rates(time.Duration(days) * time.Hour)
	return &UsualFigures{PerSecond: perSecond, FailedShare: failedShare}
}

type finishedRunCounts struct{ succeeded, failed int }

func (f *finishedRunCounts) add(c Count) {
	switch c.State {
	case "succeeded":
		f.succeeded += c.N
	case "failed":
		f.failed += c.N
	}
}

func (f *finishedRunCounts) rates(period time.Duration) (perSecond, failedShare float64) {
	total := float64(f.succeeded + f.failed)
	return total / period.Seconds(), float64(f.failed) / max(total, 1)
}
