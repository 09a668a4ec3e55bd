package dispatch

import (
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// gateInput describes a candidate run to the gates. It caches pointers into the
// dispatcher, so it is valid only while the lock is held.
type look struct {
	moment
	slots  uint64 // [store.State.Slots]
	at     laneKey
	queue  *queue
	tenant *tenant
	key    *key // nil if the queue does not use keys
	crew   *crew
	class  store.Priority
	clock  store.Clock
	due    int64
	shuns  uint32 // low 32 bits of the session that could not decode the input, or 0
	doubt  bool   // see [timerQueue.inDoubt]

	care care

	saving *saving

	crowd  int     // see [workerGroup.loadLimit]
	worker *worker // chosen by the last gate

	leases map[store.RunID]lease // set only by Explain
}

// A prefetchPolicy limits how early a run may be sent to a worker.
type care uint8

const (
	careless care = iota // up to releaseAhead early, within the worker's capacity
	careful              // losing the worker would fail the run: when due; see lastAttemptDivisor
	exact                // rate limited: when due and a slot is free
	numCares
)

func careOf(q *queue, t *tenant, lastChance bool) care {
	switch {
	case q.Rate.Slow() || q.KeyRate.Slow() || t.Rate.Slow():
		return exact
	case lastChance:
		return careful
	}
	return careless
}

func (w *line) care() care { return careOf(w.lane.queue, w.lane.tenant, w.head().careful) }

// inputFor returns the gate input for a run that is not queued. The caller sets its
// due time.
func (b *backlog) look(id store.RunID, spec *store.Spec, key store.KeyID, crashes uint32, now moment) look {
	wants := b.wantsOf(spec, id)
	l := look{moment: now, slots: b.slots, queue: b.queue(spec.Queue), tenant: b.tenant(spec.Tenant), crew: b.crew(spec.Task, wants), class: spec.Priority}
	l.at = laneKey{spec.Queue, spec.Task, spec.Tenant, nil, spec.Within, wants}
	l.care, l.saving = careOf(l.queue, l.tenant, spec.LastChance(crashes)), &b.saving
	l.about(b, key)
	return l
}

// setKey reuses the input for a run that differs only in its key.
func (l *look) about(b *backlog, key store.KeyID) {
	l.key, l.at.key = nil, nil
	if l.queue.Keyed() {
		l.key = b.key(key)
		l.at.key = l.queue.apart(l.key, l.elapsed)
	}
}

// headInput returns the gate input for the first run of w.
func (b *backlog) lookAt(w *line, now moment) look {
	e := w.head()
	return look{
		moment: now, slots: b.slots, at: w.lane.at, queue: w.lane.queue, tenant: w.lane.tenant, key: w.lane.at.key, crew: w.lane.crew, class: w.class, clock: e.clock, due: e.due,
		care: w.care(), shuns: e.shuns, saving: &b.saving,
	}
}

// ahead returns how long before it is due the run may be granted (ns).
func (l *look) ahead() int64 {
	if l.care != careless || l.queue.Rate.N > 0 || l.queue.KeyRate.N > 0 || l.tenant.Rate.N > 0 { // rate limits are charged at grant time
		return 0
	}
	return releaseAhead
}

// left returns the ns until the run is due.
func (l *look) left() int64 { return l.due - l.on(l.clock) }

// A gate is one condition that a run must meet before it is leased.
type gate struct {
	name string
	// blocker returns the scope blocked along with a heap's head: its queue,
	// tenant, key or the heap itself. If nil, the gate blocks the whole tier.
	holder func(*line) holder
	// blocks reports whether the run must wait.
	holds func(*look) bool
	// reason explains why.
	says func(*look) string
	// counts, if set, fills in the usage of a concurrency limit.
	counts func(*look, *Gate)
	// opens, if set, returns when the gate opens, in elapsed ns.
	opens func(*look) int64
}

func itsQueue(w *line) holder  { return w.lane.queue }
func itsTenant(w *line) holder { return w.lane.tenant }
func itsKey(w *line) holder    { return w.lane.at.key }
func itsLine(w *line) holder   { return w }

// gates lists the gates in evaluation order. Granting and Explain share it.
var gates = [...]gate{
	{
		name:   "paused",
		holder: itsQueue,
		holds:  func(l *look) bool { return l.queue.Paused },
		says:   func(l *look) string { return fmt.Sprintf(message.QueuePaused, l.at.queue) },
	},
	{
		name:   "breaker",
		holder: itsQueue,
		holds:  func(l *look) bool { return l.queue.Shut.Until > l.elapsed },
		says:   func(l *look) string { return l.queue.tells(l.elapsed) },
		opens:  func(l *look) int64 { return l.queue.Shut.Until },
	},
	{
		name:   "tenant_paused",
		holder: itsTenant,
		holds:  func(l *look) bool { return l.tenant.Paused },
		says:   func(l *look) string { return fmt.Sprintf(message.TenantPaused, l.at.tenant) },
	},
	{
		name:   "tenant_limit",
		holder: itsTenant,
		holds:  func(l *look) bool { return l.tenant.full(l.tenant.Limit) && !l.tenant.ample(l) },
		says: func(l *look) string {
			return fmt.Sprintf(message.TenantAtLimit, l.at.tenant, l.tenant.Limit, l.tenant.atWork(l.slots))
		},
		counts: func(l *look, g *Gate) { g.Have, g.Most = l.tenant.atWork(l.slots), int(l.tenant.Limit) },
	},
	{
		name:   "queue_limit",
		holder: itsQueue,
		holds:  func(l *look) bool { return l.queue.full(l.queue.Limit) && !l.queue.ample(l) },
		says: func(l *look) string {
			text := fmt.Sprintf(message.QueueAtLimit, l.at.queue, l.queue.Limit, l.queue.atWork(l.slots))
			if n := l.queue.places[store.PlaceResuming]; n > 0 {
				text += fmt.Sprintf("; "+message.ResumingAhead, n)
			}
			return text
		},
		counts: func(l *look, g *Gate) { g.Have, g.Most = l.queue.atWork(l.slots), int(l.queue.Limit) },
	},
	{
		name:   "key_limit",
		holder: itsKey,
		holds:  func(l *look) bool { return l.key != nil && l.key.full(l.queue.KeyLimit) },
		says: func(l *look) string {
			if l.at.queue == store.Locks {
				return fmt.Sprintf(message.LockHeld, l.key.Key, l.key.last)
			}
			if l.queue.KeyLimit == 1 {
				return fmt.Sprintf(message.KeyHeld, l.key.Key, l.at.queue, l.queue.KeyLimit, l.key.last)
			}
			return fmt.Sprintf(message.KeyAtLimit, l.key.Key, l.at.queue, l.queue.KeyLimit)
		},
		counts: func(l *look, g *Gate) { g.Have, g.Most, g.By = l.key.busy(), int(l.queue.KeyLimit), l.key.last },
	},
	{
		name:   "tenant_rate",
		holder: itsTenant,
		holds:  func(l *look) bool { return l.tenant.Rate.Opens(l.tenant.next) > l.elapsed },
		says: func(l *look) string {
			return fmt.Sprintf(message.TenantRateLimited, l.at.tenant, l.rated(l.tenant.Rate, l.tenant.next))
		},
		opens: func(l *look) int64 { return l.tenant.Rate.Opens(l.tenant.next) },
	},
	{
		name:   "queue_rate",
		holder: itsQueue,
		holds:  func(l *look) bool { return l.queue.Rate.Opens(l.queue.next) > l.elapsed },
		says: func(l *look) string {
			return fmt.Sprintf(message.QueueRateLimited, l.at.queue, l.rated(l.queue.Rate, l.queue.next))
		},
		opens: func(l *look) int64 { return l.queue.Rate.Opens(l.queue.next) },
	},
	{
		name:   "key_rate",
		holder: itsKey,
		holds:  func(l *look) bool { return l.key != nil && l.queue.KeyRate.Opens(l.key.next) > l.elapsed },
		says: func(l *look) string {
			return fmt.Sprintf(message.KeyRateLimited, l.key.Key, l.at.queue, l.rated(l.queue.KeyRate, l.key.next))
		},
		opens: func(l *look) int64 { return l.queue.KeyRate.Opens(l.key.next) },
	},
	{
		name:  "clock",
		holds: func(l *look) bool { return l.doubt },
		says: func(*look) string {
			return message.ExpiryUnverified
		},
	},
	{name: "handler", holds: lacks("handler"), says: whatLacks},
	{name: "labels", holds: lacks("labels"), says: whatLacks},
	{name: "resources", holds: lacks("resources"), says: whatLacks},
	{
		name:   "due",
		holder: itsLine,
		holds:  func(l *look) bool { return l.left() > l.ahead() },
		says:   func(l *look) string { return message.NotDue },
		opens:  func(l *look) int64 { return l.elapsedAt(l.clock, l.due) },
	},
	{
		name: "worker",
		holds: func(l *look) bool {
			l.worker = l.choose()
			return l.worker == nil && len(l.crew.workers) > 0 // with no workers, an earlier gate blocks the run
		},
		says: (*look).busy,
	},
}

// rated describes a rate limit and its next start.
func (l *look) rated(r store.Rate, next int64) string {
	wait := time.Duration(r.Opens(next) - l.elapsed).Round(time.Millisecond)
	return fmt.Sprintf(message.RateAndNextStart, r.N, time.Duration(r.Per), wait)
}

// busy explains why no worker accepts the run.
func (l *look) busy() string {
	if l.short() {
		return fmt.Sprintf(message.ResourcesBusy, useText(l.at.wants.uses), l.at.task)
	}

	slots := 0
	for _, w := range l.crew.workers {
		if w.stops() {
			continue
		}
		if slots += w.slots; l.class == store.Critical {
			slots += w.reserved
		}
	}
	switch sole := l.sole(); {
	case slots == 0: // all are draining or starting
		return fmt.Sprintf(message.NoWorkerAccepting, l.at.task)
	case sole != nil && slots == 1:
		return fmt.Sprintf(message.TenantUsesOnlySlot, sole.name(), l.at.task)
	case sole != nil:
		return fmt.Sprintf(message.TenantUsesAllSlots, sole.name(), slots, l.at.task)
	case slots == 1:
		return fmt.Sprintf(message.OnlySlotBusy, l.at.task)
	}
	return fmt.Sprintf(message.AllSlotsBusy, slots, l.at.task)
}

// soleTenant returns the other, named tenant that occupies all slots available to
// the run, or nil.
func (l *look) sole() (t *tenant) {
	for _, has := range l.leases {
		if has.place == store.PlaceYielded || has.queue.Name == store.Locks || !slices.ContainsFunc(l.crew.workers, func(w *worker) bool { return w.session == has.session }) {
			continue // occupies none of those slots
		}
		if has.tenant == l.tenant || has.tenant.name() == "" || t != nil && t != has.tenant {
			return nil
		}
		t = has.tenant
	}
	return t
}

// blocked returns the first gate that blocks the run, or nil.
func (l *look) blocked() *gate {
	for i := range gates {
		if gates[i].holds(l) {
			return &gates[i]
		}
	}
	return nil
}

// A Gate is the result of evaluating one gate for a run.
type Gate struct {
	Name   string `json:"name"`
	Open   bool   `json:"open,omitempty"`
	Reason string `json:"reason,omitempty"` // why it is closed, a sentence
	Until  int64  `json:"until,omitempty"`  // when it opens, ns on the run's clock; 0 if unknown

	// Set when a concurrency limit is reached.
	Have int         `json:"have,omitempty"` // runs executing
	Most int         `json:"most,omitempty"` // the limit
	By   store.RunID `json:"by,omitzero"`    // for a key limit, the most recently started run
}

func (g *gate) stands(l *look) Gate {
	if !g.holds(l) {
		return Gate{Name: g.name, Open: true}
	}
	closed := Gate{Name: g.name, Reason: g.says(l)}
	if g.opens != nil {
		closed.Until = g.opens(l) - l.elapsed + l.on(l.clock)
	}
	if g.counts != nil {
		g.counts(l, &closed)
	}
	return closed
}

// Explain evaluates all gates for a pending run, in order; the first closed one
// blocks it. ok is false on a follower.
func (d *Dispatcher) Explain(r *store.Run) (all []Gate, ok bool) {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.leading {
		return nil, false
	}
	l := d.backlog.look(r.ID, r.Spec, r.KeyID(), r.Crashes, now)
	l.clock, l.due, l.doubt, l.leases = r.Clock, r.Due, d.agenda.inDoubt(r), d.roster.leases
	for i := range gates {
		all = append(all, gates[i].stands(&l))
	}
	return all, true
}
