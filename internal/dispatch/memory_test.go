package dispatch_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func heapBytes() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestLongMemoryWhenDue_PredictsGrowth(t *testing.T) {
	const runs = 20_000
	for name, c := range map[string]struct {
		vary func(s *store.Spec, i int)
		most int // bytes per run
	}{
		"nothing":       {func(*store.Spec, int) {}, 110},
		"tenants":       {func(s *store.Spec, i int) { s.Tenant = fmt.Sprint(i) }, 780},
		"queues":        {func(s *store.Spec, i int) { s.Queue = fmt.Sprint(i) }, 1150},
		"both":          {func(s *store.Spec, i int) { s.Tenant, s.Queue = fmt.Sprint(i/100), fmt.Sprint(i%100) }, 550},
		"labels":        {func(s *store.Spec, i int) { s.Labels = []store.Pair{{Key: "host", Value: fmt.Sprint(i)}} }, 1050},
		"keys":          {func(s *store.Spec, i int) { s.Queue, s.Key = "keyed", fmt.Sprint(i) }, 350},
		"repeated keys": {func(s *store.Spec, i int) { s.Queue, s.Key = "keyed", fmt.Sprint(i/2) }, 450},
		"unused keys":   {func(s *store.Spec, i int) { s.Key = fmt.Sprint(i) }, 110},
	} {
		t.Run(name, func(t *testing.T) {
			w, e := newFixture(t, 0), new(store.Enqueue)
			w.reopen(8, 8)
			for i := range runs {
				s := spec(func(s *store.Spec) { c.vary(s, i) })
				e.Specs = append(e.Specs, s.Encode())
				e.Runs = append(e.Runs, store.NewRun{ID: w.id(), Spec: uint32(i), Key: s.Key, Due: second})
			}
			w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: e})
			w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "keyed", KeyLimit: 1}})

			predicted, before := int(w.d.MemoryWhenDue(w.st))/runs, heapBytes()
			for w.d.Timers() > 0 {
				w.pass(time.Second)
			}
			grown := (heapBytes() - before) / runs
			t.Logf("%d bytes per run, and %d predicted", grown, predicted)
			if grown > c.most || predicted < grown*9/10-100 || predicted > 2*grown {
				t.Errorf("want at most %d bytes, and a close prediction", c.most)
			}
			if left := int(w.d.MemoryWhenDue(w.st)) / runs; left > predicted/5 {
				t.Errorf("%d bytes per run are predicted although all are due", left)
			}
		})
	}
}
