package console

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// A historicalViewCache is an LRU cache of the historical views requested with as_of.
type historicalViewCache struct {
	load    func(context.Context, time.Time) (*apiHandlers, error)
	loading sync.Mutex // serializes loads, which use a lot of memory

	mu      sync.Mutex                  // guards entries and their expiry timers
	entries []*historicalViewCacheEntry // most recently used last
}

type historicalViewCacheEntry struct {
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
func (c *historicalViewCache) open(ctx context.Context, t time.Time) (*apiHandlers, error) {
	e, created := c.entry(t)
	if created {
		c.fill(ctx, e)
	}
	select {
	case <-e.ready:
		return e.view, e.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// entry finds or creates the cache entry for time t. If it is new, created is true
// and the caller must load it with fill.
func (c *historicalViewCache) entry(t time.Time) (e *historicalViewCacheEntry, created bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, e := range c.entries {
		if e.at.Equal(t) {
			if e.expiry != nil {
				e.expiry.Reset(viewTTL)
			}
			c.entries = append(slices.Delete(c.entries, i, i+1), e)
			return e, false
		}
	}

	if len(c.entries) == maxViews {
		if old := c.entries[0]; old.expiry != nil {
			old.expiry.Stop()
		}
		c.entries = slices.Delete(c.entries, 0, 1)
	}
	e = &historicalViewCacheEntry{at: t, ready: make(chan struct{})}
	c.entries = append(c.entries, e)
	return e, true
}

// fill loads a historical view of the scheduler, even if the request that triggered
// it is canceled.
func (c *historicalViewCache) fill(ctx context.Context, e *historicalViewCacheEntry) {
	defer close(e.ready)
	c.loading.Lock()
	defer c.loading.Unlock()
	if !c.contains(e) { // evicted while queued, typically as a user drags the timeline
		e.err = fmt.Errorf("point-in-time query was dropped because too many different as_of times were requested at once: %w", errTooManyRequests)
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()

	if e.view, e.err = c.load(ctx, e.at); e.err != nil {
		c.remove(e) // do not cache errors
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Contains(c.entries, e) { // if evicted, only current waiters use it
		e.expiry = time.AfterFunc(viewTTL, func() { c.remove(e) })
	}
}

func (c *historicalViewCache) contains(e *historicalViewCacheEntry) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.entries, e)
}

func (c *historicalViewCache) remove(e *historicalViewCacheEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries = slices.DeleteFunc(c.entries, func(other *historicalViewCacheEntry) bool { return other == e })
}
