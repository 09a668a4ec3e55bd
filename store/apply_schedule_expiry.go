package store

import (
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// expireTombstone applies retention to a deleted schedule. If its period may not have ended,
// its trigger and tick state remain, so that setting it again cannot repeat that period.
func (h *scheduleCommandHandler) expireTombstone(old *Schedule) {
	h.deleteVersions(old) // backends rely on this; see [Flush].Schedules

	end := old.lastPeriodEnd()
	if end == 0 || end <= h.meta.Wall || !format.PeriodTombstones.Open(h) {
		h.schedules.forgetDeleted(old.ID)
		h.dirty.Schedules[old.ID] = nil
		return
	}

	n := *old
	n.Pruned, n.DeletedBy, n.PausedBy, n.Succeeded = nil, nil, nil, nil
	n.Declared, n.Declaration, n.Done, n.KeepUntil = 0, nil, 0, end
	h.schedules.set(&n)
}

// Every zone is less than these durations ahead of and behind UTC. They are part of the format.
const (
	maxZoneAhead  = 15 * time.Hour
	maxZoneBehind = 13 * time.Hour
)

// lastPeriodEnd returns a wall time by which the period in which sc was deleted has ended in
// every zone, since sc may be set again in another. It returns 0 if sc has no period.
func (sc *Schedule) lastPeriodEnd() int64 {
	if sc.Trigger.OncePer == 0 || sc.Deletion == nil {
		return 0
	}

	latest := time.Unix(0, sc.Deletion.At).UTC().Add(maxZoneAhead)
	year, month, day := latest.Date()
	switch sc.Trigger.OncePer {
	case PeriodDay:
		day++
	case PeriodWeek:
		day += 7 - int(latest.Weekday()+6)%7
	case PeriodMonth:
		month, day = month+1, 1
	}
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Add(maxZoneBehind).UnixNano()
}
