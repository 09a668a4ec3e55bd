package sim

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// checkOrder verifies that among unfinished runs with the same ordering key, only
// the oldest is leased.
func checkOrder(s *Trace) (b Violations) {
	followAdmissions(s, func(m *runAdmissionModel, index uint64, r *store.Run) {
		if r.Key == "" || !m.queues[r.Spec.Queue].Ordered {
			return
		}
		if first := m.byKey[r.KeyID()][0]; first != r.ID {
			b.add("entry %d leases run %v of ordered key %q before run %v has finished", index, r.ID, r.Key, first)
		}
	})
	return b
}

// checkMaxActive verifies each queue's MaxActive and KeyMaxActive limits on runs
// that have started but not finished. A deadlock caused by these limits is caught
// by checkResults.
func checkMaxActive(s *Trace) (b Violations) {
	followAdmissions(s, func(m *runAdmissionModel, index uint64, r *store.Run) {
		var inQueue, inKey uint32
		for _, other := range m.active {
			if other.Spec.Queue == r.Spec.Queue {
				inQueue++
			}
			if r.Key != "" && other.KeyID() == r.KeyID() {
				inKey++
			}
		}
		q := m.queues[r.Spec.Queue]
		if q.MaxActive > 0 && inQueue > q.MaxActive {
			b.add("entry %d leases run %v: %d active in queue %q, limit %d", index, r.ID, inQueue, q.Name, q.MaxActive)
		}
		if q.KeyMaxActive > 0 && inKey > q.KeyMaxActive {
			b.add("entry %d leases run %v: %d active for key %q, limit %d", index, r.ID, inKey, r.Key, q.KeyMaxActive)
		}
	})
	return b
}

// runAdmissionModel is the reference model for checking ordered queues and limits on
// active runs. From events alone, it tracks which runs share a concurrency key and
// which have started. It assumes that a queue is configured before it has runs.
type runAdmissionModel struct {
	queues  queueAndTenantSettings
	queued  map[store.RunID]*store.Run // unfinished runs that the settings apply to
	active  map[store.RunID]*store.Run // as of their first lease
	byKey   map[store.KeyID][]store.RunID
	exempts map[store.RunID]bool // runs whose steps are exempt
}

// followAdmissions replays the trace and invokes the callback each time a run is
// leased, if the run is subject to queue ordering or to a limit on active runs. The
// callback's m holds the state of those queues just after the lease.
func followAdmissions(s *Trace, leased func(m *runAdmissionModel, index uint64, r *store.Run)) {
	m := &runAdmissionModel{
		queues: make(queueAndTenantSettings), queued: make(map[store.RunID]*store.Run), active: make(map[store.RunID]*store.Run),
		byKey: make(map[store.KeyID][]store.RunID), exempts: make(map[store.RunID]bool),
	}
	for a, e := range s.events() {
		if m.queues.follow(e); e.Run == nil {
			continue
		}
		if m.follow(e); e.Kind == store.EventLeased && m.queued[e.Run.ID] != nil {
			leased(m, a.Index, e.Run)
		}
	}
}

func (m *runAdmissionModel) follow(e *store.Event) {
	r, q := e.Run, m.queues[e.Run.Spec.Queue]
	if old := m.queued[r.ID]; old != nil && (r.State.Final() || old.Spec.Queue != r.Spec.Queue) {
		delete(m.queued, r.ID)
		delete(m.active, r.ID)
		m.byKey[old.KeyID()] = slices.DeleteFunc(m.byKey[old.KeyID()], func(id store.RunID) bool { return id == r.ID })
	}

	exempt := r.Step != nil && (m.exempts[r.Step.Parent] || r.Step.Kind != store.StepTask)
	m.exempts[r.ID] = exempt || q.ControlsAdmission()
	if exempt || !q.ControlsAdmission() || r.State.Final() {
		return
	}
	if m.queued[r.ID] == nil && r.Due != store.Never {
		m.queued[r.ID] = r
		m.byKey[r.KeyID()] = append(m.byKey[r.KeyID()], r.ID)
	}
	switch first := m.active[r.ID]; {
	case first == nil && e.Kind == store.EventLeased:
		m.active[r.ID] = r
	case first != nil && first.Fence == e.Fence && e.Outcome == store.OutcomeReleased:
		delete(m.active, r.ID)
	}
}
