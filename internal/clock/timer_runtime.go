package clock

import (
	"sync"
	"time"
)

type runtimeTimer struct {
	timer *time.Timer

	mu     sync.Mutex // guards closed and prevents a reset after close
	closed bool
}

func newRuntimeTimer() *runtimeTimer {
	t := time.NewTimer(time.Hour)
	t.Stop()
	return &runtimeTimer{timer: t}
}

func (t *runtimeTimer) c() <-chan time.Time { return t.timer.C }

func (t *runtimeTimer) reset(d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed {
		t.timer.Reset(d)
	}
}

func (t *runtimeTimer) stop() { t.timer.Stop() }

func (t *runtimeTimer) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	t.timer.Stop()
}
