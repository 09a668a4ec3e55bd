package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
)

// The self-test compares 0.10.0 with 0.9.0.
const selfTestBaseline, selfTestCandidate = "ccd718cc", "d1b01c80"

// A knownRegression is a fault of 0.10.0 that ordinary programs must reveal.
type knownRegression struct {
	name  string
	needs func(*plan) bool // saves executing the programs that cannot show it
	shows func(*difference) bool
	found atomic.Bool
}

func knownRegressions() []*knownRegression {
	return []*knownRegression{
		{name: "a merged tick changes a started run's input under the same idempotency key", needs: redeploysSchedules, shows: replacesInput},
		{name: "missed ticks run out of order", needs: redeploysSchedules, shows: reordersMissedTicks},
		{name: "overtaking makes the backlog of a limited queue take twice as long", needs: hasLimitedBacklog, shows: starvesLimitedQueue},
	}
}

func redeploysSchedules(p *plan) bool {
	return slices.ContainsFunc(p.Actions[1:], func(a action) bool { return a.Kind == deploy && len(a.Release.Schedules) > 0 })
}

func hasLimitedBacklog(p *plan) bool { return slices.ContainsFunc(p.Actions, p.isLimitedBacklog) }

func (p *plan) isLimitedBacklog(a action) bool {
	return a.Count >= 20 && p.hasLowLimit(a.Call.Options.Queue, a.At)
}

func reordersMissedTicks(d *difference) bool { return ordersMissedTicks(d.reversed()) }

func replacesInput(d *difference) bool {
	return slices.ContainsFunc(filter(d.extra, isCall), d.reversed().onlyBaselineReplacesInput)
}

func starvesLimitedQueue(d *difference) bool {
	return overtakes(d) && slices.ContainsFunc(d.slowedBacklogs(2), d.plan.isLimitedBacklog)
}

// findKnownRegressions shows that the comparison can fail. It returns an error unless each known
// regression is reported for one of the seeds, even with the intended differences of 0.10.0
// excused.
func findKnownRegressions(ctx context.Context, repo string, seed, programs uint64) error {
	c, err := newComparison(ctx, repo, selfTestBaseline, selfTestCandidate)
	if err != nil {
		return err
	}

	// The two releases have other differences, which would take long to confirm.
	known := knownRegressions()
	sought := func(d *difference) []*knownRegression {
		return slices.DeleteFunc(slices.Clone(known), func(r *knownRegression) bool { return r.found.Load() || !r.shows(d) })
	}
	c.intended = append(slices.Clip(c.intended), intendedDifference{"not sought", func(d *difference) bool { return len(sought(d)) == 0 }})

	judge := func(p *plan) (verdict, error) {
		if !slices.ContainsFunc(known, func(r *knownRegression) bool { return !r.found.Load() && r.needs(p) }) {
			return verdict{}, nil
		}
		return c.judge(p)
	}

	for result := range judgeSeeds(seed, programs, judge) {
		if result.err != nil {
			return fmt.Errorf("seed %d: %w", result.seed, result.err)
		}
		if result.difference == nil {
			continue
		}
		for _, r := range sought(result.difference) {
			r.found.Store(true)
			fmt.Printf("found with seed %d: %s\n%s", result.seed, r.name, result.difference.timeline())
		}
		if all(known, func(r *knownRegression) bool { return r.found.Load() }) {
			return nil
		}
	}

	for _, r := range known {
		if !r.found.Load() {
			err = errors.Join(err, fmt.Errorf("none of %d programs shows that %s", programs, r.name))
		}
	}
	return err
}
