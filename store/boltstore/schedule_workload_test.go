package boltstore_test

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// This file uses only the API of release 0.7.0. To record releasedHashes, copy it to that
// release's sources, which scripts/release-sources.sh 73b42ea4 provides, and run its test there.

// releasedHashes holds, by seed, the hash of the results and digests of 0.7.0 in a workload at level 6.
var releasedHashes = []uint64{0x168a287c37c681e9, 0xf0069d67330fca46}

func TestLongSchedules_MatchRelease(t *testing.T) {
	for seed, want := range releasedHashes {
		w, n, h := newScheduleWorkload(uint64(seed), store.Level6), newScheduleNode(t, nil), fnv.New64a()
		for index := uint64(1); index <= 400; index++ {
			results, _ := n.state.Apply(index, 1, w.next(n.state))
			for _, res := range results {
				fmt.Fprintln(h, res.Code, res.N, res.Text, res.Each)
			}
			if n.disturb(w.rng) {
				fmt.Fprintln(h, describeSchedules(n.state))
			}
		}
		if got := h.Sum64(); got != want {
			t.Errorf("seed %d: got hash %#x, want %#x", seed, got, want)
		}
	}
}

// A scheduleNode is a state and its backend.
type scheduleNode struct {
	t     *testing.T
	setUp func(db any) // may be nil
	dir   string
	db    *boltstore.Store
	state *store.State
}

func newScheduleNode(t *testing.T, setUp func(db any)) *scheduleNode {
	n := &scheduleNode{t: t, setUp: setUp, dir: t.TempDir()}
	t.Cleanup(func() { _ = n.db.Close() })
	n.open(nil)
	return n
}

// open opens the directory, restores snapshot unless it is nil, and loads the state.
func (n *scheduleNode) open(snapshot io.Reader) {
	n.t.Helper()
	var err error
	n.db, err = boltstore.Open(n.dir, boltstore.Options{})
	noError(n.t, err)
	if n.setUp != nil {
		n.setUp(n.db)
	}
	if snapshot != nil {
		noError(n.t, n.db.Restore(snapshot))
	}
	img, err := n.db.Image()
	noError(n.t, err)
	n.state = store.NewState()
	noError(n.t, n.state.Load(img))
}

func (n *scheduleNode) flush() {
	n.t.Helper()
	if f := n.state.TakeFlush(); f != nil {
		noError(n.t, n.db.Commit(f, nil))
		f.Rest()
		n.state.Flushed(f)
	}
}

func (n *scheduleNode) restart() {
	n.t.Helper()
	n.flush()
	noError(n.t, n.db.Close())
	n.open(nil)
}

// disturb may flush, restart, or move to a new directory through a snapshot. It reports whether it did.
func (n *scheduleNode) disturb(rng *rand.Rand) bool {
	n.t.Helper()
	switch choice := rng.IntN(60); {
	case choice == 0:
		n.flush()
		var snapshot bytes.Buffer
		_, _, err := n.db.Backup(&snapshot)
		noError(n.t, err)
		noError(n.t, n.db.Close())
		n.dir = n.t.TempDir()
		n.open(&snapshot)
	case choice < 3:
		n.restart()
	case choice < 10:
		n.flush()
	default:
		return false
	}
	return true
}

// describeSchedules returns the state's digest and the contents of its indexes of schedules.
func describeSchedules(s *store.State) (lines []string) {
	add := func(name string, ids []string) { lines = append(lines, name+": "+strings.Join(ids, " ")) }
	idsOf := func(all []*store.Schedule) (ids []string) {
		for _, sc := range all {
			ids = append(ids, sc.ID)
		}
		return ids
	}
	sorted := func(ids []string) []string { return slices.Sorted(slices.Values(ids)) }

	add("digest", []string{fmt.Sprint(s.Digest(), s.NumSchedules())})
	add("active", sorted(idsOf(slices.Collect(s.ActiveSchedules()))))
	add("silenced", idsOf(slices.Collect(s.Silenced())))
	add("limited", sorted(idsOf(slices.Collect(s.Limited()))))
	add("deleted", idsOf(s.DeletedSchedules()))
	add("tasks", slices.Sorted(s.ScheduledTasks()))
	add("soonest", s.Attention().Soonest(5, 0))

	var armed, summaries []string
	for a := range s.Armed() {
		armed = append(armed, fmt.Sprintln(a.ID, a.Number, a.Tick, a.Clock))
	}
	for sc := range s.Awake() {
		if !sc.Paused && sc.Next != 0 {
			armed = append(armed, fmt.Sprintln(sc.ID, sc.Number, sc.Next, sc.Trigger.TickClock()))
		}
	}
	for number, m := range s.Attention().All() {
		summaries = append(summaries, fmt.Sprint(number, m.ID, m.Next, m.Done, m.Created, m.Failing, m.Skips, m.Elapsed, m.Custom, m.Paused, m.Declared, m.Live))
	}
	add("armed", sorted(armed))
	add("summaries", sorted(summaries))

	for i, q := range []store.ScheduleQuery{
		{}, {Paused: new(true)}, {Active: true}, {Tenants: []string{"", "north"}}, {Queues: []string{"mail"}}, {Tasks: []string{"bill"}, Prefix: "customer-1"},
	} {
		var found []string
		for more := true; more; more = q.After != "" {
			var page []store.ScheduleRef
			page, q.After = s.SchedulePage(&q)
			for _, ref := range page {
				id, task, queue, tenant := ref.Names()
				found = append(found, fmt.Sprint(id, task, queue, tenant, ref.Paused(), ref.Declared()))
			}
		}
		add(fmt.Sprint("query ", i), found)
	}
	return lines
}

