package store_test

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/storetest"
)

// invariantChecker is a reference model that is built only from commands, results
// and events.
type invariantChecker struct {
	t            *testing.T
	ticks        map[uint64][]store.Span // decided, by schedule
	runs         map[store.RunID]*modelRun
	created      map[store.RunID]creation
	fence        uint64
	queues       map[string]store.Queue
	held         map[string]int                      // held permits, by queue and by key
	firstResults map[[2]uint64]store.Result          // by session and sequence number
	codes        map[store.Kind]map[store.Code]int   // result counts
	ends         map[store.RunState]int              // final state counts
	outcomes     map[store.TickOutcome]int           // tick outcome counts
	duplicates   int                                 // repeated commands
	permits      map[store.RunPlace]int              // permit transition counts
	keys         map[string]map[store.RunID]struct{} // live runs by unique key
}

// creation is the index of a run's last enqueue, and whether the caller chose its ID.
type creation struct {
	index uint64
	named bool
}

// modelRun is the model's view of a run.
type modelRun struct {
	run     *store.Run
	leased  bool
	final   bool
	paused  bool
	retried uint32
}

func newInvariantChecker(t *testing.T) *invariantChecker {
	t.Helper()
	return &invariantChecker{
		t: t, ticks: make(map[uint64][]store.Span), runs: make(map[store.RunID]*modelRun),
		created: make(map[store.RunID]creation),
		queues:  make(map[string]store.Queue), held: make(map[string]int), firstResults: make(map[[2]uint64]store.Result),
		codes: make(map[store.Kind]map[store.Code]int), ends: make(map[store.RunState]int),
		outcomes: make(map[store.TickOutcome]int), permits: make(map[store.RunPlace]int), keys: make(map[string]map[store.RunID]struct{}),
	}
}

// checkResults checks that duplicate commands get the original result, and that no ID is
// reused on the basis of a stale read.
func (ic *invariantChecker) checkResults(index uint64, b *store.Batch, results []store.Result) {
	if len(results) != len(b.Commands) {
		ic.t.Fatalf("%d results of %d commands", len(results), len(b.Commands))
	}
	for i, c := range b.Commands {
		if ic.codes[c.Kind] == nil {
			ic.codes[c.Kind] = make(map[store.Code]int)
		}
		ic.codes[c.Kind][results[i].Code]++
		if c.Session == 0 || c.Seq == 0 {
			ic.checkEnqueue(index, c.Enqueue, results[i])
			continue
		}
		at := [2]uint64{c.Session, c.Seq}
		first, repeated := ic.firstResults[at]
		if !repeated {
			ic.firstResults[at] = results[i]
			ic.checkEnqueue(index, c.Enqueue, results[i])
			continue
		}
		ic.duplicates++
		code := results[i].Code
		if code != store.CodeRepeated && code != store.CodeSessionGone && !gocmp.Equal(results[i], first) {
			ic.t.Errorf("command %d of session %d: %+v, the first time %+v", c.Seq, c.Session, results[i], first)
		}
	}
}

func (ic *invariantChecker) checkEnqueue(index uint64, e *store.Enqueue, res store.Result) {
	if e == nil || res.Code != store.OK {
		return
	}
	for i := range e.Runs {
		if existing, _ := res.Existing(i); !existing.IsZero() {
			continue
		}
		id := e.Runs[i].ID
		if last := ic.created[id]; last.index > e.AsOf && (e.Named || last.named) {
			ic.t.Errorf("run %v: enqueued at index %d, and again at %d with AsOf %d", id, last.index, index, e.AsOf)
		}
		ic.created[id] = creation{index, e.Named}
	}
}

func (ic *invariantChecker) checkEvent(e store.Event) {
	switch e.Kind {
	case store.EventEnqueued:
		ic.enqueued(e)
	case store.EventLeased:
		ic.leased(e)
	case store.EventRescheduled, store.EventFinished:
		ic.ended(e)
	case store.EventCheckpointed:
		l := ic.lookup(e)
		if l == nil || !l.leased {
			ic.t.Errorf("run %v: a checkpoint without a lease", e.Run.ID)
			return
		}
		l.run = e.Run
	case store.EventYielded, store.EventResuming, store.EventResumed:
		ic.permitChanged(e)
	case store.EventRunPaused, store.EventRunResumed:
		if l := ic.lookup(e); l != nil {
			l.run, l.paused = e.Run, e.Kind == store.EventRunPaused
		}
	case store.EventSteps: // any other change of the record
		if l := ic.lookup(e); l != nil {
			l.run = e.Run
		}
	case store.EventTick:
		ic.ticked(e.Tick)
	case store.EventScheduleGone:
		ic.deleted(e.Schedule)
	case store.EventQueueSet, store.EventTenantSet:
		ic.queues[e.Queue.Name] = *e.Queue
	}
}

