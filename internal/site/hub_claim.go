package site

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// A ClaimRequest names the at-most-once runs that a site has; see [store.ClaimRuns].
type ClaimRequest struct {
	Session Session
	Leases  []store.HubLease

	List   bool          // requests a page of [store.State.HeldRuns]
	After  store.RunID   // the last run of the previous page
	Copies []store.RunID // the runs of that page that the site has
}

// A ClaimResponse is the result of a [ClaimRequest].
type ClaimResponse struct {
	Ended []store.HubLease // only Run and Fence reach the site
	Held  []*store.Run     // only ID, Created and More.Revived do
}

// Claim records the claims of the named site. A request for the page after the last one
// confirms that the site has no other held run.
func (h *Hub) Claim(ctx context.Context, site string, q *ClaimRequest) (out ClaimResponse, err error) {
	if n := len(q.Leases) + len(q.Copies); n > maxBatchRuns {
		return out, fmt.Errorf("a site can claim at most %d runs at once, got %d: %w", maxBatchRuns, n, store.ErrInvalid)
	}
	claim := &store.ClaimRuns{Session: q.Session.ID, Leases: q.Leases, Copies: q.Copies}
	if q.List {
		out.Held, err = h.heldRuns(ctx, site, q.After)
		if err != nil {
			return out, err
		}
		claim.Checked = len(out.Held) == 0 && slices.Contains(h.node.Replica.Meta().Unchecked, store.UncheckedSite{Name: site, Session: q.Session.ID})
	}
	changes := len(q.Leases)+len(q.Copies) > 0 || claim.Checked
	if !changes || !format.SiteRestores.Open(h.node.Replica) {
		return out, nil
	}

	res, err := h.node.Replica.Raft().Repeat(ctx, store.Command{Kind: store.KindClaimRuns, Claim: claim})
	if err != nil {
		return out, nodeerr.CallError(err)
	}
	for i, code := range res.Each {
		if code != store.OK {
			out.Ended = append(out.Ended, q.Leases[i])
		}
	}
	return out, nodeerr.ResultError(store.Result{Code: res.Code})
}

func (h *Hub) heldRuns(ctx context.Context, site string, after store.RunID) (held []*store.Run, _ error) {
	if err := h.node.Replica.AwaitAllWrites(ctx); err != nil {
		return nil, err
	}
	if h.node.Replica.Meta().RestoredHub {
		return nil, fmt.Errorf("the restored hub has yet to hold its runs: %w", store.ErrConflict)
	}

	held = slices.Collect(node.Walk(h.node, func(st *store.State) iter.Seq[*store.Run] { return st.HeldRuns(site) }))
	held = slices.DeleteFunc(held, func(r *store.Run) bool { return r.ID.Compare(after) <= 0 })
	slices.SortFunc(held, func(a, b *store.Run) int { return a.ID.Compare(b.ID) })
	return held[:min(len(held), maxBatchRuns)], nil
}
