package timeskip

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// A Poller paces a loop that checks something periodically, and holds the clock
// except while the loop sleeps. A nil *Poller sleeps in real time.
//
// A check per second would make skipping a year take hours. So the pauses double
// while nothing changes, and an overdue check is made up before the test goes on.
type Poller struct {
	clock  *Clock
	name   string
	source bool

	// Guarded by clock.mu.
	asleep   bool
	since    int64 // when it fell asleep
	interval time.Duration
	seen     uint64 // Counts.Changes when the test last woke it
	wake     chan struct{}
}

// NewPoller returns a poller that is awake, and must be stopped. name is as in
// [Clock.Hold]. If c is nil, so is the result.
func (c *Clock) NewPoller(name string) *Poller { return c.newPoller(name, false) }

// NewSource is like [Clock.NewPoller] for a loop that brings in work from outside,
// such as outbox rows. It is also woken after every change, before the clock moves.
func (c *Clock) NewSource(name string) *Poller { return c.newPoller(name, true) }

func (c *Clock) newPoller(name string, source bool) *Poller {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	p := &Poller{clock: c, name: name, source: source}
	c.pollers = append(c.pollers, p)
	c.counts.Events++
	return p
}

// Sleep waits for at least d, and returns false if ctx is done first.
func (p *Poller) Sleep(ctx context.Context, d time.Duration) bool {
	if p == nil {
		return clock.Sleep(ctx, d)
	}
	defer p.EndSleep()
	select {
	case <-p.BeginSleep(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// BeginSleep is Sleep for a loop that also waits for other events. The channel is
// closed when it is time to poll, and is nil if p is. Call EndSleep after any event.
func (p *Poller) BeginSleep(d time.Duration) <-chan struct{} {
	if p == nil {
		return nil
	}
	c := p.clock
	c.mu.Lock()
	defer c.mu.Unlock()
	p.asleep, p.since, p.interval, p.wake = true, c.now.Load(), max(d, 1), make(chan struct{})
	c.noteWakeupLocked()
	return p.wake
}

// EndSleep holds the clock again.
func (p *Poller) EndSleep() {
	if p == nil {
		return
	}
	p.clock.mu.Lock()
	defer p.clock.mu.Unlock()
	p.wakeLocked()
}

// Stop releases the clock permanently.
func (p *Poller) Stop() {
	if p == nil {
		return
	}
	c := p.clock
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pollers = remove(c.pollers, p)
	c.noteWakeupLocked()
}

func (p *Poller) wakeLocked() {
	if p.asleep {
		p.asleep = false
		close(p.wake)
		p.clock.counts.Events++
	}
}

// dueLocked returns the end of the sleep, which lasts a whole number of intervals:
// until the latest change or, if that came before the sleep, for as long again.
func (p *Poller) dueLocked() int64 {
	span := time.Duration(p.clock.changedAt - p.since).Abs()
	intervals := max(span-1, 0)/p.interval + 1
	return after(p.since, intervals*p.interval)
}

// Poll wakes one poller that is due, and reports whether there was one. With
// overdue, that includes a poller whose pause was extended. Call it only while the
// scheduler is idle, since a source could otherwise miss a handler's writes.
func (c *Clock) Poll(overdue bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now.Load()
	for _, p := range c.pollers {
		if !p.asleep {
			return true
		}
		outdated := p.source && p.seen != c.counts.Changes
		if outdated || p.dueLocked() <= now || overdue && after(p.since, p.interval) <= now {
			p.seen = c.counts.Changes
			p.wakeLocked()
			return true
		}
	}
	return false
}

// PollSources wakes the sources that have not polled since Counts.Changes reached
// changes, and reports whether all have finished such a poll.
func (c *Clock) PollSources(changes uint64) (done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	done = true
	for _, p := range c.pollers {
		if !p.source {
			continue
		}
		if p.asleep && p.seen < changes {
			p.seen = changes
			p.wakeLocked()
		}
		done = done && p.asleep
	}
	return done
}
