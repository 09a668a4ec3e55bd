package engine

const (
	heapChunkBits = 9
	heapChunkSize = 1 << heapChunkBits
	heapChunkMask = heapChunkSize - 1

	// heapRoot is the index of the heap's root, chosen so that each node's four
	// children are aligned within a chunk and cache line.
	heapRoot = 3
)

// A heapItem is an element of [dueSoonTimerHeap]. It holds a copy of a timer's data to
// avoid cache misses.
type heapItem[P any] struct {
	due     int64
	seq     uint64
	payload P
	index   uint32
}

func (a *heapItem[P]) before(b *heapItem[P]) bool {
	return a.due < b.due || a.due == b.due && a.seq < b.seq
}

// A dueSoonTimerHeap is a 4-ary heap of the timers due soonest, stored in chunks so that
// growing never copies. Canceled timers stay in it as stale items: removing them at
// once would require tracking their positions, at a cache miss per swap.
type dueSoonTimerHeap[P any] struct {
	chunks []*[heapChunkSize]heapItem[P]
	end    int // the items are at [heapRoot, end)
	stale  int // items whose timer was canceled or rescheduled
}

func (h *dueSoonTimerHeap[P]) clear() { h.end, h.stale = heapRoot, 0 }

func (h *dueSoonTimerHeap[P]) len() int { return h.end - heapRoot }

func (h *dueSoonTimerHeap[P]) at(i int) *heapItem[P] {
	return &h.chunks[i>>heapChunkBits][i&heapChunkMask]
}

func (h *dueSoonTimerHeap[P]) first() *heapItem[P] { return h.at(heapRoot) }

// push adds a timer in O(log n), or O(1) on average if it is due later than most.
func (h *dueSoonTimerHeap[P]) push(it heapItem[P]) {
	if h.end>>heapChunkBits >= len(h.chunks) {
		h.chunks = append(h.chunks, new([heapChunkSize]heapItem[P]))
	}
	i := h.end
	h.end++
	for i > heapRoot {
		parent := h.at(i/4 + 2)
		if !it.before(parent) {
			break
		}
		*h.at(i) = *parent
		i = i/4 + 2
	}
	*h.at(i) = it
}

// pop removes the earliest timer. The heap must not be empty.
func (h *dueSoonTimerHeap[P]) pop() heapItem[P] {
	top := *h.first()
	h.end--
	if h.end > heapRoot {
		h.siftDown(heapRoot, *h.at(h.end))
	}
	return top
}

func (h *dueSoonTimerHeap[P]) siftDown(i int, it heapItem[P]) {
	hole := h.at(i)
	for {
		i = 4 * (i - 2)
		if i >= h.end {
			break
		}
		children := (*[4]heapItem[P])(h.chunks[i>>heapChunkBits][i&heapChunkMask:])
		least := 0
		for c := 1; c < min(4, h.end-i); c++ {
			if children[c].before(&children[least]) {
				least = c
			}
		}
		if !children[least].before(&it) {
			break
		}
		*hole = children[least]
		hole = &children[least]
		i += least
	}
	*hole = it
}

func (h *dueSoonTimerHeap[P]) heapify() {
	if h.len() < 2 {
		return
	}
	for i := (h.end-1)/4 + 2; i >= heapRoot; i-- {
		h.siftDown(i, *h.at(i))
	}
}

func (w *Wheel[P]) isStale(it *heapItem[P]) bool {
	return w.link(it.index).prev != inFront || w.entry(it.index).seq != it.seq
}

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
	end := heapRoot
	for i := heapRoot; i < f.end; i++ {
		if it := f.at(i); !w.isStale(it) {
			*f.at(end) = *it
			end++
		}
	}
	f.end, f.stale = end, 0
	f.heapify()
}
