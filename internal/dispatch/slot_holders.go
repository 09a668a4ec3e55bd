package dispatch

import (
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
	for at, p := range b.partitions.all() {
		if tasks[at.task] || at.task == store.Locks || !slices.Contains(p.group.workers, w) {
			continue
		}
		for h := range p.heaps() {
			if e := h.head(); now.on(e.clock)-e.due >= minSlotWait && h.isCurrent(e, st.LiveRun(e.id)) && b.heldBy(h, now) == "worker" {
				tasks[at.task] = true
			}
		}
	}
	return tasks
}

// holdsSlot reports whether the lease is committed and takes a slot of its worker.
func (l *leaseState) holdsSlot() bool {
	return l.fence != 0 && l.place != store.PlaceYielded && l.queue.Name != store.Locks
}

// dominantTask returns the task that holds more than half of the leases of the workers
// that could execute this run, and the fraction that it holds. It returns "" if there
// is none, or if it is the run's own.
func (l *runStartCandidate) dominantTask() (task string, share float64) {
	eligible := make(map[uint64]bool)
	for _, w := range l.group.workers {
		eligible[w.session] = !w.draining()
	}
	counts, total := make(map[string]int), 0
	for _, has := range l.leases {
		if has.holdsSlot() && eligible[has.session] {
			counts[has.spec.Task]++
			total++
		}
	}
	for task, n := range counts {
		if 2*n > total && task != l.at.task {
			return task, float64(n) / float64(total)
		}
	}
	return "", 0
}
