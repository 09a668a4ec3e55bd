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

// firstSweepTimeout limits how long other attempts wait for the first sweep. A
// process blocked on a failed disk cannot be killed.
const firstSweepTimeout = 10 * time.Second

// clear calls sweep, to clean up after crashed schedulers, if the current attempt is a
// retry or the first in this process. Other attempts only wait for the first sweep.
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
