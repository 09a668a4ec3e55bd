package console

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

var groupByFields = []string{"minute", "hour", "state", "task", "queue", "tenant", "cause"}

// countRuns counts the runs that match f, grouped by the given fields. The groups are
// sorted by time, then by descending count.
func countRuns(ctx context.Context, sched *scheduler.Scheduler, f runMatcher, by ...string) ([]Count, error) {
	if f.matchesNothing {
		return nil, nil
	}
	if !f.isNative() {
		return scanCounts(ctx, sched, f, by...)
	}
	counts, err := sched.Count(ctx, f.RunFilter, by...)
	if err != nil {
		return nil, err
	}

	// Split "retrying" from "scheduled": retrying runs have a failure cause.
	retrying := make(map[Count]Count)
	if slices.Contains(by, "state") && (len(f.States) == 0 || slices.Contains(f.States, scheduler.Scheduled)) {
		f.States = []scheduler.RunState{scheduler.Scheduled}
		failed, err := sched.Count(ctx, f.RunFilter, append(slices.Clone(by), "cause")...)
		if err != nil {
			return nil, err
		}
		for _, c := range failed {
			if c.Cause == "" {
				continue
			}
			if !slices.Contains(by, "cause") {
				c.Cause = ""
			}
			key := groupOfCount(&c, by)
			retrying[key] = retrying[key].plus(c.N, c.FailedAttempts, c.EverFailed)
		}
	}

	var all []Count
	for _, c := range counts {
		row := groupOfCount(&c, by)
		retry := retrying[row]
		if retry.N > 0 {
			retryRow := row.plus(retry.N, retry.FailedAttempts, retry.EverFailed)
			retryRow.State = "retrying"
			all = append(all, retryRow)
		}

		// Runs may have failed between the two queries.
		row = row.plus(c.N-retry.N, max(c.FailedAttempts-retry.FailedAttempts, 0), max(c.EverFailed-retry.EverFailed, 0))
		if row.N > 0 {
			if f.withDurations && !c.Took.IsZero() {
				row.Took50, row.Took99 = c.Took.Quantile(0.5).String(), c.Took.Quantile(0.99).String()
			}
			all = append(all, row)
		}
	}

	// Splitting a row changes its rank.
	slices.SortStableFunc(all, func(a, b Count) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(b.N, a.N)) })
	return all, nil
}

func (c Count) plus(runs, failedAttempts, everFailed int) Count {
	c.N += runs
	c.FailedAttempts += failedAttempts
	c.EverFailed += everFailed
	return c
}

// groupOfCount returns the values, such as task and state, that c was grouped by.
func groupOfCount(c *scheduler.Count, by []string) Count {
	row := Count{Time: c.Time.UTC(), Task: c.Task, Queue: c.Queue, Tenant: c.Tenant, Cause: c.Cause}
	if slices.Contains(by, "state") {
		row.State = c.State.String()
	}
	return row
}

// scanCounts counts runs by group, for filters that require reading each run.
func scanCounts(ctx context.Context, sched *scheduler.Scheduler, f runMatcher, by ...string) ([]Count, error) {
	sums, durations := make(map[Count]Count), make(map[Count][]time.Duration)
	for r, err := range sched.Runs(ctx, f.RunFilter) {
		if err != nil {
			return nil, err
		}
		if !f.matches(&r) {
			continue
		}
		key := groupOfRun(&r, by)
		sums[key] = sums[key].plus(1, r.FailedAttempts, min(r.FailedAttempts, 1))
		if r.State == scheduler.Succeeded || r.State == scheduler.Failed {
			durations[key] = append(durations[key], attemptDuration(&r))
		}
	}

	all := make([]Count, 0, len(sums))
	for key, sum := range sums {
		c := key.plus(sum.N, sum.FailedAttempts, sum.EverFailed)
		c.Took50, c.Took99 = percentile(durations[key], 50), percentile(durations[key], 99)
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b Count) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(b.N, a.N), strings.Compare(a.State+a.Task+a.Queue+a.Tenant+a.Cause, b.State+b.Task+b.Queue+b.Tenant+b.Cause))
	})
	return all, nil
}

// groupOfRun returns r's values for the group-by fields, such as task and state.
func groupOfRun(r *scheduler.Run, by []string) (key Count) {
	for _, field := range by {
		switch field {
		case "minute":
			key.Time = r.ID.Time().UTC().Truncate(time.Minute)
		case "hour":
			key.Time = maxTime(key.Time, r.ID.Time().UTC().Truncate(time.Hour)) // the minute takes precedence
		case "state":
			key.State = r.State.String()
			if isRetrying(r) {
				key.State = "retrying"
			}
		case "task":
			key.Task = r.Task
		case "queue":
			key.Queue = r.Queue
		case "tenant":
			key.Tenant = r.Tenant
		case "cause":
			key.Cause = r.Cause()
		}
	}
	return key
}

// percentile formats the p-th percentile, for p below 100, or returns "" for an empty slice.
func percentile(durations []time.Duration, p int) string {
	if len(durations) == 0 {
		return ""
	}
	durations = slices.Sorted(slices.Values(durations))
	return durations[len(durations)*p/100].String()
}
