// Package sortedset provides ordered sets of strings that take about 20 bytes per member.
package sortedset

import (
	"container/heap"
	"iter"
	"slices"
	"sort"

	"github.com/escapement-go/scheduler/internal/threshold"
)

// maxChunk bounds the members that an insertion moves.
var maxChunk = threshold.New(256, 2)

// A Set is an ordered set. The zero value is empty, and a nil Set can be read. It is
// not safe for concurrent use.
type Set struct {
	chunks [][]string // none is empty; their concatenation is sorted
	size   int
}

// Len returns the number of members.
func (s *Set) Len() int {
	if s == nil {
		return 0
	}
	return s.size
}

// Has reports whether v is a member.
func (s *Set) Has(v string) bool {
	_, _, found := s.search(v)
	return found
}

// Add adds v, unless it is a member.
func (s *Set) Add(v string) {
	c, i, found := s.search(v)
	if found {
		return
	}
	if s.size == 0 {
		s.chunks = make([][]string, 1)
	}
	s.size++

	chunk := s.chunks[c]
	if i == maxChunk.Get() && c == len(s.chunks)-1 { // members that arrive in order fill their chunks
		s.chunks = append(s.chunks, []string{v})
		return
	}
	if len(chunk) == cap(chunk) { // append would double the capacity
		chunk = append(make([]string, 0, len(chunk)*5/4+1), chunk...)
	}
	chunk = slices.Insert(chunk, i, v)
	s.chunks[c] = chunk
	if len(chunk) > maxChunk.Get() {
		half := len(chunk) / 2
		s.chunks = slices.Replace(s.chunks, c, c+1, slices.Clone(chunk[:half]), slices.Clone(chunk[half:]))
	}
}

// Remove removes v, if it is a member.
func (s *Set) Remove(v string) {
	c, i, found := s.search(v)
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

// search returns the position of v, or where to insert it.
func (s *Set) search(v string) (chunk, index int, found bool) {
	if s.Len() == 0 {
		return 0, 0, false
	}
	if last := s.chunks[len(s.chunks)-1]; v > last[len(last)-1] { // as when loading from disk
		return len(s.chunks) - 1, len(last), false
	}
	chunk = sort.Search(len(s.chunks)-1, func(c int) bool { return s.chunks[c][len(s.chunks[c])-1] >= v })
	index, found = slices.BinarySearch(s.chunks[chunk], v)
	return chunk, index, found
}

// Union yields the members of any of the sets that are at least from, in order and
// once each. The sets must not change during the iteration.
func Union(sets []*Set, from string) iter.Seq[string] {
	return func(yield func(string) bool) {
		var cursors cursorHeap
		for _, s := range sets {
			c, i, _ := s.search(from)
			if s.Len() > 0 && i < len(s.chunks[c]) {
				cursors = append(cursors, &cursor{s.chunks[c][i:], s.chunks[c+1:]})
			}
		}
		heap.Init(&cursors)

		for len(cursors) > 0 {
			v := cursors[0].chunk[0]
			if !yield(v) {
				return
			}
			for len(cursors) > 0 && cursors[0].chunk[0] == v {
				cursors.advance()
			}
		}
	}
}

// A cursor holds the unread members of a set. chunk is never empty.
type cursor struct {
	chunk []string
	rest  [][]string
}

// A cursorHeap orders cursors by their next member.
type cursorHeap []*cursor

// advance skips the smallest member.
func (h *cursorHeap) advance() {
	switch c := (*h)[0]; {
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

func (h cursorHeap) Len() int           { return len(h) }
func (h cursorHeap) Less(i, j int) bool { return h[i].chunk[0] < h[j].chunk[0] }
func (h cursorHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *cursorHeap) Push(c any)        { *h = append(*h, c.(*cursor)) }

func (h *cursorHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
