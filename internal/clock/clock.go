// Package clock provides a replaceable wall clock and a precise timer.
//
// Do not measure elapsed time with a [Clock], which may step. Use [time.Since].
package clock

import (
	"context"
	"sync/atomic"
	"time"
)

// A Clock is a wall clock, which may step in either direction. Implementations are
// safe for concurrent use.
type Clock interface {
	Now() time.Time
}

// SyncStatusReporter is implemented by clocks that can report their NTP status.
type SyncStatusReporter interface {
	Synchronised() bool
}

// UptimeReporter is implemented by clocks that can read the machine's boot clock, which
// never steps, includes suspension and outlives the process.
type UptimeReporter interface {
	// Uptime returns the ID of the current boot, or "" if it is unknown, and the time
	// since that boot. Only readings with the same ID are comparable.
	Uptime() (boot string, uptime time.Duration)
}

// System is the machine's clock, or virtual time under testing/synctest.
var System Clock = systemClock{}

// Virtual reports whether the caller is in a testing/synctest bubble, the only
// place where [time.Now] has no monotonic reading.
func Virtual() bool {
	now := time.Now()
	return now == now.Round(0) // Round(0) strips that reading
}

// Steady reports whether c can never jump, which holds only for [System] under
// testing/synctest.
func Steady(c Clock) bool { return c == System && Virtual() }

// Sleep waits for d, and returns false if ctx is done first.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

type systemClock struct{}

// Now returns time.Now, which also carries a monotonic reading.
func (systemClock) Now() time.Time { return time.Now() }

// SkewedClock is a clock with an adjustable offset, for tests. It is safe for concurrent use.
type SkewedClock struct {
	base     Clock
	offset   atomic.Int64
	unsynced atomic.Bool
}

// NewSkewedClock returns a clock that is ahead of base by offset, or behind it if offset is negative.
func NewSkewedClock(base Clock, offset time.Duration) *SkewedClock {
	s := &SkewedClock{base: base}
	s.offset.Store(int64(offset))
	return s
}

// Now returns the base clock's time plus the offset. The result has no monotonic
// reading, so [time.Time.Sub] sees the jumps made by [SkewedClock.Step].
func (s *SkewedClock) Now() time.Time { return s.base.Now().Round(0).Add(s.Offset()) }

// Offset returns how far the clock is ahead of its base.
func (s *SkewedClock) Offset() time.Duration { return time.Duration(s.offset.Load()) }

// Step moves the clock forward by d, or backward if d is negative.
func (s *SkewedClock) Step(d time.Duration) { s.offset.Add(int64(d)) }

// Synchronised returns the value set by SetSynchronised, initially true.
func (s *SkewedClock) Synchronised() bool { return !s.unsynced.Load() }

// SetSynchronised sets the reported NTP status.
func (s *SkewedClock) SetSynchronised(synced bool) { s.unsynced.Store(!synced) }
