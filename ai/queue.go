package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
)

// A queue's limit protects a downstream service whose capacity is unknown. The
// advisor therefore proposes a bounded increase and reverts it if failures rise.

// queueSettings finds a queue in stats, which are sorted by name.
func queueSettings(stats *scheduler.Stats, name string) (_ scheduler.Queue, known bool) {
	i, known := slices.BinarySearchFunc(stats.Queues, name, func(q scheduler.QueueStats, name string) int { return cmp.Compare(q.Name, name) })
	if !known {
		return scheduler.Queue{}, false
	}
	return stats.Queues[i].Queue(), true
}

func findQueue(ctx context.Context, sched *scheduler.Scheduler, name string) (scheduler.Queue, error) {
	stats, err := sched.StatsFor(ctx)
	q, known := queueSettings(&stats, name)
	if err == nil && !known {
		err = fmt.Errorf("queue %q: %w", name, scheduler.ErrNotFound)
	}
	return q, err
}

// hasManyQueues is false if sched is not readable, which the caller's next read reports.
func hasManyQueues(ctx context.Context, sched *scheduler.Scheduler) bool {
	const many = 10_000
	stats, _ := sched.StatsFor(ctx)
	return len(stats.Queues) > many
}

func limitOf(set json.RawMessage) int {
	var q struct{ Limit int }
	_ = json.Unmarshal(set, &q) // callers reject 0
	return q.Limit
}

func limitChange(n int) json.RawMessage { return scheduleOrQueuePatch{"limit": n}.json() }

func (pl *proposalPlanner) planQueue(ctx context.Context, p *Proposal) error {
	q, err := findQueue(ctx, pl.sched, p.Queue)
	if err != nil {
		return err
	}
	to := limitOf(p.Set)
	if p.Schedule != "" || p.Version != 0 || q.Limit == 0 || to == q.Limit || to < 1 || 2*to < q.Limit || to > 2*q.Limit {
		return fmt.Errorf("queue %q: a proposal can change only the concurrency limit (currently %d), by at most a factor of two: %w", p.Queue, q.Limit, scheduler.ErrInvalid)
	}
	p.Set, p.Back = limitChange(to), limitChange(q.Limit)
	p.Changes = []Change{{"limit", strconv.Itoa(q.Limit), strconv.Itoa(to)}}
	return nil
}

// checkQueueLimits finds queues whose limit has blocked runs for a while despite
// idle workers.
func (a *ruleBasedAnalyzer) checkQueueLimits(ctx context.Context, _ *scheduleAnalysisInput) (found []Finding, err error) {
	const long = 10 * time.Minute
	free, err := totalSlots(ctx, a.sched)
	if err != nil {
		return nil, err
	}
	stats, err := a.sched.StatsFor(ctx)
	stats.Queues = slices.Clone(slices.DeleteFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Limit == 0 }))
	if err != nil || len(stats.Queues) == 0 {
		return nil, err
	}
	queues, err := a.sched.Demand(ctx)
	if err != nil {
		return nil, err
	}
	for _, q := range queues {
		free -= q.Running
	}

	for _, q := range queues {
		is, _ := queueSettings(&stats, q.Queue)
		if is.Limit == 0 || q.Running < is.Limit || q.Held == 0 || q.Oldest < long || free < is.Limit {
			continue
		}
		if is.Ordered && !a.limitBlocksOldRun(ctx, q.Queue, long) { // Oldest includes the runs behind a key
			continue
		}
		why := fmt.Sprintf("%s blocked by the limit of %d for up to %s, while %d slots are free", formatRuns(q.Held), is.Limit, formatDuration(q.Oldest), free)
		found = append(found, Finding{
			Rule: "narrow", Severity: "note", Queue: q.Queue, Text: why,
			draft: &Draft{Queue: q.Queue, Set: limitChange(2 * is.Limit), Why: why + "; raise the limit if downstream services can take the load", By: "rule:narrow"},
		})
	}
	return found, nil
}

// limitBlocksOldRun reports whether a queue's limit is what blocks one of a sample of its
// ready runs that are older than age.
func (a *ruleBasedAnalyzer) limitBlocksOldRun(ctx context.Context, queue string, age time.Duration) bool {
	const sample = 1000
	f := scheduler.RunFilter{Queues: []string{queue}, States: []scheduler.RunState{scheduler.Ready}, To: time.Now().Add(-age), Limit: sample}
	for run, err := range a.sched.Runs(ctx, f) {
		if err != nil {
			return false
		}
		why, err := a.sched.Explain(ctx, run.ID)
		if err == nil && slices.ContainsFunc(why.Gates, func(g scheduler.Gate) bool { return g.Name == "queue_limit" && !g.Open }) {
			return true
		}
	}
	return false
}
