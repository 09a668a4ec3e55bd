package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A historyPruner enforces the retention limits on run and schedule history.
type historyPruner struct {
	keep RetentionPolicy
	next int64 // earliest next check, elapsed ns
	by   int64 // latest next check, elapsed ns
}

// These are the intervals (ns) between checks for history that should be deleted.
// pruneEvery applies while the cluster is writing to the Raft log, and pruneIdle while
// it is idle. An idle cluster adds no history, so only the age limit matters. History
// expires in one-hour chunks, so an hourly check is enough.
const (
	pruneEvery = int64(10 * time.Second)
	pruneIdle  = int64(time.Hour)
)

// These constants limit tombstones, the records that deleted schedules leave behind.
// A tombstone lasts as long as the schedule's tick history, but only the newest
// maxDeleted are kept. Even so, each lasts at least keepDeleted (ns). A tick can fire
// slightly early, and the tombstone stops a recreated schedule from firing it again.
const (
	maxDeleted  = 10_000
	keepDeleted = int64(time.Minute)
)

func (h *historyPruner) lead(elapsed int64) {
	h.next = elapsed + pruneEvery
	h.by = h.next
}

// due reports whether retention should be checked now, and schedules the next check.
func (h *historyPruner) due(elapsed int64) bool {
	if elapsed < h.next {
		return false
	}
	h.next, h.by = elapsed+pruneEvery, elapsed+pruneIdle
	return true
}

// prune adds a command to e that deletes history beyond the retention limits,
// oldest first. doubt means that the clock has jumped and may be wrong, so MaxAge
// is ignored.
func (h *historyPruner) prune(e *logEntryBuilder, doubt bool) {
	drop := &store.Prune{Segments: h.segmentsOver(e, doubt)}
	if !doubt {
		drop.Schedules = h.expiredDeletions(e)
	}
	if len(drop.Segments)+len(drop.Schedules) > 0 || e.st.UniquesOver() {
		e.add(store.Command{Kind: store.KindPrune, Prune: drop})
	}
}

// segmentsOver returns the segments (chunks of run or tick history) to delete to
// meet the retention limits, oldest first. Row and byte limits are approximate:
// neither deletes a segment if that would take the history below that limit. If doubt
// is set, the clock may be wrong and MaxAge is ignored.
func (h *historyPruner) segmentsOver(e *logEntryBuilder, doubt bool) (over []store.SegmentKey) {
	rows := [...]int64{store.RunSegment: e.st.HistoryRows(store.RunSegment), store.TickSegment: e.st.HistoryRows(store.TickSegment)}
	bytes := e.st.HistoryBytes()

	// Each limit is zeroed once it is satisfied.
	limit, maxBytes := [...]int64{store.RunSegment: h.keep.MaxRuns, store.TickSegment: h.keep.MaxTicks}, h.keep.MaxBytes
	for kind, n := range rows {
		if n < limit[kind] {
			limit[kind] = 0
		}
	}
	if bytes < maxBytes {
		maxBytes = 0
	}

	for s := range e.st.Segments() {
		old := h.keep.MaxAge > 0 && e.elapsed-s.Last > int64(h.keep.MaxAge) && !doubt
		if !old && limit == [2]int64{} && maxBytes == 0 {
			break // the rest are newer
		}
		if e.st.Pinned(s.Key()) { // retained, but not at the expense of newer segments
			rows[s.Kind] -= s.Rows
			bytes -= s.Bytes
			continue
		}

		if rows[s.Kind]-s.Rows < limit[s.Kind] {
			limit[s.Kind] = 0
		}
		if bytes-s.Bytes < maxBytes {
			maxBytes = 0
		}
		if !old && limit[s.Kind] == 0 && maxBytes == 0 {
			continue
		}
		over = append(over, s.Key())
		bytes -= s.Bytes
		rows[s.Kind] -= s.Rows
	}
	return over
}

func (h *historyPruner) expiredDeletions(e *logEntryBuilder) (ids []string) {
	age := int64(h.keep.MaxAge)
	gone := e.st.DeletedSchedules()
	for i, sc := range gone {
		since := e.elapsed - sc.Deleted
		if since <= keepDeleted {
			break
		}
		if age > 0 && since > age || len(gone)-i > maxDeleted {
			ids = append(ids, sc.ID)
		}
	}
	return ids
}
