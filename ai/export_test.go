package ai

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/ai/stat"
)

// SlowWorkers is tested directly because a test scheduler has only one worker.
var SlowWorkers = slowWorkers

// CachedHours reads one hourly rollup per day and returns the cache size.
func CachedHours(ctx context.Context, a *Advisor, days int) (hours int, err error) {
	for d := range days {
		if _, err := a.history.hours.get(ctx, time.Now().AddDate(0, 0, -d)); err != nil {
			return 0, err
		}
	}
	a.history.hours.mu.Lock()
	defer a.history.hours.mu.Unlock()
	return len(a.history.hours.cache), nil
}

// FullRollups returns the rollups for the whole retention period.
func FullRollups(tasks int) (hours []hourlyStatsRollup, days []dailyStatsRollup) {
	name := func(i int) string { return fmt.Sprintf("a-task-with-a-name-%06d", i) }
	for range hourRetention / time.Hour {
		h := make(hourlyStatsRollup)
		for i := range tasks {
			h[name(i)] = recentRunDurationStats{1000, 1000, int64(i), 1000}
		}
		hours = append(hours, busiest(h, func(w recentRunDurationStats) int64 { return w[2] }))
	}
	for range dayRetention / (24 * time.Hour) {
		d := dailyStatsRollup{Tasks: make(map[string]taskStats)}
		for i := range tasks {
			d.Tasks[name(i)] = taskStats{Runs: i, Median: time.Second, P995: time.Second, Longest: time.Second}
		}
		d.Tasks = busiest(d.Tasks, func(f taskStats) int { return f.Runs })
		days = append(days, d)
	}
	return hours, days
}

func Suppresses(p Proposal, d Draft, now time.Time) bool { return p.suppresses(&d, now) }

func CheckChanges(ctx context.Context, a *Advisor) error { return a.monitor.checkAll(ctx, time.Now()) }

func PruneProposals(ctx context.Context, a *Advisor) error {
	return a.proposals.prune(throttle(ctx, a.budget), time.Now())
}

// ControlGroup returns the failure rate of runs outside a queue.
func ControlGroup(ctx context.Context, a *Advisor, queue string, since time.Time) (stat.Share, error) {
	h, err := a.monitor.health(ctx, &Proposal{Queue: queue}, since, time.Now())
	return h.Others, err
}

// CheckGrowth runs the growth rule on daily failure counts.
func CheckGrowth(ctx context.Context, failed []int) ([]Finding, error) {
	s := new(scheduleAnalysisInput)
	for _, n := range failed {
		s.days = append(s.days, dailyStatsRollup{Tasks: map[string]taskStats{"report": {Runs: 1000, Failed: n, Median: time.Second}}})
	}
	return new(ruleBasedAnalyzer).checkGrowth(ctx, s)
}

// NextSchedules returns how many schedules the next analysis pass loads, and the first ID.
func NextSchedules(ctx context.Context, a *Advisor) (string, error) {
	s := new(scheduleAnalysisInput)
	if err := a.analyzer.loadSchedules(ctx, s); err != nil {
		return "", err
	}
	return fmt.Sprint(len(s.schedules), " from ", s.schedules[0].ID), nil
}

func Throttle(ctx context.Context, a *Advisor) context.Context { return throttle(ctx, a.budget) }

// SetPauseHook calls hook wherever the CPU budget could pause.
func SetPauseHook(a *Advisor, hook func()) {
	a.budget.TestHook, a.background.TestHook = hook, hook
}

// SetPassHook calls hook wherever an analysis pass could pause.
func SetPassHook(a *Advisor, hook func()) { a.background.TestHook = hook }

func ThrottleBackground(ctx context.Context, a *Advisor) context.Context {
	return throttle(ctx, a.background)
}

var RunsCycles = (*Advisor).runsCycles

// LimitScans makes more than n schedules count as many, until restore is called.
func LimitScans(n int) (restore func()) {
	previous := maxScannedSchedules
	maxScannedSchedules = n
	return func() { maxScannedSchedules = previous }
}

// ApproveByPolicy offers p to [Config.Approve] as if a rule had made it.
func ApproveByPolicy(ctx context.Context, a *Advisor, p Proposal) (Proposal, error) {
	return a.suggester.approveByPolicy(ctx, p, nil, time.Now())
}

// BeforeBatch sets a function that runs between the check of a batch of schedules and its write.
func BeforeBatch(a *Advisor, f func()) { a.reviewer.applier.beforeBatch = f }

func PruneProposalsAt(ctx context.Context, a *Advisor, now time.Time) error {
	return a.reviewer.proposals.prune(ctx, now)
}

var ShortenLists = shortenLists
