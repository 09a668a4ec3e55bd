package timeskip

import (
	"context"
	"runtime/debug"

	"github.com/escapement-go/scheduler/internal/chansync"
)

type hold struct {
	name  string
	waits int   // the hold is suspended while there are any
	outer *hold // of the enclosing Work, or nil
}

type holdKey struct{ clock *Clock }

func nothing() {}

// Hold stops the clock until release is called. name describes the work in a
// failure message. c may be nil.
func (c *Clock) Hold(name string) (release func()) {
	if c == nil {
		return nothing
	}
	return c.addHold(&hold{name: name})
}

// Work is like [Clock.Hold] for application code, which may wait for the scheduler.
// The clock can move during a [Wait] that uses the returned context. c may be nil.
func (c *Clock) Work(ctx context.Context, name string) (_ context.Context, release func()) {
	if c == nil {
		return ctx, nothing
	}
	outer, _ := ctx.Value(holdKey{c}).(*hold)
	h := &hold{name: name, outer: outer}
	return context.WithValue(ctx, holdKey{c}, h), c.addHold(h)
}

func (c *Clock) addHold(h *hold) (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.holds = append(c.holds, h)
	c.counts.Events++

	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.holds = remove(c.holds, h)
		c.counts.Events++
	}
}

// A Wait is a call that is blocked until the scheduler's state changes. It is immutable.
type Wait struct {
	Context context.Context //nolint:containedctx // identifies the caller
	Stack   string          // of the caller
	Timed   bool            // the scheduler ends it with a timer
	Abort   context.CancelCauseFunc

	RemoteRun [16]byte // see [Clock.ForRemoteRun]; otherwise zero
}

type remoteRunKey struct{}

// ForRemoteRun returns a context whose waits are those of a run's handler on a
// remote worker. c may be nil.
func (c *Clock) ForRemoteRun(ctx context.Context, run [16]byte) context.Context {
	if c == nil {
		return ctx
	}
	return context.WithValue(ctx, remoteRunKey{}, run)
}

// BeginWait registers a [Wait] until end is called. The caller must also stop
// waiting when the returned context is done. c may be nil.
func (c *Clock) BeginWait(ctx context.Context, timed bool) (_ context.Context, end func()) {
	if c == nil {
		return ctx, nothing
	}
	waiting, abort := context.WithCancelCause(ctx)
	w := &Wait{Context: waiting, Stack: string(debug.Stack()), Timed: timed, Abort: abort}
	w.RemoteRun, _ = ctx.Value(remoteRunKey{}).([16]byte)
	work, _ := ctx.Value(holdKey{c}).(*hold)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.waits = append(c.waits, w)
	c.countWaitLocked(work, 1)
	chansync.Notify(c.waitBegan)

	return waiting, func() {
		abort(nil)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.waits = remove(c.waits, w)
		c.countWaitLocked(work, -1)
	}
}

func (c *Clock) countWaitLocked(work *hold, delta int) {
	for h := work; h != nil; h = h.outer {
		h.waits += delta
	}
	c.noteWakeupLocked()
}

// WaitBegan returns a channel that receives a value after a [Wait] has begun.
func (c *Clock) WaitBegan() <-chan struct{} { return c.waitBegan }
