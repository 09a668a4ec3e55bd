package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// control makes one random administrative call on a schedule, calendar or queue.
func (c *workloadClient) control(ctx context.Context) {
	s := c.proc.s
	kind := c.rng.IntN(12)
	if c.proc.sim.o.NoSchedules {
		kind %= 7 // skip operations that need declared schedules
	}
	switch kind {
	case 0:
		id := c.oneOf(pausable, catchingUp, backfilled, queued)
		c.do(ClientCall{Op: OpPause, Target: id}, func() error { return s.PauseSchedule(ctx, id) })
	case 1, 2:
		id := c.oneOf(pausable, catchingUp, backfilled, queued)
		c.do(ClientCall{Op: OpResume, Target: id}, func() error { return s.ResumeSchedule(ctx, id) })
	case 3, 4:
		c.edit(ctx, c.oneOf(editedCron, editedInterval, editedOverlap))
	case 5:
		if c.rng.IntN(2) == 0 {
			id := c.oneOf(editedCron, editedInterval, editedOverlap)
			c.do(ClientCall{Op: OpDelete, Target: id}, func() error { return s.DeleteSchedule(ctx, id) })
			return
		}
		c.do(ClientCall{Op: OpQueue, Target: narrow}, func() error { return s.PauseQueue(ctx, narrow) })
	case 6:
		if c.rng.IntN(2) == 0 {
			c.changeLimits(ctx)
			return
		}
		c.do(ClientCall{Op: OpQueue, Target: narrow}, func() error { return s.ResumeQueue(ctx, narrow) })
	case 7:
		c.rollback(ctx)
	case 8:
		c.backfill(ctx)
	case 9:
		c.setBlackout(ctx)
	default:
		c.trigger(ctx)
	}
}

// changeLimits changes concurrency limits under load, leaving rate limits alone.
func (c *workloadClient) changeLimits(ctx context.Context) {
	s, limit := c.proc.s, 1+c.rng.IntN(narrowLimit)
	if c.rng.IntN(2) == 0 {
		c.do(ClientCall{Op: OpQueue, Target: acme}, func() error { return s.SetTenant(ctx, acme, acmeSettings(limit)) })
		return
	}
	c.do(ClientCall{Op: OpQueue, Target: narrow}, func() error { return s.SetQueue(ctx, narrow, narrowSettings(limit, 1+c.rng.IntN(2))) })
}

func (c *workloadClient) oneOf(ids ...string) string { return ids[c.rng.IntN(len(ids))] }

func (c *workloadClient) edit(ctx context.Context, id string) {
	c.n++
	work := HandlerInput{Kind: Plain, N: c.n}
	var trigger scheduler.Trigger
	var opts []scheduler.ScheduleOption
	switch id {
	case editedCron:
		trigger = scheduler.Cron(fmt.Sprintf("*/%d * * * * *", 1+c.rng.IntN(4)))
	case editedInterval:
		trigger = scheduler.Every(time.Duration(500+c.rng.IntN(5)*250) * time.Millisecond)
	default:
		trigger = scheduler.Every(time.Duration(2+c.rng.IntN(2)) * 500 * time.Millisecond) // may change while starts are queued
		work = HandlerInput{Kind: c.kind(Slow, IgnoresCancel), N: c.n, For: 1500 * time.Millisecond}
		opts = append(opts, scheduler.Overlap([]scheduler.OverlapPolicy{
			scheduler.OverlapSkip, scheduler.OverlapAllow, scheduler.OverlapReplace, scheduler.OverlapQueue(1 + c.rng.IntN(3)),
		}[c.rng.IntN(4)]))
	}
	c.do(ClientCall{Op: OpSchedule, Target: id}, func() error { return c.proc.s.Schedule(ctx, id, trigger, job.With(work), opts...) })
}

func (c *workloadClient) kind(kinds ...HandlerBehavior) HandlerBehavior {
	return kinds[c.rng.IntN(len(kinds))]
}

func (c *workloadClient) rollback(ctx context.Context) {
	id, version := c.oneOf(editedCron, editedInterval, editedOverlap), 1+c.rng.IntN(4)
	c.do(ClientCall{Op: OpRollback, Target: id, N: version}, func() error { return c.proc.s.RollbackSchedule(ctx, id, version) })
}

func (c *workloadClient) backfill(ctx context.Context) {
	to := time.Now().Round(0).Add(-time.Second)
	call := ClientCall{Op: OpBackfill, Target: c.oneOf(backfilled, editedCron), From: to.Add(-time.Duration(5+c.rng.IntN(30)) * time.Second), To: to}
	pace := time.Duration(c.rng.IntN(3)) * 50 * time.Millisecond
	n := 0
	res := c.do(call, func() (err error) {
		n, err = c.proc.s.Backfill(ctx, call.Target, call.From, call.To, pace)
		return err
	})
	if res.number >= 0 && res.err == nil {
		c.proc.sim.rec.end(res.number, func(k *ClientCall) { k.N = n })
	}
	if call.Target == editedCron { // while the backfill is queued
		c.edit(ctx, editedCron)
	}
}

// setBlackout tests blackouts, which are periods when a schedule must not fire. It saves
// a calendar with a short random blackout that begins within a few seconds. It then
// defines a schedule that fires every second, except during that blackout.
func (c *workloadClient) setBlackout(ctx context.Context) {
	s := c.proc.s
	from := time.Now().Round(0).Add(time.Duration(c.rng.IntN(8)) * time.Second)
	calendar := scheduler.Blackout(from, from.Add(time.Duration(1+c.rng.IntN(5))*time.Second))
	res := c.do(ClientCall{Op: OpCalendar, Target: holidays}, func() error { return s.SetCalendar(ctx, holidays, calendar) })
	if res.err == nil {
		c.do(ClientCall{Op: OpSchedule, Target: blackedOut}, func() error {
			return s.Schedule(ctx, blackedOut, scheduler.Cron("* * * * * *", scheduler.Except(scheduler.NamedCalendar(holidays))),
				job.With(HandlerInput{Kind: Plain, N: 10}), scheduler.Overlap(scheduler.OverlapAllow))
		})
	}
}

func (c *workloadClient) trigger(ctx context.Context) {
	id := c.oneOf(skipping, queued, replaced, pausable, backfilled, editedInterval, editedOverlap)
	var run scheduler.RunID
	res := c.do(ClientCall{Op: OpTrigger, Target: id}, func() (err error) {
		run, err = c.proc.s.RunNow(ctx, id)
		return err
	})
	if res.number < 0 || run == (scheduler.RunID{}) {
		return
	}
	c.proc.sim.rec.end(res.number, func(k *ClientCall) { k.Runs = stored(run) })
	c.proc.sim.remember(&c.proc.sim.runs, run)
}
