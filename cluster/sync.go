package cluster

import (
	"context"
	"sync"
)

// A chanLock is a mutex for holding across I/O. Acquiring it can be canceled and,
// unlike sync.Mutex, waiting for it lets synctest's virtual time advance.
type chanLock chan struct{}

func newChanLock() chanLock { return make(chanLock, 1) }

func (l chanLock) lock(ctx context.Context) error {
	select {
	case l <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l chanLock) unlock() { <-l }

// A wakeSignal wakes one goroutine. Signals coalesce and never block.
type wakeSignal chan struct{}

func newWakeSignal() wakeSignal { return make(wakeSignal, 1) }

func (w wakeSignal) wake() {
	select {
	case w <- struct{}{}:
	default:
	}
}

// A broadcastSignal wakes all waiting goroutines. To avoid missing a change, call wait
// before checking the condition.
type broadcastSignal struct {
	mu sync.Mutex
	ch chan struct{}
}

// wait returns a channel that is closed by the next send.
func (b *broadcastSignal) wait() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.ch == nil {
		b.ch = make(chan struct{})
	}
	return b.ch
}

func (b *broadcastSignal) send() {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.ch != nil {
		close(b.ch)
		b.ch = nil
	}
}

// refCount delays closing a resource until its last user is done.
type refCount struct {
	mu     sync.Mutex
	n      int
	closed bool
	unused chan struct{} // closed when closed is set and n is 0
}

func newRefCount() *refCount { return &refCount{unused: make(chan struct{})} }

// begin adds a user, or returns false after close. On success the caller must call end.
func (r *refCount) begin() bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.closed {
		return false
	}
	r.n++
	return true
}

func (r *refCount) end() {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.n--
	if r.closed && r.n == 0 {
		close(r.unused)
	}
}

// close rejects new users and returns a channel that is closed when none remain.
func (r *refCount) close() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !r.closed && r.n == 0 {
		close(r.unused)
	}
	r.closed = true
	return r.unused
}
