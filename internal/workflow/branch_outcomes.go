package workflow

import (
	"container/heap"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// An outcomeQueue orders the waits of branches for outcomes, which come from outside the
// workflow's code. It follows and extends the run's [releaseLog]. Waits for the same
// outcome return in the order in which they began.
type outcomeQueue struct {
	order *releaseOrder // only its log is used

	byKey    map[uint32][]*branchWait // may hold waits that are over
	owners   map[uint32]store.RunID   // see baseKey
	finished waitHeap                 // waits with an outcome; may hold some that are over
	unlisted []*branchWait            // see takeUnlisted
	count    int

	latest *store.Run // of the stored outcomes that branches have received
}

// collisionStride separates the keys of steps whose IDs end alike. It is a storage format.
const collisionStride = 1 << 20

func (q *outcomeQueue) init(order *releaseOrder) {
	q.order, q.latest = order, &store.Run{Step: new(store.Step)}
	q.byKey, q.owners = make(map[uint32][]*branchWait), make(map[uint32]store.RunID)
	q.finished.less = func(a, b *branchWait) bool {
		return finishedBefore(a.outcome, b.outcome) || !finishedBefore(b.outcome, a.outcome) && a.sequence < b.sequence
	}
}

// baseKey returns the key of the first outcome of step id. Keys have 32 bits, so 10,000
// steps collide once in a hundred runs. The step that is awaited later then gets another.
func (q *outcomeQueue) baseKey(id store.RunID) uint32 {
	for key := outcomeKey(id, 0); ; key += collisionStride {
		if owner, taken := q.owners[key]; key != 0 && (!taken || owner == id) {
			q.owners[key] = id
			return key
		}
	}
}

// keyOf returns the key of the outcome that step r has or will have.
func (q *outcomeQueue) keyOf(r *store.Run) uint32 {
	version := (&turn{step: r, id: r.ID}).key() - outcomeKey(r.ID, 0)
	return q.baseKey(r.ID) + version
}

// add queues w for the outcome with the given key. It also takes the recorded turns of
// the outcomes that this one repeats.
func (q *outcomeQueue) add(w *branchWait, key uint32, repeats ...uint32) {
	q.count++
	w.key, w.sequence = key, q.count
	q.byKey[key] = appendWait(q.byKey[key], w)
	for _, earlier := range repeats {
		q.byKey[earlier] = appendWait(q.byKey[earlier], w)
	}
}

// offer notes that the step or branch source has finished at the time of outcome.
func (q *outcomeQueue) offer(w *branchWait, source store.RunID, outcome *store.Run) {
	if w.over || !w.winner.IsZero() && w.winner != source {
		return
	}
	if w.outcome == nil {
		q.finish(w, outcome)
	} else if finishedBefore(outcome, w.outcome) { // another contender of a race
		w.outcome = outcome
		if at := slices.Index(q.finished.waits, w); at >= 0 {
			heap.Fix(&q.finished, at)
		}
	}
}

// finish gives w its outcome.
func (q *outcomeQueue) finish(w *branchWait, outcome *store.Run) {
	w.outcome = outcome
	if w.key != 0 {
		heap.Push(&q.finished, w)
	}
}

// replaying reports whether recorded turns remain. It is safe for concurrent use.
func (q *outcomeQueue) replaying() (remain bool) {
	q.order.withLog(func(l *releaseLog) { remain = l.overtakes(unlisted) })
	return remain
}

// due returns the wait that has the next recorded turn, or nil.
func (q *outcomeQueue) due() *branchWait {
	var key uint32
	q.order.withLog(func(l *releaseLog) { key = l.due() })
	return q.first(key)
}

// lists reports whether one of the remaining recorded turns has the key.
func (q *outcomeQueue) lists(key uint32) (listed bool) {
	q.order.withLog(func(l *releaseLog) { listed = l.lists(key) })
	return listed
}

// awaitsLater reports whether any wait has one of the remaining recorded turns.
func (q *outcomeQueue) awaitsLater() bool {
	for key := range q.byKey {
		if q.first(key) != nil && q.lists(key) {
			return true
		}
	}
	return false
}

func (q *outcomeQueue) skip() { q.order.withLog((*releaseLog).skip) }

// takeUnlisted returns a wait that an earlier attempt passed without recording a turn, or
// nil. It may lead to the recorded turn that no branch waits for.
func (q *outcomeQueue) takeUnlisted() *branchWait {
	for len(q.unlisted) > 0 {
		w := q.unlisted[0]
		q.unlisted = q.unlisted[1:]
		if !w.over && w.outcome != nil && !q.lists(w.key) {
			return w
		}
	}
	return nil
}

// earliest returns the wait whose outcome finished first, or nil.
func (q *outcomeQueue) earliest() *branchWait {
	for q.finished.Len() > 0 {
		if w := q.finished.waits[0]; !w.over {
			return q.first(w.key)
		}
		heap.Pop(&q.finished)
	}
	return nil
}

func (q *outcomeQueue) first(key uint32) *branchWait {
	for i, w := range q.byKey[key] {
		if !w.over {
			q.byKey[key] = q.byKey[key][i:]
			return w
		}
	}
	delete(q.byKey, key)
	return nil
}

// record logs the turn of w. It returns false if the log is full.
func (q *outcomeQueue) record(w *branchWait) (ok bool) {
	q.order.withLog(func(l *releaseLog) {
		position := unlisted
		if w.listed && l.due() == w.key {
			position = l.next
		} else if w.listed { // it repeats the recorded outcome
			l.skip()
		}
		ok = l.add(w.key, position)
	})
	q.noteReceived(w.outcome)
	q.first(w.key) // releases w, and with it the step's record
	return ok
}

func (q *outcomeQueue) noteReceived(outcome *store.Run) {
	if !isUnstored(outcome) && finishedBefore(q.latest, outcome) {
		q.latest = outcome
	}
}

// mismatch returns the error of a replay in which no branch takes the next recorded turn.
func (q *outcomeQueue) mismatch(unstored []*awaitedStep) error {
	var waits []string
	describe := func(w *branchWait) { waits = append(waits, fmt.Sprintf("%s waits for %q", w.branch.name, w.name)) }
	for _, step := range unstored {
		describe(step.waits[0])
	}
	for key := range q.byKey {
		if w := q.first(key); w != nil && !q.lists(key) {
			describe(w)
		}
	}
	slices.Sort(waits[len(unstored):])

	var detail string
	if len(waits) > 0 {
		detail = " (" + summarize(waits) + ")"
	}
	return mismatchErrorf("no branch waits for the outcome that the run received next%s; the code is not deterministic, or has changed without Version", detail)
}

// isUnstored reports whether r came from [newOutcome].
func isUnstored(r *store.Run) bool { return r.Index == math.MaxUint64 }

// summarize joins the first few items for a message.
func summarize(items []string) string {
	const shown = 5
	if len(items) <= shown {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:shown], ", "), len(items)-shown)
}
