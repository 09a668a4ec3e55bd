package sim_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

var epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// historyBuilder constructs a valid single-node history.
type historyBuilder struct {
	t     *testing.T
	h     *sim.History
	st    *store.State
	index uint64
	now   time.Time
	spec  *store.Spec
}

func newHistoryBuilder(t *testing.T) *historyBuilder {
	t.Helper()
	a := &historyBuilder{
		t: t, st: store.NewState(), now: epoch,
		h: &sim.History{
			Nodes: []string{"n1"}, Clocks: map[string][]sim.ClockOffsetAndDrift{"n1": {{From: epoch}}},
			Stores: make(map[string]sim.FinalDiskContents), Plans: map[string]sim.ExpectedTicks{
				"s": {Every: time.Second, Wall: true, Steady: true, Window: 100 * time.Millisecond},
			},
		},
		spec: &store.Spec{
			Task: "job", Queue: "narrow", Priority: store.Normal,
			Retry: store.Retry{Initial: 1e9, Max: 1e9, Factor: 1, Attempts: 5},
		},
	}
	a.commit(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n1", Tasks: []string{"job"}}})
	a.commit(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "narrow", Limit: 1}})
	return a
}

// commit appends an entry, applies it and samples the digest.
func (a *historyBuilder) commit(cmds ...store.Command) {
	a.t.Helper()
	b := &store.Batch{Level: store.FormatLevel, Wall: a.now.UnixNano(), Elapsed: a.now.UnixNano(), Commands: cmds}
	data, err := store.EncodeBatch(nil, b)
	if err != nil {
		a.t.Fatal(err)
	}
	a.index++
	a.h.Log = append(a.h.Log, sim.CommittedEntry{Index: a.index, Term: 1, Data: data, Leader: "n1", At: a.now})
	decoded, err := store.DecodeBatch(data)
	if err != nil {
		a.t.Fatal(err)
	}
	a.st.Apply(a.index, 1, decoded)
	a.h.Samples = append(a.h.Samples, sim.StateDigestSample{Node: "n1", Index: a.index, Digest: a.st.Digest()})
}

func (a *historyBuilder) pass(d time.Duration) { a.now = a.now.Add(d) }

func input(w sim.HandlerInput) []byte {
	b, _ := json.Marshal(w) // never fails
	return b
}

func (a *historyBuilder) enqueue(n byte, key string, work sim.HandlerInput) {
	id := runID(n)
	a.commit(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{a.spec.Encode()}, Runs: []store.NewRun{{ID: id, Input: input(work), Unique: key}},
	}})
	a.call(sim.ClientCall{Op: sim.OpEnqueue, Runs: []store.RunID{id}, Work: work, Outcome: sim.Done})
}

// call records a call that takes a millisecond.
func (a *historyBuilder) call(c sim.ClientCall) {
	c.Node, c.Begin, c.End = "n1", a.now, a.now.Add(time.Millisecond)
	a.h.Calls = append(a.h.Calls, c)
	a.pass(2 * time.Millisecond)
}

// lease leases a run and starts its handler.
func (a *historyBuilder) lease(id store.RunID) (fence uint64) {
	a.commit(store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: 1, Runs: []store.RunID{id}}})
	fence = a.st.Meta().Fence
	a.h.HandlerEvents = append(a.h.HandlerEvents, sim.HandlerEvent{Kind: sim.Began, Node: "n1", Run: id, Attempt: 1, Fence: fence, At: a.now})
	a.pass(time.Millisecond)
	return fence
}

func (a *historyBuilder) report(id store.RunID, fence uint64, o store.Outcome) {
	f := sim.HandlerEvent{Kind: sim.Ended, Node: "n1", Run: id, Attempt: 1, Fence: fence, At: a.now}
	if o != store.OutcomeSucceeded {
		f.Error = "not yet"
	}
	a.h.HandlerEvents = append(a.h.HandlerEvents, f)
	a.commit(complete(id, fence, o))
	a.pass(time.Millisecond)
}

func complete(id store.RunID, fence uint64, o store.Outcome) store.Command {
	return store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: 1, Reports: []store.Report{{Run: id, Fence: fence, Outcome: o}},
	}}
}

