package attention

import (
	"cmp"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/schedtable"
)

// A Summary holds the fields of a schedule that gauges and periodic checks read.
type Summary struct {
	ID         string
	Next, Done int64 // ns on the trigger's clock
	Created    int64 // ns wall

	Failing, Skips uint32

	Elapsed  bool // the trigger's clock is the monotonic one
	Custom   bool // application code computes the ticks
	Paused   bool
	Declared bool
	Live     bool // it has an unfinished run
}

// summaryLocked returns the number of a schedule and its summary without the ID, and the
// ID, which is nil for a tombstone.
func (x *Index) summaryLocked(r schedtable.Ref) (number uint64, s Summary, id []byte) {
	rec, _, flags := x.table.Get(r)
	if flags&schedtable.Deleted != 0 {
		return 0, s, nil
	}
	return rec.Number, Summary{
		Next: rec.Next, Done: rec.Done, Created: rec.Created, Failing: rec.Failing, Skips: rec.Skips,
		Elapsed: flags&schedtable.Elapsed != 0, Custom: flags&schedtable.Custom != 0, Paused: flags&schedtable.Paused != 0,
		Declared: flags&schedtable.Declared != 0, Live: flags&schedtable.Live != 0,
	}, rec.ID()
}

// A pageDigest lets a scan skip a page. A change resets it, and the next scan recomputes it.
type pageDigest struct {
	soonestWall, soonestElapsed nextTick // of the unpaused schedules; zero for none
	health                      healthBounds
	traits                      Trait // of any schedule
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

func (x *Index) invalidateLocked(r schedtable.Ref) {
	if r.Page() < len(x.digests) {
		x.digests[r.Page()].valid = false
	}
}

func (x *Index) digestLocked(page int) *pageDigest {
	if missing := x.table.Pages() - len(x.digests); missing > 0 {
		x.digests = append(x.digests, make([]pageDigest, missing)...)
	}
	d := &x.digests[page]
	if d.valid {
		return d
	}

	*d = pageDigest{health: newHealthBounds(), valid: true}
	for r := range x.table.InPage(page) {
		_, s, id := x.summaryLocked(r)
		d.traits |= s.traits()
		if id != nil && !s.Paused {
			d.health.add(&s)
		}
		soonest := &d.soonestWall
		if s.Elapsed {
			soonest = &d.soonestElapsed
		}
		if s.armed() && (soonest.at == 0 || s.Next < soonest.at || s.Next == soonest.at && string(id) < soonest.id) {
			*soonest = nextTick{s.Next, string(id)}
		}
	}
	return d
}

// A Trait is a set of properties that few schedules have at a time.
type Trait uint8

// The traits.
const (
	Declared      Trait = 1 << iota
	Active              // unpaused, with an unfinished run or a failure streak
	unpredictable       // unpaused, with a custom trigger
)

func (s *Summary) traits() (t Trait) {
	if s.Declared {
		t |= Declared
	}
	if !s.Paused && (s.Live || s.Failing > 0) {
		t |= Active
	}
	if !s.Paused && s.Custom {
		t |= unpredictable
	}
	return t
}

func (s *Summary) armed() bool { return !s.Paused && s.Next != 0 }

// WallTime converts a time on the trigger's clock. shift is wall minus elapsed time.
func (s *Summary) WallTime(t, shift int64) int64 {
	if s.Elapsed {
		return t + shift
	}
	return t
}

// All yields each schedule's number and summary, in no order and with no lock held. A
// summary is valid until the next one. A million take about 50 ms.
func (x *Index) All() iter.Seq2[uint64, *Summary] {
	return x.scan(nil, func(*Summary) bool { return true })
}

// With is like [Index.All] for the schedules that have a trait. It skips the other pages.
func (x *Index) With(trait Trait) iter.Seq[*Summary] {
	return x.summaries(func(d *pageDigest) bool { return d.traits&trait != 0 }, func(s *Summary) bool { return s.traits()&trait != 0 })
}

// summaries is like [Index.scan], without the numbers.
func (x *Index) summaries(wantedPage func(*pageDigest) bool, wanted func(*Summary) bool) iter.Seq[*Summary] {
	return func(yield func(*Summary) bool) {
		for _, s := range x.scan(wantedPage, wanted) {
			if !yield(s) {
				return
			}
		}
	}
}

// scan yields the wanted schedules of the wanted pages, or of all if wantedPage is nil. It
// calls both with the lock held, and wanted before the summary has its ID.
func (x *Index) scan(wantedPage func(*pageDigest) bool, wanted func(*Summary) bool) iter.Seq2[uint64, *Summary] {
	type row struct {
		Summary
		number uint64
		end    int // of its ID in ids
	}
	return func(yield func(uint64, *Summary) bool) {
		var rows []row
		var ids []byte // one allocation for all IDs of a page
		copyPage := func(page int) (exists bool) {
			x.table.Lock()
			defer x.table.Unlock()
			rows, ids = rows[:0], ids[:0]
			if page >= x.table.Pages() || wantedPage != nil && !wantedPage(x.digestLocked(page)) {
				return page < x.table.Pages()
			}
			for r := range x.table.InPage(page) {
				number, s, id := x.summaryLocked(r)
				rows = append(rows, row{s, number, len(ids) + len(id)})
				if id != nil && wanted(&rows[len(rows)-1].Summary) {
					ids = append(ids, id...)
				} else {
					rows = rows[:len(rows)-1]
				}
			}
			return true
		}

		for page := 0; copyPage(page); page++ {
			all, start := string(ids), 0
			for i := range rows {
				rows[i].ID, start = all[start:rows[i].end], rows[i].end
				if !yield(rows[i].number, &rows[i].Summary) {
					return
				}
			}
		}
	}
}

// Get returns the summary of the schedule with the given number, or a zero one.
func (x *Index) Get(number uint64) Summary {
	x.table.Lock()
	defer x.table.Unlock()
	r := x.table.At(number)
	if r == 0 {
		return Summary{}
	}
	_, s, id := x.summaryLocked(r)
	s.ID = string(id)
	return s
}

// Soonest returns the IDs of the n unpaused schedules that tick next, in that order and
// then by ID. shift is wall minus elapsed time.
func (x *Index) Soonest(n int, shift int64) (ids []string) {
	var first []nextTick
	qualifies := func(t nextTick) bool { return t.id != "" && (len(first) < n || t.compare(first[n-1]) < 0) }
	wanted := func(d *pageDigest) bool {
		return qualifies(d.soonestWall) || qualifies(nextTick{d.soonestElapsed.at + shift, d.soonestElapsed.id})
	}
	for _, s := range x.scan(wanted, (*Summary).armed) {
		if t := (nextTick{s.WallTime(s.Next, shift), s.ID}); qualifies(t) {
			i, _ := slices.BinarySearchFunc(first, t, nextTick.compare)
			first = slices.Insert(first[:min(len(first), n-1)], i, t)
		}
	}

	for _, t := range first {
		ids = append(ids, t.id)
	}
	return ids
}
