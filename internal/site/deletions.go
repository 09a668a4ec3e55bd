package site

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// deleteCopies performs the hub's deletions, and records in c.deleted those that are
// complete. The hub repeats the others.
func (c *connection) deleteCopies(ctx context.Context, deletions []*store.SiteDeletion) error {
	c.deleted.Numbers = nil
	if len(deletions) == 0 {
		return nil
	}
	ctx = c.Node.Replica.BulkOperation(ctx, map[string][]string{"deleted_by": {"hub"}})

	var errs []error
	copies := make(map[uint64][]*store.Run) // by deletion, unless its search failed
	idle := make(map[store.RunID]struct{})
	for _, d := range deletions {
		found, err := c.copiesOf(ctx, d)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		copies[d.Number] = found
		for _, r := range found {
			if !r.State.Final() { // as after a restore of either side
				_ = c.Node.Runs.Cancel(ctx, r.ID) // repeated with the deletion
			} else if !c.isLeased(r) {
				idle[r.ID] = struct{}{}
			}
		}
	}
	if len(idle) > 0 {
		_, err := c.Node.Runs.DeleteBatch(ctx, slices.Collect(maps.Keys(idle)), func(err error) { errs = append(errs, err) })
		errs = append(errs, err, c.Node.Replica.AwaitOwnWrites(ctx))
	}

	for number, found := range copies {
		if !slices.ContainsFunc(found, c.mayExist) {
			c.deleted.Numbers = append(c.deleted.Numbers, number)
		}
	}
	// The copies may have been deleted earlier, or have expired, so any pending purge counts.
	m := c.Node.Replica.Meta()
	c.deleted.Purge = m.Purge
	if m.Unpurged != 0 {
		c.deleted.Purge = m.Index + 1
	}
	return errors.Join(errs...)
}

// copiesOf returns the runs that d covers, with those that continued them.
func (c *connection) copiesOf(ctx context.Context, d *store.SiteDeletion) (found []*store.Run, _ error) {
	if d.Before != 0 {
		return c.sweep(ctx, d)
	}
	for _, ref := range d.Runs {
		// A copy may have another ID than the hub's run, but has the same timestamp.
		created := ref.ID.Time().UnixMilli()
		for r, err := range c.Node.Runs.List(ctx, &store.Query{Tenants: []string{d.Tenant}, From: created, To: created + 1}) {
			if err != nil {
				return nil, err
			}
			if source := r.HubSource(); source == nil || source.Run != ref.ID || source.Created != ref.Created && source.Hub == c.session.Hub {
				continue
			}
			chain, err := c.chainFrom(r)
			if err != nil {
				return nil, err
			}
			found = append(found, chain...)
		}
	}
	return found, nil
}

// sweep returns the tenant's copies, except those that the hub still awaits.
func (c *connection) sweep(ctx context.Context, d *store.SiteDeletion) (found []*store.Run, _ error) {
	for r, err := range c.Node.Runs.List(ctx, &store.Query{Tenants: []string{d.Tenant}, States: store.Final}) {
		if err != nil {
			return nil, err
		}
		if source := r.HubSource(); source != nil && source.Created <= d.Before && !c.isLeased(r) {
			found = append(found, r)
		}
	}
	return found, nil
}

func (c *connection) chainFrom(r *store.Run) (chain []*store.Run, err error) {
	for {
		chain = append(chain, r)
		next := r.Waits().ContinuedAs
		if next.IsZero() {
			return chain, nil
		}
		r, err = c.Node.Runs.Find(next)
		if errors.Is(err, store.ErrNotFound) {
			return chain, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// isLeased reports whether the hub may not have the outcome or log of the copy r yet.
func (c *connection) isLeased(r *store.Run) (leased bool) {
	if source := r.HubSource(); source != nil {
		c.Node.Replica.View(func(st *store.State) { leased = st.HubLease(source.Run) != nil })
	}
	return leased
}

func (c *connection) mayExist(r *store.Run) bool {
	_, err := c.Node.Runs.Find(r.ID)
	return !errors.Is(err, store.ErrNotFound)
}

// deletionReport returns the site's progress. It asks the other nodes only after a new purge.
func (c *connection) deletionReport(ctx context.Context) *store.DeletionReport {
	if c.Node.Replica.Raft().Purged() > c.deleted.Purged {
		c.deleted.Purged = c.Node.Storage.PurgedEverywhere(ctx)
	}
	return new(c.deleted)
}
