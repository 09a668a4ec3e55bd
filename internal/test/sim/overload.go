package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// Tenants of the [Options].Overload workload. Tenant "gold" inherits its weight of 4
// from tenant "tier", and its other settings from scheduler.AnyTenant.
const (
	gold   = "gold"
	silver = "silver"
	tier   = "tier"
)

// overloadSlots is how many runs a node executes at once in the overload workload.
const overloadSlots = 8

// Names of the tenants that the simulation overloads. Clients keep changing the
// limits of "bronze", and enqueue long, preemptible runs for "iron".
const (
	bronze = "bronze"
	iron   = "iron"
)

func overloadOptions() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithConcurrency(overloadSlots),
		scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{MaxWaiting: 120, MaxSchedules: 2, Calls: scheduler.Rate{N: 40, Per: time.Second}}),
		scheduler.WithTenant(tier, scheduler.Tenant{Weight: 4}),
		scheduler.WithTenant(gold, scheduler.Tenant{Like: tier}),
		scheduler.WithTenant(bronze, scheduler.Tenant{Limit: 2}),
		scheduler.WithTenant(iron, scheduler.Tenant{MaxWaiting: 4}),
	}
}

// overloadCall makes one random API call on behalf of a tenant.
func (c *workloadClient) overloadCall(ctx context.Context) {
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
		c.changeTenant(ctx)
	default:
		c.changeTenantSchedule(ctx)
	}
}

// burst enqueues n runs that each take up to longest.
func (c *workloadClient) burst(ctx context.Context, n int, kind HandlerBehavior, longest time.Duration, opts ...scheduler.RunOption) {
	c.n++
	call := ClientCall{Op: OpEnqueue, Work: HandlerInput{Kind: kind, N: c.n, For: longest/2 + time.Duration(c.rng.Int64N(int64(longest/2)))}}
	calls := make([]scheduler.Call, n)
	for i := range calls {
		calls[i] = job.With(call.Work, opts...)
	}
	c.submit(ctx, call, calls)
}

// changeTenant randomly pauses, resumes or reconfigures tenant "bronze".
func (c *workloadClient) changeTenant(ctx context.Context) {
	s := c.proc.s
	c.do(ClientCall{Op: OpQueue, Target: bronze}, func() error {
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

// changeTenantSchedule randomly creates or deletes one of a tenant's four
// schedules. The tenant may have only two, so this exercises the schedule quota.
func (c *workloadClient) changeTenantSchedule(ctx context.Context) {
	s, id := c.proc.s, fmt.Sprint("plan", c.rng.IntN(4))
	if c.rng.IntN(3) == 0 {
		c.do(ClientCall{Op: OpDelete, Target: id}, func() error { return s.DeleteSchedule(ctx, id) })
		return
	}
	c.do(ClientCall{Op: OpSchedule, Target: id}, func() error {
		return s.Schedule(ctx, id, scheduler.Every(5*time.Second), job.With(HandlerInput{Kind: Plain, N: 12}, scheduler.ForTenant(bronze)), scheduler.Overlap(scheduler.OverlapAllow))
	})
}

// runLong sleeps for w.For, 5 s at a time. If w.N is odd, it saves a checkpoint
// before each sleep.
func runLong(ctx context.Context, x *scheduler.Execution, w HandlerInput) error {
	const part = 5 * time.Second
	var done time.Duration
	x.Resume(&done) //nolint:contextcheck // only reads the attempt's state
	for ; done < w.For; done += part {
		if w.N%2 == 1 {
			if err := x.Checkpoint(done); err != nil { //nolint:contextcheck // must be written even after cancellation
				return err
			}
		}
		if err := pause(ctx, part); err != nil {
			return err
		}
	}
	return nil
}
