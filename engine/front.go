package engine

const (
	frontBits  = 9
	frontChunk = 1 << frontBits
	frontMask  = frontChunk - 1

	// frontTop is the index of the heap's root, chosen so that each node's four
	// children are aligned within a chunk and cache line.
	frontTop = 3
)

// A heapItem is a timer in the heap of those due soonest. It copies the timer's
// data to avoid cache misses.
type heapItem[P any] struct {
	due     int64
	seq     uint64
	payload P
	index   uint32
}

func (a *heapItem[P]) before(b *heapItem[P]) bool {
	return a.due < b.due || a.due == b.due && a.seq < b.seq
}

// dueSoonTimerHeap, the front heap, orders the timers that are due soonest. It is a
// 4-ary heap, stored in chunks so that growing it never copies. Canceled timers
// leave stale items, because tracking positions would cost a cache miss per swap.
type dueSoonTimerHeap[P any] struct {
	chunks []*[frontChunk]heapItem[P]
	end    int // the items are at [frontTop, end)
	stale  int // items whose timer was canceled or rescheduled
}

func (f *dueSoonTimerHeap[P]) clear() { f.end, f.stale = frontTop, 0 }

func (f *dueSoonTimerHeap[P]) len() int { return f.end - frontTop }

func (f *dueSoonTimerHeap[P]) at(i int) *heapItem[P] { return &f.chunks[i>>frontBits][i&frontMask] }

func (f *dueSoonTimerHeap[P]) first() *heapItem[P] { return f.at(frontTop) }

// push adds a timer in O(log n), or O(1) on average if it is due later than most.
func (f *dueSoonTimerHeap[P]) push(it heapItem[P]) {
	if f.end>>frontBits >= len(f.chunks) {
		f.chunks = append(f.chunks, new([frontChunk]heapItem[P]))
	}
	i := f.end
	f.end++
	for i > frontTop {
		parent := f.at(i/4 + 2)
		if !it.before(parent) {
			break
		}
		*f.at(i) = *parent
		i = i/4 + 2
	}
	*f.at(i) = it
}

// pop removes the earliest timer. The heap must not be empty.
func (f *dueSoonTimerHeap[P]) pop() heapItem[P] {
	top := *f.first()
	f.end--
	if f.end > frontTop {
		f.down(frontTop, *f.at(f.end))
	}
	return top
}

// down places an item in the heap by sifting down from the vacant index i.
func (f *dueSoonTimerHeap[P]) down(i int, it heapItem[P]) {
	hole := f.at(i)
	for {
		i = 4 * (i - 2)
		if i >= f.end {
			break
		}
		four := (*[4]heapItem[P])(f.chunks[i>>frontBits][i&frontMask:])
		least := 0
		for c := 1; c < min(4, f.end-i); c++ {
			if four[c].before(&four[least]) {
				least = c
			}
		}
		if !four[least].before(&it) {
			break
		}
		*hole = four[least]
		hole = &four[least]
		i += least
	}
	*hole = it
}

func (f *dueSoonTimerHeap[P]) build() {
	if f.len() < 2 {
		return
	}
	for i := (f.end-1)/4 + 2; i >= frontTop; i-- {
		f.down(i, *f.at(i))
	}
}

// isStale reports whether a heap item's timer was removed or replaced.
func (w *Wheel[P]) isStale(it *heapItem[P]) bool {
	return w.link(it.index).prev != inFront || w.entry(it.index).seq != it.seq
}

// dropStale pops the items of canceled timers from the top of the heap.
func (w *Wheel[P]) dropStale() {
	for w.front.stale > 0 && w.front.len() > 0 && w.isStale(w.front.first()) {
		w.front.pop()
		w.front.stale--
	}
}

// compact removes the items of canceled timers once they exceed half of the heap.
// That keeps cancellation amortized O(1) and the heap within twice its live size.
func (w *Wheel[P]) compact() {
	f := &w.front
	if f.stale <= 64 || f.stale <= f.len()/2 {
		return
	}
	end := frontTop
	for i := frontTop; i < f.end; i++ {
		if it := f.at(i); !w.isStale(it) {
			*f.at(end) = *it
			end++
		}
	}
	f.end, f.stale = end, 0
	f.build()
}
