package store

import (
	"slices"
)

// finishMigration converts a state from the first release ([Legacy]) to [Level1].
//
// The first release did not store some fields on disk, so a node has them only for
// records that it replayed from the log. Those records differ between nodes, so the
// migration resets the fields in every record to keep the replicas identical.
func (h legacyCommandHandler) finishMigration() {
	h.meta.Legacy = nil
	h.meta.Dropped = 0
	// 0.1.0 did not record what retention dropped. Assume that any decided tick
	// without a ledger row may have run, so that a backfill does not repeat it.
	h.meta.Pruned = h.meta.Wall

	for _, p := range h.runTable.recent.pages {
		h.dirty.Arrivals[p.Number] = nil
	}
	h.runTable.recent.pages = nil
	h.meta.Forgotten = h.meta.Index - 1

	// 0.1.0 kept the start deadline of a run that had started, and ignored it.
	for r := range h.LiveRuns() { // runs are independent, so order does not matter
		if r.Attempt > 0 && r.More != nil && r.More.ExpireAt != 0 {
			n := r.mutableCopy()
			n.More.ExpireAt = 0
			h.runTable.replace(r, &n)
		}
	}

	schedules, tombstones := h.scheduleTable.sorted()
	for sc := range h.scheduleTable.each(tombstones) {
		h.scheduleTable.set(h.migrateLedger(*sc))
	}
	for sc := range h.scheduleTable.each(schedules) {
		n := h.migrateLedger(*sc)
		n.Spec = h.withZone(n.Spec, &n.Trigger)
		if n.Canary != nil {
			canary := *n.Canary
			canary.Spec = h.withZone(canary.Spec, &n.Trigger)
			n.Canary = &canary
		}
		h.createManualRuns(n)
		h.queueTable.register(n.Spec.Queue)
		h.scheduleTable.set(n)
	}
}

// migrateLedger converts sc's record of processed ticks from the first release's format.
func (h legacyCommandHandler) migrateLedger(sc Schedule) *Schedule {
	sc.Loose = withoutIndexes(sc.Loose)
	if sc.Other != nil {
		other := *sc.Other
		other.Loose = withoutIndexes(other.Loose)
		sc.Other = &other
	}

	// The last success is unknown. The next period of an idle schedule starts at
	// its last decided tick. For any other, the leader supplies the previous tick.
	sc.Done = 0
	if len(sc.Live) == 0 && len(sc.Waiting) == 0 && len(sc.Decided) > 0 {
		sc.Done = sc.Decided[len(sc.Decided)-1].To
	}
	return &sc
}

func withoutIndexes(ticks []Tick) []Tick {
	ticks = slices.Clone(ticks)
	for i := range ticks {
		ticks[i].Index = 0
	}
	return ticks
}

func (h legacyCommandHandler) withZone(spec *Spec, t *Trigger) *Spec {
	spec = spec.Copy()
	spec.Zone = t.zoneName()
	return h.specs.internSpec(spec)
}

// createManualRuns creates a run for each manual start queued in schedule n.
// Escapement's first version only reserved a run ID for a queued start.
func (h legacyCommandHandler) createManualRuns(n *Schedule) {
	var waiting []Wait
	for _, w := range n.Waiting {
		if w.Kind == WaitManual {
			if h.runTable.LiveRun(w.Run) != nil {
				continue // 0.1.0 also dropped a start whose ID was in use
			}
			r := h.runCreator.newRun(n, RunNow{Run: w.Run})
			r.Due = Never
			h.runTable.publish(nil, r, EventEnqueued)
		}
		waiting = append(waiting, w)
	}
	n.Waiting = waiting
}
