// Package timeskip provides the clock of schedulertest.RealIO, which stands still
// while the scheduler works and jumps when it is idle.
//
// Components report what the test cannot see from outside:
//   - when they next have work, with a [Timer] or a [Poller]
//   - that they are working, with [Clock.Hold] or [Clock.Work]
//   - that a caller is blocked on the scheduler, with [Clock.BeginWait]
//
// Outside of such tests the *Clock is nil. These operations then use real time or
// do nothing, and add no allocation or lock.
package timeskip

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Never is a delay that does not end.
const Never = time.Duration(math.MaxInt64)

// A Clock is the wall clock and the monotonic clock of one scheduler, from its
// start to its shutdown. It is safe for concurrent use. Its lock is the innermost
// one, so it may be called under any other.
type Clock struct {
	now       atomic.Int64  // Unix ns; written under mu
	waitBegan chan struct{} // capacity 1: notifications coalesce

	mu        sync.Mutex
	counts    Counts
	changedAt int64    // when counts.Changes last grew
	alarms    []*alarm // by due time, then by age
	pollers   []*Poller
	holds     []*hold
	waits     []*Wait
}

// Counts are the numbers of events on a [Clock]. Each includes the previous one.
type Counts struct {
	Changes uint64 // calls of NoteChange, and timers that fired
	Wakeups uint64 // also polls and waits: all that may have woken a goroutine
	Events  uint64 // also holds, new timers and jumps
}

// inUse spares processes without a Clock the search of a context.
var inUse atomic.Bool

// New returns a clock that shows begin.
func New(begin time.Time) *Clock {
	inUse.Store(true)
	c := &Clock{changedAt: begin.UnixNano(), waitBegan: make(chan struct{}, 1)}
	c.now.Store(begin.UnixNano())
	return c
}

// Of returns wall if it is a *Clock, and otherwise nil.
func Of(wall interface{ Now() time.Time }) *Clock {
	c, _ := wall.(*Clock)
	return c
}

type clockKey struct{}

// Attach returns a context that carries c. A scheduler that is started with it
// passes it on to handlers, callbacks and background functions.
func (c *Clock) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, clockKey{}, c)
}

// From returns the clock that ctx carries, or nil.
func From(ctx context.Context) *Clock {
	if !inUse.Load() {
		return nil
	}
	c, _ := ctx.Value(clockKey{}).(*Clock)
	return c
}

// Now is like [time.Now]. c may be nil.
func (c *Clock) Now() time.Time {
	if c == nil {
		return time.Now()
	}
	return time.Unix(0, c.now.Load())
}

// Since is like [time.Since]. c may be nil.
func (c *Clock) Since(t time.Time) time.Duration {
	if c == nil {
		return time.Since(t)
	}
	return c.Now().Sub(t)
}

// Until is like [time.Until]. c may be nil.
func (c *Clock) Until(t time.Time) time.Duration {
	if c == nil {
		return time.Until(t)
	}
	return t.Sub(c.Now())
}

// Synchronised returns true, so that a restarted scheduler trusts its downtime.
func (*Clock) Synchronised() bool { return true }

// NoteChange records that the scheduler's state or its surroundings have changed.
// c may be nil.
func (c *Clock) NoteChange() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.noteChangeLocked()
}

func (c *Clock) noteChangeLocked() {
	c.changedAt = c.now.Load()
	c.counts.Changes++
	c.noteWakeupLocked()
}

func (c *Clock) noteWakeupLocked() {
	c.counts.Wakeups++
	c.counts.Events++
}

// A State describes a [Clock] at one moment.
type State struct {
	Counts
	HeldBy string // describes work in progress, or is empty
	Waits  []*Wait
}

// State returns the current state.
func (c *Clock) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := State{Counts: c.counts, Waits: slices.Clone(c.waits)}
	for _, p := range c.pollers {
		if !p.asleep {
			s.HeldBy = p.name
		}
	}
	for _, h := range c.holds {
		if h.waits == 0 {
			s.HeldBy = h.name
		}
	}
	return s
}

// Jump moves the clock forward by d, but not past a timer or poll. It does nothing if
// the counts differ from idle, at which the caller found the scheduler idle.
func (c *Clock) Jump(idle Counts, d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts != idle {
		return
	}

	now := c.now.Load()
	to := after(now, d)
	for _, p := range c.pollers {
		to = min(to, p.dueLocked())
	}
	if len(c.alarms) > 0 {
		to = min(to, c.alarms[0].at)
	}
	c.now.Store(max(to, now))
	c.counts.Events++
}

// after returns the time d after t, without overflowing or going back.
func after(t int64, d time.Duration) int64 { return t + min(max(int64(d), 0), math.MaxInt64-t) }

func remove[T comparable](list []T, item T) []T {
	if i := slices.Index(list, item); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}
