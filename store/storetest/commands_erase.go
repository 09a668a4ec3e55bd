package storetest

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// deleteOrPurge generates a command that deletes finished runs, or sometimes a purge.
func (g *Generator) deleteOrPurge(s *store.State) store.Command {
	if format.VersionErasure.Open(s) && g.index%7 == 0 {
		return eraseVersions(s, g.index)
	}
	if g.oneIn(5) {
		purge := &store.Purge{Delay: g.rng.Int64N(int64(time.Hour)), Schedules: format.ManagedSchedules.Open(s) && g.index%2 == 0}
		return store.Command{Kind: store.KindPurge, Purge: purge}
	}

	c := &store.DeleteRuns{AsOf: g.index - min(g.index, uint64(g.rng.IntN(3)))}
	listed := make(map[store.RunID]bool)
	for range 1 + g.rng.IntN(4) {
		id := g.pickRun()
		if row, ok := g.rows[id]; ok && !listed[id] {
			c.Runs, listed[id] = append(c.Runs, row.run.AsDeleted(g.pickSegment(s, id))), true
		}
	}
	for ses := range s.Sessions() {
		if ses.Site != nil && format.SiteDeletions.Open(s) {
			c.AtSites = append(c.AtSites, store.SiteDeletion{Site: ses.Node, Tenant: "acme", Before: s.Meta().Wall})
		}
	}
	slices.SortFunc(c.AtSites, func(a, b store.SiteDeletion) int { return cmp.Compare(a.Site, b.Site) })
	return store.Command{Kind: store.KindDeleteRuns, DeleteRuns: c}
}

// eraseVersions generates a command that erases a version of each deleted schedule.
func eraseVersions(s *store.State, index uint64) store.Command {
	p := new(store.Prune)
	for _, sc := range s.DeletedSchedules() {
		p.Versions = append(p.Versions, store.ErasedVersions{Schedule: sc.ID, Number: sc.Number, Versions: []uint64{sc.Version - index%2}})
	}
	return store.Command{Kind: store.KindPrune, Prune: p}
}

// pickSegment returns one of the segments that may hold the finished run id.
func (g *Generator) pickSegment(s *store.State, id store.RunID) store.SegmentKey {
	at := hourSegment(id, 0)
	for seg := range s.Segments() {
		if seg.Kind == store.RunSegment && seg.Time == at.Time && seg.Part > at.Part && g.oneIn(2) {
			at = seg.Key()
		}
	}
	return at
}

// withRetention gives some runs of an enqueue command their own retention.
func (g *Generator) withRetention(c store.Command) store.Command {
	spec := g.spec()
	spec.Retain, spec.RetainFailed = int64(g.rng.IntN(3))*int64(time.Hour), int64(g.rng.IntN(2))*int64(100*time.Hour)
	c.Enqueue.Specs[1] = spec.Encode()
	return c
}
