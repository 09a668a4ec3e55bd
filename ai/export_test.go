package ai

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/ai/stat"
)

// Slow is for a test: a scheduler in virtual time has one worker.
var Slow = slow

// Recall has an advisor look at an hour of each of the last days, and returns how many hours it has in its memory then.
func Recall(ctx context.Context, a *Advisor, days int) (hours int, err error) {
	for d := range days {
		if _, err := a.hours.at(ctx, time.Now().AddDate(0, 0, -d)); err != nil {
			return 0, err
		}
	}
	a.hours.mu.Lock()
	defer a.hours.mu.Unlock()
	return len(a.hours.known), nil
}

// Remembered is what an advisor has in its memory of a cluster with so many tasks, once it has run for two months.
func Remembered(tasks int) (hours []hour, days []day) {
	name := func(i int) string { return fmt.Sprintf("a-task-with-a-name-%06d", i) }
	for range hoursKept / time.Hour {
		h := make(hour)
		for i := range tasks {
			h[name(i)] = windows{1000, 1000, int64(i), 1000}
		}
		hours = append(hours, busiest(h, func(w windows) int64 { return w[2] }))
	}
	for range daysKept / (24 * time.Hour) {
		d := day{Tasks: make(map[string]figures)}
		for i := range tasks {
			d.Tasks[name(i)] = figures{Runs: i, Median: time.Second, Long: time.Second, Longest: time.Second}
		}
		d.Tasks = busiest(d.Tasks, func(f figures) int { return f.Runs })
		days = append(days, d)
	}
	return hours, days
}

// StandsAgainst reports whether a proposal keeps a rule from making another one.
func StandsAgainst(p Proposal, d Draft, now time.Time) bool { return p.standsAgainst(&d, now) }

// LookAtChanges has an advisor look at what was changed, as the leader's does every ten minutes.
func LookAtChanges(ctx context.Context, a *Advisor) error { return a.watch(ctx, time.Now()) }

// Tidy has an advisor close what nobody has decided, as the leader's does every ten minutes.
func Tidy(ctx context.Context, a *Advisor) error { return a.tidy(a.calmly(ctx), time.Now()) }

// Others is how the runs of other queues did since a time, as a watch of this queue sees them.
func Others(ctx context.Context, a *Advisor, queue string, since time.Time) (stat.Share, error) {
	h, err := a.health(ctx, &Proposal{Queue: queue}, since, time.Now())
	return h.Others, err
}

// Growing is what a rule says about a task that had so many failed runs in each of the last days.
func Growing(ctx context.Context, failed []int) ([]Finding, error) {
	s := new(scene)
	for _, n := range failed {
		s.days = append(s.days, day{Tasks: map[string]figures{"report": {Runs: 1000, Failed: n, Median: time.Second}}})
	}
	return new(Advisor).growing(ctx, s)
}

// Calmly returns a context with which an advisor works.
func Calmly(ctx context.Context, a *Advisor) context.Context { return a.calmly(ctx) }

// RestWhereverItMay has an advisor call a function of the test wherever it might rest.
func RestWhereverItMay(a *Advisor, rest func()) {
	a.budget.TestHook = rest
}