func (ic *invariantChecker) lookup(e store.Event) *modelRun {
	l := ic.runs[e.Run.ID]
	if l == nil {
		ic.t.Errorf("run %v: event %d of a run that was never enqueued", e.Run.ID, e.Kind)
	}
	return l
}

func (ic *invariantChecker) enqueued(e store.Event) {
	if l := ic.runs[e.Run.ID]; l != nil && !l.final {
		ic.t.Errorf("run %v: enqueued twice", e.Run.ID)
	}
	ic.runs[e.Run.ID] = &modelRun{run: e.Run}
	ic.acquireUniqueKey(e.Run)
}

func (ic *invariantChecker) leased(e store.Event) {
	l := ic.lookup(e)
	switch {
	case l == nil:
		return
	case l.leased || l.final:
		ic.t.Errorf("run %v: leased while leased or final", e.Run.ID)
	case l.paused:
		ic.t.Errorf("run %v: leased while it is paused", e.Run.ID)
	case e.Fence <= ic.fence || e.Run.Fence != e.Fence || e.Run.Session != e.Session:
		ic.t.Errorf("run %v: fence %d after %d", e.Run.ID, e.Fence, ic.fence)
	}
	ic.fence = e.Fence
	for _, o := range ic.runs {
		if o.leased && o.run.Place == store.PlaceResuming && o.run.Spec.Queue == e.Run.Spec.Queue && ic.fits(o.run) {
			ic.t.Errorf("run %v was leased ahead of resuming run %v", e.Run.ID, o.run.ID)
		}
	}
	ic.acquire(e.Run)
	l.run, l.leased = e.Run, true
}

// acquire takes a permit and checks that one was available.
func (ic *invariantChecker) acquire(r *store.Run) {
	if !ic.fits(r) {
		ic.t.Errorf("run %v exceeds a concurrency limit", r.ID)
	}
	ic.count(r, +1)
}

// fits reports whether the concurrency limits admit r.
func (ic *invariantChecker) fits(r *store.Run) bool {
	q, tenant := ic.queues[r.Spec.Queue], store.TenantQueue(r.Spec.Tenant)
	limit := uint32(0)
	for _, name := range []string{tenant, store.TenantQueue(ic.queues[tenant].Like), store.TenantQueue(store.AnyTenant)} {
		if name == tenant || name != store.TenantQueue("") {
			limit = cmp.Or(limit, ic.queues[name].Limit)
		}
	}
	return (limit == 0 || ic.held[tenant] < int(limit)) && (q.Limit == 0 || ic.held[q.Name] < int(q.Limit)) && (q.KeyLimit == 0 || r.Key == "" || ic.held[r.KeyID().Name()] < int(q.KeyLimit))
}

func (ic *invariantChecker) count(r *store.Run, n int) {
	ic.held[r.Spec.Queue] += n
	ic.held[store.TenantQueue(r.Spec.Tenant)] += n
	if r.Key != "" {
		ic.held[r.KeyID().Name()] += n
	}
}

// permitChanged tracks a run that releases or reacquires its permit.
func (ic *invariantChecker) permitChanged(e store.Event) {
	l := ic.lookup(e)
	if l == nil || !l.leased || l.run.Fence != e.Run.Fence {
		ic.t.Errorf("run %v: event %v without its lease", e.Run.ID, e.Kind)
		return
	}
	if l.run.Place == store.PlaceHeld {
		ic.count(e.Run, -1)
	}
	if e.Run.Place == store.PlaceHeld {
		ic.acquire(e.Run)
	}
	l.run = e.Run
	ic.permits[e.Run.Place]++
}

// ended handles the end of an attempt, a wait or a run.
func (ic *invariantChecker) ended(e store.Event) {
	l := ic.lookup(e)
	if l == nil {
		return
	}
	lost := l.run.State == store.Failed && l.run.More.LostFence != 0 && l.run.More.LostFence == e.Run.Fence
	if lost && e.Outcome == store.OutcomeSucceeded { // a late result, which takes no key or permit
		l.run = e.Run
		return
	}

	retried := uint32(0)
	if e.Run.More != nil {
		retried = e.Run.More.Revived
	}
	switch {
	case l.final && (e.Kind != store.EventRescheduled || retried != l.retried+1):
		ic.t.Errorf("run %v: final state %v changed to %v", e.Run.ID, l.run.State, e.Run.State)
	case l.leased && (e.Fence != l.run.Fence || e.Session != l.run.Session):
		ic.t.Errorf("run %v: lease %d/%d ended by %d/%d", e.Run.ID, l.run.Session, l.run.Fence, e.Session, e.Fence)
	case e.Run.State.Final() != (e.Kind == store.EventFinished):
		ic.t.Errorf("run %v: event %d with state %v", e.Run.ID, e.Kind, e.Run.State)
	}
	if l.leased && l.run.Place == store.PlaceHeld {
		ic.count(e.Run, -1)
	}
	if l.final {
		ic.acquireUniqueKey(e.Run)
	}
	l.run, l.leased, l.final, l.retried = e.Run, false, e.Run.State.Final(), retried
	l.paused = l.paused && !l.final
	if l.final {
		ic.ends[e.Run.State]++
		if e.Run.More != nil {
			delete(ic.keys[e.Run.Spec.Task+"/"+e.Run.More.Unique], e.Run.ID)
		}
	}
}

