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
func (d *Dispatcher) OccupiedWorkers(st *store.State, age time.Duration) (occupied []OccupiedWorker) {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return nil
	}

	for session, o := range d.tracker.longAttempts(st, now, age) {
		if w := d.tracker.workers[session]; w != nil && w.slots > 0 && len(o.Runs) >= w.slots {
			o.Name, o.Slots = w.capabilities.Node, w.slots
			o.Waiting = d.ready.awaitingSlot(st, w, now)
			occupied = append(occupied, o)
		}
	}
	return occupied
}

// longAttempts returns, by session, the runs that have held a slot for at least age. The
// start of an adopted lease is not replicated, so its run's due time is used.
func (r *leaseTracker) longAttempts(st *store.State, now clockReading, age time.Duration) map[uint64]OccupiedWorker {
	bySession := make(map[uint64]OccupiedWorker)
	for id, l := range r.leases {
		observed := time.Duration(now.elapsed - l.since)
		if !l.holdsSlot() || !l.adopted && observed < age {
			continue
		}
		run := st.LiveRun(id)
		if run == nil || run.AtSite() || now.on(run.Clock)-run.Due < int64(age) {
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

// awaitingSlot returns the tasks with due runs that w could start if it had a free slot.
func (b *readyQueue) awaitingSlot(st *store.State, w *workerState, now clockReading) map[string]bool {
	tasks := make(map[string]bool)
	for p := range b.selected(BacklogQuery{}) {
		if !tasks[p.at.task] && slices.Contains(p.group.workers, w) && b.lacksOnlySlot(st, p, now) {
			tasks[p.at.task] = true
		}
	}
	return tasks
}

// lacksOnlySlot reports whether a run of p has been due for minSlotWait, and could start in a free slot.
func (b *readyQueue) lacksOnlySlot(st *store.State, p *pendingRunPartition, now clockReading) bool {
	if p.at.task == store.Locks {
		return false
	}
	for h := range p.heaps() {
		if e := h.head(); now.on(e.clock)-e.due >= minSlotWait && h.isCurrent(e, st.LiveRun(e.id)) && b.heldBy(h, now) == "worker" {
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
