package dispatch_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// The dispatcher's accounting must match the state's.
func TestLongLeases_AreNeverRejected(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 10, 30)) {
		rng := rand.New(rand.NewPCG(seed, 0))
		w := newFixture(t, 0)
		for range 3 {
			w.machine("m", nil, store.Use{Name: "gpu", N: 2})
		}
		if seed%2 == 1 { // exercise rate refunds
			for _, q := range []store.Queue{
				{Name: "default", Rate: store.Rate{N: 2, Per: second, Burst: uint32(seed % 4)}, KeyRate: store.Rate{N: 1, Per: second}, KeyLimit: uint32(seed % 3)},
				{Name: store.TenantQueue(""), Rate: store.Rate{N: 3, Per: 2 * second, Burst: 2}},
			} {
				w.batch(store.Command{Kind: store.KindPutQueue, Queue: &q})
			}
		}
		var at []dispatch.LeaseGrant // running
		for range 200 {
			at = append(at, w.take()...)
			var cmds []store.Command
			if rng.IntN(2) == 0 {
				e := &store.Enqueue{Specs: [][]byte{spec(gpus(uint32(rng.IntN(3)))).Encode()}}
				for range 1 + rng.IntN(12) {
					e.Runs = append(e.Runs, store.NewRun{ID: w.id(), Key: []string{"", "a", "b", "c"}[rng.IntN(4)], Due: rng.Int64N(2) * int64(rng.IntN(3)) * second})
				}
				cmds = append(cmds, store.Command{Kind: store.KindEnqueue, Enqueue: e})
			}
			for range min(rng.IntN(4), len(at)) {
				i := rng.IntN(len(at))
				g := at[i]
				at[i] = at[len(at)-1]
				at = at[:len(at)-1]
				outcomes := []store.Outcome{
					store.OutcomeSucceeded, store.OutcomeFailed, store.OutcomeReleased, store.OutcomeInterrupted, store.OutcomeSnoozed, store.OutcomePermanent,
				}
				cmds = append(cmds, store.Command{Kind: store.KindComplete, Complete: &store.Complete{
					Session: g.Run.Session,
					Reports: []store.Report{{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: outcomes[rng.IntN(len(outcomes))], Error: "failed"}},
				}})
			}
			if rng.IntN(10) == 0 {
				w.d.Lead(w.st, true)
			}

			b := w.prepare(cmds...)
			for i, res := range w.apply(b) {
				l := b.Commands[i].Lease
				if l == nil {
					continue
				}
				for j := range l.Runs {
					if res.Code != store.OK || res.Each != nil && res.Each[j] != store.OK {
						t.Fatalf("seed %d: lease of %v to session %d: %+v", seed, l.Runs[j], l.Session, res)
					}
				}
			}
			w.wall, w.elapsed = w.wall+int64(300*time.Millisecond), w.elapsed+int64(300*time.Millisecond)
		}
	}
}

func TestReport_FromEndedSessionIsIgnored(t *testing.T) {
	w := newFixture(t, 1)
	id := w.enqueue(spec(), 0)
	fence, gone := w.wantGranted(id)[0].Run.Fence, w.session
	next := w.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "n", Tasks: []string{"work"}}})[0].N
	w.d.Attach(next, &w.worker, []string{"work"}, 1)
	w.d.SetCapacity(next, 1, 0)

	res := w.batch(store.Command{Kind: store.KindComplete, Session: gone, Seq: 1, Complete: &store.Complete{
		Session: gone, Reports: []store.Report{{Run: id, Fence: fence, Outcome: store.OutcomeSucceeded}},
	}})
	if res[0].Code != store.CodeSessionGone {
		t.Fatalf("late report: got %+v, want CodeSessionGone", res[0])
	}
	w.pass(time.Second)
	w.pass(time.Minute)
	if g := w.wantGranted(id); g[0].Run.Session != next {
		t.Errorf("the run goes to session %d, want %d", g[0].Run.Session, next)
	}
}
