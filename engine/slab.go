package engine

// A Handle identifies a timer within the Wheel that returned it. Handles are
// comparable, and the zero Handle matches no timer.
type Handle struct {
	index uint32
	gen   uint32
}

const (
	chunkBits = 11
	chunkSize = 1 << chunkBits
	chunkMask = chunkSize - 1

	// firstIndex is the lowest timer index. The first chunk holds the list heads.
	firstIndex = chunkSize

	// Values of link.prev that are not the index of a neighbor.
	inFront  = 1<<32 - 1 // pending, in the front heap
	isFree   = 1<<32 - 2 // on the free list, linked by next
	maxIndex = isFree    // exclusive upper bound of timer indexes
)

// A timerListNode is a timer's node in a wheel slot's circular list. Cancel touches
// only these 12 bytes, so they are stored apart from the payload for cache locality.
type timerListNode struct {
	gen  uint32 // incremented on reuse, to detect stale handles
	next uint32
	prev uint32
}

type timerEntry[P any] struct {
	due     int64
	seq     uint64
	payload P
}

// A timerSlab stores timers in fixed-size chunks, linked by index instead of by pointer.
type timerSlab[P any] struct {
	links       []*[chunkSize]timerListNode
	entries     []*[chunkSize]timerEntry[P] // entries[0] is nil: list heads have no payload
	freeHead    uint32                      // 0 if the free list is empty
	firstUnused uint32

	// Popped timers are freed in batches, so that their cache misses overlap.
	popped    [64]uint32
	numPopped int
}

func (s *timerSlab[P]) init() {
	s.links = append(s.links, new([chunkSize]timerListNode))
	s.entries = append(s.entries, nil)
	s.firstUnused = firstIndex
	heads := s.links[0]
	for i := range heads {
		heads[i].gen = 1 // no handle matches: only the zero Handle has an index this low
	}
}

func (s *timerSlab[P]) clearLists() {
	heads := s.links[0]
	for i := range heads {
		heads[i].next, heads[i].prev = uint32(i), uint32(i)
	}
}

func (s *timerSlab[P]) link(i uint32) *timerListNode { return &s.links[i>>chunkBits][i&chunkMask] }

func (s *timerSlab[P]) entry(i uint32) *timerEntry[P] { return &s.entries[i>>chunkBits][i&chunkMask] }

// unlinkBatch unlinks up to len(into) timers from the list at head, writes their indexes
// to the slice and returns the count. It walks the list from both ends, so that the
// CPU can overlap the cache misses.
func (s *timerSlab[P]) unlinkBatch(head uint32, into []uint32) (n int) {
	h := s.link(head)
	a, b := h.next, h.prev
	for n < len(into) && a != head {
		into[n] = a
		n++
		if a == b {
			a, b = head, head
			break
		}

		a = s.link(a).next
		if n == len(into) {
			break
		}

		into[n] = b
		n++
		if a == b {
			a, b = head, head
			break
		}
		b = s.link(b).prev
	}

	h.next, h.prev = a, b
	s.link(a).prev, s.link(b).next = head, head
	return n
}

// isPending reports whether h refers to a pending timer. It does not panic on a handle
// from another Wheel.
func (s *timerSlab[P]) isPending(h Handle) bool {
	s.flushReleases()
	if h.index >= s.firstUnused {
		return false
	}
	l := s.link(h.index)
	return l.gen == h.gen && l.prev != isFree
}

func (s *timerSlab[P]) alloc() uint32 {
	s.flushReleases()
	if i := s.freeHead; i != 0 {
		s.freeHead = s.link(i).next
		return i
	}
	i := s.firstUnused
	if i&chunkMask == 0 {
		s.grow()
	}
	s.firstUnused++
	s.link(i).gen = 1
	return i
}

func (s *timerSlab[P]) grow() {
	if s.firstUnused >= maxIndex&^chunkMask {
		panic("engine: too many timers")
	}
	s.links = append(s.links, new([chunkSize]timerListNode))
	s.entries = append(s.entries, new([chunkSize]timerEntry[P]))
}

// release puts an unlinked timer on the free list, invalidating its handle.
func (s *timerSlab[P]) release(i uint32) {
	l := s.link(i)
	l.gen++
	l.next, l.prev = s.freeHead, isFree
	s.freeHead = i
}

func (s *timerSlab[P]) releaseLater(i uint32) {
	if s.numPopped == len(s.popped) {
		s.flushReleases()
	}
	s.popped[s.numPopped] = i
	s.numPopped++
}

// flushReleases frees the timers queued by releaseLater. It is kept small for inlining.
func (s *timerSlab[P]) flushReleases() {
	if s.numPopped > 0 {
		s.releasePopped()
	}
}

func (s *timerSlab[P]) releasePopped() {
	for _, i := range s.popped[:s.numPopped] {
		s.release(i)
	}
	s.numPopped = 0
}
