package timeskip

import (
	"slices"
	"sort"
	"time"
)

type alarm struct {
	at   int64 // Unix ns
	fire func()
}

// AfterFunc makes [Clock.FireTimers] call f, which must not block, once d has passed.
func (c *Clock) AfterFunc(d time.Duration, f func()) (stop func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := &alarm{after(c.now.Load(), d), f}
	i := sort.Search(len(c.alarms), func(i int) bool { return c.alarms[i].at > a.at })
	c.alarms = slices.Insert(c.alarms, i, a)
	c.counts.Events++

	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.alarms = remove(c.alarms, a)
	}
}

// FireTimers fires the timers that are due, and reports whether there were any.
func (c *Clock) FireTimers() bool {
	c.mu.Lock()
	var due []*alarm
	for len(c.alarms) > 0 && c.alarms[0].at <= c.now.Load() {
		due, c.alarms = append(due, c.alarms[0]), c.alarms[1:]
		c.noteChangeLocked()
	}
	c.mu.Unlock()

	for _, a := range due {
		a.fire()
	}
	return len(due) > 0
}

// A Timer is like a [time.Timer], but is not safe for concurrent use. Waking its
// goroutine does not hold the clock, so use it only on behalf of a waiting handler,
// whose goroutines the test inspects. Other goroutines need a [Poller].
type Timer struct {
	C <-chan time.Time // replaced by Reset

	real  *time.Timer // if clock is nil
	clock *Clock
	stop  func()
}

// NewTimer returns a timer that fires after d. c may be nil.
func (c *Clock) NewTimer(d time.Duration) Timer {
	if c == nil {
		t := time.NewTimer(d)
		return Timer{C: t.C, real: t}
	}

	fired := make(chan time.Time, 1)
	if d <= 0 {
		fired <- c.Now()
		return Timer{C: fired, clock: c, stop: nothing}
	}
	return Timer{C: fired, clock: c, stop: c.AfterFunc(d, func() { fired <- c.Now() })}
}

// Reset makes the timer fire after d instead.
func (t *Timer) Reset(d time.Duration) {
	if t.clock == nil {
		t.real.Reset(d)
		return
	}
	t.stop()
	*t = t.clock.NewTimer(d)
}

// Stop keeps the timer from firing.
func (t *Timer) Stop() {
	if t.clock == nil {
		t.real.Stop()
		return
	}
	t.stop()
}
