package clock

import "time"

// A Timer fires at most once per Reset, and never early. After Reset or Stop
// returns, no stale value is received. It is safe for concurrent use and must be closed.
//
// On Linux it is more precise than a time.Timer, which wakes on whole milliseconds
// (see BenchmarkLateness). It uses a timerfd, read through Go's network poller so
// that no thread is blocked. Elsewhere it falls back to a time.Timer.
type Timer struct{ backend timerBackend }

// A timerBackend is a timerfd or a time.Timer.
type timerBackend interface {
	c() <-chan time.Time
	reset(d time.Duration)
	stop()
	close()
}

// NewTimer returns a stopped Timer. In a synctest bubble it uses a time.Timer,
// since a timerfd ignores virtual time.
func NewTimer() *Timer {
	if !Virtual() {
		if s := newPreciseTimer(); s != nil {
			return &Timer{s}
		}
	}
	return &Timer{newRuntimeTimer()}
}

// C returns the channel that receives the firing time. The channel is never
// replaced or closed.
func (t *Timer) C() <-chan time.Time { return t.backend.c() }

// Reset arms the Timer to fire after d, or immediately if d <= 0. It does nothing
// after Close.
func (t *Timer) Reset(d time.Duration) { t.backend.reset(d) }

// Stop keeps the Timer from firing until the next Reset.
func (t *Timer) Stop() { t.backend.stop() }

// Close stops the Timer permanently and waits for its goroutine. It is idempotent.
func (t *Timer) Close() { t.backend.close() }
