package schedtable

import (
	"bytes"
	"cmp"
	"container/heap"
	"encoding/binary"
	"iter"
	"slices"
	"sort"

	"github.com/escapement-go/scheduler/internal/threshold"
)

// maxChunk bounds the members that an insertion moves.
var maxChunk = threshold.New(1024, 2)

// A Set holds schedules of a [Table] in the order of their IDs, in about 5 bytes each. The
// zero value is empty, and a nil Set can be read. It must not be copied after its first
// change, and is not safe for concurrent use.
type Set struct {
	chunks [][]Ref // none is empty; their concatenation is sorted
	size   int

	// first backs chunks while there is only one. With a small set for each tenant, a separate
	// allocation would add a third to the work of the garbage collector.
	first [1][]Ref
}

// Len returns the number of members.
func (s *Set) Len() int {
	if s == nil {
		return 0
	}
	return s.size
}

// Has reports whether r is a member.
func (s *Set) Has(t *Table, r Ref) bool {
	_, _, found := s.search(t, t.ID(r))
	return found
}

// Add adds r, unless it is a member.
func (s *Set) Add(t *Table, r Ref) {
	if c, i, found := s.search(t, t.ID(r)); !found {
		s.insert(c, i, r)
	}
}

// Append adds r, which must sort after all members.
func (s *Set) Append(r Ref) {
	if s.size == 0 {
		s.insert(0, 0, r)
		return
	}
	last := len(s.chunks) - 1
	s.insert(last, len(s.chunks[last]), r)
}

func (s *Set) insert(c, i int, r Ref) {
	if s.size == 0 {
		s.first[0], s.chunks = nil, s.first[:]
	}
	s.size++

	chunk := s.chunks[c]
	if i == maxChunk.Get() && c == len(s.chunks)-1 { // members that arrive in order fill their chunks
		s.chunks = append(s.chunks, []Ref{r})
		return
	}
	if len(chunk) == cap(chunk) { // append would double the capacity
		chunk = append(make([]Ref, 0, min(len(chunk)*5/4+4, max(maxChunk.Get(), len(chunk)+1))), chunk...)
	}
	chunk = slices.Insert(chunk, i, r)
	s.chunks[c] = chunk
	if len(chunk) > maxChunk.Get() {
		half := len(chunk) / 2
		s.chunks = slices.Replace(s.chunks, c, c+1, slices.Clone(chunk[:half]), slices.Clone(chunk[half:]))
	}
}

// Remove removes r, if it is a member.
func (s *Set) Remove(t *Table, r Ref) {
	c, i, found := s.search(t, t.ID(r))
	if !found {
		return
	}
	s.size--
	s.chunks[c] = slices.Delete(s.chunks[c], i, i+1)
	switch chunk := s.chunks[c]; {
	case len(chunk) == 0:
		s.chunks = slices.Delete(s.chunks, c, c+1)
	case len(chunk) < cap(chunk)/4:
		s.chunks[c] = slices.Clone(chunk)
	}
}

// search returns the position of id, or where to insert it.
func (s *Set) search(t *Table, id []byte) (chunk, index int, found bool) {
	if s.Len() == 0 {
		return 0, 0, false
	}
	compare := func(r Ref, id []byte) int { return bytes.Compare(t.ID(r), id) }
	chunk = sort.Search(len(s.chunks)-1, func(c int) bool { return compare(s.chunks[c][len(s.chunks[c])-1], id) >= 0 })
	index, found = slices.BinarySearchFunc(s.chunks[chunk], id, compare)
	return chunk, index, found
}

// Union yields the members of any of the sets whose IDs are at least from, in order and
// once each. The sets must not change during the iteration.
func (t *Table) Union(from string, sets ...*Set) iter.Seq[Ref] {
	return func(yield func(Ref) bool) {
		cursors, first := cursorHeap{table: t}, []byte(from)
		for _, s := range sets {
			c, i, _ := s.search(t, first)
			if s.Len() > 0 && i < len(s.chunks[c]) {
				cursors.list = append(cursors.list, &cursor{s.chunks[c][i:], s.chunks[c+1:]})
			}
		}
		heap.Init(&cursors)

		for len(cursors.list) > 0 {
			r := cursors.list[0].chunk[0]
			if !yield(r) {
				return
			}
			for len(cursors.list) > 0 && cursors.list[0].chunk[0] == r {
				cursors.advance()
			}
		}
	}
}

