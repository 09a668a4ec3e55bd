// Package chansync provides synchronization primitives built on channels. Unlike
// a sync.Mutex, waiting for them lets the virtual time of testing/synctest advance.
package chansync

import (
	"context"
	"sync"
	"time"
)

// Notify sends on ch, which should have capacity 1, unless that would block.
// Pending notifications therefore coalesce. A nil ch is ignored.
func Notify(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// IsClosed reports whether ch is closed. Nothing may ever be sent on ch.
func IsClosed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

// Wait receives from ch, and returns false if timeout elapses first.
func Wait(ch <-chan struct{}, timeout time.Duration) bool {
	timer := time.NewTimer(timeout)
	defer timer.Stop()

	select {
	case <-ch:
		return true
	case <-timer.C:
		return false
	}
}

// A Mutex is a lock that may be held across I/O, since acquiring it can be canceled.
type Mutex chan struct{}

// NewMutex returns an unlocked Mutex.
func NewMutex() Mutex { return make(Mutex, 1) }

// Lock acquires m, or returns ctx.Err() if ctx is done first.
func (m Mutex) Lock(ctx context.Context) error {
	select {
	case m <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Unlock releases m.
func (m Mutex) Unlock() { <-m }

// A Locker is a [sync.Locker] that may be held across I/O. Unlike a [Mutex], it cannot
// be canceled, and its zero value is ready to use and allocates only under contention.
type Locker struct {
	mu      sync.Mutex
	held    bool
	waiters []chan struct{} // in order of arrival
}

// Lock acquires l.
func (l *Locker) Lock() {
	l.mu.Lock()
	if !l.held {
		l.held = true
		l.mu.Unlock()
		return
	}
	turn := make(chan struct{})
	l.waiters = append(l.waiters, turn)
	l.mu.Unlock()
	<-turn
}

// Unlock passes l to the goroutine that has waited longest, or releases it.
func (l *Locker) Unlock() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held = len(l.waiters) > 0; l.held {
		close(l.waiters[0])
		l.waiters = l.waiters[1:]
	}
}

// A Broadcast wakes all waiting goroutines. To avoid missing a change, call Next
// before checking the condition. The zero value is ready to use.
type Broadcast struct {
	mu sync.Mutex
	ch chan struct{}
}

// Next returns a channel that is closed by the next Send.
func (b *Broadcast) Next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.ch == nil {
		b.ch = make(chan struct{})
	}
	return b.ch
}

// Send closes the channel that Next returned, if any.
func (b *Broadcast) Send() {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.ch != nil {
		close(b.ch)
		b.ch = nil
	}
}
