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
			if byHour := growthAt(w, time.Second) / runs; byHour < predicted*7/10-20 || byHour > predicted {
				t.Errorf("%d bytes per run are predicted for their hour, and %d for all hours", byHour, predicted)
			}
			for w.d.Timers() > 0 {
				w.pass(time.Second)
			}
			grown := (heapBytes() - before) / runs
			t.Logf("%d bytes per run, and %d predicted", grown, predicted)
			if grown > c.most || predicted < grown*9/10-100 || predicted > 2*grown {
				t.Errorf("want at most %d bytes, and a close prediction", c.most)
			}
			if left := max(int(w.d.MemoryWhenDue(w.st)), growthAt(w, 0)) / runs; left > predicted/5 {
				t.Errorf("%d bytes per run are predicted although all are due", left)
			}
		})
	}
}

// growthAt returns the bytes that are forecast for the hour of a run with the given delay.
func growthAt(w *fixture, delay time.Duration) int {
	forecast := w.d.MemoryByHour(w.st)
	for _, p := range forecast.Periods() {
		if at := w.wall + int64(delay); p.From <= at && at < p.To {
			return int(p.Growth)
		}
	}
	return 0
}

func TestLongMemoryByHour_FollowsRunsAndSettings(t *testing.T) {
	const runs, keyBytes = 8000, 250
	w := newFixture(t, 0)
	w.wall += 20 * minute // the hours of the two clocks differ
	add := func(prefix string, clock store.Clock, due int64) (ids []store.RunID) {
		e := &store.Enqueue{Specs: [][]byte{spec(queuedIn("keyed")).Encode()}}
		for i := range runs {
			ids = append(ids, w.id())
			e.Runs = append(e.Runs, store.NewRun{ID: ids[i], Key: fmt.Sprint(prefix, i), Clock: clock, Due: due})
		}
		w.batch(store.Command{Kind: store.KindEnqueue, Enqueue: e})
		return ids
	}
	wantKeys := func(delay time.Duration, want int) {
		t.Helper()
		if got := growthAt(w, delay) / keyBytes; got < want*7/10 || got > want*13/10 {
			t.Errorf("in %v: got memory for %d keys, want about %d", delay, got, want)
		}
	}
	add("a", store.Elapsed, int64(5*time.Hour))
	add("b", store.Wall, w.wall+int64(5*time.Hour))
	last := add("c", store.Elapsed, int64(9*time.Hour))
	wantKeys(5*time.Hour, 0)

	for _, limit := range []uint32{1, 0, 1, 2} { // the keys count once
		w.setQueue(store.Queue{Name: "keyed", KeyLimit: limit})
	}
	wantKeys(0, 0)
	wantKeys(4*time.Hour+50*time.Minute, runs)
	wantKeys(5*time.Hour, 2*runs)
	wantKeys(5*time.Hour+50*time.Minute, runs)
	wantKeys(7*time.Hour, 0)
	wantKeys(9*time.Hour, runs)

	w.wall, w.elapsed = w.wall+int64(8*time.Hour), w.elapsed+int64(8*time.Hour) // an outage
	wantKeys(0, 2*runs)
	wantKeys(time.Hour, runs)

	var cancels []store.Command
	for _, id := range last {
		cancels = append(cancels, store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
	}
	w.batch(cancels...)
	wantKeys(time.Hour, 0)
}
