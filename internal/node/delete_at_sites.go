package node

import (
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// siteDeletionRuns limits the runs of one [store.SiteDeletion].
var siteDeletionRuns = threshold.New(1024, 1)

// A siteCopy is a run that a site may have executed.
type siteCopy struct {
	site, tenant string
	run          store.SiteRunRef
}

// siteCopies returns a copy for each site that may have had the finished run.
func (r *RunService) siteCopies(run *store.Run) (copies []siteCopy) {
	label := slices.IndexFunc(run.Spec.Labels, func(l store.Pair) bool { return l.Key == store.SiteLabel })
	retried := run.More != nil && run.More.Revived > 0
	if label < 0 || run.Fence == 0 && !retried || !format.SiteDeletions.Open(r.replica) {
		return nil
	}

	required := run.Spec.Labels[label].Value
	names := []string{run.Worker, required}
	if required == "" && retried { // it may have gone to another site, and does not record all of them
		for ses := range cluster.Walk(r.replica.Raft(), (*store.State).Sessions) {
			names = append(names, ses.Node)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		isSite := false
		r.replica.View(func(st *store.State) { _, isSite = st.Site(name) })
		if isSite {
			copies = append(copies, siteCopy{name, run.Spec.Tenant, store.SiteRunRef{ID: run.ID, Created: run.Created}})
		}
	}
	return copies
}

// groupCopies returns the deletions that cover copies.
func groupCopies(copies []siteCopy) (list []store.SiteDeletion) {
	open := make(map[[2]string]int) // index in list, by site and tenant
	for _, c := range copies {
		key := [2]string{c.site, c.tenant}
		i, ok := open[key]
		if !ok || len(list[i].Runs) >= siteDeletionRuns.Get() {
			i = len(list)
			open[key] = i
			list = append(list, store.SiteDeletion{Site: c.site, Tenant: c.tenant})
		}
		list[i].Runs = append(list[i].Runs, c.run)
	}
	return list
}