// A scheduleWorkload generates edits, ticks, pauses and deletions of enough schedules to fill
// several pages, and the leases and reports of their runs.
type scheduleWorkload struct {
	rng   *rand.Rand
	level uint16 // to activate
	now   int64  // on both clocks

	extend func(*store.State, *store.Command) // may be nil
}

const workloadSchedules = 150

func newScheduleWorkload(seed uint64, level uint16) *scheduleWorkload {
	return &scheduleWorkload{rng: rand.New(rand.NewPCG(seed, 7)), level: level, now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).UnixNano()}
}

func (w *scheduleWorkload) oneIn(n int) bool { return w.rng.IntN(n) == 0 }

func (w *scheduleWorkload) oneOf(choices ...string) string { return choices[w.rng.IntN(len(choices))] }

func (w *scheduleWorkload) next(s *store.State) *store.Batch {
	w.now += w.rng.Int64N(int64(20 * time.Second))
	b := &store.Batch{Level: s.Meta().Level, Wall: w.now, Elapsed: w.now}
	if s.Meta().Index == 0 {
		b.Commands = append(b.Commands, store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"bill", "remind"}}})
	}
	if !s.AtLevel(w.level) {
		b.Commands = append(b.Commands, store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: w.level}})
		return b
	}

	for range 20 {
		n := w.rng.IntN(workloadSchedules)
		for _, c := range w.commands(s, fmt.Sprintf("customer-%d", n*7919%1000), n) {
			if w.extend != nil {
				w.extend(s, &c)
			}
			b.Commands = append(b.Commands, c)
		}
	}
	return b
}

func (w *scheduleWorkload) commands(s *store.State, id string, n int) []store.Command {
	sc := s.Schedule(id)
	switch choice := w.rng.IntN(40); {
	case sc == nil && choice < 5:
		return []store.Command{{Kind: store.KindPrune, Prune: &store.Prune{Schedules: []string{id}}}}
	case sc == nil && choice < 8: // the ID gets a new number
		return []store.Command{{Kind: store.KindPrune, Prune: &store.Prune{Schedules: []string{id}}}, w.put(id, n)}
	case sc == nil && choice < 20, choice == 0:
		return []store.Command{w.put(id, n)}
	case sc == nil:
		return nil
	case choice == 1:
		return []store.Command{{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: id, App: sc.App}}}
	case choice == 2, sc.Paused && choice < 12:
		return []store.Command{{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: id, Paused: !sc.Paused}}}
	case len(sc.Live) > 0 && choice < 24:
		return []store.Command{w.advance(s.LiveRun(sc.Live[0]))}
	case sc.Next != 0 && sc.Next <= w.now:
		return []store.Command{w.tick(sc)}
	}
	return nil
}

func (w *scheduleWorkload) put(id string, n int) store.Command {
	every := int64(1+w.rng.IntN(4)) * int64(time.Minute)
	p := &store.PutSchedule{Next: w.now - w.now%every + every, Schedule: store.Schedule{
		ID: id, Trigger: store.Trigger{Kind: store.TriggerCron, Expr: fmt.Sprint("@", every), Zone: w.oneOf("", "Asia/Tokyo"), Every: every},
		Input: fmt.Appendf(nil, `{"account":%d,"address":"%x@example.com"}`, n, w.rng.Uint32()),
		Spec: &store.Spec{
			Task: w.oneOf("bill", "remind"), Queue: w.oneOf("default", "mail"), Tenant: w.oneOf("", "north", "south"),
			Retry: store.Retry{Initial: 1, Max: 1, Factor: 1, Attempts: 1},
		},
	}}

	switch sc := &p.Schedule; w.rng.IntN(24) {
	case 0:
		sc.Input = bytes.Repeat([]byte("large "), 1000)
	case 1:
		sc.Input, sc.Meta = nil, []store.Pair{{Key: "team", Value: id}}
	case 2:
		sc.Trigger.Kind, sc.Trigger.Name = store.TriggerCustom, "moon"
	case 3:
		sc.Trigger.Kind, sc.Trigger.Until = store.TriggerEvery, 2*w.now
	case 4:
		sc.Trigger.Kind = store.TriggerDelay
	case 5, 6:
		sc.Overlap, sc.QueueMax = store.Overlap(w.rng.IntN(4)), 2
	case 7, 8:
		sc.App, p.Declared = "app", w.rng.Uint64()
	case 9:
		sc.Trigger.Except = []store.Exclusion{{Days: []int32{int32(n)}}}
	case 10:
		p.Canary = &store.Canary{Share: 500, Need: 2}
	}
	return store.Command{Kind: store.KindPutSchedule, Schedule: p}
}

func (w *scheduleWorkload) tick(sc *store.Schedule) store.Command {
	every := sc.Trigger.Every
	last := max(w.now-w.now%every, sc.Next)
	t := &store.TickCommand{
		Schedule: sc.ID, Version: sc.Version, Armed: sc.Next, Nominal: last, Next: last + every,
		Run: store.NewRunID(time.Unix(0, last), store.Entropy(0, w.rng.Uint64())),
	}
	if last > sc.Next && w.oneIn(8) {
		t.Spans = []store.DecidedSpan{{From: sc.Next, To: last - 1, Outcome: store.TickMissed, Reason: "late"}}
	}
	return store.Command{Kind: store.KindTick, Tick: t}
}

// advance leases a pending run, or reports the outcome of a running one.
func (w *scheduleWorkload) advance(r *store.Run) store.Command {
	if r.State != store.Running {
		return store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: 1, Runs: []store.RunID{r.ID}}}
	}
	report := store.Report{Run: r.ID, Fence: r.Fence, Outcome: store.OutcomeSucceeded}
	if w.oneIn(4) {
		report.Outcome, report.Error = store.OutcomeFailed, "declined"
	}
	return store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{report}}}
}
