package memstore

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// trimRuns evicts the oldest finished runs. Unsuccessful runs with their steps have a
// limit of their own, so that successful runs never push them out. The steps of unfinished
// workflows are exempt. Stream pages do not count, and are evicted with their run.
func (db *database) trimRuns(limit int) {
	if db.history.rows <= limit {
		return
	}

	workflows := &store.Keep{Parents: make(map[store.RunID]struct{})}
	isFailed := make(map[store.SegmentKey]bool)
	for key, seg := range db.segments {
		if seg.Class != store.ClassFailed {
			continue
		}
		isFailed[key] = true
		for i := 0; seg.Workflows != nil && i < len(seg.Workflows.IDs); i++ {
			workflows.Parents[seg.Workflows.IDs[i]] = struct{}{}
		}
	}

	type row struct {
		at store.SegmentKey
		id store.RunID
	}
	var failed, others []row
	for _, at := range db.history.sortedSegmentKeys() {
		seg := db.history.segments[at]
		for _, id := range db.history.sortedRowKeys(seg) {
			switch r := seg.rows[id]; {
			case r.Spec.IsStreamPage():
			case r.Step != nil && (db.runs[r.Step.Parent] != nil || db.runs[r.Step.Root] != nil):
			case isFailed[at] || workflows.Has(r):
				failed = append(failed, row{at, id})
			default:
				others = append(others, row{at, id})
			}
		}
	}

	// A workflow and its steps share a timestamp. They are evicted together, because a
	// retry would repeat the missing steps.
	excess := max(len(failed)-limit, 0)
	if excess > 0 {
		slices.SortFunc(failed, func(a, b row) int { return a.id.Compare(b.id) })
	}
	for 0 < excess && excess < len(failed) && len(workflows.Parents) > 0 && failed[excess].id.Time().Equal(failed[excess-1].id.Time()) {
		excess++
	}
	for _, r := range slices.Concat(failed[:excess], others[:max(len(others)-limit, 0)]) {
		for _, page := range db.history.segments[r.at].rows[r.id].StreamPages() {
			if _, at, ok := db.history.newest(store.RunSegment, r.at.Time, page); ok {
				db.evictRun(at, page)
			}
		}
		db.evictRun(r.at, r.id)
	}
}

func (db *database) evictRun(at store.SegmentKey, id store.RunID) {
	if db.history.remove(at, id); len(db.history.segments[at].rows) == 0 {
		db.history.drop(at)
	}
}
