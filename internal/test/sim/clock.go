package sim

import (
	"sync"
	"time"
)

// A Clock is a node's wall clock, which can step and drift. It is safe for concurrent use.
type Clock struct {
	mu  sync.Mutex
	set []ClockOffsetAndDrift // chronological; the last is current
}

// A ClockOffsetAndDrift is a clock's offset from true time, and its drift, starting at From.
type ClockOffsetAndDrift struct {
	From   time.Time // true time
	Offset time.Duration
	Drift  time.Duration // per second
}

// NewClock returns an accurate clock.
func NewClock() *Clock { return &Clock{set: []ClockOffsetAndDrift{{From: time.Now()}}} }

// Now returns the clock's time, without a monotonic reading.
func (c *Clock) Now() time.Time {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	return now.Round(0).Add(c.set[len(c.set)-1].at(now))
}

// Synchronised reports whether the clock is accurate, like the kernel's NTP status.
func (c *Clock) Synchronised() bool {
	const off = 10 * time.Millisecond
	return c.Now().Sub(time.Now().Round(0)).Abs() < off
}

func (s ClockOffsetAndDrift) at(now time.Time) time.Duration {
	return s.Offset + time.Duration(now.Sub(s.From).Seconds()*float64(s.Drift))
}

// Step moves the clock by d, which may be negative.
func (c *Clock) Step(d time.Duration) {
	c.change(func(s *ClockOffsetAndDrift) { s.Offset += d })
}

// SetDrift sets how much the clock gains per second.
func (c *Clock) SetDrift(perSecond time.Duration) {
	c.change(func(s *ClockOffsetAndDrift) { s.Drift = perSecond })
}

// Correct removes the offset and drift.
func (c *Clock) Correct() {
	c.change(func(s *ClockOffsetAndDrift) { s.Offset, s.Drift = 0, 0 })
}

func (c *Clock) change(change func(*ClockOffsetAndDrift)) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	last := c.set[len(c.set)-1]
	next := ClockOffsetAndDrift{now, last.at(now), last.Drift}
	change(&next)
	c.set = append(c.set, next)
}

// Settings returns every offset and drift that the clock has had.
func (c *Clock) Settings() []ClockOffsetAndDrift {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]ClockOffsetAndDrift(nil), c.set...)
}

// Ahead returns the furthest that a clock was ahead of true time between from and to,
// given its [Clock.Settings]. The result is negative if the clock was always behind.
func Ahead(set []ClockOffsetAndDrift, from, to time.Time) time.Duration {
	var maximum time.Duration
	first := true
	for i, s := range set {
		end := to
		if i+1 < len(set) && set[i+1].From.Before(end) {
			end = set[i+1].From
		}
		begin := later(s.From, from)
		if end.Before(begin) {
			continue
		}
		if d := max(s.at(begin), s.at(end)); first || d > maximum {
			maximum, first = d, false
		}
	}
	return maximum
}
