package worker

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// The queues are compared with simple slice-based models.

func TestDueHeap_OrdersByDueTimeThenArrival(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 1))
	var w dueTimeHeap
	var model []*Execution
	for range 20_000 {
		if rnd.IntN(3) > 0 || len(model) == 0 {
			x := &Execution{due: rnd.Int64N(50)}
			w.push(x)
			at, _ := slices.BinarySearchFunc(model, x.due+1, func(x *Execution, due int64) int { return int(x.due - due) })
			model = slices.Insert(model, at, x)
			continue
		}
		if due, ok := w.next(); !ok || due != model[0].due {
			t.Fatalf("next: got %d %v, want %d", due, ok, model[0].due)
		}
		if got := w.pop(); got != model[0] {
			t.Fatalf("pop: got due %d, want %d", got.due, model[0].due)
		}
		model = model[1:]
	}
}

func TestLongReadyQueue_MatchesModel(t *testing.T) {
	rnd := rand.New(rand.NewPCG(2, 2))
	var specs []*store.Run
	for _, tenant := range []string{"", "acme", "umbrella"} {
		specs = append(specs, &store.Run{Spec: &store.Spec{Tenant: tenant}})
	}
	var r readyQueue
	var model [store.NumPriorities]modelQueue
	for now := range int64(60_000) {
		now *= 1e6
		tenants := 1 + int(now/10e9)%3 // at times one is alone
		switch n := rnd.IntN(20); {
		case n < 11:
			x := &Execution{run: specs[rnd.IntN(tenants)], readyAt: now, class: store.Priority(rnd.IntN(store.NumPriorities))}
			r.push(x)
			model[x.class].push(x)
		case n < 19:
			critical := rnd.IntN(4) == 0
			if got, want := r.pop(now, critical), modelPop(&model, now, critical); got != want {
				t.Fatalf("pop at %d: got %+v, want %+v", now, got, want)
			}
		default:
			keep := rnd.IntN(10)
			want := modelOverdue(&model, now-30e6, keep)
			if got := r.overdue(now-30e6, keep); !slices.Equal(got, want) {
				t.Fatalf("overdue at %d: got %d, want %d", now, len(got), len(want))
			}
		}
		left := 0
		for c := range model {
			left += len(model[c].order())
		}
		if r.n != left {
			t.Fatalf("length: got %d, want %d", r.n, left)
		}
	}
}

// modelQueue models a fairQueue as one slice per tenant.
type modelQueue [][]*Execution

func (m *modelQueue) push(x *Execution) {
	for i, all := range *m {
		if all[0].run == x.run {
			(*m)[i] = append(all, x)
			return
		}
	}
	*m = append(*m, []*Execution{x})
}

func (m *modelQueue) pop() *Execution {
	all := (*m)[0]
	*m = (*m)[1:]
	if len(all) > 1 {
		*m = append(*m, all[1:])
	}
	return all[0]
}

// order returns all in the order in which they would start.
func (m *modelQueue) order() (all []*Execution) {
	for rest := slices.Clone(*m); len(rest) > 0; {
		all = append(all, rest.pop())
	}
	return all
}

func modelPop(model *[store.NumPriorities]modelQueue, now int64, critical bool) *Execution {
	best := -1
	for c := store.NumPriorities - 1; c >= 0; c-- {
		if len(model[c]) == 0 || critical && c != int(store.Critical) {
			continue
		}
		since := model[c][0][0].readyAt
		if best < 0 || now-since > aging && since < model[best][0][0].readyAt {
			best = c
		}
	}
	if best < 0 {
		return nil
	}
	return model[best].pop()
}

func modelOverdue(model *[store.NumPriorities]modelQueue, limit int64, keep int) (out []*Execution) {
	for c := store.NumPriorities - 1; c >= 0; c-- {
		all := model[c].order()
		model[c] = nil
		for _, x := range all {
			if keep--; keep < 0 && x.readyAt <= limit {
				out = append(out, x)
			} else {
				model[c].push(x)
			}
		}
	}
	return out
}

func TestReady_TenantsTakeTurns(t *testing.T) {
	var r readyQueue
	big, small := &store.Run{Spec: &store.Spec{Tenant: "big", Task: "a"}}, &store.Run{Spec: &store.Spec{Tenant: "small", Task: "b"}}
	for range 1000 {
		r.push(&Execution{run: big})
	}
	r.pop(0, false)
	r.push(&Execution{run: small})
	if a, b := r.pop(0, false), r.pop(0, false); a.run != small && b.run != small {
		t.Error("a single run waits for more than one of another tenant")
	}

	// pull must preserve the order of the remaining attempts.
	var all []*Execution
	for range 10 {
		all = append(all, &Execution{run: small}, &Execution{run: big})
		r.push(all[len(all)-2])
	}
	if got := r.pull("b", 4); len(got) != 4 || got[0] != all[0] || got[3] != all[6] {
		t.Errorf("pulled %d, not the first four", len(got))
	}
	if got := r.pull("b", 100); len(got) != 6 || got[0] != all[8] || r.n != 998 {
		t.Errorf("then pulled %d, and %d are left; want 6 and 998", len(got), r.n)
	}
	for n := range 998 {
		if x := r.pop(0, false); x == nil || x.run != big {
			t.Fatalf("after %d: got %v", n, x)
		}
	}
	if x := r.pop(0, false); x != nil {
		t.Errorf("pop of an empty queue = %v", x)
	}
}

func TestPool_PromotesInChunksCriticalFirst(t *testing.T) {
	p := &Pool{}
	const each = 3 * lockChunk
	run := &store.Run{Spec: &store.Spec{Task: "any"}}
	for range each {
		p.delayed.push(&Execution{run: run, due: 5, class: store.Normal})
	}
	p.delayed.push(&Execution{run: run, due: 6, class: store.Critical})
	p.delayed.push(&Execution{run: run, due: 8, class: store.Critical})

	p.promoteDueLocked(7)
	if p.ready.n != lockChunk {
		t.Errorf("ready after one pass = %d, want %d", p.ready.n, lockChunk)
	}
	if got := p.ready.pop(7, false); got.class != store.Critical {
		t.Errorf("first to start: got class %v, want the critical one", got.class)
	}

	for range each / lockChunk {
		p.promoteDueLocked(7)
	}
	if due, ok := p.delayed.next(); !ok || due != 8 || p.delayed.size() != 1 {
		t.Errorf("left: got %d, the first due at %d; want the one that is due at 8", p.delayed.size(), due)
	}
}