// tick fires the armed tick of the schedule "s" at its time and executes its run.
func (a *historyBuilder) tick(n byte) {
	sc := a.st.Schedule("s")
	a.now = time.Unix(0, sc.Next).UTC()
	id := runID(100 + n)
	a.commit(store.Command{Kind: store.KindTick, Tick: &store.TickCommand{
		Schedule: "s", Version: sc.Version, Armed: sc.Next, Nominal: sc.Next, Run: id, Next: sc.Next + 1e9, Limit: int64(time.Hour),
	}})
	fence := a.lease(id)
	a.report(id, fence, store.OutcomeSucceeded)
}

// validHistory covers runs, retries, cancellation, unique keys and ticks.
func validHistory(t *testing.T) *sim.History {
	t.Helper()
	a := newHistoryBuilder(t)
	plain := sim.HandlerInput{Kind: sim.Plain, N: 1}
	a.enqueue(1, "", plain)
	a.report(runID(1), a.lease(runID(1)), store.OutcomeSucceeded)
	a.call(sim.ClientCall{Op: sim.OpGet, Runs: []store.RunID{runID(1)}, Outcome: sim.Done, State: store.Succeeded, Linearizable: true})
	a.enqueue(2, "key", plain)
	a.enqueue(3, "", sim.HandlerInput{Kind: sim.Flaky, N: 3})
	a.report(runID(3), a.lease(runID(3)), store.OutcomeFailed)
	a.pass(5 * time.Second)
	stale := a.lease(runID(3))
	a.commit(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{Run: runID(3), Fence: stale}})
	a.pass(5 * time.Second)
	again := a.lease(runID(3))
	a.commit(complete(runID(3), stale, store.OutcomeSucceeded)) // stale fence, no effect
	a.report(runID(3), again, store.OutcomeSucceeded)
	a.commit(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: runID(2)}})
	a.call(sim.ClientCall{Op: sim.OpCancel, Runs: []store.RunID{runID(2)}, Outcome: sim.Done})
	a.call(sim.ClientCall{Op: sim.OpCancel, Runs: []store.RunID{runID(2)}, Outcome: sim.Conflict})
	a.enqueue(4, "key", plain) // the key is free again
	a.report(runID(4), a.lease(runID(4)), store.OutcomeSucceeded)
	a.commit(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{
		Schedule: store.Schedule{
			ID: "s", Spec: a.spec, Input: input(plain), Trigger: store.Trigger{Kind: store.TriggerCron, Expr: "* * * * * *"},
		},
		Next: a.now.Truncate(time.Second).Add(time.Second).UnixNano(),
	}})
	for n := range byte(8) {
		a.tick(n)
	}
	a.h.Stable, a.h.End = a.now.Add(-3500*time.Millisecond), a.now.Add(-200*time.Millisecond)
	a.h.Stores["n1"] = a.stores()
	return a.h
}

// stores returns the disk contents after a final flush.
func (a *historyBuilder) stores() sim.FinalDiskContents {
	st := sim.FinalDiskContents{Index: a.index, Runs: make(map[store.RunID]*store.Run)}
	for u := range a.st.UnflushedRuns() {
		if u.Run != nil && u.Run.State.Final() {
			st.Runs[u.ID] = u.Run
		}
	}
	for t := range a.st.UnflushedTicks() {
		st.Ticks = append(st.Ticks, *t)
	}
	return st
}

func TestCheck_AcceptsValidHistory(t *testing.T) {
	for _, b := range sim.Check(validHistory(t)) {
		t.Error(b)
	}
}

// A mutation breaks one invariant of a valid history.
type mutation struct {
	name   string
	want   string // substring of the violation
	mutate func(s *sim.Trace)
}

// event returns the nth event of a kind.
func event(s *sim.Trace, kind store.EventKind, n int) (entry int, e *store.Event) {
	for i := range s.Applied {
		for j := range s.Applied[i].Events {
			if e := &s.Applied[i].Events[j]; e.Kind == kind {
				if n == 0 {
					return i, e
				}
				n--
			}
		}
	}
	panic("history has no such event")
}

// repeat duplicates an event into the next entry.
func repeat(s *sim.Trace, kind store.EventKind, n int) {
	i, e := event(s, kind, n)
	again := *e
	s.Applied[i+1].Events = slices.Insert(slices.Clone(s.Applied[i+1].Events), 0, again)
}

// drop removes an event.
func drop(s *sim.Trace, kind store.EventKind, n int) {
	i, e := event(s, kind, n)
	j := slices.IndexFunc(s.Applied[i].Events, func(o store.Event) bool { return o == *e })
	s.Applied[i].Events = slices.Delete(slices.Clone(s.Applied[i].Events), j, j+1)
}

