package site

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/store"
)

// An outcome is a lease that is ready to report.
type outcome struct {
	lease store.HubLease
	run   *store.Run // the finished copy, or nil if there is none
}

// watch queues a lease's outcome once its copy, and any run that continued it, has finished.
func (c *connection) watch(ctx context.Context, lease store.HubLease) {
	if _, duplicate := c.watched.LoadOrStore(lease, nil); duplicate {
		return
	}
	c.tasks.Go(func() {
		var run *store.Run
		for id := lease.Copy; !id.IsZero(); id = run.Waits().ContinuedAs {
			var err error
			run, err = c.Node.Runs.Await(ctx, id)
			if isGone(err) {
				run = nil
				break
			}
			if err != nil {
				c.fail(err)
				return
			}
		}
		c.finished.push(outcome{lease, run})
	})
}

func (c *connection) report(ctx context.Context) error {
	select {
	case <-c.synced:
	case <-ctx.Done():
		return nil
	}

	return c.finished.consume(ctx, func(ctx context.Context, batch []outcome) error {
		if err := c.sendLogs(ctx, batch); err != nil {
			return fmt.Errorf("send run logs: %w", err)
		}
		reports := make([]store.Report, len(batch))
		for i := range batch {
			reports[i] = c.reportOf(&batch[i])
		}
		if err := c.Transport.Report(ctx, reports); err != nil {
			return fmt.Errorf("report outcomes: %w", err)
		}

		for _, o := range batch {
			c.watched.Delete(o.lease)
			c.reported.push(o.lease)
		}
		return nil
	})
}

func (c *connection) forget(ctx context.Context) error {
	return c.reported.consume(ctx, func(ctx context.Context, leases []store.HubLease) error {
		_, err := c.commit(ctx, &store.AcceptRuns{Reported: leases})
		return err
	})
}

func (c *connection) reportOf(o *outcome) store.Report {
	rep := store.Report{Run: o.lease.Run, Fence: o.lease.Fence, Outcome: store.OutcomePermanent, Error: o.lease.Error, Site: new(store.SiteOutcome)}
	r := o.run
	if o.lease.Error != "" {
		return rep
	}
	if r == nil || r.HubSource() == nil {
		rep.Site.Unknown = true
		rep.Error = fmt.Sprintf("outcome unknown: site %q no longer has the run's record; check its side effects, then retry or resolve it", c.Node.Site())
		return rep
	}

	rep.Started, rep.Finished = c.hubTime(r.Started), c.hubTime(r.Finished)
	rep.Error, rep.Typed = r.More.Error, r.More.Typed
	rep.Panicked = r.More.Panicked
	*rep.Site = store.SiteOutcome{Expired: r.State == store.Expired, TimedOut: r.More.TimedOut, Unknown: r.OutcomeUnknown()}
	switch attempts := r.More.Attempts; {
	case r.State == store.Succeeded:
		rep.Outcome = store.OutcomeSucceeded
		rep.Result = r.More.Result
	case r.State != store.Failed:
		rep.Outcome = store.OutcomeCanceled
	case len(attempts) == 0 || attempts[len(attempts)-1].Outcome != store.OutcomePermanent:
		rep.Outcome = store.OutcomeFailed
	}
	return rep
}

// hubTime converts a wall time, unless it is zero, from the site's clock to the hub's.
func (c *connection) hubTime(t int64) int64 {
	if t == 0 {
		return 0
	}
	return t + c.offset.Load()
}

// Limits on the part of a copy's log that the hub receives.
const (
	maxLogBytes = 64 << 10
	maxLogLines = 4096
)

func (c *connection) sendLogs(ctx context.Context, batch []outcome) error {
	var copies []store.RunID
	for _, o := range batch {
		if o.run != nil {
			copies = append(copies, o.run.ID)
		}
	}
	nodes := c.Node.LocateLogs(ctx, copies)

	var chunks []runlog.Chunk
	for _, o := range batch {
		if o.run != nil && nodes[o.run.ID] != nil {
			lines := c.logTail(ctx, o.run.ID, nodes[o.run.ID])
			chunks = append(chunks, runlog.Chunk{Run: o.lease.Run, Fence: o.lease.Fence, Attempt: int(o.lease.Attempt), Lines: lines})
		}
	}
	return c.Transport.SendLogs(ctx, chunks)
}

// logTail returns the last lines of a copy's attempts, numbered as those of one attempt.
func (c *connection) logTail(ctx context.Context, id store.RunID, nodes []string) (lines []runlog.Line) {
	size, number := 0, int64(0)
	for line, err := range c.Node.Logs(ctx, id, node.LogFilter{Last: maxLogLines, Nodes: nodes}) {
		if err != nil { // an unreadable log must not withhold the outcome
			break
		}
		number = max(number+1, line.Number)
		line.Number = number
		line.Time = c.hubTime(line.Time)
		lines = append(lines, line.Line)
		size += len(line.Text)
		for size > maxLogBytes {
			size -= len(lines[0].Text)
			lines = lines[1:]
		}
	}
	return lines
}
