package dial

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// LookupPatience is how long a lookup may take before the previous answer is used.
	LookupPatience = 250 * time.Millisecond

	// lookupTimeout allows for two dead name servers, at the usual 5 s each, and
	// a search list.
	lookupTimeout = time.Minute
)

// A Resolver looks up a name on every use, and keeps the last answer in case the
// next lookup fails or is slow. A lookup outlasts its caller, so that a slow
// answer serves the next one.
//
// The zero value is ready, and safe for concurrent use.
type Resolver struct {
	// LookupHost replaces the system's resolver if it is set before the first use.
	LookupHost func(ctx context.Context, host string) ([]string, error)

	running sync.WaitGroup

	mu      sync.Mutex
	closed  bool
	known   map[string][]string // the last answer by name
	lookups map[string]*lookup  // in progress, by name
}

type lookup struct {
	started time.Time
	cancel  context.CancelFunc
	done    chan struct{}
	err     error // set before done is closed
}

// Resolve returns the IP addresses of host, which are read-only. If the lookup
// fails or is slow, it returns the error together with the last known addresses.
// Without any, it waits for the lookup until ctx is done.
func (r *Resolver) Resolve(ctx context.Context, host string) ([]string, error) {
	l := r.start(ctx, host)
	if l == nil {
		return nil, net.ErrClosed
	}
	if len(r.lastKnown(host)) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, l.started.Add(LookupPatience))
		defer cancel()
	}

	select {
	case <-l.done:
		return r.lastKnown(host), l.err
	case <-ctx.Done():
		return r.lastKnown(host), &net.DNSError{Name: host, Err: "no response from the name server", IsTimeout: true, UnwrapErr: ctx.Err()}
	}
}

// Prefetch looks up host in the background, for a later call of Resolve.
func (r *Resolver) Prefetch(ctx context.Context, host string) { r.start(ctx, host) }

// Close cancels the lookups in progress and waits for them.
func (r *Resolver) Close() {
	r.mu.Lock()
	r.closed = true
	for _, l := range r.lookups {
		l.cancel()
	}
	r.mu.Unlock()
	r.running.Wait()
}

// start returns the lookup in progress for host or a new one, or nil after Close.
func (r *Resolver) start(ctx context.Context, host string) *lookup {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil
	}
	if l := r.lookups[host]; l != nil {
		return l
	}
	if r.lookups == nil {
		r.known, r.lookups = make(map[string][]string), make(map[string]*lookup)
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookupTimeout)
	l := &lookup{started: time.Now(), cancel: cancel, done: make(chan struct{})}
	r.lookups[host] = l
	r.running.Go(func() {
		defer cancel()
		ips, err := r.lookUp(ctx, host)

		r.mu.Lock()
		defer r.mu.Unlock()
		if err == nil {
			r.known[host] = ips
		}
		l.err = err
		delete(r.lookups, host)
		close(l.done)
	})
	return l
}

func (r *Resolver) lookUp(ctx context.Context, host string) ([]string, error) {
	if r.LookupHost != nil {
		return r.LookupHost(ctx, host)
	}

	// Unlike LookupHost, this returns as soon as ctx is canceled.
	found, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err == nil && len(found) == 0 {
		err = &net.DNSError{Name: host, Err: "no such host", IsNotFound: true}
	}
	ips := make([]string, len(found))
	for i := range found {
		ips[i] = found[i].String()
	}
	return ips, err
}

func (r *Resolver) lastKnown(host string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known[host]
}

// IsUnknownName reports whether a name server answered that a name does not exist.
func IsUnknownName(err error) bool {
	dns, ok := errors.AsType[*net.DNSError](err)
	return ok && dns.IsNotFound
}
