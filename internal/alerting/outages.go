package alerting

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/store"
)

// A cause raises an alert while its failures are unusually frequent. In a long outage they stop
// being so, because traffic falls or the baseline rises. A cause that has an incident is therefore
// recorded as a [failing.OpenOutage], whose alert lasts until the task recovers.

// CausePeriod is the period whose failures are counted by cause.
const CausePeriod = 15 * time.Minute

// isFrequent reports whether c raises an alert by its recent failures alone.
func (in *Input) isFrequent(c *Cause) bool {
	return !c.Lost && in.Verdicts.IsFrequent(c.Task, c.Failed, c.Retrying, in.usualCount(c))
}

// LoadOutages adds the ongoing outages to in.Causes. Call it after setting Causes, Baseline and
// Verdicts. The outages may concern any tenant or queue.
func (in *Input) LoadOutages(ctx context.Context, s *scheduler.Scheduler, judge *failing.OutageJudge) error {
	replica, unrecovered := internals.Node(s).Replica, make(map[string]bool)
	for _, o := range failing.OpenOutages(replica) {
		if o.Cause == 0 { // Health reports it, and any error in reading it
			if run, err := judge.LastFailure(ctx, replica, o); err != nil || run != nil {
				unrecovered[o.Task] = true
			}
			continue
		}
		i := slices.IndexFunc(in.Causes, func(c Cause) bool { return c.Cause == o.Cause.String() })
		if i >= 0 && in.isFrequent(&in.Causes[i]) {
			continue
		}

		switch run, err := judge.LastFailure(ctx, replica, o); {
		case err != nil:
			return err
		case run == nil:
			in.endedOutages = append(in.endedOutages, o)
		case i >= 0:
			in.Causes[i].Unrecovered = true
		default:
			in.Causes = append(in.Causes, newQuietCause(o, run))
		}
	}
	in.unrecovered = unrecovered
	return nil
}

// newQuietCause describes an outage that has no recent failures. last is its latest failed run.
func newQuietCause(o failing.OpenOutage, last *store.Run) Cause {
	line, _, _ := strings.Cut(redact.Text(last.More.Error), "\n")
	return Cause{
		Cause: o.Cause.String(), Task: o.Task, Queue: cmp.Or(last.Spec.Queue, scheduler.DefaultQueue), Error: line, Run: scheduler.RunID(last.ID),
		First: time.Unix(0, o.Since).UTC(), Last: time.Unix(0, cmp.Or(last.Finished, last.Started)).UTC(), Unrecovered: true,
	}
}

// updateOutages opens an outage for each frequent cause in in.Causes that has an incident, and
// deletes the outages that are over.
func (e *Evaluator) updateOutages(ctx context.Context, in *Input) error {
	if len(in.Causes)+len(in.endedOutages) == 0 {
		return nil
	}
	sent, err := e.openAlerts(ctx, "cause")
	if err != nil {
		return err
	}
	reported := make(map[string]bool)
	for i := range sent {
		reported[sent[i].Values.Cause] = true
	}

	replica := internals.Node(e.sched).Replica
	open, start := failing.OpenOutages(replica), in.Now.Add(-CausePeriod)
	var opened []failing.OpenOutage
	for i := range in.Causes {
		c := &in.Causes[i]
		cause, err := store.ParseCause(c.Cause)
		o := failing.OpenOutage{Task: c.Task, Cause: cause, Since: max(c.First.UnixNano(), start.UnixNano())}
		if err != nil || !reported[c.Cause] || !in.isFrequent(c) || slices.ContainsFunc(open, o.Same) {
			continue
		}
		if o.Usual, err = failing.UsualShare(ctx, replica, c.Task, cause, start); err != nil {
			return err
		}
		opened = append(opened, o)
	}
	return failing.UpdateOutages(ctx, replica, opened, in.endedOutages)
}
