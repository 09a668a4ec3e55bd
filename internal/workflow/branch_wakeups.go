package workflow

import (
	"container/heap"
	"context"
	"slices"
)

// A wakeupQueue orders the waits that workflow code ends: joins, conditions and
// cancellations. The branch that started first goes first.
//
// Variables and contexts give no synchronous notice of a change, so each turn checks
// the conditions, and the contexts that the application has created. A branch's own
// context needs no check, since it ends only with its parent or through Cancel.
type wakeupQueue struct {
	ready      waitHeap
	conditions []*branchWait // in starting order
	canceled   []*branchWait // see takeCanceled
	evaluating bool          // a condition is being called

	attemptDone <-chan struct{}
	scopes      map[<-chan struct{}]*cancelScope // by Done channel
	polled      []*cancelScope
	notify      func() // called on some goroutine after one of polled is canceled
}

// A cancelScope holds the waits that one context ends.
type cancelScope struct {
	ctx      context.Context //nolint:containedctx // it is what the scope observes
	waits    lazySet[*branchWait]
	branches []*cancelScope // of the branches that were started with it
	unwatch  func() bool
}

func (c *cancelScope) isCanceled() bool { return c.ctx.Err() != nil }

func (q *wakeupQueue) init(attemptDone <-chan struct{}, notify func()) {
	q.attemptDone, q.notify, q.scopes = attemptDone, notify, make(map[<-chan struct{}]*cancelScope)
	q.ready.less = func(a, b *branchWait) bool { return a.branch.index < b.branch.index }
}

// scopeOf returns the scope of ctx, or nil if workflow code cannot cancel it.
func (q *wakeupQueue) scopeOf(ctx context.Context) *cancelScope {
	done := ctx.Done()
	if done == nil || done == q.attemptDone {
		return nil
	}
	scope := q.scopes[done]
	if scope == nil {
		scope = &cancelScope{ctx: ctx, unwatch: context.AfterFunc(ctx, q.notify)}
		q.scopes[done], q.polled = scope, append(q.polled, scope)
	}
	return scope
}

// newScope creates the context of a branch.
func (q *wakeupQueue) newScope(parent context.Context) (*cancelScope, context.CancelFunc) {
	ctx, cancel := context.WithCancel(parent)
	scope := &cancelScope{ctx: ctx}
	if outer := q.scopeOf(parent); outer != nil {
		outer.branches = append(outer.branches, scope)
	}
	q.scopes[ctx.Done()] = scope
	return scope, cancel
}

func (q *wakeupQueue) addCondition(w *branchWait) {
	q.conditions = slices.Insert(q.conditions, q.conditionsBefore(w), w)
}

// conditionsBefore counts the conditions of the branches that started before that of w.
func (q *wakeupQueue) conditionsBefore(w *branchWait) int {
	n, _ := slices.BinarySearchFunc(q.conditions, w, byStart)
	return n
}

// wake ends w, unless it is over, and queues its branch.
func (q *wakeupQueue) wake(w *branchWait) {
	if w.over {
		return
	}
	if w.cond != nil {
		at := q.conditionsBefore(w)
		q.conditions = slices.Delete(q.conditions, at, at+1)
	}
	w.end()
	heap.Push(&q.ready, w)
}

// cancel ends the waits of a scope whose context has been canceled. That precedes their
// outcomes, which a replay may know sooner than the first execution did.
func (q *wakeupQueue) cancel(scope *cancelScope) {
	for w := range scope.waits {
		w.canceled, q.canceled = true, append(q.canceled, w)
		q.wake(w)
	}
	for _, inner := range scope.branches {
		q.cancel(inner)
	}
	scope.branches = nil
	delete(q.scopes, scope.ctx.Done())
}

// poll ends the waits whose contexts the application has canceled.
func (q *wakeupQueue) poll() {
	q.polled = slices.DeleteFunc(q.polled, func(scope *cancelScope) bool {
		canceled := scope.isCanceled()
		if canceled {
			q.cancel(scope)
		}
		return canceled
	})
}

// takeCanceled returns the waits that have been canceled since the last call, in starting order.
func (q *wakeupQueue) takeCanceled() []*branchWait {
	q.poll()
	waits := q.canceled
	q.canceled = nil
	slices.SortStableFunc(waits, byStart)
	return waits
}

func byStart(a, b *branchWait) int { return a.branch.index - b.branch.index }

// next removes and returns the first wait that is over, or nil. The error is a panic of
// a condition.
func (q *wakeupQueue) next() (*branchWait, error) {
	q.poll()
	candidates := q.conditions
	if q.ready.Len() > 0 {
		candidates = candidates[:q.conditionsBefore(q.ready.waits[0])]
	}
	at := -1
	met, err := q.evaluate(func() bool {
		at = slices.IndexFunc(candidates, func(w *branchWait) bool { return w.cond() })
		return at >= 0
	})
	if met {
		q.wake(candidates[at])
	}
	if q.ready.Len() == 0 {
		return nil, err
	}
	return heap.Pop(&q.ready).(*branchWait), err
}

func (q *wakeupQueue) evaluate(cond func() bool) (met bool, err error) {
	q.evaluating = true
	defer func() {
		q.evaluating = false
		if v := recover(); v != nil {
			err = panicError("the condition of WaitUntil", v)
		}
	}()
	return cond(), nil
}

func (q *wakeupQueue) close() {
	for _, scope := range q.polled {
		scope.unwatch()
	}
}

// A waitHeap is a [heap.Interface] of waits.
type waitHeap struct {
	waits []*branchWait
	less  func(a, b *branchWait) bool
}

func (h *waitHeap) Len() int           { return len(h.waits) }
func (h *waitHeap) Less(i, j int) bool { return h.less(h.waits[i], h.waits[j]) }
func (h *waitHeap) Swap(i, j int)      { h.waits[i], h.waits[j] = h.waits[j], h.waits[i] }
func (h *waitHeap) Push(w any)         { h.waits = append(h.waits, w.(*branchWait)) }

func (h *waitHeap) Pop() any {
	last := len(h.waits) - 1
	w := h.waits[last]
	h.waits = slices.Delete(h.waits, last, last+1)
	return w
}

// appendWait appends w to a list. Before the list grows, it drops the waits that are over.
func appendWait(list []*branchWait, w *branchWait) []*branchWait {
	if len(list) == cap(list) {
		list = slices.DeleteFunc(list, func(old *branchWait) bool { return old.over })
		list = slices.Grow(list, len(list))
	}
	return append(list, w)
}
