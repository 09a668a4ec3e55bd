package cluster

import (
	"context"
	"sync"
)

// A lock is held across waits: for the disk, for raft, for another node.
//
// It is no mutex, for two reasons. Whoever waits for it can give up when a context ends. And
// in virtual time a goroutine that waits for a mutex does not count as idle, so the clock of
// a simulated cluster would stand still.
type lock chan struct{}

func newLock() lock { return make(lock, 1) }

// lock waits for the lock, or returns the error of ctx.
func (l lock) lock(ctx context.Context) error {
	select {
	case l <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l lock) unlock() { <-l }

// A wakeup tells one goroutine that there is something to do. Several calls of wake before
// that goroutine looks count as one, and none of them waits.
type wakeup chan struct{}

func newWakeup() wakeup { return make(wakeup, 1) }

func (w wakeup) wake() {
	select {
	case w <- struct{}{}:
	default:
	}
}

// A broadcast wakes all who wait for a change. Take the channel first, then look at what may
// have changed, then wait: so no change is missed.
type broadcast struct {
	mu sync.Mutex
	ch chan struct{}
}

// wait returns a channel that is closed by the next send.
func (b *broadcast) wait() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.ch == nil {
		b.ch = make(chan struct{})
	}
	return b.ch
}

func (b *broadcast) send() {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.ch != nil {
		close(b.ch)
		b.ch = nil
	}
}

// usage counts the users of something that is to be closed once nobody uses it.
type usage struct {
	mu     sync.Mutex // guards all below
	n      int
	closed bool
	unused chan struct{} // closed when closed is set and n is 0
}

func newUsage() *usage { return &usage{unused: make(chan struct{})} }

// begin reports whether the thing may still be used. If so, end must follow.
func (u *usage) begin() bool {
	u.mu.Lock()
	defer u.mu.Unlock()

	if u.closed {
		return false
	}
	u.n++
	return true
}

func (u *usage) end() {
	u.mu.Lock()
	defer u.mu.Unlock()

	u.n--
	if u.closed && u.n == 0 {
		close(u.unused)
	}
}

// close lets nobody begin from now on. The channel is closed once all users have ended.
func (u *usage) close() <-chan struct{} {
	u.mu.Lock()
	defer u.mu.Unlock()

	if !u.closed && u.n == 0 {
		close(u.unused)
	}
	u.closed = true
	return u.unused
}
