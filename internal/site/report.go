package site

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// An outcome is a lease that is ready to report.
type outcome struct {
	lease store.HubLease
	run   *store.Run // the finished copy, or nil if there is none

	logged       chan struct{} // closed once the hub has the log
	acknowledged atomic.Bool   // the hub has the report or the log
}

// logHeadStart is how long outcomes wait for their logs. On a good link, the log of a
// finished run is therefore complete.
const logHeadStart = time.Second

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
		c.finished.push(&outcome{lease: lease, run: run, logged: make(chan struct{})})
	})
}

func (c *connection) report(ctx context.Context) error {
	select {
	case <-c.synced:
	case <-ctx.Done():
		return nil
	}

	var sizer uploadSizer
	return c.finished.consume(ctx, func(ctx context.Context, batch []*outcome) error {
		c.logBacklog.Add(int64(len(batch)))
		c.unlogged.push(batch...)
		headStart := time.NewTimer(logHeadStart)
		defer headStart.Stop()
		select {
		case <-batch[len(batch)-1].logged:
		case <-headStart.C:
		case <-ctx.Done():
		}

		encode := func(o *outcome) (store.Report, int) {
			rep := c.reportOf(o)
			return rep, rep.Msgsize()
		}
		if err := upload(ctx, &sizer, batch, encode, c.Transport.Report, c.acknowledge); err != nil {
			return fmt.Errorf("report outcomes: %w", err)
		}
		return nil
	})
}

// acknowledge records that the hub has o's report or its log. With both, the lease ends.
func (c *connection) acknowledge(o *outcome) {
	hadOther := o.acknowledged.Swap(true)
	if hadOther {
		c.watched.Delete(o.lease)
		c.reported.push(o.lease)
	}
}

func (c *connection) forget(ctx context.Context) error {
	return c.reported.consume(ctx, func(ctx context.Context, leases []store.HubLease) error {
		c.completed.Add(int64(len(leases)))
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

	rep.Started, rep.Finished = c.runTime(r, r.Started), c.runTime(r, r.Finished)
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

// runTime is like [connection.hubTime] for an event of the copy r. The site's clock may have
// been set since, so the result is kept between the creation of the hub's run and now.
func (c *connection) runTime(r *store.Run, t int64) int64 {
	if t == 0 {
		return 0
	}
	now, _ := c.Node.Replica.Now()
	return max(c.hubTime(min(t, now)), r.HubSource().Created)
}

// hubTime converts a wall time, unless it is zero, from the site's clock to the hub's.
func (c *connection) hubTime(t int64) int64 {
	if t == 0 {
		return 0
	}
	return t + c.offset.Load()
}
