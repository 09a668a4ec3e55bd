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
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// Events yields batches of scheduler events after a Raft log index, oldest first.
func (r *RunService) Events(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		if err := r.replica.Read(ctx); err != nil {
			yield(store.PackedEvents{}, err)
			return
		}
		r.localEvents(ctx, after)(yield)
	}
}

// localEvents is like [RunService.Events], but does not wait for this node to catch up.
func (r *RunService) localEvents(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		// Collect unflushed events first, so that a concurrent flush loses none.
		// Duplicates are skipped below.
		recent := slices.Collect(cluster.Walk(r.replica.Raft(), (*store.State).UnflushedEvents))
		for p, err := range storedEvents(r.replica.Storage(), after) {
			if err = cmp.Or(err, ctx.Err()); err != nil {
				yield(store.PackedEvents{}, nodeerr.StorageError(err))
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
	followPause = 10 * time.Millisecond // coalesces events between reads
	followGrace = time.Second           // for acknowledged writes to arrive before the final read
)

// Follow yields past and then new events until ctx is done. It then reads once
// more, so that a slow consumer gets every event from before the cancellation. That
// read stops at a fixed index, so it always ends.
func (r *RunService) Follow(ctx context.Context, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		last := uint64(math.MaxUint64) // last index to yield
		read := func(ctx context.Context, events func(context.Context, uint64) iter.Seq2[store.PackedEvents, error]) (more bool) {
			for p, err := range events(ctx, after) {
				if err != nil && ctx.Err() != nil || p.Index > last {
					return true // the final read delivers the rest, or is complete
				}
				if !yield(p, err) || err != nil {
					return false
				}
				after = p.Index
			}
			return true
		}

		for {
			applied := r.waiters.Add(&replica.Waiter{Run: anyEvent}) // subscribe before reading
			more, err := read(ctx, r.Events), error(nil)
			if more {
				time.Sleep(followPause)
				if _, err = r.replica.Receive(ctx, applied, nil); ctx.Err() != nil { // cancellation takes precedence
					err = context.Cause(ctx)
				}
			}
			r.waiters.Remove(applied)

			if err != nil {
				detached := context.WithoutCancel(ctx)
				graceCtx, cancel := context.WithTimeout(detached, followGrace)
				_ = r.replica.Read(graceCtx) // may time out without a leader
				cancel()
				last = r.replica.Meta().Index
				if read(detached, r.localEvents) {
					yield(store.PackedEvents{}, err)
				}
			}
			if err != nil || !more {
				return
			}
		}
	}
}

// storedEvents yields the stored events after a log index. Errors:
// [store.ErrNotFound] if some were deleted.
func storedEvents(storage replica.Storage, after uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		first := after > 0
		for p, err := range storage.Events(after) {
			if first && err == nil && p.Index > after+1 && oldestEventIndex(storage) == p.Index {
				err = fmt.Errorf("events before log index %d are no longer retained: %w", p.Index, store.ErrNotFound)
			}
			first = false
			if (err != nil || p.Index > after) && !yield(p, err) {
				return
			}
		}
	}
}

func oldestEventIndex(storage replica.Storage) uint64 {
	for p := range storage.Events(0) {
		return p.Index
	}
	return 0
}
