package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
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
// maxDeleted also spares those of a bulk deletion that can still be undone.
// Past these limits, the state keeps the tick state of a schedule until its period ends.
const (
	maxDeleted  = 10_000
	keepDeleted = int64(time.Minute)
)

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
	if purgeIsDue(e) {
		e.add(store.Command{Kind: store.KindPurge, Purge: &store.Purge{Delay: purgeDelay}})
	}

	drop := &store.Prune{Segments: h.segmentsOver(e, doubt)}
	if !doubt {
		drop.Schedules = h.expiredDeletions(e)
	}
	if len(drop.Segments)+len(drop.Schedules) > 0 || e.st.UniquesOver() {
		e.add(store.Command{Kind: store.KindPrune, Prune: drop})
	}
}

// Deleted data must leave the nodes' files within a day. The leader requests a purge
// purgeAfter (ns) after a deletion, or up to pruneIdle later. The nodes then wait for
// purgeDelay, so that followers and backups rarely need the log entries that they delete.
const (
	purgeAfter = int64(11 * time.Hour)
	purgeDelay = int64(time.Hour)
)

func purgeIsDue(e *logEntryBuilder) bool {
	m := e.st.Meta()
	if m.Unpurged != 0 {
		return e.elapsed-m.Unpurged >= purgeAfter
	}
	deletedBeforeUpgrade := m.Dropped != 0 && m.Purge == 0
	return deletedBeforeUpgrade && format.Erasure.Open(e.st)
}

// segmentsOver returns the segments (chunks of run or tick history) to delete to
// meet the retention limits, oldest first. A segment exceeds a row or byte limit only if
// the newer ones in its budget reach that limit without it. If doubt is set, the clock
// may be wrong and age is ignored.
func (h *historyPruner) segmentsOver(e *logEntryBuilder, doubt bool) (over []store.SegmentKey) {
	var newer [numBudgets]historyUsage
	hasFailedWorkflows := make(map[uint32]bool) // by hour
	for s := range e.st.Segments() {
		if s.Class == store.ClassFailed && s.Workflows != nil {
			hasFailedWorkflows[s.Time] = true
		}
	}
	count := func(s *store.Segment, sign int64) {
		newer[sharedBudget].add(s, sign)
		if s.KeptFor != 0 && hasFailedWorkflows[s.Time] {
			newer[failedBudget].add(s, sign)
		} else if b := budgetOf(s); b != sharedBudget {
			newer[b].add(s, sign)
		}
	}
	for s := range e.st.Segments() {
		count(&s, +1)
	}

	var candidates []store.Segment
	for s := range e.st.Segments() {
		count(&s, -1)
		maxAge := h.keep.maxAgeOf(&s)
		if maxAge > 0 && e.elapsed-s.Last > maxAge && !doubt || newer[budgetOf(&s)].reaches(&h.keep, s.Kind) {
			candidates = append(candidates, s)
		}
	}

	pinned := e.st.PinnedAmong(candidates, e.elapsed)
	for i := range candidates {
		if key := candidates[i].Key(); !pinned[key] {
			over = append(over, key)
		}
	}
	return over
}

// A historyBudget is a set of segments that count against the row and byte limits
// together. Every segment also counts in sharedBudget, so the others add to the
// history only what ordinary runs would have pushed out.
type historyBudget int

const (
	sharedBudget   historyBudget = iota
	failedBudget                 // unsuccessful runs and their steps
	retainedBudget               // successful runs that set their own retention
	numBudgets
)

func budgetOf(s *store.Segment) historyBudget {
	switch {
	case s.Class == store.ClassFailed:
		return failedBudget
	case s.Retain > 0:
		return retainedBudget
	}
	return sharedBudget
}

type historyUsage struct {
	rows  [2]int64 // by kind
	bytes int64
}

func (u *historyUsage) add(s *store.Segment, sign int64) {
	u.rows[s.Kind] += sign * s.Records()
	u.bytes += sign * s.Bytes
}

// reaches reports whether u reaches a limit that applies to a kind of segment.
func (u *historyUsage) reaches(p *RetentionPolicy, kind store.SegmentKind) bool {
	maxRows := [...]int64{store.RunSegment: p.MaxRuns, store.TickSegment: p.MaxTicks}[kind]
	return maxRows > 0 && u.rows[kind] >= maxRows || p.MaxBytes > 0 && u.bytes >= p.MaxBytes
}

// maxAgeOf returns how long a segment is kept after its last write, in ns, or 0 for no limit.
func (p *RetentionPolicy) maxAgeOf(s *store.Segment) int64 {
	switch {
	case s.Retain > 0:
		return s.Retain
	case s.Kind != store.RunSegment || s.Class == store.ClassSucceeded || p.FailedMaxAge == 0:
		return int64(p.MaxAge)
	case s.Class == store.ClassMixed && p.MaxAge == 0:
		return 0
	case s.Class == store.ClassMixed:
		return int64(max(p.MaxAge, p.FailedMaxAge))
	}
	return int64(p.FailedMaxAge)
}

// expiredDeletions returns the tombstones to drop. After a mass deletion, it examines only
// a sample and brings the next check forward, so that no log entry stalls dispatch. The
// newest maxDeleted are safe, since they are also among the newest of any sample.
func (h *historyPruner) expiredDeletions(e *logEntryBuilder) (ids []string) {
	const maxSample = 2 * maxDeleted
	var gone []storebridge.Tombstone
	for sc := range storeops.Table.Tombstones(e.st, e.wall, e.elapsed) {
		if len(gone)+len(ids) == maxSample {
			break
		}
		if sc.Expired {
			ids = append(ids, sc.ID)
		} else {
			gone = append(gone, sc)
		}
	}
	sampled := len(gone)+len(ids) == maxSample
	slices.Sort(ids)
	slices.SortFunc(gone, func(a, b storebridge.Tombstone) int {
		return cmp.Or(cmp.Compare(a.Deleted, b.Deleted), cmp.Compare(a.ID, b.ID))
	})

	age, recent := int64(h.keep.MaxAge), false
	for i, sc := range gone {
		since := e.elapsed - sc.Deleted
		if since <= keepDeleted {
			recent = true
			break
		}
		expired := age > 0 && since > age || len(gone)-i > maxDeleted && !sc.Undoable
		if expired && !e.st.DeletedSchedule(sc.ID).Restorable(e.elapsed) {
			ids = append(ids, sc.ID)
		}
	}

	// Tombstones that can be undone stay for a day, and must not keep an idle leader busy.
	if sampled && (len(ids) > 0 || recent) {
		if len(ids) > 0 {
			h.next = e.elapsed + int64(time.Second)
		}
		h.by = h.next
	}
	return ids
}
