package remote

import (
	"fmt"
	"sync"
	"time"
)

// stallTimeout is how long retries must keep failing to affect [Worker.Health].
const stallTimeout = 10 * time.Second

// A stallTracker detects retry loops that make no progress. The zero value is
// ready, and safe for concurrent use.
type stallTracker struct {
	mu      sync.Mutex
	failing map[*retryLoop]failureStreak
}

// A failureStreak describes a loop's consecutive failures.
type failureStreak struct {
	since time.Time
	span  time.Duration // from the first failure to the latest
	err   error         // latest failure
}

// loop returns a handle for one retry loop.
func (t *stallTracker) loop(operation string) *retryLoop {
	return &retryLoop{tracker: t, operation: operation}
}

// check returns an error for the loop that has been stalled longest, if any.
func (t *stallTracker) check() (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	longest := stallTimeout
	for l, s := range t.failing {
		if s.span >= longest {
			longest = s.span
			err = fmt.Errorf("%s has been failing for %v: %w", l.operation, s.span.Round(time.Second), s.err)
		}
	}
	return err
}

// A retryLoop reports the tries of one operation to a stallTracker.
type retryLoop struct {
	tracker   *stallTracker
	operation string
}

// record stores the outcome of a try. A loop that gives up must record nil.
func (l *retryLoop) record(err error) {
	t := l.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil {
		delete(t.failing, l)
		return
	}

	if t.failing == nil {
		t.failing = make(map[*retryLoop]failureStreak)
	}
	s, ok := t.failing[l]
	if !ok {
		s.since = time.Now()
	}
	s.span, s.err = time.Since(s.since), err
	t.failing[l] = s
}
