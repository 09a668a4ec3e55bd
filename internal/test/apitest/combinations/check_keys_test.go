package combinations_test

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// checkOrder checks that the runs of an ordered key execute one at a time, in order.
func (w *world) checkOrder() {
	lives := slices.DeleteFunc(w.lives(), func(l *life) bool { return l.run.parent != nil || l.first().view.Key == "" })
	for _, a := range lives {
		for _, b := range lives {
			in, _ := keyScope(a.first())
			if same, _ := keyScope(b.first()); a.run == b.run || same != in || a.last().view.Queue != in.queue {
				continue
			}
			since := min(w.chainCreated(a), w.chainCreated(b))
			if !steady(&w.trace, span{since, max(a.last().from, b.first().from)}, func(s *settings) bool { return s.queues[in.queue].Ordered }) {
				continue
			}

			began, end := b.first().from, a.last().to
			if w.disturbed(a.last().span) || a.last().batch != nil {
				end = w.ownedUntil(a.last())
			}
			if a.first().from < began && began < end {
				w.violateLocked("order", "%v started before %v had finished", b.first(), a.run)
				return
			}
			if w.precedes(a, b) && began < a.last().from && !w.uncertain {
				w.violateLocked("order", "%v overtook %v", b.first(), a.last())
				return
			}
		}
	}
}

// chainCreated returns when the first run of l's ContinueAsNew chain was created. A chain stays
// active, so two that began before their queue became ordered may overlap until they end.
func (w *world) chainCreated(l *life) instant {
	created := l.first().view.Created
	for r := w.predecessor(l.run); r != nil; r = w.predecessor(r) {
		created = r.last.Created
	}
	return instantOf(created)
}

// precedes reports whether a certainly joined the line before b did.
func (w *world) precedes(a, b *life) bool {
	position := func(l *life) (span, bool) {
		if l.began != nil {
			return l.began.span, l.began.revived && !w.waitedForOverlap(l) && (l.began.kind == "retry" || l.run.last.DebounceKey == "")
		}
		if l.run.enqueue == nil {
			return span{}, false
		}
		return w.position(l.run.enqueue), true
	}
	first, known := position(a)
	second, alsoKnown := position(b)
	switch {
	case !known || !alsoKnown:
		return false
	case a.began == nil && b.began == nil:
		return a.run.enqueue.index < b.run.enqueue.index && (first == a.run.enqueue.span || first.to < second.from)
	case a.began == nil || b.began == nil || *a.began != *b.began || a.began.kind != "bulk retry":
		return first.to < second.from // with real files, several calls take no virtual time
	}

	// One call retried both.
	untouched := func(l *life) bool { return l.run.enqueue != nil && l.run.changes[0] == *l.began }
	return untouched(a) && untouched(b) && a.run.enqueue.index < b.run.enqueue.index
}

// waitedForOverlap reports whether a retried run may have waited for another run of its
// schedule. It then joined its line only when it was released.
func (w *world) waitedForOverlap(l *life) bool {
	id := l.run.last.Schedule
	return slices.ContainsFunc(w.schedules, func(s schedule) bool { return s.id == id && s.overlap != scheduler.OverlapAllow }) &&
		slices.ContainsFunc(w.order, func(o *run) bool {
			return o != l.run && o.last.Schedule == id && l.began.overlaps(span{instantOf(o.last.Created), instantOf(o.last.Finished)})
		})
}

// position returns the period in which the run that e created joined its line. A
// debounced follow-up moves back with each call while its predecessor is unfinished.
func (w *world) position(e *enqueue) span {
	period := e.span
	in, _ := e.call.debounceScope()
	for _, merged := range w.enqueues[e.index+1:] {
		if merged.run == e.run && slices.ContainsFunc(w.enqueues, func(o *enqueue) bool {
			same, ok := o.call.debounceScope()
			mayBeLive := instantOf(o.run.last.Finished) >= merged.from || !o.run.last.ContinuedAs.IsZero()
			return ok && same == in && o.run != e.run && o.index < merged.index && mayBeLive
		}) {
			period.to = merged.to
		}
	}
	return period
}

type debounceScope struct{ task, queue, tenant, key string }

func (c *call) debounceScope() (debounceScope, bool) {
	d, ok := c.opts["Debounce"].(debounce)
	return debounceScope{c.task, c.opts.text("queue"), c.opts.text("tenant"), d.key}, ok
}

// checkDebounce checks that the inputs of a key execute in order, and that the last is not lost.
func (w *world) checkDebounce() {
	groups := make(map[debounceScope][]*enqueue)
	for _, e := range w.enqueues {
		if in, ok := e.call.debounceScope(); ok && !w.uncertain {
			groups[in] = append(groups[in], e)
		}
	}

	for _, calls := range groups {
		var previous *execution
		newest := -1
		for _, x := range w.executions {
			at := slices.IndexFunc(calls, func(e *enqueue) bool { return e.call == x.call })
			if at < 0 || x.run.parent != nil {
				continue
			}
			byHand := slices.ContainsFunc(x.run.changes, func(c change) bool { return c.kind == "retry" })
			switch {
			case calls[at].run != x.run:
				w.violateLocked("debounce", "%v has the input of a call that returned %v", x, calls[at].run)
			case at < newest && !byHand:
				w.violateLocked("debounce", "%v executed an older input after %v", x, previous)
			case previous != nil && previous.run != x.run && x.from < w.ownedUntil(previous):
				w.violateLocked("debounce", "%v overlaps %v", x, previous)
			}
			if previous = x; !byHand {
				newest = max(newest, at)
			}
		}

		last := calls[len(calls)-1]
		executed := slices.ContainsFunc(w.executions, func(x *execution) bool { return x.call == last.call })
		if last.run.last.State == scheduler.Succeeded && !executed && !last.call.opts.has("broadcast") {
			w.violateLocked("debounce", "%v succeeded without the last input, #%d", last.run, last.call.n)
		}
	}
}

