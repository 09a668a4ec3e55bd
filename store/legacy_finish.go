package store

import (
	"maps"
	"slices"
	"strings"
)

// finishMigration converts a state from the first release ([Legacy]) to format level 1.
//
// Some fields are set in records replayed from the log, but missing in records
// loaded from disk. Which records came from disk varies between nodes, so these
// fields are all overwritten to keep the replicas identical.
func (s legacyCommandHandler) finishMigration() {
	s.meta.Legacy = nil
	s.meta.Dropped = 0
	// a39920b did not record what retention dropped. Assume that any decided tick
	// without a ledger row may have run, so that a backfill does not repeat it.
	s.meta.Pruned = s.meta.Wall

	for _, p := range s.runTable.recent.pages {
		s.dirty.Arrivals[p.Number] = nil
	}
	s.runTable.recent.pages = nil
	s.meta.Forgotten = s.meta.Index - 1

	// a39920b kept the start deadline of a run that had started, and ignored it.
	for r := range s.LiveRuns() { // runs are independent, so order does not matter
		if r.Attempt > 0 && r.More != nil && r.More.ExpireAt != 0 {
			n := r.mutableCopy()
			n.More.ExpireAt = 0
			s.runTable.replace(r, &n)
		}
	}

	for _, id := range slices.Sorted(maps.Keys(s.scheduleTable.deleted)) {
		s.scheduleTable.setDeleted(s.migrateLedger(*s.scheduleTable.deleted[id]))
	}
	for _, id := range slices.Sorted(maps.Keys(s.scheduleTable.byID)) {
		n := s.migrateLedger(*s.Schedule(id))
		n.Spec = s.withZone(n.Spec, &n.Trigger)
		if n.Canary != nil {
			canary := *n.Canary
			canary.Spec = s.withZone(canary.Spec, &n.Trigger)
			n.Canary = &canary
		}
		s.createManualRuns(n)
		s.queueTable.register(n.Spec.Queue)
		s.scheduleTable.set(n)
	}
}

// migrateLedger returns sc with its record of processed ticks upgraded from the
// first release.
func (s legacyCommandHandler) migrateLedger(sc Schedule) *Schedule {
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

// withZone returns a copy of the run options with the time zone of trigger t.
func (s legacyCommandHandler) withZone(spec *Spec, t *Trigger) *Spec {
	spec = spec.Copy()
	spec.Zone = t.Zone
	if fields := strings.Fields(t.Expr); len(fields) > 0 {
		if zone, ok := strings.CutPrefix(strings.TrimPrefix(fields[0], "CRON_"), "TZ="); ok {
			spec.Zone = zone
		}
	}
	if spec.Zone == "UTC" {
		spec.Zone = ""
	}
	return s.specs.share(spec)
}

// createManualRuns creates a run for each queued manual start of schedule n. The
// first release only reserved their IDs.
func (s legacyCommandHandler) createManualRuns(n *Schedule) {
	var waiting []Wait
	for _, w := range n.Waiting {
		if w.Kind == WaitManual {
			if s.runTable.LiveRun(w.Run) != nil {
				continue // a39920b also dropped a start whose ID was in use
			}
			r := s.starts.newRun(n, RunNow{Run: w.Run})
			r.Due = Never
			s.runTable.publish(nil, r, EventEnqueued)
		}
		waiting = append(waiting, w)
	}
	n.Waiting = waiting
}
