package attention

import (
	"cmp"
	"iter"
	"slices"
)

// A Summary holds the fields of a schedule that gauges and periodic checks read.
type Summary struct {
	ID         string
	Next, Done int64 // ns on the trigger's clock
	Created    int64 // ns wall
	lapse      int64 // tick of the latest lapse, or 0

	Failing, Skips uint32

	Elapsed  bool // the trigger's clock is the monotonic one
	Custom   bool // application code computes the ticks
	Paused   bool
	Declared bool
	Live     bool // it has an unfinished run
	listed   bool // in Index.byTask
}

// A page holds the summaries of consecutive schedule numbers. Unused ones have no ID.
type page struct {
	rows [pageSize]Summary
	pageDigest
}

// A pageDigest lets a scan skip a page. A change resets it, and the next scan recomputes it.
type pageDigest struct {
	soonestWall, soonestElapsed nextTick // of the unpaused schedules; zero for none
	traits                      Trait    // of any schedule
	valid                       bool
}

type nextTick struct {
	at int64
	id string
}

func (t nextTick) compare(u nextTick) int {
	if t.at != u.at {
		return cmp.Compare(t.at, u.at)
	}
	return cmp.Compare(t.id, u.id)
}

func (p *page) digest() *pageDigest {
	if p.valid {
		return &p.pageDigest
	}

	p.pageDigest = pageDigest{valid: true}
	for i := range p.rows {
		s, soonest := &p.rows[i], &p.soonestWall
		p.traits |= s.traits()
		if s.Elapsed {
			soonest = &p.soonestElapsed
		}
		if t := (nextTick{s.Next, s.ID}); s.armed() && (soonest.at == 0 || t.compare(*soonest) < 0) {
			*soonest = t
		}
	}
	return &p.pageDigest
}

// A Trait is a set of properties that few schedules have at a time.
type Trait uint8

// The traits.
const (
	Declared Trait = 1 << iota
	Active         // unpaused, with an unfinished run or a failure streak
)

func (s *Summary) traits() (t Trait) {
	if s.Declared {
		t |= Declared
	}
	if !s.Paused && (s.Live || s.Failing > 0) {
		t |= Active
	}
	return t
}

func (s *Summary) armed() bool { return !s.Paused && s.Next != 0 }

// pageSize leaves room for the allocator's header in a size class of 4 KiB.
const pageSize = 63

func (s *Summary) needsAttention() bool { return !s.Paused && (s.Failing > 0 || s.lapse != 0) }

// WallTime converts a time on the trigger's clock. shift is wall minus elapsed time.
func (s *Summary) WallTime(t, shift int64) int64 {
	if s.Elapsed {
		return t + shift
	}
	return t
}

// All yields each schedule's number and summary, in no order and with no lock held. A
// summary is valid until the next one. A million take about 20 ms.
func (x *Index) All() iter.Seq2[uint64, *Summary] {
	return x.scan(func(*page) bool { return true })
}

// With is like [Index.All] for the schedules that have a trait. It skips the other pages.
func (x *Index) With(trait Trait) iter.Seq[*Summary] {
	return func(yield func(*Summary) bool) {
		for _, s := range x.scan(func(p *page) bool { return p.digest().traits&trait != 0 }) {
			if s.traits()&trait != 0 && !yield(s) {
				return
			}
		}
	}
}

// scan yields the schedules of the wanted pages. It calls wanted with the lock held.
func (x *Index) scan(wanted func(*page) bool) iter.Seq2[uint64, *Summary] {
	return func(yield func(uint64, *Summary) bool) {
		var copied []Summary
		x.mu.Lock()
		for key, p := range x.pages { // a map may be modified during a range loop
			copied = copied[:0]
			if wanted(p) {
				copied = append(copied, p.rows[:]...)
			}
			x.mu.Unlock()
			for i := range copied {
				if copied[i].ID != "" && !yield(key*pageSize+uint64(i), &copied[i]) {
					return
				}
			}
			x.mu.Lock()
		}
		x.mu.Unlock()
	}
}

// Get returns the summary of the schedule with the given number, or a zero one.
func (x *Index) Get(number uint64) Summary {
	x.mu.Lock()
	defer x.mu.Unlock()
	return *x.rowLocked(number)
}

// Soonest returns the IDs of the n unpaused schedules that tick next, in that order and
// then by ID. shift is wall minus elapsed time.
func (x *Index) Soonest(n int, shift int64) (ids []string) {
	var first []nextTick
	qualifies := func(t nextTick) bool { return t.id != "" && (len(first) < n || t.compare(first[n-1]) < 0) }
	wanted := func(p *page) bool {
		d := p.digest()
		return qualifies(d.soonestWall) || qualifies(nextTick{d.soonestElapsed.at + shift, d.soonestElapsed.id})
	}
	for _, s := range x.scan(wanted) {
		if t := (nextTick{s.WallTime(s.Next, shift), s.ID}); s.armed() && qualifies(t) {
			i, _ := slices.BinarySearchFunc(first, t, nextTick.compare)
			first = slices.Insert(first[:min(len(first), n-1)], i, t)
		}
	}

	for _, t := range first {
		ids = append(ids, t.id)
	}
	return ids
}
