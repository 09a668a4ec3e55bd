package console

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

func (in *tenantsQuery) validate() error { return checkCursorOrder(in.After, in.Busiest) }

func checkCursorOrder(after string, busiest *bool) error {
	if isTrue(busiest) && after != "" {
		return invalid(`parameter "after" cannot be combined with "busiest", whose order keeps changing`)
	}
	return nil
}

// A listingRank is a tenant's or queue's position in a listing. The counts are 0 in a listing by name.
type listingRank struct {
	leased, waiting int
	name            string
}

func (a listingRank) compare(b listingRank) int {
	return cmp.Or(cmp.Compare(b.leased, a.leased), cmp.Compare(b.waiting, a.waiting), cmp.Compare(a.name, b.name))
}

// insertRank adds rank to a sorted list, and keeps the first limit items.
func insertRank(first []listingRank, rank listingRank, limit int) []listingRank {
	if len(first) == limit && rank.compare(first[limit-1]) > 0 {
		return first
	}
	at, _ := slices.BinarySearchFunc(first, rank, listingRank.compare)
	first = slices.Insert(first, at, rank)
	return first[:min(len(first), limit)]
}

// list visits the counters of each tenant in scope, but builds only the rows that it returns.
// It omits the default tenant, which no URL can name.
func (h *tenantHTTPHandler) list(q *apiRequest, in tenantsQuery) (tenantPage, error) {
	if err := internals.Node(h.sched).Replica.Read(q.ctx()); err != nil {
		return tenantPage{}, internals.Error(err, "list tenants")
	}

	limit := clampOrDefault(in.Limit, 100, 1000)
	page := tenantPage{Tenants: []scheduler.TenantStats{}}
	var first []listingRank // sorted, and at most one more than limit
	for name, t := range tenantsInScope(q, h.sched) {
		listed := replica.TenantExists(&t) || t.Paused || t.Left > 0
		if !listed || name == "" || !strings.HasPrefix(name, in.Prefix) {
			continue
		}
		page.Total++

		rank := listingRank{name: name}
		if isTrue(in.Busiest) {
			rank.leased, rank.waiting = t.Leased, t.Waiting
		}
		if name > in.After {
			first = insertRank(first, rank, limit+1)
		}
	}
	if len(first) > limit && !isTrue(in.Busiest) {
		page.Next = first[limit-1].name
	}

	var names []string
	for _, rank := range first[:min(len(first), limit)] {
		names = append(names, rank.name)
	}
	page.Tenants = append(page.Tenants, statsOf(h.sched, nil, names).Tenants...)
	return page, nil
}

// tenantNames returns the existing tenants in scope by name, unless they are to be omitted.
func (o tenantsOption) tenantNames(q *apiRequest, sched *scheduler.Scheduler) (names []string) {
	if isTrue(o.OmitTenants) {
		return nil
	}
	for name, t := range tenantsInScope(q, sched) {
		if replica.TenantExists(&t) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// tenantsInScope yields the tenants that the user may see by name, in no order. Some may
// not exist; see [replica.TenantExists].
func tenantsInScope(q *apiRequest, sched *scheduler.Scheduler) iter.Seq2[string, store.QueueStats] {
	n := internals.Node(sched)
	return func(yield func(string, store.QueueStats) bool) {
		switch {
		case len(q.scope.Queues) > 0: // tenant statistics span all queues
		case len(q.scope.Tenants) > 0:
			for _, name := range slices.Compact(slices.Sorted(slices.Values(q.scope.Tenants))) {
				if !yield(name, *n.Replica.Queue(store.TenantQueue(name))) {
					return
				}
			}
		default:
			for t := range node.Walk(n, (*store.State).AllTenants) {
				name, _ := t.OfTenant()
				if !yield(name, t) {
					return
				}
			}
		}
	}
}
