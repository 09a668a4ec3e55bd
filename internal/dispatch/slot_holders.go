package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// An OccupiedWorker has had all its slots taken by the same attempts for a long time.
type OccupiedWorker struct {
	Name    string
	Slots   int
	For     time.Duration   // since this leader granted or adopted the newest lease
	Runs    []*store.Run    // of those attempts
	Waiting map[string]bool // the tasks with due runs that only lack a slot, which it could give them
}

// minSlotWait (ns) keeps runs that another worker is about to take from counting as waiting.
const minSlotWait = int64(10 * time.Second)

// OccupiedWorkers returns, in no order, the workers whose slots are all taken by
// attempts that began at least age ago. It is empty on a follower. It scans every
// lease, and the ready queue only if there is such a worker.
func (d *Dispatcher) OccupiedWorkers(view StateView, age time.Duration) []OccupiedWorker {
	return scanned(d, func(s *scan) (occupied []OccupiedWorker) {
		waiting := make(map[uint64]map[string]bool)
		for session, o := range s.longAttempts(view, age) {
			if w := d.tracker.workers[session]; w != nil && w.slots > 0 && len(o.Runs) >= w.slots {
				o.Name, o.Slots, o.Waiting = w.capabilities.Node, w.slots, make(map[string]bool)
				waiting[session] = o.Waiting
				occupied = append(occupied, o)
			}
		}
		if len(occupied) > 0 {
			s.findAwaitingSlot(view, waiting)
		}
		return occupied
	})
}

// longAttempts returns, by session, the runs that have held a slot for at least age. The
// start of an adopted lease is not replicated, so its run's due time is used.
func (s *scan) longAttempts(view StateView, age time.Duration) map[uint64]OccupiedWorker {
	bySession := make(map[uint64]OccupiedWorker)
	for id, l := range s.leases() {
		observed := time.Duration(s.now.elapsed - l.since)
		if !l.holdsSlot() || !l.adopted && observed < age {
			continue
		}
		run := s.liveRun(view, id)
		if run == nil || run.State != store.Running || run.AtSite() || s.now.on(run.Clock)-run.Due < int64(age) {
			continue
		}

		o := bySession[l.session]
		if len(o.Runs) == 0 || observed < o.For {
			o.For = observed
		}
		o.Runs = append(o.Runs, run)
		bySession[l.session] = o
	}
	return bySession
}

// findAwaitingSlot adds to the set of each session in waiting the tasks with due runs that
// its worker could start if it had a free slot.
func (s *scan) findAwaitingSlot(view StateView, waiting map[uint64]map[string]bool) {
	type groupTask struct {
		group *workerGroup
		task  string
	}
	isListed := func(w *workerState) bool { return waiting[w.session] != nil }
	settled := make(map[groupTask]bool)
	for p := range s.partitions() {
		key := groupTask{p.group, p.at.task}
		done, known := settled[key]
		if !known {
			done = !slices.ContainsFunc(p.group.workers, isListed)
			settled[key] = done
		}
		if done || !s.lacksOnlySlot(view, p) {
			continue
		}

		settled[key] = true
		for _, w := range key.group.workers {
			if isListed(w) {
				waiting[w.session][key.task] = true
			}
		}
	}
}

// lacksOnlySlot reports whether a run of p has been due for minSlotWait, and could start in a free slot.
func (s *scan) lacksOnlySlot(view StateView, p *pendingRunPartition) bool {
	if p.at.task == store.Locks {
		return false
	}
	for h := range p.heaps() {
		e := *h.head()
		if s.now.on(e.clock)-e.due >= minSlotWait && s.d.ready.heldBy(h, s.now) == "worker" && h.isCurrent(&e, s.liveRun(view, e.id)) {
			return true
		}
	}
	return false
}

// holdsSlot reports whether the lease is committed and takes a slot of its worker.
func (l *leaseState) holdsSlot() bool {
	return l.fence != 0 && l.place != store.PlaceYielded && l.queue.Name != store.Locks
}

// A slotHolder is the work to which occupied slots are attributed.
type slotHolder struct{ queue, task string }

// holder must be called only for a committed lease.
func (l *leaseState) holder() slotHolder { return slotHolder{l.spec.Queue, l.spec.Task} }

type slotCounts map[slotHolder]int

// largest returns the holder of the most slots, the first by name among equals, and the
// slots of all holders.
func (c slotCounts) largest() (most slotHolder, total int) {
	for h, n := range c {
		total += n
		if cmp.Or(cmp.Compare(c[most], n), cmp.Compare(h.queue, most.queue), cmp.Compare(h.task, most.task)) < 0 {
			most = h
		}
	}
	return most, total
}
