package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// Sites lists the workers that are sites of this cluster.
type Sites struct {
	Sites []scheduler.Worker `json:"sites"`
	Total int                `json:"total,omitempty"` // matching sites, on all pages
	Next  string             `json:"next,omitempty"`  // pass it as "after" for the next page
}

type sitesQuery struct {
	Text      string `query:"text"`      // case-insensitive part of the name, or of a label as key=value
	Attention *bool  `query:"attention"` // only sites that are offline or report a problem
	After     string `query:"after"`     // only names after this one
	Limit     int    `query:"limit"`     // maximum number of sites; default: all
}

type sitePathParams struct {
	Name string `path:"name"`
}

func (h *clusterHTTPHandler) listSites(q *apiRequest, in sitesQuery) (Sites, error) {
	if !q.scope.unrestricted() {
		return Sites{}, errClusterScope
	}
	in.Text = strings.ToLower(in.Text)
	sites, err := h.findWorkers(q, in.matches)
	if err != nil {
		return Sites{}, err
	}
	if isTrue(in.Attention) {
		troubled, err := internals.Node(h.sched).Sites.Troubled(q.ctx(), sites)
		if err != nil {
			return Sites{}, internals.Error(err, "list sites")
		}
		sites = slices.DeleteFunc(sites, func(w node.WorkerInfo) bool { return w.Attached && !slices.Contains(troubled, w.ID) })
	}

	page := Sites{Total: len(sites)}
	sites = slices.DeleteFunc(sites, func(w node.WorkerInfo) bool { return w.Node <= in.After })
	if in.Limit > 0 && len(sites) > in.Limit {
		sites = sites[:in.Limit]
		page.Next = sites[in.Limit-1].Node
	}
	page.Sites, err = h.describeWorkers(q, sites)
	return page, err
}

// matches requires in.Text to be in lower case.
func (in *sitesQuery) matches(w *node.WorkerInfo) bool {
	hasText := func(s string) bool { return strings.Contains(strings.ToLower(s), in.Text) }
	inLabel := func(l store.Pair) bool {
		return l.Key != store.SiteLabel && l.Key != runspec.BroadcastLabel && hasText(l.Key+"="+l.Value)
	}
	return w.Site != nil && (hasText(w.Node) || slices.ContainsFunc(w.Labels, inLabel))
}

// findWorkers returns the matching workers by name, without fetching the status of sites.
func (h *clusterHTTPHandler) findWorkers(q *apiRequest, matches func(*node.WorkerInfo) bool) ([]node.WorkerInfo, error) {
	n := internals.Node(h.sched)
	if err := n.Replica.Read(q.ctx()); err != nil {
		return nil, internals.Error(err, "workers")
	}
	workers, err := n.Peers.Workers(q.ctx())
	if err != nil {
		return nil, internals.Error(err, "workers")
	}
	return slices.DeleteFunc(workers, func(w node.WorkerInfo) bool { return !matches(&w) }), nil
}

func (h *clusterHTTPHandler) describeWorkers(q *apiRequest, found []node.WorkerInfo) ([]scheduler.Worker, error) {
	described, err := internals.Workers(q.ctx(), h.sched, found)
	if err != nil {
		return nil, internals.Error(err, "workers")
	}
	workers := described.([]scheduler.Worker)
	maskSiteErrors(workers)
	return workers, nil
}

func hasSites(s *scheduler.Scheduler) (found bool) {
	if r := internals.Node(s).Replica; r.Check() == nil {
		r.View(func(st *store.State) {
			found = st.GoesToSite(&store.Spec{Labels: []store.Pair{{Key: store.SiteLabel}}})
		})
	}
	return found
}

func (h *clusterHTTPHandler) removeSite(q *apiRequest, in sitePathParams) (noContent, error) {
	if !q.scope.unrestricted() {
		return noContent{}, fmt.Errorf("%w: removing a site requires access to all tenants and queues", errForbidden)
	}
	return noContent{}, h.sched.RemoveSite(q.ctx(), in.Name)
}

// maskSiteErrors masks, in place, the secrets in the errors that sites report.
func maskSiteErrors(workers []scheduler.Worker) {
	for _, w := range workers {
		if w.Site == nil {
			continue
		}
		for i, p := range w.Site.Problems {
			w.Site.Problems[i].Reason = alerting.MaskProblem(p.Kind, p.Reason)
		}
		for i, sc := range w.Site.Schedules {
			w.Site.Schedules[i].LastError = maskText(sc.LastError)
		}
	}
}
