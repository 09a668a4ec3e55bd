package dispatch

import (
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// This file keeps the accounts of the [overtakingRule] as leases begin and end.

// Once more than maxLineIndexes tenants have a [lineIndex], one without leases keeps it only
// if it has more than fewPartitions, which would make it slow to rebuild.
var maxLineIndexes = threshold.New(1024, 1)

const fewPartitions = 16

// index returns t's index, which it builds if necessary. Most tenants never need one.
func (o *overtakingRule) index(t *tenantState) *lineIndex {
	if t.lines == nil {
		t.lines = newLineIndex(t)
		o.indexed[t] = struct{}{}
	}
	return t.lines
}

// trim discards t's index if it is not worth its memory.
func (o *overtakingRule) trim(t *tenantState) {
	if t.lines == nil || t.slots != nil {
		return
	}
	if t.partitions == 0 || t.partitions <= fewPartitions && len(o.indexed) > maxLineIndexes.Get() {
		o.discard(t)
	}
}

func (o *overtakingRule) discard(t *tenantState) {
	t.lines.discard()
	t.lines = nil
	delete(o.indexed, t)
}

// discardAll must precede a change of the worker groups, or of [queueState.restricts].
func (o *overtakingRule) discardAll() {
	for t := range o.indexed {
		o.discard(t)
	}
}

// start records the lease that is being proposed for l. Like adopt, it returns nil
// if the rule ignores the lease.
func (o *overtakingRule) start(l *runStartCandidate) *heldSlot {
	t := l.tenant
	if owed := t.owedTokens[l.queue] - int64(max(l.cost, 1)); owed > 0 {
		t.owedTokens[l.queue] = owed
	} else {
		delete(t.owedTokens, l.queue)
	}

	s := o.hold(t, heldSlot{key: l.lineKey(), session: l.worker.session})
	if s != nil && s.line != nil {
		s.line.lastStart = max(s.line.lastStart, l.elapsed)
	}
	return s
}

// overtook charges the new lease s of the run e to the quarter.
func (o *overtakingRule) overtook(c *leaseCandidate, e *queuedRun, s *heldSlot) {
	t, q := c.input.tenant, c.input.queue
	t.changeSlot(s, func() { s.overtook, s.position = true, e.position() })
	if !c.passesQueue || q.Rate.N == 0 {
		return
	}
	if t.owedTokens == nil {
		t.owedTokens = make(map[*queueState]int64)
	}
	t.owedTokens[q] = (overtakingDivisor - 1) * int64(max(e.cost, 1))
}

// adopt records a lease that was granted before a rebuild, or by another leader. It counts as
// having overtaken every waiting run that was due earlier, so that a failover does not hand
// out another quarter.
func (o *overtakingRule) adopt(r *store.Run, l *leaseState, now clockReading) *heldSlot {
	at, e := runPartitionKey{task: r.Spec.Task, within: r.Spec.Within}, entryOf(r, now)
	key := newLineKey(l.queue, &at, r.Spec.Priority, o.lineKind(l.queue, lineKindOf(r)))
	key.usesResources = len(r.Spec.Uses) > 0
	return o.hold(l.tenant, heldSlot{key: key, session: l.session, yielded: l.place == store.PlaceYielded, overtook: true, position: e.position()})
}

func (o *overtakingRule) hold(t *tenantState, slot heldSlot) *heldSlot {
	if o.off || slot.key.queue.Name == store.Locks {
		return nil
	}
	s := o.unused
	if s == nil {
		s = new(heldSlot)
	}
	o.unused = s.next

	*s = slot
	s.next, t.slots = t.slots, s
	if s.next != nil {
		s.next.prev = s
	}
	if t.lines != nil {
		t.lines.addSlot(s)
	}
	return s
}

// placeChanged follows a handler that yields or reacquires its slot.
func (o *overtakingRule) placeChanged(l *leaseState) {
	if s := l.slot; s != nil {
		l.tenant.changeSlot(s, func() { s.yielded = l.place == store.PlaceYielded })
	}
}

func (t *tenantState) changeSlot(s *heldSlot, change func()) {
	if t.lines == nil {
		change()
		return
	}
	t.lines.countSlot(s, -1)
	change()
	t.lines.countSlot(s, +1)
	t.lines.lineChanged(s.line)
}

// end releases the lease's slot.
func (o *overtakingRule) end(l *leaseState) {
	t, s := l.tenant, l.slot
	if s == nil {
		return
	}
	if t.lines != nil {
		t.lines.removeSlot(s)
	}

	if s.prev != nil {
		s.prev.next = s.next
	} else {
		t.slots = s.next
	}
	if s.next != nil {
		s.next.prev = s.prev
	}
	*s = heldSlot{next: o.unused}
	o.unused = s
	o.trim(t)
}
