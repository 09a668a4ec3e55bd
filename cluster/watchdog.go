package cluster

import (
	"errors"
	"sync"
	"time"
)

// A write that exceeds its timeout counts as a disk fault.
const (
	logWriteTimeout = 5 * time.Second
	flushTimeout    = 30 * time.Second // twice the largest flush on a slow disk
)

var errHung = errors.New("disk is unresponsive: write timed out")

// writeWatchdog detects a hung disk. It calls onTimeout when writes have been in
// progress for longer than limit.
type writeWatchdog struct {
	limit     time.Duration
	onTimeout func() // called under mu, before the write returns

	mu    sync.Mutex
	n     int       // writes in progress
	since time.Time // start of the first one
	due   time.Time // when timer fires
	timer *time.Timer
}

// begin marks the start of a write. The caller must call end.
func (w *writeWatchdog) begin() {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.n++; w.n == 1 {
		w.since = time.Now()
		w.armLocked(w.since)
	}
}

func (w *writeWatchdog) end() {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.n--; w.n == 0 {
		w.timer.Stop()
	}
}

func (w *writeWatchdog) armLocked(now time.Time) {
	w.due = now.Add(w.limit)
	if w.timer == nil {
		w.timer = time.AfterFunc(w.limit, w.fire)
	} else {
		w.timer.Reset(w.limit)
	}
}

func (w *writeWatchdog) fire() {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := time.Now()
	switch {
	case w.n == 0 || now.Before(w.due): // the write finished as the timer fired
	case now.Sub(w.due) > w.limit/4:
		// The process was suspended, so the disk may not be at fault.
		w.armLocked(now)
	default:
		w.onTimeout()
	}
}

func (w *writeWatchdog) exceeds(limit time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.n > 0 && time.Since(w.since) > limit
}
