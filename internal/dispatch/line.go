package dispatch

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A lineKey identifies a line: those runs of a tenant that never overtake each other.
type lineKey struct {
	queue  *queueState
	task   string // empty in an enqueuedLine, which all tasks share
	within int64  // [store.Spec.Within]
	class  store.Priority
	kind   lineKind

	// Such runs wait for more than a slot, so they must not hold up the others.
	usesResources, activates bool

	refused bool // see [refusedProbe]; one that overtook would stop its queue before the others start
}

// A lineKind separates the runs of one queue and priority by their origin.
type lineKind uint8

const (
	enqueuedLine lineKind = iota
	tickLine
	workflowLine // steps and resuming workflows
	retryLine
)

// lineKindOf returns the origin of a pending or leased run. One that only lost its
// worker is not a retry.
func lineKindOf(r *store.Run) lineKind {
	unfinished := r.Interrupts + r.Crashes
	if r.State == store.Running {
		unfinished++
	}
	switch {
	case ofWorkflow(r):
		return workflowLine
	case r.More != nil && r.More.Schedule != "":
		return tickLine
	case r.Attempt > unfinished:
		return retryLine
	}
	return enqueuedLine
}

func newLineKey(q *queueState, at *runPartitionKey, class store.Priority, kind lineKind) lineKey {
	key := lineKey{queue: q, within: at.within, class: class, kind: kind, usesResources: len(at.uses()) > 0, activates: at.activates}
	key.refused = at.probe == refusedProbe
	if kind != enqueuedLine {
		key.task = at.task
	}
	return key
}

func (w *runHeap) lineKey() lineKey {
	return newLineKey(w.partition.queue, &w.partition.at, w.class, w.kind)
}

func (l *runStartCandidate) lineKey() lineKey { return newLineKey(l.queue, &l.at, l.class, l.kind) }

// A queuePosition orders runs by due time, like [queuedRun.before].
type queuePosition struct {
	since int64
	id    store.RunID
}

func (a *queuedRun) position() queuePosition { return queuePosition{a.since, a.id} }

func (p queuePosition) compare(other queuePosition) int {
	if p.since != other.since {
		return cmp.Compare(p.since, other.since)
	}
	return p.id.Compare(other.id)
}

// A heldSlot describes a lease to the [overtakingRule]. Those of a tenant form a list, from
// which its [lineIndex] can be built at any time.
type heldSlot struct {
	key      lineKey
	line     *line // nil unless the tenant has a lineIndex
	session  uint64
	yielded  bool          // its handler waits without a slot
	overtook bool          // or may have, if the lease was adopted
	position queuePosition // set if overtook

	prev, next *heldSlot
}

// An occupancy counts a tenant's slots in some scope, such as a queue or a set of workers.
type occupancy struct {
	held       int
	overtakers []queuePosition // sorted
}

// count adds s if n is +1, and removes it if n is -1.
func (o *occupancy) count(s *heldSlot, n int) {
	o.held += n
	if !s.overtook {
		return
	}
	i, _ := slices.BinarySearchFunc(o.overtakers, s.position, queuePosition.compare)
	switch {
	case n > 0:
		o.overtakers = slices.Insert(o.overtakers, i, s.position)
	case i < len(o.overtakers)/2: // the oldest tend to end first, so move the shorter side
		copy(o.overtakers[1:], o.overtakers[:i])
		o.overtakers = o.overtakers[1:]
	default:
		o.overtakers = slices.Delete(o.overtakers, i, i+1)
	}
}

// admits reports whether one more run may overtake the run at passed, if the tenant has
// the given number of slots. Overtakers that were due before passed have had their turn by
// now, and no longer count.
func (o *occupancy) admits(passed queuePosition, slots int) bool {
	earlier, _ := slices.BinarySearchFunc(o.overtakers, passed, queuePosition.compare)
	return len(o.overtakers)-earlier < slots/overtakingDivisor
}
