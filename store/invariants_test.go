package store_test

import (
	"cmp"
	"fmt"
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
	revived uint32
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

// results checks that duplicate commands get the original result, and that no ID is
// reused on the basis of a stale read.
func (m *invariantChecker) results(index uint64, b *store.Batch, results []store.Result) {
	if len(results) != len(b.Commands) {
		m.t.Fatalf("%d results of %d commands", len(results), len(b.Commands))
	}
	for i, c := range b.Commands {
		if m.codes[c.Kind] == nil {
			m.codes[c.Kind] = make(map[store.Code]int)
		}
		m.codes[c.Kind][results[i].Code]++
		if c.Session == 0 || c.Seq == 0 {
			m.enqueues(index, c.Enqueue, results[i])
			continue
		}
		at := [2]uint64{c.Session, c.Seq}
		first, repeated := m.firstResults[at]
		if !repeated {
			m.firstResults[at] = results[i]
			m.enqueues(index, c.Enqueue, results[i])
			continue
		}
		m.duplicates++
		code := results[i].Code
		if code != store.CodeRepeated && code != store.CodeSessionGone && !gocmp.Equal(results[i], first) {
			m.t.Errorf("command %d of session %d: %+v, the first time %+v", c.Seq, c.Session, results[i], first)
		}
	}
}

func (m *invariantChecker) enqueues(index uint64, e *store.Enqueue, res store.Result) {
	if e == nil || res.Code != store.OK {
		return
	}
	for i := range e.Runs {
		if existing, _ := res.Existing(i); !existing.IsZero() {
			continue
		}
		id := e.Runs[i].ID
		if last := m.created[id]; last.index > e.AsOf && (e.Named || last.named) {
			m.t.Errorf("run %v: enqueued at index %d, and again at %d with AsOf %d", id, last.index, index, e.AsOf)
		}
		m.created[id] = creation{index, e.Named}
	}
}

func (m *invariantChecker) event(e store.Event) {
	switch e.Kind {
	case store.EventEnqueued:
		m.enqueued(e)
	case store.EventLeased:
		m.leased(e)
	case store.EventRescheduled, store.EventFinished:
		m.ended(e)
	case store.EventCheckpointed:
		l := m.lookup(e)
		if l == nil || !l.leased {
			m.t.Errorf("run %v: a checkpoint without a lease", e.Run.ID)
			return
		}
		l.run = e.Run
	case store.EventYielded, store.EventResuming, store.EventResumed:
		m.permitChanged(e)
	case store.EventRunPaused, store.EventRunResumed:
		if l := m.lookup(e); l != nil {
			l.run, l.paused = e.Run, e.Kind == store.EventRunPaused
		}
	case store.EventTick:
		m.ticked(e.Tick)
	case store.EventQueueSet, store.EventTenantSet:
		m.queues[e.Queue.Name] = *e.Queue
	}
}

func (m *invariantChecker) lookup(e store.Event) *modelRun {
	l := m.runs[e.Run.ID]
	if l == nil {
		m.t.Errorf("run %v: event %d of a run that was never enqueued", e.Run.ID, e.Kind)
	}
	return l
}

func (m *invariantChecker) enqueued(e store.Event) {
	if l := m.runs[e.Run.ID]; l != nil && !l.final {
		m.t.Errorf("run %v: enqueued twice", e.Run.ID)
	}
	m.runs[e.Run.ID] = &modelRun{run: e.Run}
	m.hold(e.Run)
}

func (m *invariantChecker) leased(e store.Event) {
	l := m.lookup(e)
	switch {
	case l == nil:
		return
	case l.leased || l.final:
		m.t.Errorf("run %v: leased while leased or final", e.Run.ID)
	case l.paused:
		m.t.Errorf("run %v: leased while it is paused", e.Run.ID)
	case e.Fence <= m.fence || e.Run.Fence != e.Fence || e.Run.Session != e.Session:
		m.t.Errorf("run %v: fence %d after %d", e.Run.ID, e.Fence, m.fence)
	}
	m.fence = e.Fence
	for _, o := range m.runs {
		if o.leased && o.run.Place == store.PlaceResuming && o.run.Spec.Queue == e.Run.Spec.Queue && m.fits(o.run) {
			m.t.Errorf("run %v was leased ahead of resuming run %v", e.Run.ID, o.run.ID)
		}
	}
	m.acquire(e.Run)
	l.run, l.leased = e.Run, true
}

// acquire takes a permit and checks that one was available.
func (m *invariantChecker) acquire(r *store.Run) {
	if !m.fits(r) {
		m.t.Errorf("run %v exceeds a concurrency limit", r.ID)
	}
	m.count(r, +1)
}

// fits reports whether the concurrency limits admit r.
func (m *invariantChecker) fits(r *store.Run) bool {
	q, tenant := m.queues[r.Spec.Queue], store.TenantQueue(r.Spec.Tenant)
	limit := uint32(0)
	for _, name := range []string{tenant, store.TenantQueue(m.queues[tenant].Like), store.TenantQueue(store.AnyTenant)} {
		if name == tenant || name != store.TenantQueue("") {
			limit = cmp.Or(limit, m.queues[name].Limit)
		}
	}
	return (limit == 0 || m.held[tenant] < int(limit)) && (q.Limit == 0 || m.held[q.Name] < int(q.Limit)) && (q.KeyLimit == 0 || r.Key == "" || m.held[r.KeyID().Name()] < int(q.KeyLimit))
}

func (m *invariantChecker) count(r *store.Run, n int) {
	m.held[r.Spec.Queue] += n
	m.held[store.TenantQueue(r.Spec.Tenant)] += n
	if r.Key != "" {
		m.held[r.KeyID().Name()] += n
	}
}

// permitChanged tracks a run that releases or reacquires its permit.
func (m *invariantChecker) permitChanged(e store.Event) {
	l := m.lookup(e)
	if l == nil || !l.leased || l.run.Fence != e.Run.Fence {
		m.t.Errorf("run %v: event %v without its lease", e.Run.ID, e.Kind)
		return
	}
	if l.run.Place == store.PlaceHeld {
		m.count(e.Run, -1)
	}
	if e.Run.Place == store.PlaceHeld {
		m.acquire(e.Run)
	}
	l.run = e.Run
	m.permits[e.Run.Place]++
}

// ended handles the end of an attempt, a wait or a run.
func (m *invariantChecker) ended(e store.Event) {
	l := m.lookup(e)
	if l == nil {
		return
	}
	revived := uint32(0)
	if e.Run.More != nil {
		revived = e.Run.More.Revived
	}
	switch {
	case l.final && (e.Kind != store.EventRescheduled || revived != l.revived+1):
		m.t.Errorf("run %v: final state %v changed to %v", e.Run.ID, l.run.State, e.Run.State)
	case l.leased && (e.Fence != l.run.Fence || e.Session != l.run.Session):
		m.t.Errorf("run %v: lease %d/%d ended by %d/%d", e.Run.ID, l.run.Session, l.run.Fence, e.Session, e.Fence)
	case e.Run.State.Final() != (e.Kind == store.EventFinished):
		m.t.Errorf("run %v: event %d with state %v", e.Run.ID, e.Kind, e.Run.State)
	}
	if l.leased && l.run.Place == store.PlaceHeld {
		m.count(e.Run, -1)
	}
	if l.final {
		m.hold(e.Run)
	}
	l.run, l.leased, l.final, l.revived = e.Run, false, e.Run.State.Final(), revived
	l.paused = l.paused && !l.final
	if l.final {
		m.ends[e.Run.State]++
		if e.Run.More != nil {
			delete(m.keys[e.Run.Spec.Task+"/"+e.Run.More.Unique], e.Run.ID)
		}
	}
}

// hold checks that a run that becomes live is the only one with its unique key.
func (m *invariantChecker) hold(r *store.Run) {
	if r.More == nil || r.More.Unique == "" {
		return
	}
	key := r.Spec.Task + "/" + r.More.Unique
	if m.keys[key] == nil {
		m.keys[key] = make(map[store.RunID]struct{})
	}
	m.keys[key][r.ID] = struct{}{}
	if len(m.keys[key]) > 1 {
		m.t.Errorf("unique key %q is held by %d live runs", key, len(m.keys[key]))
	}
}

// ticked checks that no decided tick gets a second outcome. Loose ticks may.
func (m *invariantChecker) ticked(t *store.Tick) {
	m.outcomes[t.Outcome]++
	if t.Backfill {
		return // the original outcome is kept
	}
	for _, d := range m.ticks[t.Schedule] {
		if d.From <= t.To && t.From <= d.To {
			m.t.Errorf("schedule %d: ticks %d to %d are decided again by %d to %d", t.Schedule, d.From, d.To, t.From, t.To)
		}
	}
	if !t.LetGo() {
		m.ticks[t.Schedule] = append(m.ticks[t.Schedule], store.Span{From: t.From, To: t.To})
	}
}

// state compares the state's queries with the model.
func (m *invariantChecker) state(s *store.State) {
	live := 0
	waiting, leased := make(map[string]int), make(map[string]int)
	for id, l := range m.runs {
		got := s.LiveRun(id)
		if l.final {
			if got != nil {
				m.t.Errorf("run %v is final and live", id)
			}
			continue
		}
		live++
		if got != l.run {
			m.t.Errorf("run %v: record differs from its last event", id)
		}
		if l.leased && l.run.Place == store.PlaceResuming && m.fits(l.run) {
			m.t.Errorf("run %v did not resume despite a free permit", id)
		}
		if l.leased {
			leased[l.run.Spec.Queue]++
		} else {
			waiting[l.run.Spec.Queue]++
		}
	}
	if s.Live() != live {
		m.t.Errorf("%d live runs, want %d", s.Live(), live)
	}
	for _, q := range s.Queues() {
		if q.Waiting != waiting[q.Name] || q.Leased != leased[q.Name] || q.Leased-q.Yielded != m.held[q.Name] {
			m.t.Errorf("queue %+v, want %d waiting and %d leased", q, waiting[q.Name], leased[q.Name])
		}
	}
}

func TestState_Invariants(t *testing.T) {
	const entries = 1500
	for seed := range uint64(thorough.Rounds(t, 3, 12)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			g, s, m := storetest.NewGenerator(seed), store.NewState(), newInvariantChecker(t)
			for index := uint64(1); index <= entries && !t.Failed(); index++ {
				b := g.Next(s)
				results, events := s.Apply(index, 1, b)
				g.Observe(index, events)
				m.results(index, b, results)
				for _, e := range events {
					m.event(e)
				}
				if index%50 == 0 {
					m.state(s)
				}
			}
			t.Logf("final states %v, ticks %v, duplicates %d, permits %v, codes %v", m.ends, m.outcomes, m.duplicates, m.permits, m.codes)
		})
	}
}
