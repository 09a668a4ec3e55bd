package store

import (
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// Nodes store logs by run ID, and remove a deleted run's logs only later. If a new run reuses that
// ID, its lines are distinguished by their fencing tokens; see [RunMore].PriorFence. The state does
// not list deleted IDs, so it marks every new run whose ID is no newer than the newest deleted one.

// noteFreedIDs records the deletion of runs whose IDs have timestamps up to ms.
func (s *stateMachineContext) noteFreedIDs(ms int64) {
	if format.ReusedIDLogs.Open(s) {
		s.meta.FreedIDs = max(s.meta.FreedIDs, ms)
	}
}

// newestIDTime returns a bound, in Unix ms, on the timestamps in the IDs of the segment's runs. In
// the current hour it is the time wall (ns), or the rest of that hour's runs would all be marked.
func (s *Segment) newestIDTime(wall int64) int64 {
	const hour = int64(time.Hour / time.Millisecond)
	start, now := int64(s.Time)*hour, wall/int64(time.Millisecond)
	if start <= now && now < start+hour {
		return now
	}
	return start + hour - 1
}

// markReusedID sets PriorFence in the new run r if it may have the ID of a deleted one. It
// modifies r, so call it before storing.
func (t *runTable) markReusedID(r *Run) {
	if t.meta.FreedIDs == 0 || r.ID.millis() > t.meta.FreedIDs {
		return
	}
	if r.Step != nil { // its ID is as old as its workflow's, and reused only along with that
		if parent := t.LiveRun(r.Step.Parent); parent == nil || parent.More == nil || parent.More.PriorFence == 0 {
			return
		}
	}
	r.More = r.cloneMore()
	r.More.PriorFence = t.meta.Fence
}
