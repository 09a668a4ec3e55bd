package scheduler

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// RemoveSite permanently detaches a site from this hub, and frees its name for a site
// with other data. The runs that it holds fail with an unknown outcome, because it may
// have executed them: retry or resolve each. If the site returns, it is refused, cancels
// those runs and pauses the hub's schedules. It can attach again under another name.
//
// Errors: [ErrNotFound], [ErrNoLeader], [ErrFormatLevel], or the context's error.
func (s *Scheduler) RemoveSite(ctx context.Context, name string) (err error) {
	defer annotate(&err, "remove site %q", name)
	if err := s.check(); err != nil {
		return err
	}
	if err := runspec.CheckName("site name", name); err != nil {
		return err
	}
	return componentsOf(s).node.Replica.Call(ctx, store.Command{Kind: store.KindRemoveSite, RemoveSite: name})
}

// The default and the largest number of runs that a site holds at once.
const (
	defaultSiteCapacity = 1000
	maxSiteCapacity     = 100_000
)

// withSite implements remote.WithHub.
func withSite(name string, opts []Option, link func(context.Context, *Scheduler, []store.Pair, int) error) Option {
	return optionFunc(func(c *schedulerConfig) {
		if c.Site != "" {
			c.addError(fmt.Errorf("remote.WithHub: a site has only one hub: %w", ErrDuplicate))
			return
		}
		labels, capacity, err := siteSettings(opts)
		if err != nil {
			c.addError(fmt.Errorf("remote.WithHub: %w", err))
			return
		}

		c.Site = name
		c.background = append(c.background, func(ctx context.Context, s *Scheduler) error {
			return link(ctx, s, labels, capacity)
		})
	})
}

// A linkOption is an option that remote.WithHub also accepts.
type linkOption func(*schedulerConfig)

func (o linkOption) applyScheduler(c any) { optionFunc(o).applyScheduler(c) }

func siteSettings(opts []Option) (labels []store.Pair, capacity int, _ error) {
	for _, o := range opts {
		if _, ok := o.(linkOption); !ok {
			return nil, 0, fmt.Errorf("only WithLabel and WithConcurrency apply to the link; pass other options to scheduler.New: %w", ErrInvalid)
		}
	}
	given := defaultConfig()
	given.Slots = defaultSiteCapacity
	if err := given.apply(opts); err != nil {
		return nil, 0, err
	}

	switch {
	case given.Slots > maxSiteCapacity:
		return nil, 0, fmt.Errorf("concurrency must be at most %d, got %d: %w", maxSiteCapacity, given.Slots, ErrInvalid)
	case slices.ContainsFunc(given.Labels, func(l store.Pair) bool { return l.Key == store.SiteLabel }):
		return nil, 0, fmt.Errorf("label %q is set by Config.Name: %w", store.SiteLabel, ErrInvalid)
	}
	return given.Labels, given.Slots, nil
}
