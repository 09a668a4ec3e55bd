package site

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// claim records the new at-most-once runs among pending, first at the site and then at the
// hub, before they get copies. A claimed run for which the site has no lease was therefore
// forgotten, not lost in transit. It returns pending without the leases that have ended.
func (c *connection) claim(ctx context.Context, pending []assignment) ([]assignment, error) {
	reserve := new(store.AcceptRuns)
	var leases []store.HubLease
	for _, a := range pending {
		if r := a.run; r.Spec.AtMostOnce && !r.More.Site.Claimed {
			lease := store.HubLease{Run: r.ID, Fence: r.Fence, Reserved: true}
			leases = append(leases, lease)
			reserve.Runs = append(reserve.Runs, store.AcceptedRun{Lease: lease})
		}
	}
	if len(leases) == 0 || !format.SiteRestores.Open(c.Node.Replica) {
		return pending, nil
	}

	if _, err := c.commit(ctx, reserve); err != nil {
		return nil, err
	}
	ended, err := c.claimLeases(ctx, leases)
	return slices.DeleteFunc(pending, func(a assignment) bool {
		return slices.Contains(ended, store.HubLease{Run: a.run.ID, Fence: a.run.Fence})
	}), err
}

// claimLeases claims stored leases at the hub. It deletes and returns those that have ended.
func (c *connection) claimLeases(ctx context.Context, leases []store.HubLease) ([]store.HubLease, error) {
	res, err := c.Transport.Claim(ctx, &ClaimRequest{Session: c.session, Leases: leases})
	if err != nil {
		return nil, fmt.Errorf("claim runs: %w", err)
	}
	if len(res.Ended) > 0 {
		_, err = c.commit(ctx, &store.AcceptRuns{Reported: res.Ended})
	}
	return res.Ended, err
}

// reconcile updates a hub that may have been restored. It retries until ctx is done, since
// ending the connection would stop all runs. The hub's health reports those that stay held.
func (c *connection) reconcile(ctx context.Context) {
	for {
		err := errors.Join(c.claimHeld(ctx), c.claimReserved(ctx))
		if err == nil || !clock.Sleep(ctx, statusInterval) {
			return
		}
		c.Node.Logger().Debug("cannot claim runs at the hub; retrying", keyError, err)
	}
}

// claimHeld reports which of a restored hub's held runs have a copy at this site.
func (c *connection) claimHeld(ctx context.Context) error {
	q := &ClaimRequest{Session: c.session, List: true}
	for {
		res, err := c.Transport.Claim(ctx, q)
		if err != nil || len(res.Held) == 0 {
			return err
		}

		q.After, q.Copies = res.Held[len(res.Held)-1].ID, nil
		for _, r := range res.Held {
			_, local, err := c.findCopy(r)
			switch {
			case errors.Is(err, store.ErrCorrupt), isCurrentCopy(local, r): // a corrupt one has an unknown outcome
				q.Copies = append(q.Copies, r.ID)
			case err != nil:
				return err
			}
		}
	}
}

// claimReserved deletes the reserved leases whose assignments the hub will never repeat.
func (c *connection) claimReserved(ctx context.Context) error {
	var reserved []store.HubLease
	for _, lease := range c.leases() {
		if lease.Reserved {
			reserved = append(reserved, *lease)
		}
	}
	for batch := range slices.Chunk(reserved, maxBatchRuns) {
		if _, err := c.claimLeases(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// isCurrentCopy reports whether local, which may be nil, has served r since r's last retry.
func isCurrentCopy(local, r *store.Run) bool {
	if local == nil {
		return false
	}
	source := local.HubSource()
	return source != nil && source.Run == r.ID && source.Revived >= r.More.Revived
}