// checkMaxDelay checks that the run of a debounced call is due within its maximum delay.
func (w *world) checkMaxDelay(e *enqueue) {
	limit := e.call.opts.duration("DebounceMaxDelay")
	if limit == 0 || len(e.run.changes) > 0 || w.disturbed(span{e.run.enqueue.from, now()}) {
		return
	}
	v := w.get(e.run)
	if due := instantOf(v.Due); v.State == scheduler.Scheduled && v.Fence == 0 && !v.Due.IsZero() && due > max(e.run.enqueue.to+limit, now())+slack {
		w.violate("debounce", "%v is due at %v, more than %v after its first call", e.run, due, limit)
	}
}

func sameUniqueKey(a, b *call) bool {
	perTenant := a.opts.has("unique_per_tenant")
	return a.opts.has("Unique") && a.task == b.task && a.opts["Unique"] == b.opts["Unique"] &&
		perTenant == b.opts.has("unique_per_tenant") && (!perTenant || a.opts["tenant"] == b.opts["tenant"])
}

// checkUnique checks that the key of an accepted call was free.
func (w *world) checkUnique(e *enqueue) {
	for _, earlier := range slices.Backward(w.enqueues[:e.index]) {
		if !sameUniqueKey(e.call, earlier.call) {
			continue
		}
		if !w.get(earlier.run).State.Final() || e.to < earlier.from+earlier.call.opts.duration("unique_for") {
			w.violate("unique", "%v was accepted while %v held its key", e.run, earlier.run)
		}
		return
	}
}

// checkRejection checks that there was a reason to reject calls that began at a time.
func (w *world) checkRejection(calls []*call, began instant, err error) {
	if conflict, ok := errors.AsType[*scheduler.UniqueError](err); ok && len(calls) == 1 && !w.uncertain {
		var holder *run
		var c *call
		w.locked(func() { holder = w.runLocked(conflict.Holder); c = holder.call })
		v := w.get(holder)
		if c == nil {
			return // a continuation
		}
		free := v.State.Final() && max(instantOf(v.Finished), instantOf(v.Created)+c.opts.duration("unique_for"))+slack < began
		if !sameUniqueKey(calls[0], c) || free && !w.disturbed(span{0, began}) {
			w.violate("unique", "%v was rejected in favor of %v, which does not hold its key", calls[0], holder)
		}
	}

	limited := func(c *call) bool {
		t := w.current().tenants[c.opts.text("tenant")]
		return t.MaxWaiting+t.Calls.N+w.current().queues[cmp.Or(c.opts.text("queue"), scheduler.DefaultQueue)].MaxWaiting > 0
	}
	if errors.Is(err, scheduler.ErrOverloaded) && !slices.ContainsFunc(calls, limited) && !w.disturbed(span{began, now()}) {
		w.violate("quotas", "%v has no quota: %v", calls[0], err)
	}
}

// checkQuotas checks that calls which were accepted did not exceed a quota.
func (w *world) checkQuotas(calls []*call, began instant) {
	c := calls[0]
	queue, tenant := cmp.Or(c.opts.text("queue"), scheduler.DefaultQueue), c.opts.text("tenant")
	q, t := w.current().queues[queue], w.current().tenants[tenant]
	if q.MaxWaiting+t.MaxWaiting+t.Calls.N == 0 || c.opts.has("Debounce") { // merged calls are free
		return
	}

	// Count the runs that have been pending since before the call.
	inQueue, ofTenant := 0, 0
	for _, r := range w.list() {
		if v := r.last; r.enqueue != nil && r.enqueue.from < began && v.Fence == 0 && v.DebounceKey == "" {
			if v.Queue == queue {
				inQueue++
			}
			if v.Tenant == tenant {
				ofTenant++
			}
		}
	}
	if q.MaxWaiting > 0 && inQueue >= q.MaxWaiting || t.MaxWaiting > 0 && ofTenant >= t.MaxWaiting {
		w.violate("quotas", "%v was accepted although its queue has %d pending runs and its tenant %d", c, inQueue, ofTenant)
	}

	earlier := 0
	for _, e := range slices.Backward(w.enqueues[:len(w.enqueues)-len(calls)]) {
		if t.Calls.N == 0 || e.from < w.current().from || w.disturbed(span{e.from, now()}) {
			break
		}
		if e.call.opts.text("tenant") != tenant || e.call.opts.has("Debounce") {
			continue
		}
		if earlier++; now()-e.from < time.Duration(earlier+1-max(t.Calls.Burst, 1))*t.Calls.Per/time.Duration(t.Calls.N)-slack {
			w.violate("quotas", "%v was accepted after %d calls since %v, but Tenant.Calls is %v", c, earlier, e.from, t.Calls)
		}
	}
}
