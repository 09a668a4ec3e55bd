package store_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// A cleanupFuzzer applies random commands to a few nested workflows, on a state
// that runs throughout and on one that is reloaded after every entry.
type cleanupFuzzer struct {
	t        *testing.T
	rng      *rand.Rand
	s        *store.State
	reloaded *replica
	now      int64
	finished []store.RunID
}

func TestLongCleanup_IsDeterministicAndTerminates(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 10, 100)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			f := &cleanupFuzzer{t: t, rng: rand.New(rand.NewPCG(seed, 0)), s: store.NewState(), reloaded: newReplica(1), now: int64(time.Hour)}
			f.apply(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.Level2}},
				store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"task"}}},
				store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "q", KeyLimit: 1, Ordered: seed%3 == 2}})
			for range 200 {
				f.apply(f.command(), f.command(), f.leaseAll())
			}

			for round := 0; f.s.Live() > 0; round++ {
				if round == 200 {
					t.Fatalf("%d runs never finish", f.s.Live())
				}
				f.apply(f.complete(store.OutcomeSucceeded, f.live()...), f.expire(), f.leaseAll())
			}
			if f.s.HasRevoked(1) || f.s.KeyAtWork(f.spec().KeyID("key")) != 0 {
				t.Error("a revoked lease or a key has outlived all runs")
			}
		})
	}
}

func (f *cleanupFuzzer) apply(commands ...store.Command) {
	f.t.Helper()
	data, err := store.EncodeBatch(nil, &store.Batch{Level: f.s.Meta().Level, Wall: f.now, Elapsed: f.now, Commands: commands})
	if err != nil {
		f.t.Fatal(err)
	}
	index := f.s.Meta().Index + 1
	_, events := f.s.Apply(index, 1, decode(f.t, data))
	for _, e := range events {
		if e.Kind == store.EventFinished && e.Run.State == store.Failed && (e.Run.Step == nil || e.Run.Step.When != store.StepNow) {
			f.finished = append(f.finished, e.Run.ID)
		}
	}

	f.reloaded.apply(f.t, index, data)
	f.reloaded.restart(f.t, nil)
	if f.s.Digest() != f.reloaded.s.Digest() {
		f.t.Fatalf("the states diverge at entry %d", index)
	}
}

func (f *cleanupFuzzer) command() store.Command {
	live := f.live()
	running := slices.DeleteFunc(slices.Clone(live), func(r *store.Run) bool { return r.State != store.Running })
	switch n := f.rng.IntN(20); {
	case len(live) < 3:
		run := store.NewRun{ID: f.newID(), Key: "key"[:3*f.rng.IntN(2)]}
		return store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: [][]byte{f.spec().Encode()}, Runs: []store.NewRun{run}}}
	case n < 2 && len(f.finished) > 0:
		id := f.finished[len(f.finished)-1-f.rng.IntN(min(len(f.finished), 4))]
		return store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{
			ID: id, Row: f.s.Run(id), AsOf: f.s.Meta().Index, Segment: store.SegmentKey{Time: 1},
		}}
	case n < 4:
		return store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: live[f.rng.IntN(len(live))].ID}}
	case n < 6 && f.s.HasRevoked(1):
		l := slices.MinFunc(slices.Collect(f.s.RevokedLeases()), func(a, b store.RevokedLease) int { return cmp.Compare(a.Fence, b.Fence) })
		return f.complete(store.OutcomeCanceled, &store.Run{ID: l.Run, Fence: l.Fence})
	case n < 7 || len(running) == 0:
		return f.expire()
	case n < 12 && len(live) < 25:
		return f.addSteps(running[f.rng.IntN(len(running))])
	case n < 17:
		return f.complete(store.OutcomeSucceeded, running[f.rng.IntN(len(running))])
	default:
		return f.complete(store.OutcomePermanent, running[f.rng.IntN(len(running))])
	}
}

func (f *cleanupFuzzer) addSteps(r *store.Run) store.Command {
	add := &store.AddSteps{Run: r.ID, Fence: r.Fence, Specs: [][]byte{f.spec().Encode()}}
	if st := r.Steps(); st != nil {
		add.Before = st.Added
	}
	for i := range 3 {
		step := store.Step{Name: "step", When: store.StepWhen(f.rng.IntN(3)), UndoWithParent: f.rng.IntN(3) > 0}
		if i > 0 && add.Steps[0].Step.When == store.StepNow && f.rng.IntN(2) == 0 {
			step.Needs = []store.RunID{add.Steps[0].Run.ID}
		}
		add.Steps = append(add.Steps, store.NewStep{Run: store.NewRun{ID: f.newID()}, Step: step})
	}
	return store.Command{Kind: store.KindAddSteps, Steps: add}
}

func (f *cleanupFuzzer) complete(outcome store.Outcome, runs ...*store.Run) store.Command {
	c := &store.Complete{Session: 1}
	for _, r := range runs {
		c.Reports = append(c.Reports, store.Report{Run: r.ID, Fence: r.Fence, Outcome: outcome})
	}
	return store.Command{Kind: store.KindComplete, Complete: c}
}

func (f *cleanupFuzzer) expire() store.Command {
	f.now += int64(store.StopTimeout / 3)
	return store.Command{Kind: store.KindExpire, Expire: &store.Expire{Runs: f.liveIDs()}}
}

func (f *cleanupFuzzer) leaseAll() store.Command {
	return store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: 1, Runs: f.liveIDs()}}
}

func (f *cleanupFuzzer) live() []*store.Run {
	return slices.SortedFunc(f.s.LiveRuns(), func(a, b *store.Run) int { return a.ID.Compare(b.ID) })
}

func (f *cleanupFuzzer) liveIDs() (ids []store.RunID) {
	for _, r := range f.live() {
		ids = append(ids, r.ID)
	}
	return ids
}

func (f *cleanupFuzzer) newID() store.RunID {
	return store.NewRunID(time.Unix(3600, 0), store.Entropy(0, f.rng.Uint64()))
}

func (*cleanupFuzzer) spec() *store.Spec {
	return &store.Spec{Task: "task", Queue: "q", Retry: store.Retry{Attempts: 1}}
}
