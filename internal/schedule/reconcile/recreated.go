package reconcile

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// An older generation that runs alone recreates the schedules that a newer one has pruned. That
// is right after a rollback, and wrong if a forgotten process has returned. The two look the
// same, so one replicated record lists the pruned schedules, and every node reports those that
// are active again.
const (
	prunedSpace = "scheduler.schedules"
	prunedKey   = "pruned"

	maxPruned = 200 // the latest ones
)

// A prunedSchedule was deleted by a generation of its application that no longer declared it.
type prunedSchedule struct {
	ID         string `json:"id"`
	App        string `json:"app"`
	Generation uint64 `json:"generation"`

	// See [Reconciler.startsPaused].
	Paused      bool `json:"paused,omitempty"`
	PauseEdited bool `json:"pause_edited,omitempty"`
}

// A prunedRecord is a decoded version of the record.
type prunedRecord struct {
	version   uint64
	schedules []prunedSchedule // oldest first
}

// loadPruned returns the recorded schedules. It decodes each version
// once, since every call of Health needs it.
func (r *Reconciler) loadPruned() []prunedSchedule {
	record := r.node.Replica.Record(prunedSpace, prunedKey)
	decoded := r.pruned.Load()
	if decoded == nil || decoded.version != record.Version {
		decoded = &prunedRecord{version: record.Version}
		_ = json.Unmarshal(record.Data, &decoded.schedules) // otherwise the next write replaces it
		r.pruned.Store(decoded)
	}
	return slices.Clone(decoded.schedules)
}

// recordPruned adds schedules to the record. It only logs a failure, since they are already deleted.
func (r *Reconciler) recordPruned(ctx context.Context, pruned []prunedSchedule) {
	pruned = slices.DeleteFunc(pruned, func(p prunedSchedule) bool { return p.Generation == 0 && !r.cfg.Authoritative }) // none is older
	if pruned = pruned[max(len(pruned)-maxPruned, 0):]; len(pruned) == 0 {
		return
	}

	err := r.node.Replica.UpdateRecord(ctx, prunedSpace, prunedKey, func(stored []byte) (data []byte, _ error) {
		var list []prunedSchedule
		_ = json.Unmarshal(stored, &list) // otherwise it is replaced
		list = slices.DeleteFunc(list, func(old prunedSchedule) bool {
			return slices.ContainsFunc(pruned, func(p prunedSchedule) bool { return p.ID == old.ID })
		})
		list = append(list, pruned...)

		for keep := min(len(list), maxPruned); data == nil || len(data) > store.MaxRecord/2; keep /= 2 {
			data, _ = json.Marshal(list[len(list)-keep:]) // encoding cannot fail
		}
		return data, nil
	})
	if err != nil && ctx.Err() == nil {
		r.log.Warn("cannot record the pruned schedules", keyError, err)
	}
}

// findRecreated returns the pruned schedules that are active under an older generation.
func (r *Reconciler) findRecreated() []prunedSchedule {
	list := r.loadPruned()
	r.node.Replica.View(func(st *store.State) {
		list = slices.DeleteFunc(list, func(p prunedSchedule) bool {
			sc := st.Schedule(p.ID)
			return sc == nil || sc.Paused || sc.Declared == 0 || sc.App != p.App || sc.Gen >= p.Generation
		})
	})
	return list
}

// warnOfRecreated logs the results of [Reconciler.findRecreated] that are not in known.
func (r *Reconciler) warnOfRecreated(known []prunedSchedule) {
	list := slices.DeleteFunc(r.findRecreated(), func(p prunedSchedule) bool { return slices.Contains(known, p) })
	for _, p := range list[:min(len(list), maxUndeclaredWarnings)] {
		r.log.Warn("recreated a schedule that a newer generation had pruned; to roll back, raise the generation number", keyScheduleID, p.ID)
	}
}

func (r *Reconciler) recreatedProblems() (problems []health.Problem) {
	for _, p := range r.findRecreated() {
		problems = append(problems, health.ScheduleRecreated.New(p.ID, p.ID, p.Generation, p.App))
	}
	return health.Summarize(problems, health.MoreRecreatedSchedules)
}