// acquireUniqueKey checks that a run that becomes live is the only one with its unique key.
func (ic *invariantChecker) acquireUniqueKey(r *store.Run) {
	if r.More == nil || r.More.Unique == "" {
		return
	}
	key := r.Spec.Task + "/" + r.More.Unique
	if ic.keys[key] == nil {
		ic.keys[key] = make(map[store.RunID]struct{})
	}
	ic.keys[key][r.ID] = struct{}{}
	if len(ic.keys[key]) > 1 {
		ic.t.Errorf("unique key %q is held by %d live runs", key, len(ic.keys[key]))
	}
}

// cancelsCatchUp reports whether t replaces the outcome of a tick whose catch-up run was
// canceled by pruning before it started.
func cancelsCatchUp(t *store.Tick) bool { return t.Outcome == store.TickMissed && !t.Run.IsZero() }

// ticked checks that no decided tick gets a second outcome. Loose ticks may.
func (ic *invariantChecker) ticked(t *store.Tick) {
	ic.outcomes[t.Outcome]++
	if t.Backfill {
		return // the original outcome is kept
	}
	if cancelsCatchUp(t) {
		return // the tick stays decided
	}
	for _, d := range ic.ticks[t.Schedule] {
		if d.From <= t.To && t.From <= d.To {
			ic.t.Errorf("schedule %d: ticks %d to %d are decided again by %d to %d", t.Schedule, d.From, d.To, t.From, t.To)
		}
	}
	if !t.LetGo() {
		ic.ticks[t.Schedule] = append(ic.ticks[t.Schedule], store.Span{From: t.From, To: t.To})
	}
}

// deleted forgets the outcomes that deleting sc gave its paused ticks, which an undo withdraws.
func (ic *invariantChecker) deleted(sc *store.Schedule) {
	ledger, _ := sc.Ledgers()
	ic.ticks[ledger] = slices.DeleteFunc(ic.ticks[ledger], func(d store.Span) bool {
		_, decidedBefore := sc.DecidedAt(d.From)
		return !decidedBefore && sc.Next != 0 && d.From >= sc.Next
	})
}

// checkState compares the state's queries with the model.
func (ic *invariantChecker) checkState(s *store.State) {
	live := 0
	waiting, leased := make(map[string]int), make(map[string]int)
	for id, l := range ic.runs {
		got := s.LiveRun(id)
		if l.final {
			if got != nil {
				ic.t.Errorf("run %v is final and live", id)
			}
			continue
		}
		live++
		if got != l.run {
			ic.t.Errorf("run %v: record differs from its last event (-event +state):\n%s", id, gocmp.Diff(l.run, got, gocmp.Exporter(func(reflect.Type) bool { return true })))
		}
		if l.leased && l.run.Place == store.PlaceResuming && ic.fits(l.run) {
			ic.t.Errorf("run %v did not resume despite a free permit", id)
		}
		if l.leased {
			leased[l.run.Spec.Queue]++
		} else {
			waiting[l.run.Spec.Queue]++
		}
	}
	if s.Live() != live {
		ic.t.Errorf("%d live runs, want %d", s.Live(), live)
	}
	for _, q := range s.Queues() {
		if q.Waiting != waiting[q.Name] || q.Leased != leased[q.Name] || q.Leased-q.Yielded != ic.held[q.Name] {
			ic.t.Errorf("queue %+v, want %d waiting and %d leased", q, waiting[q.Name], leased[q.Name])
		}
	}
}

func TestLongState_Invariants(t *testing.T) {
	const entries = 1500
	for seed := range uint64(thorough.Rounds(t, 3, 12)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			g, s, m := storetest.NewGenerator(seed), store.NewState(), newInvariantChecker(t)
			for index := uint64(1); index <= entries && !t.Failed(); index++ {
				b := g.Next(s)
				results, events := s.Apply(index, 1, b)
				g.Observe(index, events)
				m.checkResults(index, b, results)
				for _, e := range events {
					m.checkEvent(e)
				}
				if index%50 == 0 {
					m.checkState(s)
				}
			}
			t.Logf("final states %v, ticks %v, duplicates %d, permits %v, codes %v", m.ends, m.outcomes, m.duplicates, m.permits, m.codes)
		})
	}
}
