package console

import (
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler"
)

// Sites lists the workers that are sites of this cluster.
type Sites struct {
	Sites []scheduler.Worker `json:"sites"`
}

type sitePathParams struct {
	Name string `path:"name"`
}

func (h *clusterHTTPHandler) listSites(q *apiRequest, _ noContent) (Sites, error) {
	if !q.scope.unrestricted() {
		return Sites{}, errClusterScope
	}
	workers, err := h.sched.Workers(q.ctx())
	maskSiteErrors(workers)
	return Sites{slices.DeleteFunc(workers, func(w scheduler.Worker) bool { return w.Site == nil })}, err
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
			w.Site.Problems[i].Reason = maskProblem(p.Kind, p.Reason)
		}
		for i, sc := range w.Site.Schedules {
			w.Site.Schedules[i].LastError = maskText(sc.LastError)
		}
	}
}
