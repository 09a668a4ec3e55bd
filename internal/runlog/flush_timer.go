package runlog

import (
	"sync"
	"time"
	"unicode/utf8"
)

// FlushDelay is the longest time that a line stays unfinished before a [FlushTimer] logs it.
const FlushDelay = 5 * time.Second

// A FlushTimer limits the time for which a writer buffers an unfinished line. The time counts
// from the line's first byte, because a progress bar is never idle.
//
// Its methods require the writer's lock. A nil FlushTimer never flushes.
type FlushTimer struct {
	mu    sync.Locker
	flush func()

	timer *time.Timer
	due   time.Time // zero while stopped
}

// NewFlushTimer returns a stopped timer that calls flush with mu held.
func NewFlushTimer(mu sync.Locker, flush func()) *FlushTimer {
	return &FlushTimer{mu: mu, flush: flush}
}

// Start notes that a line is unfinished. It has no effect on a running timer.
func (t *FlushTimer) Start() {
	if t == nil || !t.due.IsZero() {
		return
	}
	t.due = time.Now().Add(FlushDelay)
	if t.timer == nil {
		t.timer = time.AfterFunc(FlushDelay, t.fire)
		return
	}
	t.timer.Reset(FlushDelay)
}

// Stop notes that the line was logged.
func (t *FlushTimer) Stop() {
	if t != nil && !t.due.IsZero() {
		t.due = time.Time{}
		t.timer.Stop()
	}
}

func (t *FlushTimer) fire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.due.IsZero() || time.Now().Before(t.due) { // the line ended while fire waited for the lock
		return
	}
	t.due = time.Time{}
	t.flush()
}

// WholeRunes returns text without a last character that has only partly arrived.
func WholeRunes(text []byte) []byte {
	for i := len(text) - 1; i >= max(len(text)-utf8.UTFMax, 0); i-- {
		if utf8.RuneStart(text[i]) && !utf8.FullRune(text[i:]) {
			return text[:i]
		}
	}
	return text
}
