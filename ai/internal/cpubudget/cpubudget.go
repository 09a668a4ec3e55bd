// Package cpubudget limits the combined CPU share of the advisor's work.
//
// A due run can wait up to 4 ms for the kernel to preempt a busy thread, so the
// work is cut into slices of less than a millisecond with a pause after each.
// The pauses happen in the Err method of a context, which the scheduler's long
// queries call regularly without holding a lock.
//
// The root module paces its own background work the same way, but is versioned
// separately, so this module must not import its internal packages.
package cpubudget

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	minSlice = 150 * time.Microsecond
	maxSlice = 500 * time.Microsecond
	minPause = time.Millisecond // timer resolution

	// maxCharge caps the CPU time counted for one slice of work. A longer slice was
	// mostly waiting for I/O or a CPU.
	maxCharge = time.Millisecond
)

// A Budget is a CPU allowance shared by any number of goroutines. Its fields
// must not change while it is in use.
type Budget struct {
	PauseRatio int           // pause time per unit of work time
	MaxCredit  time.Duration // idle time that may count toward later pauses
	TestHook   func()        // if set, replaces every possible pause

	lifted atomic.Bool

	mu     sync.Mutex
	repaid time.Time // when all work so far is paid for; in the past if there is credit
}

// Lift removes the limit, for a process that has no runs to delay.
func (b *Budget) Lift() { b.lifted.Store(true) }

// Context returns a context that throttles the work that uses it: its Err method
// sleeps as needed to stay within the CPU budget. Each goroutine needs its own context.
func (b *Budget) Context(ctx context.Context) context.Context {
	return &cpuLimitedContext{Context: ctx, budget: b, start: time.Now(), slice: minSlice}
}

// IsMetered reports whether ctx was returned by [Budget.Context].
func IsMetered(ctx context.Context) bool {
	_, ok := ctx.(*cpuLimitedContext)
	return ok
}

// Derive returns with(ctx), which stays metered if ctx is. Otherwise it could be metered
// a second time, and each meter would count the other's pauses as work.
func Derive(ctx context.Context, with func(context.Context) context.Context) context.Context {
	if c, ok := ctx.(*cpuLimitedContext); ok {
		return c.budget.Context(with(c.Context))
	}
	return with(ctx)
}

// Unmetered returns ctx without its meter, for a bounded amount of work that mostly waits.
// Goroutines may share the result.
func Unmetered(ctx context.Context) context.Context {
	if c, ok := ctx.(*cpuLimitedContext); ok {
		return c.Context
	}
	return ctx
}

type cpuLimitedContext struct {
	context.Context //nolint:containedctx // this type is a context
	budget          *Budget

	// The current slice of work, guarded by budget.mu.
	start time.Time
	slice time.Duration
}

// Err sleeps if the current time slice is used up, then returns the parent context's error.
func (c *cpuLimitedContext) Err() error {
	if err := c.Context.Err(); err != nil {
		return err
	}
	if c.budget.TestHook != nil {
		c.budget.TestHook()
	} else if d := c.charge(); d > 0 {
		c.pause(d)
	}
	return c.Context.Err()
}

// charge deducts the time worked since the last pause from the CPU budget and
// returns how long to pause, or zero if the current time slice is not used up.
func (c *cpuLimitedContext) charge() time.Duration {
	b, now := c.budget, time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	worked := now.Sub(c.start)
	if worked < c.slice || b.lifted.Load() {
		return 0
	}

	debt := max(b.repaid.Sub(now), -b.MaxCredit) + time.Duration(b.PauseRatio)*min(worked, maxCharge)
	b.repaid = now.Add(debt)
	return max(debt, minPause)
}

// pause sleeps for d. If it oversleeps, as on a busy machine, it compensates by
// allowing more work before the next pause.
func (c *cpuLimitedContext) pause(d time.Duration) {
	end := time.Now().Add(d)
	sleep, cancel := context.WithDeadline(c.Context, end)
	defer cancel()
	<-sleep.Done()

	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	c.start = time.Now()
	c.slice = min(minSlice+max(c.start.Sub(end), 0)/10, maxSlice)
}
