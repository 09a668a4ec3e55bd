package ledger

import (
	"cmp"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// UnflushedTicks holds the tick history entries that may not be on disk yet.
type UnflushedTicks map[tickHistoryKey]*store.Tick

type tickHistoryKey struct {
	ledger   uint64
	to       int64
	backfill bool
}

func keyOf(t *store.Tick) tickHistoryKey { return tickHistoryKey{t.Schedule, t.To, t.Backfill} }

// compareKeys orders tick history entries as on disk, by the time of their last tick.
// On a tie, a backfill sorts after a regular entry.
func compareKeys(a, b tickHistoryKey) int {
	order := cmp.Compare(a.to, b.to)
	switch {
	case order != 0 || a.backfill == b.backfill:
		return order
	case b.backfill:
		return -1
	}
	return 1
}

// Add adds or replaces a tick history entry.
func (r UnflushedTicks) Add(t *store.Tick) { r[keyOf(t)] = t }

// merge yields a schedule's tick history in order, from both disk and memory.
func (r UnflushedTicks) merge(disk iter.Seq2[*store.Tick, error], ledger uint64, from, to int64) iter.Seq2[*store.Tick, error] {
	var all []*store.Tick
	for _, t := range r {
		if t.Schedule == ledger && t.To >= from && t.From < to {
			all = append(all, t)
		}
	}
	slices.SortFunc(all, func(a, b *store.Tick) int { return compareKeys(keyOf(a), keyOf(b)) })

	return func(yield func(*store.Tick, error) bool) {
		recent := all
		for row, err := range disk {
			if err != nil {
				yield(nil, err)
				return
			}
			for len(recent) > 0 && compareKeys(keyOf(recent[0]), keyOf(row)) < 0 {
				if !yield(recent[0], nil) {
					return
				}
				recent = recent[1:]
			}

			// Skip stored rows that an unflushed row replaces.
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
