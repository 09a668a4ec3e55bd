package remote

import (
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func encodeSiteDeletions(list []*store.SiteDeletion) (out []*pb.SiteDeletion) {
	for _, d := range list {
		m := &pb.SiteDeletion{Number: d.Number, Tenant: d.Tenant, Before: d.Before}
		for _, r := range d.Runs {
			m.Runs = append(m.Runs, &pb.HeldRun{Run: r.ID[:], Created: r.Created})
		}
		out = append(out, m)
	}
	return out
}

func decodeSiteDeletions(list []*pb.SiteDeletion) (out []*store.SiteDeletion) {
	for _, m := range list {
		d := &store.SiteDeletion{Number: m.Number, Tenant: m.Tenant, Before: m.Before}
		for _, r := range m.Runs {
			d.Runs = append(d.Runs, store.SiteRunRef{ID: runID(r.Run), Created: r.Created})
		}
		out = append(out, d)
	}
	return out
}

// decodeDeletionReport returns nil for a site that predates deletions.
func decodeDeletionReport(q *pb.SyncSiteRequest) *store.DeletionReport {
	if !q.TakesDeletions {
		return nil
	}
	return &store.DeletionReport{Numbers: q.Deleted, Purge: q.PurgeIndex, Purged: q.PurgedIndex}
}
