package schedtable

import (
	"iter"
	"math/bits"
)

// A bitmap is a set of positions in a page.
type bitmap uint64

func (b bitmap) has(i int) bool { return b&(1<<i) != 0 }

// rank returns the number of members below i.
func (b bitmap) rank(i int) int { return bits.OnesCount64(uint64(b & (1<<i - 1))) }

func (b bitmap) all(yield func(int) bool) {
	for ; b != 0; b &= b - 1 {
		if !yield(bits.TrailingZeros64(uint64(b))) {
			return
		}
	}
}

// Bits is an unordered set of schedules. The zero value is empty.
type Bits struct {
	pages map[int]bitmap
	size  int
}

// Len returns the number of members.
func (b *Bits) Len() int { return b.size }

// Has reports whether r is a member.
func (b *Bits) Has(r Ref) bool { return b.pages[r.Page()].has(r.position()) }

// Set adds or removes r.
func (b *Bits) Set(r Ref, member bool) {
	page := b.pages[r.Page()]
	if page.has(r.position()) == member {
		return
	}
	if b.pages == nil {
		b.pages = make(map[int]bitmap)
	}

	page ^= 1 << r.position()
	b.pages[r.Page()] = page
	if member {
		b.size++
		return
	}
	b.size--
	if page == 0 {
		delete(b.pages, r.Page())
	}
}

// All yields the members, in no order. The set may change between its steps.
func (b *Bits) All() iter.Seq[Ref] {
	return func(yield func(Ref) bool) {
		for index, page := range b.pages {
			for i := range page.all {
				if r := refAt(index, i); b.Has(r) && !yield(r) {
					return
				}
			}
		}
	}
}
