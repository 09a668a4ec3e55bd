package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
)

// siteReason describes a run that is leased to a site.
func (r *RunService) siteReason(ctx context.Context, run *store.Run) string {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()

	reason := fmt.Sprintf(message.RunAtSite, run.Worker)
	if connected, err := r.peers.Connected(ctx, run.Session); err == nil && !connected {
		reason = fmt.Sprintf(message.RunAtSilentSite, run.Worker)
	}
	if run.More.Site.Cancel != "" {
		reason += "; " + message.RunCancelAwaitsSite
	}
	return reason
}

func siteAttemptNote(a sitestatus.Attempt) (note string) {
	if a.Waiting != "" {
		note += "; " + fmt.Sprintf(message.RunWaitsAtSite, a.Waiting)
	}
	if a.Number > 0 {
		note += "; " + fmt.Sprintf(message.RunRetriedAtSite, a.Number, a.Error)
	}
	return note
}

// WaitReason explains a due run that has not started, for a site's status. The text omits
// other tenants' usage. It is "" if nothing blocks the run, or this node is not the leader.
func (r *RunService) WaitReason(run *store.Run) string {
	if reason := r.pauseReason(run); reason != "" {
		return reason
	}
	if e := (RunStateExplanation{Run: run}); r.explainOrder(&e) {
		return e.Reason
	}
	gates, _ := r.peers.dispatch.Explain(run)
	for _, g := range gates {
		if !g.Open {
			return cmp.Or(GenericGateReason(g.Name), g.Reason)
		}
	}
	return ""
}

// maxNamedSites limits the sites that an explanation lists.
const maxNamedSites = 5

// silentSitesReason names the disconnected sites that could take a pending run, or returns "".
func (r *RunService) silentSitesReason(ctx context.Context, run *store.Run) string {
	possible := false
	r.replica.View(func(st *store.State) { possible = st.GoesToSite(run.Spec) })
	if !possible {
		return ""
	}

	workers, err := r.peers.Workers(ctx)
	if err != nil { // it is unknown which sites are connected
		return ""
	}
	var names []string
	for _, w := range workers {
		matches := w.Site != nil && w.Labeled(run.Spec.Labels) && slices.Contains(w.Tasks, run.Spec.Task)
		if matches && !w.Attached {
			names = append(names, w.Node)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf(message.RunAwaitsSilentSite, listSites(names))
}

func listSites(names []string) string {
	if len(names) > maxNamedSites {
		names = append(names[:maxNamedSites], "…")
	}
	return strings.Join(names, ", ")
}
