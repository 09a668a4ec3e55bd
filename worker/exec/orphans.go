package exec

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

// An orphanSweeper decides when to clean up after crashed schedulers on this
// machine: before this process's first attempt, and before every retry.
type orphanSweeper struct {
	mu        sync.Mutex
	first     chan struct{} // closed after the first sweep; nil until it starts
	firstDone atomic.Bool   // first is closed
}

// firstSweepTimeout limits how long attempts wait for the first cleanup of processes
// left by a crash. Cleanup can hang: a process stuck on a failed disk cannot be killed.
const firstSweepTimeout = 10 * time.Second

// clear calls sweep before an attempt, to remove processes or containers left by crashed
// schedulers. The first call to clear always sweeps. Other calls wait for that sweep,
// for at most [firstSweepTimeout]. They then sweep only if their attempt is a retry.
func (l *orphanSweeper) clear(ctx context.Context, sweep func(ctx context.Context) error) error {
	l.mu.Lock()
	first, isFirst := l.first, l.first == nil
	if isFirst {
		first = make(chan struct{})
		l.first = first
	}
	l.mu.Unlock()

	if isFirst {
		finish := sync.OnceFunc(func() {
			l.firstDone.Store(true)
			close(first)
		})
		defer time.AfterFunc(firstSweepTimeout, finish).Stop()
		defer finish()
		return sweep(ctx)
	}

	if !l.firstDone.Load() {
		select {
		case <-first:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if scheduler.Current(ctx).Attempt() == 1 {
		return nil
	}
	return sweep(ctx)
}