// A cursor holds the unread members of a set. chunk is never empty.
type cursor struct {
	chunk []Ref
	rest  [][]Ref
}

// A cursorHeap orders cursors by their next member.
type cursorHeap struct {
	table *Table
	list  []*cursor
}

// advance skips the smallest member.
func (h *cursorHeap) advance() {
	switch c := h.list[0]; {
	case len(c.chunk) > 1:
		c.chunk = c.chunk[1:]
	case len(c.rest) > 0:
		c.chunk, c.rest = c.rest[0], c.rest[1:]
	default:
		heap.Pop(h)
		return
	}
	heap.Fix(h, 0)
}

func (h *cursorHeap) Len() int      { return len(h.list) }
func (h *cursorHeap) Swap(i, j int) { h.list[i], h.list[j] = h.list[j], h.list[i] }
func (h *cursorHeap) Push(c any)    { h.list = append(h.list, c.(*cursor)) }

func (h *cursorHeap) Less(i, j int) bool {
	return bytes.Compare(h.table.ID(h.list[i].chunk[0]), h.table.ID(h.list[j].chunk[0])) < 0
}

func (h *cursorHeap) Pop() any {
	last := h.list[len(h.list)-1]
	h.list = h.list[:len(h.list)-1]
	return last
}

// Sorted yields the schedules and tombstones in the order of their IDs. It sorts them first.
// Schedules must not be removed during the iteration.
func (t *Table) Sorted() iter.Seq[Ref] {
	return func(yield func(Ref) bool) {
		n := 0
		for i := range t.ids.shards {
			n += t.ids.shards[i].used
		}
		keys := make([]sortKey, 0, n)
		for r := range t.All() {
			keys = append(keys, sortKey{ref: r})
		}

		t.sort(keys, 0)
		for _, k := range keys {
			if !yield(k.ref) {
				return
			}
		}
	}
}

// A sortKey holds a part of an ID, so that comparisons need not find it in the table.
type sortKey struct {
	part uint64 // padded with zeros
	size uint32 // of the rest of the ID, up to one more than the part
	ref  Ref
}

// sort orders keys whose IDs are equal up to offset.
func (t *Table) sort(keys []sortKey, offset int) {
	for i := range keys {
		var part [8]byte
		rest := t.ID(keys[i].ref)[offset:]
		copy(part[:], rest)
		keys[i].part, keys[i].size = binary.BigEndian.Uint64(part[:]), uint32(min(len(rest), len(part)+1))
	}
	radixSort(keys, 56)

	for len(keys) > 0 {
		equal := 1
		for equal < len(keys) && compareKeys(keys[0], keys[equal]) == 0 {
			equal++
		}
		if equal > 1 { // IDs are unique, so these have more bytes
			t.sort(keys[:equal], offset+8)
		}
		keys = keys[equal:]
	}
}

func compareKeys(a, b sortKey) int {
	if a.part != b.part {
		return cmp.Compare(a.part, b.part)
	}
	return cmp.Compare(a.size, b.size)
}

// radixSort sorts, in place and in linear time, keys whose parts are equal above the byte at shift.
func radixSort(keys []sortKey, shift int) {
	const few = 48
	if len(keys) <= few || shift < 0 {
		slices.SortFunc(keys, compareKeys)
		return
	}

	var next, end [256]int
	for i := range keys {
		end[byte(keys[i].part>>shift)]++
	}
	for b := 1; b < len(end); b++ {
		next[b] = end[b-1]
		end[b] += end[b-1]
	}

	start := 0
	for b := range end {
		for next[b] < end[b] {
			to := byte(keys[next[b]].part >> shift)
			keys[next[b]], keys[next[to]] = keys[next[to]], keys[next[b]]
			next[to]++
		}
		if end[b]-start > 1 {
			radixSort(keys[start:end[b]], shift-8)
		}
		start = end[b]
	}
}
