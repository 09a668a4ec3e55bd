package engine_test

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/engine"
)

// The benchmarks compare the wheel with time.AfterFunc and container/heap, using
// timers due at random within an hour.

const spread = int64(time.Hour)

var sizes = []int{1_000, 1_000_000, 10_000_000}

type payload16 [16]byte

// timerSet is an implementation under test. Slots range from 0 to size-1.
type timerSet interface {
	set(slot int, due int64)
	cancel(slot int)
}

type wheelTimers[P any] struct {
	w       *engine.Wheel[P]
	handles []engine.Handle
	zero    P
}

func newWheelTimers[P any](size int) *wheelTimers[P] {
	return &wheelTimers[P]{w: engine.New[P](0), handles: make([]engine.Handle, size)}
}

func (s *wheelTimers[P]) set(slot int, due int64) { s.handles[slot] = s.w.Set(due, s.zero) }
func (s *wheelTimers[P]) cancel(slot int)         { s.w.Cancel(s.handles[slot]) }

type runtimeTimers struct{ timers []*time.Timer }

func (s *runtimeTimers) set(slot int, due int64) {
	// An hour later, so that none fires while it is measured.
	s.timers[slot] = time.AfterFunc(time.Hour+time.Duration(due), func() {})
}
func (s *runtimeTimers) cancel(slot int) { s.timers[slot].Stop() }

type heapNode struct {
	due int64
	_   uint64 // the payload
	at  int
}

type nodeHeap []*heapNode

func (h nodeHeap) Len() int           { return len(h) }
func (h nodeHeap) Less(i, j int) bool { return h[i].due < h[j].due }
func (h nodeHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i]; h[i].at, h[j].at = i, j }
func (h *nodeHeap) Push(x any)        { n := x.(*heapNode); n.at = len(*h); *h = append(*h, n) }
func (h *nodeHeap) Pop() any {
	old := *h
	n := old[len(old)-1]
	*h = old[:len(old)-1]
	return n
}

type heapTimers struct {
	h     nodeHeap
	nodes []*heapNode
}

func (s *heapTimers) set(slot int, due int64) {
	n := &heapNode{due: due}
	s.nodes[slot] = n
	heap.Push(&s.h, n)
}
func (s *heapTimers) cancel(slot int) { heap.Remove(&s.h, s.nodes[slot].at) }

var implementations = []struct {
	name    string
	make    func(size int) timerSet
	handles int64 // benchmark overhead per timer, bytes
}{
	{"wheel8", func(size int) timerSet { return newWheelTimers[uint64](size) }, 8},
	{"wheel16", func(size int) timerSet { return newWheelTimers[payload16](size) }, 8},
	{"AfterFunc", func(size int) timerSet { return &runtimeTimers{make([]*time.Timer, size)} }, 8},
	{"heap", func(size int) timerSet { return &heapTimers{nodes: make([]*heapNode, size)} }, 8},
}

// million returns the number of timers, reduced under -short.
func million() int {
	if testing.Short() {
		return 10_000
	}
	return 1_000_000
}

func eachImplementation(b *testing.B, run func(b *testing.B, build func(int) timerSet, size int)) {
	for _, size := range sizes {
		for _, s := range implementations {
			if testing.Short() && size > 1_000 || s.name != "wheel8" && s.name != "wheel16" && size > 1_000_000 {
				continue
			}
			b.Run(fmt.Sprintf("%s/pending=%d", s.name, size), func(b *testing.B) { run(b, s.make, size) })
		}
	}
}

// BenchmarkSetCancel sets and cancels one timer while many are pending.
func BenchmarkSetCancel(b *testing.B) {
	eachImplementation(b, func(b *testing.B, build func(int) timerSet, size int) {
		s := build(size + 1)
		rng := rand.New(rand.NewPCG(1, 2))
		fill(s, size, rng)
		defer empty(s, size)
		b.ReportAllocs()
		for b.Loop() {
			s.set(size, rng.Int64N(spread))
			s.cancel(size)
		}
	})
}

