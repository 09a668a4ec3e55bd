// Package throttle paces background work, such as rebuilding a historical view,
// so that it does not delay runs.
//
// When all CPUs are busy, a due run can wait up to 4 ms for the kernel to
// preempt a thread. Throttled work therefore runs in slices of less than a
// millisecond, each followed by a longer pause. This also reduces the frequency
// of garbage collections, which occupy all CPUs for milliseconds.
//
// A low-priority thread would not help: it can be descheduled while it holds a
// Go processor, which stalls every stop-the-world phase.
package throttle

import (
	"context"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// Bounds of the time slice for which a throttled goroutine works between sleeps. The
// slice grows if a sleep overruns, so that work progresses on a busy machine.
const (
	minSlice = 150 * time.Microsecond
	maxSlice = 500 * time.Microsecond
)

// A CPUBudget limits the CPU share of each goroutine that uses it. A nil CPUBudget is
// unlimited.
type CPUBudget struct {
	Pause time.Duration // after each slice; timers resolve about a millisecond
}

// Context returns a context that throttles the one goroutine using it: its Err
// method sleeps whenever a time slice is used up. This works for any operation that
// checks Err regularly without holding a lock.
func (b *CPUBudget) Context(ctx context.Context) context.Context {
	if b == nil {
		return ctx
	}
	return &cpuLimitedContext{Context: ctx, pause: b.Pause, sliceEnd: time.Now().Add(minSlice)}
}

type cpuLimitedContext struct {
	context.Context //nolint:containedctx // this type is a context
	pause           time.Duration

	mu       sync.Mutex
	sliceEnd time.Time
}

// Err sleeps if the CPU time slice is used up, then returns the parent's error.
func (c *cpuLimitedContext) Err() error {
	now := time.Now()
	c.mu.Lock()
	expired := !now.Before(c.sliceEnd)
	c.mu.Unlock()

	if expired && clock.Sleep(c.Context, c.pause) {
		overrun := time.Since(now) - c.pause
		c.mu.Lock()
		c.sliceEnd = time.Now().Add(min(minSlice+overrun/10, maxSlice))
		c.mu.Unlock()
	}
	return c.Context.Err()
}
