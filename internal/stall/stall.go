// Package stall detects retry loops that make no progress, for health checks.
package stall

import (
	"errors"
	"fmt"
	"sync"
	"time"
)

// Timeout is how long retries must keep failing to count as a stall.
const Timeout = 10 * time.Second

// A StuckRetryDetector detects retry loops that make no progress. The zero value is
// ready, and safe for concurrent use.
type StuckRetryDetector struct {
	mu      sync.Mutex
	failing map[*RetryLoopMonitor]failureStreak
}

type failureStreak struct {
	since   time.Time
	span    time.Duration // from the first failure to the latest
	err     error         // latest failure
	blocked bool          // a call of Try is in progress
}

// Loop returns a handle for one retry loop.
func (t *StuckRetryDetector) Loop(operation string) *RetryLoopMonitor {
	return &RetryLoopMonitor{tracker: t, operation: operation}
}

// Check returns an error for the loop that has been stalled longest, if any.
func (t *StuckRetryDetector) Check() (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	longest := Timeout
	for l, s := range t.failing {
		if s.blocked {
			s.span = time.Since(s.since)
		}
		if s.span >= longest {
			longest = s.span
			err = fmt.Errorf("%s has been failing for %v: %w", l.operation, s.span.Round(time.Second), s.err)
		}
	}
	return err
}

// A RetryLoopMonitor tells a [StuckRetryDetector] whether one retry loop is still failing.
type RetryLoopMonitor struct {
	tracker   *StuckRetryDetector
	operation string
}

// Record stores the outcome of one attempt. A loop that stops retrying must call
// Record(nil) to clear its failure.
func (m *RetryLoopMonitor) Record(err error) {
	t := m.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil {
		delete(t.failing, m)
		return
	}

	s := m.streakLocked()
	s.span, s.err, s.blocked = time.Since(s.since), err, false
	t.failing[m] = s
}

// Try calls f and records its result. Time spent in f counts toward [Timeout], so a
// stall is detected even if f blocks or retries internally. Calls must not overlap.
func (m *RetryLoopMonitor) Try(f func() error) error {
	t := m.tracker
	t.mu.Lock()
	s := m.streakLocked()
	s.blocked = true
	t.failing[m] = s
	t.mu.Unlock()

	err := f()
	m.Record(err)
	return err
}

var errNoResponse = errors.New("no response")

// streakLocked returns the loop's current failure streak, or a new one.
func (m *RetryLoopMonitor) streakLocked() failureStreak {
	t := m.tracker
	if t.failing == nil {
		t.failing = make(map[*RetryLoopMonitor]failureStreak)
	}
	if s, ok := t.failing[m]; ok {
		return s
	}
	return failureStreak{since: time.Now(), err: errNoResponse}
}
