package ledger

import (
	"cmp"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// Recent are rows that may not be on disk yet. A later row with the same key takes the place of an earlier one.
type Recent map[rowKey]*store.Tick

// rowKey identifies a row of a schedule's ledgers.
type rowKey struct {
	ledger   uint64
	to       int64
	backfill bool
}

func keyOf(t *store.Tick) rowKey { return rowKey{t.Schedule, t.To, t.Backfill} }

// compare orders the keys of one ledger as they are on disk: what a tick was backfilled with comes after the tick.
func compare(a, b rowKey) int {
	order := cmp.Compare(a.to, b.to)
	switch {
	case order != 0 || a.backfill == b.backfill:
		return order
	case b.backfill:
		return -1
	}
	return 1
}

// Add adds a row.
func (r Recent) Add(t *store.Tick) { r[keyOf(t)] = t }

// merge yields the rows of a ledger in order: those on disk, and the recent ones.
func (r Recent) merge(disk iter.Seq2[*store.Tick, error], ledger uint64, from, to int64) iter.Seq2[*store.Tick, error] {
	var all []*store.Tick
	for _, t := range r {
		if t.Schedule == ledger && t.To >= from && t.From < to {
			all = append(all, t)
		}
	}
	slices.SortFunc(all, func(a, b *store.Tick) int { return compare(keyOf(a), keyOf(b)) })

	return func(yield func(*store.Tick, error) bool) {
		recent := all
		for row, err := range disk {
			if err != nil {
				yield(nil, err)
				return
			}
			for len(recent) > 0 && compare(keyOf(recent[0]), keyOf(row)) < 0 {
				if !yield(recent[0], nil) {
					return
				}
				recent = recent[1:]
			}

			// A recent row with the key of this one is newer. It comes in its turn.
			if r[keyOf(row)] == nil && !yield(row, nil) {
				return
			}
		}

		for _, row := range recent {
			if !yield(row, nil) {
				return
			}
		}
	}
}
