package clock

import (
	"time"
)

// A Timer fires once for each Reset, on its channel, unless it is reset or stopped before. It never fires early, and
// nothing stale is ever received: once Reset or Stop has returned, what an earlier Reset has set off is gone, whether
// or not it had fired.
//
// A Timer is safe for concurrent use. It must be closed.
//
// Runtime timers wake on whole milliseconds. On Linux a Timer is instead a
// timerfd read through the network poller, so it holds no thread (see
// BenchmarkLateness). Elsewhere it falls back to a time.Timer.
type Timer struct{ source source }

// A source is one way of waiting: a timerfd or a time.Timer.
type source interface {
	c() <-chan time.Time
	reset(d time.Duration)
	stop()
	close()
}

// NewTimer returns a stopped Timer, as exact as the platform has it. Inside a testing/synctest bubble that is a time.Timer: a
// file descriptor knows nothing of the bubble's clock, and waiting for it does not count as idle.
func NewTimer() *Timer {
	if !Virtual() {
		if s := newExact(); s != nil {
			return &Timer{s}
		}
	}
	return &Timer{newPlain()}
}

// C returns the channel on which the Timer fires. It is always the same one and is never closed. The value is the time
// of firing.
func (t *Timer) C() <-chan time.Time { return t.source.c() }

// Reset makes the Timer fire in d from now; at once if d is not positive. It does nothing after Close.
func (t *Timer) Reset(d time.Duration) { t.source.reset(d) }

// Stop keeps the Timer from firing until the next Reset.
func (t *Timer) Stop() { t.source.stop() }

// Close stops the Timer for good and returns when its goroutine, if it has one, has ended. Closing again does nothing.
func (t *Timer) Close() { t.source.close() }