// changeRun replaces an event's run with a modified copy.
func changeRun(s *sim.Trace, kind store.EventKind, n int, do func(r *store.Run)) {
	_, e := event(s, kind, n)
	r := *e.Run
	do(&r)
	e.Run = &r
}

func mutations() []mutation {
	return append(scheduleMutations(), []mutation{
		{"acknowledged calls", "is lost", func(s *sim.Trace) { drop(s, store.EventEnqueued, 0) }},
		{"acknowledged calls", "was enqueued 2 times", func(s *sim.Trace) { repeat(s, store.EventEnqueued, 0) }},
		{"acknowledged calls", "its cancel was acknowledged", func(s *sim.Trace) {
			changeRun(s, store.EventFinished, 2, func(r *store.Run) { r.State = store.Succeeded })
		}},
		{"acknowledged calls", "has input", func(s *sim.Trace) {
			changeRun(s, store.EventEnqueued, 0, func(r *store.Run) { r.Input = []byte("{}") })
		}},
		{"acknowledged calls", "rejected it", func(s *sim.Trace) { s.Calls[0].Outcome = sim.Rejected }},
		{"leases", "leases run", func(s *sim.Trace) { repeat(s, store.EventLeased, 0) }},
		{"leases", "issues fence", func(s *sim.Trace) {
			_, e := event(s, store.EventLeased, 2)
			e.Fence = 1
		}},
		{"leases", "without a matching command", func(s *sim.Trace) { // a report under an old fence is accepted
			i, e := event(s, store.EventFinished, 1)
			s.Applied[i].Batch.Commands[0].Complete.Reports[0].Fence = e.Fence - 1
		}},
		{"leases", "without a matching command", func(s *sim.Trace) { // a report from another worker is accepted
			i, _ := event(s, store.EventFinished, 0)
			s.Applied[i].Batch.Commands[0].Complete.Session = 7
		}},
		{"leases", "ends lease", func(s *sim.Trace) {
			_, e := event(s, store.EventFinished, 0)
			e.Fence = 17
		}},
		{"leases", "already finished as", func(s *sim.Trace) { repeat(s, store.EventFinished, 0) }},
		{"crashes", "whose worker was stopping", func(s *sim.Trace) {
			stop := store.Command{Kind: store.KindStopSession, End: &store.EndSession{ID: 1}}
			s.Applied[0].Batch.Commands = append(s.Applied[0].Batch.Commands, stop)
		}},
		{"crashes", "whose worker was lost", func(s *sim.Trace) {
			for i := range s.Applied {
				for j := range s.Applied[i].Events {
					if e := &s.Applied[i].Events[j]; e.Outcome == store.OutcomeCrashed {
						e.Outcome = store.OutcomeInterrupted
					}
				}
			}
		}},
		{"crashes", "has 3 crashes", func(s *sim.Trace) {
			changeRun(s, store.EventLeased, 1, func(r *store.Run) { r.Crashes = 3 })
		}},
		{"neighbors", "healthy run", func(s *sim.Trace) {
			for i, kind := range []sim.HandlerBehavior{sim.Fatal, sim.Plain} {
				r := &store.Run{ID: store.RunID{byte(i)}, Spec: &store.Spec{Retry: store.Retry{Attempts: 25}}, Input: input(sim.HandlerInput{Kind: kind})}
				s.Applied[0].Events = append(s.Applied[0].Events, store.Event{Kind: store.EventFinished, Outcome: store.OutcomeCrashed, Run: r})
			}
		}},
		{"results", "is unfinished", func(s *sim.Trace) {
			s.Last()[runID(1)] = &store.Run{ID: runID(1), Input: input(sim.HandlerInput{Kind: sim.Plain})}
		}},
		{"results", "unexpected state failed", func(s *sim.Trace) {
			s.Last()[runID(1)] = &store.Run{ID: runID(1), Input: input(sim.HandlerInput{Kind: sim.Plain}), State: store.Failed}
		}},
		{"unique keys", "which run", func(s *sim.Trace) { drop(s, store.EventFinished, 2) }},
		{"order", "before run", neverFinishFirstRun(store.Queue{Ordered: true})},
		{"max active", "2 active in queue", neverFinishFirstRun(store.Queue{MaxActive: 1})},
		{"max active", "2 active for key", neverFinishFirstRun(store.Queue{KeyMaxActive: 1})},
		{"queues", "running, limit 1", func(s *sim.Trace) { drop(s, store.EventFinished, 0) }},
		{"prefetch limit", "2 handlers", func(s *sim.Trace) {
			_, e := event(s, store.EventQueueSet, 0)
			e.Queue = &store.Queue{Name: "wide", Limit: 1}
			at := s.End
			for n := range 2 {
				changeRun(s, store.EventLeased, n, func(r *store.Run) {
					r.Spec = r.Spec.Copy()
					r.Spec.Queue = "wide"
				})
				_, e := event(s, store.EventLeased, n)
				s.HandlerEvents = append(s.HandlerEvents, sim.HandlerEvent{Kind: sim.Began, Fence: e.Fence, At: at}, sim.HandlerEvent{Kind: sim.Ended, Fence: e.Fence, At: at.Add(time.Millisecond)})
			}
		}},
		{"queues", "ahead of a resuming run", func(s *sim.Trace) {
			i, e := event(s, store.EventLeased, 0)
			wants := store.Event{Kind: store.EventResuming, Run: &store.Run{ID: runID(99), Spec: e.Run.Spec}}
			s.Applied[i].Events = slices.Insert(slices.Clone(s.Applied[i].Events), 0, wants)
		}},
		{"queues", "of key", func(s *sim.Trace) {
			_, e := event(s, store.EventQueueSet, 0)
			e.Queue = &store.Queue{Name: "narrow", KeyLimit: 1}
			key := "a"
			for _, n := range []int{0, 1} {
				changeRun(s, store.EventLeased, n, func(r *store.Run) { r.Key = key })
			}
			drop(s, store.EventFinished, 0)
		}},
		{"quotas", "1 pending, limit 1", func(s *sim.Trace) {
			_, set := event(s, store.EventQueueSet, 0)
			set.Queue = &store.Queue{Name: "narrow", MaxWaiting: 1}
			i, e := event(s, store.EventEnqueued, 0)
			other := store.Event{Kind: store.EventEnqueued, Run: &store.Run{ID: runID(99), Spec: e.Run.Spec}}
			s.Applied[i].Events = slices.Insert(slices.Clone(s.Applied[i].Events), 0, other)
		}},
		{"calls", "is rate limited", func(s *sim.Trace) {
			_, e := event(s, store.EventQueueSet, 0)
			e.Kind, e.Queue = store.EventTenantSet, &store.Queue{Name: store.TenantQueue(""), Calls: store.Rate{N: 1, Per: int64(time.Hour)}}
		}},
		{"shares", "slot seconds more", func(s *sim.Trace) {
			run := func(n byte, tenant string, is store.RunState) store.Event {
				return store.Event{Kind: store.EventEnqueued, Run: &store.Run{ID: runID(n), State: is, Spec: &store.Spec{Tenant: tenant}}}
			}
			for i := range s.Applied { // both are backlogged, but only one runs
				a := &s.Applied[i]
				a.Elapsed = int64(i) * 1e9
				a.Events = []store.Event{run(101, "lucky", store.Scheduled), run(102, "other", store.Scheduled), run(103, "lucky", store.Succeeded), run(103, "lucky", store.Running)}
			}
		}},
		{"preempted", "preemptible: false", func(s *sim.Trace) {
			_, e := event(s, store.EventRescheduled, 0)
			s.HandlerEvents = append(s.HandlerEvents, sim.HandlerEvent{Kind: sim.Ended, Fence: e.Fence, Error: scheduler.ErrPreempted.Error()})
		}},
		{"gates", "that limit was not reached", func(s *sim.Trace) {
			s.GateReports = []sim.BlockedRunReport{{Run: runID(1), Gate: "tenant_limit", At: epoch}}
		}},
		{"breakers", "breaker is tripped", func(s *sim.Trace) {
			_, e := event(s, store.EventQueueSet, 0)
			e.Queue = &store.Queue{Name: "narrow", Shut: store.Shut{Until: epoch.Add(time.Hour).UnixNano(), Pause: 1}}
		}},
		{"counts", "but a scan finds", func(s *sim.Trace) {
			s.Recount(&store.Run{ID: runID(99), Spec: &store.Spec{Queue: "narrow"}})
		}},
		{"counts", "counts 0 permits", func(s *sim.Trace) {
			s.Recount(&store.Run{ID: runID(99), Spec: &store.Spec{Queue: "narrow"}, Key: "a", State: store.Running})
		}},
		{"rates", "want 1 at most", func(s *sim.Trace) {
			_, e := event(s, store.EventQueueSet, 0)
			e.Queue = &store.Queue{Name: "narrow", Rate: store.Rate{N: 1, Per: int64(time.Hour)}}
		}},
		{"permits", "without its concurrency permit", func(s *sim.Trace) {
			i, e := event(s, store.EventLeased, 0)
			yielded := *e.Run
			yielded.Place = store.PlaceYielded
			s.Applied[i].Events = append(slices.Clone(s.Applied[i].Events), store.Event{Kind: store.EventYielded, Run: &yielded, Fence: e.Fence})
			s.HandlerEvents = append(s.HandlerEvents, sim.HandlerEvent{Kind: sim.Resumed, Run: e.Run.ID, Fence: e.Fence, At: s.Applied[i].At})
		}},
		{"locks", "after fence 2", func(s *sim.Trace) {
			s.HandlerEvents = append(s.HandlerEvents, sim.HandlerEvent{Kind: sim.Locked, Fence: 2, At: s.End}, sim.HandlerEvent{Kind: sim.Locked, Fence: 1, At: s.End})
		}},
		{"locks", "until", func(s *sim.Trace) {
			s.HandlerEvents = append(s.HandlerEvents, sim.HandlerEvent{Kind: sim.Locked, Fence: 1, At: s.Stable}, sim.HandlerEvent{Kind: sim.Locked, Fence: 2, At: s.Stable},
				sim.HandlerEvent{Kind: sim.Unlocked, Fence: 1, At: s.End})
		}},
		{"resources", "limit 2", func(s *sim.Trace) {
			changeRun(s, store.EventLeased, 0, func(r *store.Run) {
				much := r.Spec.Copy()
				much.Uses = []store.Use{{Name: "press", N: 3}}
				r.Spec = much
			})
		}},
		{"queues", "which is paused", func(s *sim.Trace) {
			_, e := event(s, store.EventQueueSet, 0)
			e.Queue = &store.Queue{Name: "narrow", Paused: true}
		}},
		{"overlap", "is live", func(s *sim.Trace) { drop(s, store.EventFinished, 5) }},
		{"ledger", "already had outcome ran", func(s *sim.Trace) { repeat(s, store.EventTick, 0) }},
		{"ledger", "has no outcome", func(s *sim.Trace) { drop(s, store.EventTick, 2) }},
		{"ledger", "is not in the ledger", func(s *sim.Trace) { drop(s, store.EventTick, 2) }},
		{"ledger", "is missing", func(s *sim.Trace) { drop(s, store.EventEnqueued, 5) }},
		{"ledger", "before its tick", func(s *sim.Trace) {
			changeRun(s, store.EventEnqueued, 5, func(r *store.Run) { r.Due -= 1e6 })
		}},
		{"windows", "no run started", func(s *sim.Trace) { s.HandlerEvents = s.HandlerEvents[:len(s.HandlerEvents)-6] }},
		{"windows", "is missed", func(s *sim.Trace) {
			changeTick(s, 7, func(t *store.Tick) { t.Outcome = store.TickMissed })
		}},
		{"early starts", "early by", func(s *sim.Trace) {
			for i := range s.HandlerEvents {
				s.HandlerEvents[i].At = s.HandlerEvents[i].At.Add(-time.Second)
			}
		}},
		{"safety under clock errors", "early according to", func(s *sim.Trace) {
			i, _ := event(s, store.EventEnqueued, 0)
			s.Applied[i].Batch.Commands[0].Enqueue.Runs[0].Due = int64(time.Hour)
		}},
		{"safety under clock errors", "before their retention expired", func(s *sim.Trace) {
			b := s.Applied[0].Batch
			b.Commands = append(b.Commands, store.Command{Kind: store.KindPrune, Prune: &store.Prune{Segments: make([]store.SegmentKey, 1)}})
		}},
		{"handlers", "was started twice", func(s *sim.Trace) { s.HandlerEvents = append(s.HandlerEvents, s.HandlerEvents[0]) }},
		{"handlers", "without a matching lease", func(s *sim.Trace) { s.HandlerEvents[0].Fence = 17 }},
		{"handlers", "no handler returned success", func(s *sim.Trace) { s.HandlerEvents[1].Error = "no" }},
		{"digests", "differs from a replay", func(s *sim.Trace) { s.Samples[5].Digest++ }},
		{"historical views", "includes later entry", func(s *sim.Trace) {
			s.Samples = append(s.Samples, sim.StateDigestSample{Index: s.Applied[5].Index, AsOf: epoch.Add(-time.Hour)})
		}},
		{"historical views", "omits earlier entry", func(s *sim.Trace) {
			s.Samples = append(s.Samples, sim.StateDigestSample{Index: s.Applied[5].Index, AsOf: epoch.Add(time.Hour)})
		}},
		{"health", "after its disk hung", func(s *sim.Trace) {
			s.Health = append(s.Health, sim.HealthSample{Node: "n1", At: epoch, Stuck: 10 * time.Second, OK: true, Role: "leader"})
		}},
		{"storage", "lacks run", func(s *sim.Trace) { delete(s.Stores["n1"].Runs, runID(1)) }},
		{"storage", ", want", func(s *sim.Trace) { s.Stores["n1"].Runs[runID(1)] = s.Stores["n1"].Runs[runID(4)] }},
		{"storage", "lacks tick", func(s *sim.Trace) { s.Stores["n1"].Ticks[0].Outcome = store.TickMissed }},
		{"linearizability", "not linearizable", func(s *sim.Trace) { // a stale read
			for i := range s.Calls {
				if s.Calls[i].Op == sim.OpGet {
					s.Calls[i].Outcome = sim.Missing
				}
			}
		}},
		{"linearizability", "not linearizable", func(s *sim.Trace) {
			for i := range s.Calls {
				if s.Calls[i].Outcome == sim.Conflict {
					s.Calls[i].Outcome = sim.Done // a second cancel
				}
			}
		}},
	}...)
}

