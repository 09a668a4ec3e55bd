package ai

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// statsHistory provides hourly and daily statistics that outlive run retention.
type statsHistory struct {
	sched *scheduler.Scheduler

	hours *rollupStore[hourlyStatsRollup]
	days  *rollupStore[dailyStatsRollup]
}

const (
	hourRetention = 8 * 24 * time.Hour
	dayRetention  = 56 * 24 * time.Hour
	dayFinalAfter = 30 * time.Hour // by then, nearly all of a day's runs and retries have finished
)

// hourlyStatsRollup maps each task to its run count and median run duration over
// two windows: the last 6 hours and the last 24. There is one rollup per hour.
type hourlyStatsRollup map[string]recentRunDurationStats

// recentRunDurationStats holds the run count and median duration (µs) of the last 6
// hours, followed by those of the last 24. An array keeps the stored record compact.
type recentRunDurationStats [4]int64

func (sh *statsHistory) computeHour(ctx context.Context, end time.Time) (hourlyStatsRollup, error) {
	h := make(hourlyStatsRollup)
	for i, width := range []time.Duration{6 * time.Hour, 24 * time.Hour} {
		counts, err := sh.sched.Count(ctx, scheduler.RunFilter{States: succeeded, From: end.Add(-width), To: end}, "task")
		if err != nil {
			return nil, err
		}
		for _, c := range counts {
			w := h[c.Task]
			w[2*i], w[2*i+1] = int64(c.Took.N()), c.Took.Quantile(0.5).Microseconds()
			h[c.Task] = w
		}
	}
	return busiest(h, func(w recentRunDurationStats) int64 { return w[2] }), nil
}

var succeeded = []scheduler.RunState{scheduler.Succeeded}

// dailyStatsRollup holds the run statistics of one UTC day.
type dailyStatsRollup struct {
	Tasks map[string]taskStats `json:"tasks"`

	// AdHoc counts, by hour, the runs of tasks that have no schedule.
	AdHoc [24]int `json:"free"`
	// Mean is the mean run duration in seconds of scheduled and ad hoc tasks.
	Mean [2]float64 `json:"mean"`
}

// taskStats holds the counts and durations of a task's runs enqueued on one day.
type taskStats struct {
	Runs    int           `json:"n"`
	Failed  int           `json:"f,omitzero"`
	Median  time.Duration `json:"m,omitzero"`
	P995    time.Duration `json:"l,omitzero"` // 99.5th percentile
	Longest time.Duration `json:"x,omitzero"`

	FailedAttempts int `json:"a,omitzero"`
}

func (d *dailyStatsRollup) empty() bool { return len(d.Tasks) == 0 }

func (sh *statsHistory) computeDay(ctx context.Context, from time.Time) (d dailyStatsRollup, err error) {
	filter := scheduler.RunFilter{From: from, To: from.Add(24 * time.Hour)}
	counts, err := sh.sched.Count(ctx, filter, "task", "state")
	if err != nil {
		return d, err
	}
	scheduled := make(map[string]bool)
	for _, c := range counts {
		for _, err := range sh.sched.FindSchedules(ctx, scheduler.ScheduleFilter{Tasks: []string{c.Task}, Limit: 1}) {
			if err != nil {
				return d, err
			}
			scheduled[c.Task] = true
		}
	}

	d.Tasks = make(map[string]taskStats)
	var seconds, runs [2]float64
	for _, c := range counts {
		f := d.Tasks[c.Task]
		f.Runs += c.N
		f.FailedAttempts += c.FailedAttempts
		switch c.State {
		case scheduler.Failed:
			f.Failed += c.N
		case scheduler.Succeeded:
			f.Median, f.P995, f.Longest = c.Took.Quantile(0.5), c.Took.Quantile(0.995), c.Took.Quantile(1)
		default: // neither succeeded nor failed
		}
		d.Tasks[c.Task] = f

		kind := 0
		if !scheduled[c.Task] {
			kind = 1
		}
		runs[kind] += float64(c.Took.N())
		seconds[kind] += float64(c.Took.N()) * mean(c.Took)
	}
	for i := range d.Mean {
		d.Mean[i] = seconds[i] / max(runs[i], 1)
	}

	counts, err = sh.sched.Count(ctx, filter, "hour", "task")
	for _, c := range counts {
		if !scheduled[c.Task] {
			d.AdHoc[c.Time.Hour()] += c.N
		}
	}
	d.Tasks = busiest(d.Tasks, func(f taskStats) int { return f.Runs })
	return d, err
}

// mean estimates a histogram's mean in seconds from 20 quantiles.
func mean(h scheduler.Histogram) (seconds float64) {
	for i := range 20 {
		seconds += h.Quantile((float64(i)+0.5)/20).Seconds() / 20
	}
	return seconds
}

// maxRollupBytes leaves headroom below the 64 KiB record limit.
const maxRollupBytes = 48 << 10

// busiest trims per-task statistics to fit in maxRollupBytes when encoded. It keeps
// the tasks with the most runs.
func busiest[V any, N cmp.Ordered](tasks map[string]V, runs func(V) N) map[string]V {
	const others = 105 // maximum bytes per entry, excluding the name
	size := 0
	var names []string
	for name := range tasks {
		names = append(names, name)
		size += len(name) + others
	}
	if size <= maxRollupBytes {
		return tasks
	}

	slices.SortFunc(names, func(x, y string) int { return cmp.Or(cmp.Compare(runs(tasks[y]), runs(tasks[x])), cmp.Compare(x, y)) })
	kept := make(map[string]V) // deleting would not shrink the original map
	size = 0
	for _, name := range names {
		if size += len(name) + others; size > maxRollupBytes {
			break
		}
		kept[name] = tasks[name]
	}
	return kept
}

// lastDays returns daily run statistics for the previous n days and for today,
// oldest first. The result starts at the first day that has data, and always
// includes today.
func (sh *statsHistory) lastDays(ctx context.Context, now time.Time, n int) (days []dailyStatsRollup, err error) {
	today := now.UTC().Truncate(24 * time.Hour)
	for i := n; i > 0; i-- {
		d, err := sh.days.get(ctx, today.AddDate(0, 0, -i))
		if err != nil {
			return nil, fmt.Errorf("ai: read daily statistics: %w", err)
		}
		if len(days) > 0 || !d.empty() {
			days = append(days, d)
		}
	}
	d, err := sh.computeDay(ctx, today)
	return append(days, d), err
}

func (sh *statsHistory) persist(ctx context.Context, now time.Time) error {
	today := now.UTC().Truncate(24 * time.Hour)
	errs := []error{sh.hours.persist(ctx, now.Truncate(time.Hour)), sh.hours.prune(ctx, now), sh.days.prune(ctx, now)}
	for i := 1; i <= 7; i++ {
		errs = append(errs, sh.days.persist(ctx, today.AddDate(0, 0, -i)))
	}
	return errors.Join(errs...)
}
