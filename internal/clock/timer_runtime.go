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

func newPlain() *runtimeTimer {
	t := time.NewTimer(time.Hour)
	t.Stop()
	return &runtimeTimer{timer: t}
}

func (p *runtimeTimer) c() <-chan time.Time { return p.timer.C }

func (p *runtimeTimer) reset(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		p.timer.Reset(d)
	}
}

func (p *runtimeTimer) stop() { p.timer.Stop() }

func (p *runtimeTimer) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.timer.Stop()
}
