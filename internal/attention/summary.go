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
type page [pageSize]Summary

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
	return func(yield func(uint64, *Summary) bool) {
		var copied page
		x.mu.Lock()
		for key, p := range x.pages { // a map may be modified during a range loop
			copied = *p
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

// Soonest returns the IDs of the n unpaused schedules that tick next, in that order and
// then by ID. shift is wall minus elapsed time.
func (x *Index) Soonest(n int, shift int64) (ids []string) {
	type tick struct {
		at int64
		id string
	}
	var first []tick
	for _, s := range x.All() {
		t := tick{s.WallTime(s.Next, shift), s.ID}
		if s.Paused || s.Next == 0 {
			continue
		}
		if len(first) == n && (t.at > first[n-1].at || t.at == first[n-1].at && t.id > first[n-1].id) {
			continue
		}
		i, _ := slices.BinarySearchFunc(first, t, func(a, b tick) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.id, b.id)) })
		first = slices.Insert(first[:min(len(first), n-1)], i, t)
	}

	for _, t := range first {
		ids = append(ids, t.id)
	}
	return ids
}
