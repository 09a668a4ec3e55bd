package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// In a crowd, tenants ask for more than all workers can do ([Options].Crowd). Gold is due four times as much as silver: its weight is that
// of its tier, and its other bounds are those of all tenants.
const (
	gold   = "gold"
	silver = "silver"
	tier   = "tier"
)

// crowdSlots is how many runs each node executes at a time then.
const crowdSlots = 8

// bronze has bounds that change, and iron has long runs that others may have the slots of.
const (
	bronze = "bronze"
	iron   = "iron"
)

// crowdOptions are those that a crowd has instead of the usual queues, tenants and schedules.
func crowdOptions() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithConcurrency(crowdSlots),
		scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{MaxWaiting: 120, MaxSchedules: 2, Calls: scheduler.Rate{N: 40, Per: time.Second}}),
		scheduler.WithTenant(tier, scheduler.Tenant{Weight: 4}),
		scheduler.WithTenant(gold, scheduler.Tenant{Like: tier}),
		scheduler.WithTenant(bronze, scheduler.Tenant{Limit: 2}),
		scheduler.WithTenant(iron, scheduler.Tenant{MaxWaiting: 4}),
	}
}

// crowd makes one call of a tenant.
func (c *client) crowd(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	switch c.rng.IntN(16) {
	case 0, 1, 2, 3, 4:
		c.burst(ctx, 20, Slow, time.Second, scheduler.ForTenant(gold))
	case 5, 6, 7, 8, 9:
		c.burst(ctx, 20, Slow, time.Second, scheduler.ForTenant(silver))
	case 10:
		c.burst(ctx, 4, Slow, 2*time.Second, scheduler.ForTenant(bronze))
	case 11:
		c.burst(ctx, 2, Long, 25*time.Second, scheduler.ForTenant(iron), scheduler.Preemptible())
	case 12, 13:
		c.burst(ctx, 4, Slow, 2*time.Second, scheduler.Priority(scheduler.Critical))
	case 14:
		c.rebound(ctx)
	default:
		c.plan(ctx)
	}
}

// burst asks for runs that take up to a time.
func (c *client) burst(ctx context.Context, n int, kind Kind, longest time.Duration, opts ...scheduler.RunOption) {
	c.n++
	call := Call{Op: OpEnqueue, Work: Work{Kind: kind, N: c.n, For: longest/2 + time.Duration(c.rng.Int64N(int64(longest/2)))}}
	calls := make([]scheduler.Call, n)
	for i := range calls {
		calls[i] = job.With(call.Work, opts...)
	}
	c.ask(ctx, call, calls)
}

// rebound sets other bounds of one tenant, or pauses it.
func (c *client) rebound(ctx context.Context) {
	s := c.life.s
	c.do(Call{Op: OpQueue, Target: bronze}, func() error {
		switch c.rng.IntN(4) {
		case 0:
			return s.PauseTenant(ctx, bronze)
		case 1:
			return s.ResumeTenant(ctx, bronze)
		default:
			return s.SetTenant(ctx, bronze, scheduler.Tenant{Limit: 1 + c.rng.IntN(4), MaxWaiting: 10 + c.rng.IntN(20)})
		}
	})
}

// plan makes a schedule of a tenant that may have two, or deletes one.
func (c *client) plan(ctx context.Context) {
	s, id := c.life.s, fmt.Sprint("plan", c.rng.IntN(4))
	if c.rng.IntN(3) == 0 {
		c.do(Call{Op: OpDelete, Target: id}, func() error { return s.DeleteSchedule(ctx, id) })
		return
	}
	c.do(Call{Op: OpSchedule, Target: id}, func() error {
		return s.Schedule(ctx, id, scheduler.Every(5*time.Second), job.With(Work{Kind: Plain, N: 12}, scheduler.ForTenant(bronze)), scheduler.Overlap(scheduler.OverlapAllow))
	})
}

// long works in parts. With an odd number it keeps how far it has come.
func long(ctx context.Context, x *scheduler.Execution, w Work) error {
	const part = 5 * time.Second
	var done time.Duration
	x.Resume(&done) //nolint:contextcheck // it reads what the attempt has
	for ; done < w.For; done += part {
		if w.N%2 == 1 {
			if err := x.Checkpoint(done); err != nil { //nolint:contextcheck // it is written though the handler is told to stop
				return err
			}
		}
		if err := pause(ctx, part); err != nil {
			return err
		}
	}
	return nil
}
