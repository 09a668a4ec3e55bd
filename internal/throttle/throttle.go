// Package throttle is for work that has time, such as that of an advisor that reads the history, or of going back to a moment of the past. It must not
// delay the runs beside it.
//
// A run that is due has to wait while all processors are at work: the kernel lets a thread go on for up to 4 ms before another one gets its turn. So
// this work is done in slices of a fraction of a millisecond, with a longer rest behind each. What is left is the garbage that it makes, and the
// collector takes all processors for some milliseconds. The slower the work, the rarer that is.
//
// A thread of low priority would be no help. It may stand still while it has one of Go's processors, and whatever stops the world waits for it.
//
// Package ai imports this one from a module of its own, so what is exported here stays.
package throttle

import (
	"context"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

const (
	slice = 150 * time.Microsecond // of work
	least = time.Millisecond       // of rest: timers are no finer

	// On a busy machine rests are longer than asked for, and so are the slices after them: the work has to get on.
	longSlice = 500 * time.Microsecond

	// longest is how much of a slice counts. What takes longer has mostly waited: for the disk, or for a processor.
	longest = time.Millisecond
)

// A Budget is how much of a processor some work may take, however many do it at a time. Its fields do not change once it is in use. With a nil
// Budget there are no rests.
type Budget struct {
	Rests  int           // times as long as the work; never less than a millisecond
	Unused time.Duration // of rests: work may make up for those of this time before it in which there was none

	Instead func() // for tests: is called wherever there may be a rest, and there is none

	mu   sync.Mutex
	free time.Time // guarded by mu: when the rests of all are over; in the past, if there was less work
}

// Context returns a context for such work, for one goroutine. Whoever does something long asks its context again and again whether to go on, and
// holds no lock then. This one rests there, in Err. So long queries rest too, and know nothing of it.
func (b *Budget) Context(ctx context.Context) context.Context {
	if b == nil {
		return ctx
	}
	return &calmContext{Context: ctx, budget: b, since: time.Now(), slice: slice}
}

// Is reports whether a context rests already.
func Is(ctx context.Context) bool {
	_, is := ctx.(*calmContext)
	return is
}

// A calmContext is that of one goroutine.
type calmContext struct {
	context.Context //nolint:containedctx // it is a context itself
	budget          *Budget
	since           time.Time     // guarded by budget.mu: when the work has begun
	slice           time.Duration // guarded by budget.mu: after which there is a rest
}

// Err rests if it is time to, and says whether the context has ended.
func (c *calmContext) Err() error {
	if err := c.Context.Err(); err != nil {
		return err
	}
	if c.budget.Instead != nil {
		c.budget.Instead()
		return c.Context.Err()
	}
	if until := c.tired(); !until.IsZero() {
		clock.Sleep(c.Context, time.Until(until))
		c.goOn(until)
	}
	return c.Context.Err()
}

// tired returns until when to rest, zero if it is not time to.
func (c *calmContext) tired() time.Time {
	b, now := c.budget, time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	worked := now.Sub(c.since)
	if worked < c.slice {
		return time.Time{}
	}

	if earliest := now.Add(-b.Unused); b.free.Before(earliest) {
		b.free = earliest
	}
	b.free = b.free.Add(time.Duration(b.Rests) * min(worked, longest))
	if soonest := now.Add(least); b.free.Before(soonest) {
		return soonest
	}
	return b.free
}

// goOn begins a slice after a rest that was to last until some time.
func (c *calmContext) goOn(until time.Time) {
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	c.since = time.Now()
	c.slice = min(slice+max(c.since.Sub(until), 0)/10, longSlice)
}
