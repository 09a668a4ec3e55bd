package site

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

// Limits on the deletions in one [SyncResponse].
const (
	maxDeletions   = 1024
	maxDeletedRuns = 4096
)

// exchangeDeletions records a site's progress, and returns the oldest deletions that it has
// yet to perform. It writes to the log only if the report changes something.
func (h *Hub) exchangeDeletions(ctx context.Context, site string, session uint64, report *store.DeletionReport) ([]*store.SiteDeletion, error) {
	if n := len(report.Numbers); n > maxDeletions {
		return nil, fmt.Errorf("a site can confirm at most %d deletions at once, got %d: %w", maxDeletions, n, store.ErrInvalid)
	}

	var pending []*store.SiteDeletion
	changed := false
	wall, _ := h.node.Replica.LeaderNow()
	for d := range node.Walk(h.node, func(st *store.State) iter.Seq[*store.SiteDeletion] { return st.SiteDeletions(site) }) {
		next := d.After(report, wall)
		changed = changed || next != d
		if next != nil && !next.Confirmed {
			pending = append(pending, next)
		}
	}
	if changed {
		claim := &store.ClaimRuns{Session: session, Deleted: report}
		if err := h.node.Replica.Call(ctx, store.Command{Kind: store.KindClaimRuns, Claim: claim}); err != nil {
			return nil, err
		}
	}

	slices.SortFunc(pending, func(a, b *store.SiteDeletion) int { return cmp.Compare(a.Number, b.Number) })
	runs := 0
	for i, d := range pending {
		if i == maxDeletions || runs >= maxDeletedRuns {
			return pending[:i], nil
		}
		runs += len(d.Runs)
	}
	return pending, nil
}
