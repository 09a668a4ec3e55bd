package node

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// Events yields what has happened in the log entries after an index, oldest first, packed as it is stored.
func (r *Runs) Events(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		if err := r.replica.Read(ctx); err != nil {
			yield(store.PackedEvents{}, err)
			return
		}
		r.recorded(ctx, after)(yield)
	}
}

// recorded is Events as far as this node knows now.
func (r *Runs) recorded(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		// What is not yet in the storage is looked at first: it may get there meanwhile, and then it is skipped here.
		recent := slices.Collect(cluster.Walk(r.replica.raft, (*store.State).UnflushedEvents))
		for p, err := range journal(r.replica.storage, after) {
			if err = cmp.Or(err, ctx.Err()); err != nil {
				yield(store.PackedEvents{}, StorageError(err))
				return
			}
			after = p.Index
			if !yield(p, nil) {
				return
			}
		}
		for _, p := range recent {
			if p.Index > after {
				after = p.Index
				if err := ctx.Err(); !yield(p, err) || err != nil {
					return
				}
			}
		}
	}
}

const (
	followPause = 10 * time.Millisecond // between two looks of those who follow what happens: what comes in between is one look
	followGrace = time.Second           // for what was acknowledged before the last look, and is not here yet
)

// Follow yields what Events does, and then what happens, until ctx ends. Its last look comes after that, so whoever ends it has all that was before,
// also if he is slow. What comes later is left out: otherwise a slow loop would never end.
func (r *Runs) Follow(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		last := uint64(math.MaxUint64) // entry that is wanted
		look := func(ctx context.Context, events func(context.Context, uint64) iter.Seq2[store.PackedEvents, error]) (more bool) {
			for p, err := range events(ctx, after) {
				if err != nil && ctx.Err() != nil || p.Index > last {
					return true // the last look has the rest, or is at its end
				}
				if !yield(p, err) || err != nil {
					return false
				}
				after = p.Index
			}
			return true
		}

		for {
			news := r.waiters.add(anything) // before the look: what happens in between is told
			more, err := look(ctx, r.Events), error(nil)
			if more {
				time.Sleep(followPause)
				if _, err = r.hear(ctx, news, nil); ctx.Err() != nil { // it may hear of both at once
					err = context.Cause(ctx)
				}
			}
			r.waiters.remove(anything, news)

			if err != nil {
				lasting := context.WithoutCancel(ctx)
				soon, cancel := context.WithTimeout(lasting, followGrace)
				_ = r.replica.Read(soon) // without a leader it may never come
				cancel()
				r.replica.View(func(st *store.State) { last = st.Meta().Index })
				if look(lasting, r.recorded) {
					yield(store.PackedEvents{}, err)
				}
			}
			if err != nil || !more {
				return
			}
		}
	}
}

// journal yields the stored rows after a log index. Errors: [store.ErrNotFound] if some of them are gone.
func journal(storage Storage, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		first := after > 0
		for p, err := range storage.Events(after) {
			if first && err == nil && p.Index > after+1 && oldest(storage) == p.Index {
				err = fmt.Errorf("the journal begins with entry %d, and what was before is gone: %w", p.Index, store.ErrNotFound)
			}
			first = false
			if (err != nil || p.Index > after) && !yield(p, err) {
				return
			}
		}
	}
}

// oldest returns the index of the first row that the journal still has.
func oldest(storage Storage) uint64 {
	for p := range storage.Events(0) {
		return p.Index
	}
	return 0
}

// Changes returns the rows of the audit log from a log index on, the oldest first.
func (r *Replica) Changes(after uint64) []store.Change {
	return slices.Collect(cluster.Walk(r.raft, func(st *store.State) iter.Seq[store.Change] { return st.Changes(after) }))
}
