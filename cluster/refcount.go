package cluster

import "sync"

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
