package console

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// A pointInTimeCache is an LRU cache of the historical views requested with as_of.
type pointInTimeCache struct {
	load    func(context.Context, time.Time) (*apiHandlers, error)
	loading sync.Mutex // serializes loads, which use a lot of memory

	mu      sync.Mutex         // guards entries and their expiry timers
	entries []*pointInTimeView // most recently used last
}

type pointInTimeView struct {
	at     time.Time
	ready  chan struct{} // closed once view and err are set
	view   *apiHandlers
	err    error
	expiry *time.Timer // nil while loading
}

const (
	maxViews = 2
	viewTTL  = 5 * time.Minute // since last use
)

// open returns a read-only view of the scheduler at time t. Concurrent requests
// share one load, which does not block views that are already cached.
func (p *pointInTimeCache) open(ctx context.Context, t time.Time) (*apiHandlers, error) {
	x, first := p.entry(t)
	if first {
		p.fill(ctx, x)
	}
	select {
	case <-x.ready:
		return x.view, x.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// entry finds or creates the cache entry for time t. If it is new, first is true
// and the caller must load it with fill.
func (p *pointInTimeCache) entry(t time.Time) (x *pointInTimeView, first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, x := range p.entries {
		if x.at.Equal(t) {
			if x.expiry != nil {
				x.expiry.Reset(viewTTL)
			}
			p.entries = append(slices.Delete(p.entries, i, i+1), x)
			return x, false
		}
	}

	if len(p.entries) == maxViews {
		if old := p.entries[0]; old.expiry != nil {
			old.expiry.Stop()
		}
		p.entries = slices.Delete(p.entries, 0, 1)
	}
	x = &pointInTimeView{at: t, ready: make(chan struct{})}
	p.entries = append(p.entries, x)
	return x, true
}

// fill loads a historical view of the scheduler, even if the request that triggered
// it is canceled.
func (p *pointInTimeCache) fill(ctx context.Context, x *pointInTimeView) {
	defer close(x.ready)
	p.loading.Lock()
	defer p.loading.Unlock()
	if !p.contains(x) { // evicted while queued, typically as a user drags the timeline
		x.err = fmt.Errorf("point-in-time query was dropped in favor of newer queries with a different as_of: %w", errBusy)
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()

	if x.view, x.err = p.load(ctx, x.at); x.err != nil {
		p.remove(x) // do not cache errors
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.Contains(p.entries, x) { // if evicted, only current waiters use it
		x.expiry = time.AfterFunc(viewTTL, func() { p.remove(x) })
	}
}

func (p *pointInTimeCache) contains(x *pointInTimeView) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.entries, x)
}

func (p *pointInTimeCache) remove(x *pointInTimeView) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.entries = slices.DeleteFunc(p.entries, func(other *pointInTimeView) bool { return other == x })
}
