package dispatch

import (
	"cmp"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// agingStep is the default wait (ns) that raises a run's priority by one class,
// which prevents starvation. [store.Spec.Within] overrides it.
const agingStep = int64(30e9)

type runPartitionKey struct {
	queue    string
	task     string
	tenant   string
	key      *concurrencyKeyUsage // see [queueState.partitionKeyFor]
	within   int64                // [store.Spec.Within]
	requires *workerRequirements  // nil if only a handler is required

	activates bool // see [queueState.activates]
	probe     probeClass
}

func (k *runPartitionKey) uses() []store.Use {
	if k.requires == nil {
		return nil
	}
	return k.requires.uses
}

func (k *runPartitionKey) isolation() isolationClass {
	if k.requires == nil {
		return isolationClass{}
	}
	return k.requires.isolation
}

// matchesRequirements reports whether the partition's runs need the same labels and
// worker resources as spec.
func (k *runPartitionKey) matchesRequirements(spec *store.Spec) bool {
	if k.requires == nil {
		return len(spec.Labels)+len(spec.Uses) == 0
	}
	return slices.Equal(k.requires.labels, spec.Labels) && slices.Equal(k.requires.uses, spec.Uses)
}

// A pendingRunPartition holds the pending runs that have the same queue,
// task, tenant and other runPartitionKey fields, with a heap per priority and [lineKind].
// There may be one per run, so keep it small.
type pendingRunPartition struct {
	at        runPartitionKey
	queue     *queueState
	tenant    *tenantState
	group     *workerGroup
	firstHeap runHeap // heads a list; a heap stays in it when it becomes empty

	index      int                  // in partitionTable.list
	prev, next *pendingRunPartition // of the same tenant
}

// A runHeap is a min-heap, by due time, of pending runs with the same priority and
// dispatch conditions. It avoids container/heap, which would allocate for each entry.
type runHeap struct {
	heapPosition
	class     store.Priority
	kind      lineKind
	turnAt    uint32 // elapsed seconds from which nothing overtakes its first run; 0 until something has
	entries   []queuedRun
	partition *pendingRunPartition
	next      *runHeap            // of the same partition
	member    *lineMember         // nil unless the heap is in a [lineIndex]
	share     *perTenantReadyRuns // nil while the heap is empty
	blockedBy runStartBlocker     // the blocking key or quota, the heap itself if its head is not due, or nil
}

// A queuedRun refers to a run awaiting a worker. The run may have changed since.
type queuedRun struct {
	id    store.RunID
	due   int64 // ns on clock
	since int64 // sort key, elapsed ns; see queuedSince
	clock store.Clock

	lastAttempt bool // see prefetchLimited
	debouncing  bool // see [runStartCandidate]

	loose        internedKeyID // the run's key, if its partition is shared by many keys
	avoidSession avoidedSession
	cost         uint32 // [store.Spec].Cost
}

// isCurrent reports whether the heap entry e is still valid for r. The run must
// still be pending, with the same due time, priority, queue, cost and requirements.
func (w *runHeap) isCurrent(e *queuedRun, r *store.Run) bool {
	return r != nil && r.State == store.Scheduled && r.Due == e.due && r.Clock == e.clock &&
		r.Spec.Priority == w.class && r.Spec.Queue == w.partition.at.queue && r.Spec.Cost == e.cost &&
		w.partition.at.matchesRequirements(r.Spec) && w.partition.at.isolation() == isolationOf(r)
}

func (l *pendingRunPartition) retain() {
	l.queue.partitions++
	l.tenant.partitions++
	if len(l.at.uses()) > 0 {
		l.tenant.ownResources().partitions++
	}
	if l.at.key != nil {
		l.at.key.partitions++
	}
}

func (l *pendingRunPartition) release() {
	l.queue.partitions--
	l.tenant.partitions--
	if len(l.at.uses()) > 0 {
		l.tenant.resources.partitions--
	}
	if l.at.key != nil {
		l.at.key.partitions--
	}
}

// reposition updates the dispatch order of the partition's runs after a settings change.
func (l *pendingRunPartition) reposition() {
	for w := range l.heaps() {
		w.headChanged()
	}
}

// heaps yields the partition's non-empty heaps, in no order.
func (l *pendingRunPartition) heaps() iter.Seq[*runHeap] {
	return func(yield func(*runHeap) bool) {
		for w := &l.firstHeap; w != nil; w = w.next {
			if len(w.entries) > 0 && !yield(w) {
				return
			}
		}
	}
}

// heap returns the heap for a priority and kind of line, which it creates if necessary.
func (l *pendingRunPartition) heap(class store.Priority, kind lineKind) *runHeap {
	w := &l.firstHeap
	for ; w.partition != nil; w = w.next {
		if w.class == class && w.kind == kind {
			return w
		}
		if w.next == nil {
			w.next = new(runHeap)
		}
	}

	w.partition, w.class, w.kind, w.at = l, class, kind, -1
	t := l.tenant
	t.severalLines = t.severalLines || w.lineKey() != t.firstPartition.firstHeap.lineKey()
	return w
}

// has reports whether the partition has a run of the given priority.
func (l *pendingRunPartition) has(class store.Priority) bool {
	for w := &l.firstHeap; w != nil; w = w.next {
		if w.class == class && len(w.entries) > 0 {
			return true
		}
	}
	return false
}

func (l *pendingRunPartition) empty() bool {
	for w := &l.firstHeap; w != nil; w = w.next {
		if len(w.entries) > 0 {
			return false
		}
	}
	return true
}

// agingInterval returns how long (ns) a run waits before its priority rises by one level.
func agingInterval(class store.Priority, within int64) int64 {
	if within > 0 && class < store.Critical {
		return max(within/int64(store.Critical-class), 1)
	}
	return agingStep
}

// rank returns the run's priority, raised according to how long it has waited.
func (a *queuedRun) rank(class store.Priority, within, elapsed int64) int64 {
	raised := int64(class)
	if waited := elapsed - a.since; waited > 0 {
		raised = min(raised+waited/agingInterval(class, within), int64(store.Critical))
	}
	return raised
}

// ofWorkflow reports whether r is a workflow step or a resuming workflow.
func ofWorkflow(r *store.Run) bool { return r.Step != nil || r.Steps() != nil }

// queuedSince returns the time by which a workflow's run is sorted in the ready queue.
// It can be earlier than due, so that started workflows finish before new ones begin.
// Both times are in ns on the monotonic clock.
func queuedSince(id store.RunID, spec *store.Spec, due int64, now clockReading) int64 {
	if due > now.elapsed {
		return due // a head that is not due blocks its heap, so it must sort last
	}
	began := now.elapsed - (now.wall - id.Time().UnixNano()) // step IDs carry the root run's timestamp
	// Use the workflow's start time, but limit the head start so other runs do not starve.
	return min(due, max(began, due-min(agingInterval(spec.Priority, spec.Within), agingStep)/2))
}

func (a *queuedRun) before(b *queuedRun) bool {
	if a.since != b.since {
		return a.since < b.since
	}
	return a.id.Compare(b.id) < 0
}

// compare is the three-way form of before.
func (a *queuedRun) compare(b *queuedRun) int {
	return cmp.Or(cmp.Compare(a.since, b.since), a.id.Compare(b.id))
}

// inOrder yields the entries in the order in which they would be popped. Its cost depends
// only on the number yielded. The heap must not be empty, or change meanwhile.
func (w *runHeap) inOrder() iter.Seq[*queuedRun] {
	compare := func(i, j int) int { return w.entries[i].compare(&w.entries[j]) }
	return func(yield func(*queuedRun) bool) {
		for next := []int{0}; len(next) > 0; {
			i := next[0]
			next = next[1:]
			if !yield(&w.entries[i]) {
				return
			}
			for kid := 2*i + 1; kid < min(2*i+3, len(w.entries)); kid++ {
				at, _ := slices.BinarySearchFunc(next, kid, compare)
				next = slices.Insert(next, at, kid)
			}
		}
	}
}

// promote moves r's entry to the top, from where the caller must pop it at once. It reports
// whether w has such an entry.
func (w *runHeap) promote(r *store.Run) bool {
	i := slices.IndexFunc(w.entries, func(e queuedRun) bool { return e.id == r.ID && w.isCurrent(&e, r) })
	for i > 0 {
		up := (i - 1) / 2
		w.entries[i], w.entries[up] = w.entries[up], w.entries[i]
		i = up
	}
	return i == 0
}

// count returns how many runs in the subtree rooted at w.entries[at] satisfy the
// predicate, up to limit. It does not search below a run that fails the predicate,
// so matching runs must sort before all others.
func (w *runHeap) count(at, limit int, first func(*queuedRun) bool) int {
	if limit <= 0 || at >= len(w.entries) || !first(&w.entries[at]) {
		return 0
	}
	n := 1 + w.count(2*at+1, limit-1, first)
	return n + w.count(2*at+2, limit-n, first)
}

func (w *runHeap) countCritical(n int) {
	if w.class == store.Critical {
		w.partition.queue.urgent += int32(n)
		w.partition.tenant.urgent += int32(n)
	}
}

func (w *runHeap) push(e queuedRun) {
	w.countCritical(+1)
	w.entries = append(w.entries, e)
	i := len(w.entries) - 1
	for i > 0 {
		up := (i - 1) / 2
		if !e.before(&w.entries[up]) {
			break
		}
		w.entries[i] = w.entries[up]
		i = up
	}
	w.entries[i] = e
	if i == 0 {
		w.headChanged()
	}
}

func (w *runHeap) pop() queuedRun {
	w.countCritical(-1)
	top := w.entries[0]
	last := len(w.entries) - 1
	e, i := w.entries[last], 0
	w.entries = w.entries[:last]

	// Sift the last entry down.
	for 2*i+1 < last {
		kid := 2*i + 1
		if kid+1 < last && w.entries[kid+1].before(&w.entries[kid]) {
			kid++
		}
		if !w.entries[kid].before(&e) {
			break
		}
		w.entries[i] = w.entries[kid]
		i = kid
	}
	if last > 0 {
		w.entries[i] = e
	}
	if cap(w.entries) > 1024 && last < cap(w.entries)/4 { // release memory after a burst
		w.entries = append(make([]queuedRun, 0, cap(w.entries)/2), w.entries...)
	}
	w.headChanged()
	return top
}

func (w *runHeap) headChanged() {
	if w.blockedBy == runStartBlocker(w) {
		w.blockedBy = nil
	}
	w.reposition()
}

// block implements [runStartBlocker]. It suspends dispatch from w until w's first run
// is due.
func (w *runHeap) block(*runHeap) {
	w.blockedBy = w
	w.reposition()
}

func (w *runHeap) unblock() {
	if w.blockedBy == runStartBlocker(w) {
		w.headChanged()
	}
}