func runID(n byte) store.RunID { return store.NewRunID(epoch, [10]byte{9: n}) }

// A tick decided just before the stable phase starts within it.
func TestCheck_AllowsTickDecidedEarly(t *testing.T) {
	s, err := sim.Replay(validHistory(t))
	if err != nil {
		t.Fatal(err)
	}
	i, e := event(s, store.EventTick, 4)
	due := time.Unix(0, e.Tick.From)
	s.Applied[i].At, s.Stable = due.Add(-95*time.Millisecond), due.Add(-95*time.Millisecond)
	for f := range s.HandlerEvents {
		if fact := &s.HandlerEvents[f]; fact.Run == e.Tick.Run && fact.Kind == sim.Began {
			fact.At = due.Add(10 * time.Millisecond)
		}
	}
	for _, c := range sim.Checkers() {
		if c.Name != "windows" {
			continue
		}
		for _, b := range c.Check(s) {
			t.Error(b)
		}
	}
}

func TestLongCheckers_DetectViolations(t *testing.T) {
	caught := make(map[string]bool)
	plain := slices.Concat(mutations(), debounceMutations(), rescheduleMutations())
	for i, m := range append(plain, workflowMutations()...) {
		t.Run(m.name+" "+m.want, func(t *testing.T) {
			history := validHistory
			if i >= len(plain) {
				history = workflowHistory
			}
			s, err := sim.Replay(history(t))
			if err != nil {
				t.Fatal(err)
			}
			m.mutate(s)
			for _, c := range sim.Checkers() {
				if c.Name != m.name {
					continue
				}
				failing := c.Check(s)
				if !slices.ContainsFunc(failing, func(b string) bool { return strings.Contains(b, m.want) }) {
					t.Errorf("got %q, want a violation containing %q", failing, m.want)
				}
				caught[c.Name] = true
			}
		})
	}
	for _, c := range sim.Checkers() {
		if !caught[c.Name] {
			t.Errorf("checker %s has no mutation", c.Name)
		}
	}
}

func TestMatch_FindsMaximumMatching(t *testing.T) {
	at := func(s int) time.Time { return epoch.Add(time.Duration(s) * time.Second) }
	targets := []sim.ExpectedStartWindow{{1, at(0), at(10)}, {2, at(2), at(4)}, {3, at(3), at(3)}}
	starts := []sim.RunStart{{runID(1), at(3)}, {runID(2), at(2)}, {runID(3), at(9)}, {runID(4), at(20)}}
	missed, extra := sim.Match(targets, starts)
	if len(missed) != 0 || len(extra) != 1 || extra[0].Run != runID(4) {
		t.Errorf("match: got missed %v and extra %v, want the last start to be extra", missed, extra)
	}
	missed, _ = sim.Match(targets, starts[2:])
	if len(missed) != 2 {
		t.Errorf("match: got missed %v, want two", missed)
	}
}
