package dispatch_test

import (
	"math"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// backlog enqueues n runs of a tenant, with a cost, in a queue.
func (w *fixture) backlog(queue, tenant string, cost uint32, n int) {
	e := &store.Enqueue{Specs: [][]byte{spec(func(s *store.Spec) { s.Queue, s.Tenant, s.Cost = queue, tenant, cost }).Encode()}}
	for range n {
		e.Runs = append(e.Runs, store.NewRun{ID: w.id()})
	}
	w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: e})
}

// execute completes each granted run after took, for the given number of steps. It
// returns the tokens that each tenant used, by queue.
func (w *fixture) execute(step, took time.Duration, steps int) map[string]map[string]float64 {
	tokens := make(map[string]map[string]float64)
	ends := make(map[int]*store.Complete)
	for i := range steps {
		for _, g := range w.take() {
			s, end := g.Run.Spec, i+int(took/step)
			if tokens[s.Queue] == nil {
				tokens[s.Queue] = make(map[string]float64)
			}
			tokens[s.Queue][s.Tenant] += float64(max(s.Cost, 1))
			if ends[end] == nil {
				ends[end] = &store.Complete{Session: w.session}
			}
			ends[end].Reports = append(ends[end].Reports, store.Report{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: store.OutcomeSucceeded})
		}
		if ends[i] != nil {
			w.batch(store.Command{Kind: store.KindComplete, Complete: ends[i]})
		}
		w.pass(step)
	}
	return tokens
}

func wantRatio(t *testing.T, used map[string]float64, a, b string, want float64) {
	t.Helper()
	if got := used[a] / used[b]; !(math.Abs(got/want-1) <= 0.25) {
		t.Errorf("%s : %s is %.2f, want %v; usage %v", a, b, got, want, used)
	}
}

func TestLongFairShare_DividesRateByCost(t *testing.T) {
	for name, c := range map[string]struct {
		per, step, took time.Duration // per refills the rate's 100 tokens
		weight          uint32
	}{
		"short runs": {10 * time.Second, time.Second, time.Second, 1},
		"long runs":  {10 * time.Second, time.Second, 20 * time.Second, 1},
		"weights":    {10 * time.Second, time.Second, time.Second, 3},
		"slow rate":  {100 * time.Hour, 10 * time.Hour, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, 0)
			w.reopen(64, 64)
			w.setQueue(store.Queue{Name: "default", Rate: store.Rate{N: 100, Per: int64(c.per), Burst: 100}})
			w.setQueue(store.Queue{Name: store.TenantQueue("small"), Weight: c.weight})
			w.backlog("default", "large", 100, 400)
			w.backlog("default", "medium", 50, 400)
			w.backlog("default", "small", 5, 800)

			used := w.execute(c.step, c.took, 500)["default"]
			wantRatio(t, used, "medium", "large", 1)
			wantRatio(t, used, "small", "large", float64(c.weight))
		})
	}
}

func TestFairShare_CostIsIgnoredWhileRateIsAmple(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(4, 4)
	w.setQueue(store.Queue{Name: "default", Rate: store.Rate{N: 1e6, Per: second, Burst: 1e6}})
	w.backlog("default", "large", 100, 800)
	w.backlog("default", "small", 5, 800)
	wantRatio(t, w.execute(time.Second, time.Second, 200)["default"], "large", "small", 20)
}

func TestFairShare_UsingUpRateKeepsShareOfSlots(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(16, 16)
	w.setQueue(store.Queue{Name: "llm", Rate: store.Rate{N: 10, Per: second, Burst: 100}})
	w.backlog("llm", "a", 100, 100)
	w.backlog("default", "a", 0, 1500)
	w.backlog("default", "b", 0, 1500)
	wantRatio(t, w.execute(time.Second, time.Second, 120)["default"], "a", "b", 1)
}

func TestFairShare_SlotTimeElsewhereKeepsShareOfRate(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(16, 16)
	w.backlog("default", "busy", 0, 4)
	w.take() // they never finish
	w.setQueue(store.Queue{Name: "llm", Rate: store.Rate{N: 10, Per: second, Burst: 100}})
	w.backlog("llm", "busy", 10, 500)
	w.backlog("llm", "other", 100, 500)
	wantRatio(t, w.execute(time.Second, time.Second, 300)["llm"], "busy", "other", 1)
}

func TestFairShare_DividesRateAcrossPriorities(t *testing.T) {
	w := newFixture(t, 0)
	w.reopen(64, 64)
	w.setQueue(store.Queue{Name: "default", Rate: store.Rate{N: 10, Per: second, Burst: 100}})
	w.backlog("default", "small", 5, 800)
	for range 100 {
		w.enqueue(spec(of("large"), func(s *store.Spec) { s.Cost, s.Priority = 100, store.High }), 0)
	}
	wantRatio(t, w.execute(time.Second, time.Second, 400)["default"], "small", "large", 1)
}