// BenchmarkCancelRandom cancels pending timers in a random order, not the one they were armed in or
// are due in. Only the canceling is timed.
func BenchmarkCancelRandom(b *testing.B) {
	eachImplementation(b, func(b *testing.B, mk func(int) timerSet, size int) {
		s := mk(size)
		rng := rand.New(rand.NewPCG(1, 2))
		fill(s, size, rng)
		defer empty(s, size)
		batch := min(size, 1<<16)
		slot := 0
		for b.Loop() {
			s.cancel(slot)
			if slot++; slot%batch == 0 || slot == size {
				b.StopTimer()
				for i := (slot - 1) / batch * batch; i < slot; i++ {
					s.set(i, rng.Int64N(spread))
				}
				slot %= size
				b.StartTimer()
			}
		}
		for i := slot / batch * batch; i < slot; i++ { // leave none out, for empty
			s.set(i, rng.Int64N(spread))
		}
	})
}

// fill sets all timers in random order, to defeat memory locality.
func fill(s timerSet, size int, rng *rand.Rand) {
	for _, slot := range rng.Perm(size) {
		s.set(slot, rng.Int64N(spread))
	}
	runtime.GC()
}

func empty(s timerSet, size int) {
	for i := range size {
		s.cancel(i)
	}
}

// BenchmarkMemory reports the heap bytes per pending timer.
func BenchmarkMemory(b *testing.B) {
	for _, s := range implementations {
		b.Run(s.name, func(b *testing.B) {
			size := million()
			var before, after runtime.MemStats
			used := int64(0)
			for b.Loop() {
				runtime.GC()
				runtime.ReadMemStats(&before)
				kept := s.make(size)
				fill(kept, size, rand.New(rand.NewPCG(1, 2)))
				runtime.ReadMemStats(&after)
				empty(kept, size)
				used = max(used, int64(after.HeapInuse)-int64(before.HeapInuse))
			}
			b.ReportMetric(float64(used)/float64(size)-float64(s.handles), "B/timer")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// BenchmarkPop pops a million timers due within one second, including
// cascading, in 1 ms steps.
func BenchmarkPop(b *testing.B) {
	b.Run("wheel8", popDue[uint64])
	b.Run("wheel16", popDue[payload16])
	b.Run("heap", func(b *testing.B) {
		size := million()
		rng := rand.New(rand.NewPCG(1, 2))
		s := &heapTimers{nodes: make([]*heapNode, size)}
		var total time.Duration
		for b.Loop() {
			b.StopTimer()
			fill(s, size, rng)
			b.StartTimer()
			before := cpuTime()
			for len(s.h) > 0 {
				heap.Pop(&s.h)
			}
			total += cpuTime() - before
		}
		b.ReportMetric(float64(total.Nanoseconds())/float64(b.N)/float64(size), "cpu-ns/timer")
	})
}

func popDue[P any](b *testing.B) {
	size := million()
	var zero P
	w := engine.New[P](0)
	rng := rand.New(rand.NewPCG(1, 2))
	now := int64(0)
	var total, best time.Duration
	b.ReportAllocs()
	for b.Loop() {
		b.StopTimer()
		start := now + int64(30*time.Second)
		for range size {
			w.Set(start+rng.Int64N(int64(time.Second)), zero)
		}
		b.StartTimer()
		before := cpuTime()
		for w.Len() > 0 {
			if at, _ := w.Next(); at > now {
				now = max(at, now+int64(time.Millisecond))
			}
			for {
				if _, _, ok := w.Pop(now); !ok {
					break
				}
			}
		}
		took := cpuTime() - before
		total += took
		if best == 0 || took < best {
			best = took
		}
	}
	b.ReportMetric(float64(total.Nanoseconds())/float64(b.N)/float64(size), "cpu-ns/timer")
	b.ReportMetric(float64(best.Nanoseconds())/float64(size), "best-cpu-ns/timer")
}

// BenchmarkIdle counts one day's wake-ups with ten million timers due in one to ten years.
func BenchmarkIdle(b *testing.B) {
	const size = 10_000_000
	if testing.Short() {
		b.Skip("takes 400 MB")
	}
	year := int64(365 * 24 * time.Hour)
	w := engine.New[uint64](0)
	rng := rand.New(rand.NewPCG(1, 2))
	for range size {
		w.Set(year+rng.Int64N(9*year), 0)
	}
	now, wakes := int64(0), 0
	for b.Loop() {
		end := now + int64(24*time.Hour)
		for {
			at, _ := w.Next()
			if at > end {
				break
			}
			now = max(now, at)
			w.Pop(now)
			wakes++
		}
		now = 0 // every turn is the first day again: nothing moves in it
	}
	b.ReportMetric(float64(wakes)/float64(b.N), "wakes/day")
}
