package workflowops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// Streams returns a run's streams, without waiting for this node to catch up. Errors:
// [store.ErrNotFound]; [store.ErrInvalid] for a step.
func (r *Service) Streams(id store.RunID) (all []store.Stream, err error) {
	_, err = r.viewStreams(id, func(list []store.Stream) { all = slices.Clone(list) })
	return all, err
}

// viewStreams passes a run's streams to read, which must be quick and not keep the slice.
func (r *Service) viewStreams(id store.RunID, read func([]store.Stream)) (finished bool, err error) {
	for {
		var run *store.Run
		r.replica.View(func(st *store.State) {
			run = st.LiveRun(id)
			if streams := st.StreamsOf(id); streams != nil {
				read(streams.List)
			}
		})
		if run == nil {
			if run, err = r.runs.Find(id); err != nil {
				return false, err
			}
			if !run.State.Final() { // retried in the meantime
				continue
			}
			if st := run.Streams(); st != nil {
				read(st.List)
			}
		}

		if run.Step != nil {
			return false, fmt.Errorf("run is a step, whose items go to its outermost workflow; read the streams of run %v instead: %w", cmp.Or(run.Step.Root, run.Step.Parent), store.ErrInvalid)
		}
		return run.State.Final(), nil
	}
}

// A StreamReader follows one stream on this node. It is not safe for concurrent use.
type StreamReader struct {
	service *Service
	run     store.RunID
	waiter  replica.Waiter
	name    string
	cursor  store.StreamCursor
	items   []store.StoredItem // backs the result of Poll
}

// OpenStream returns a reader that starts at offset. The stream need not exist yet.
// Errors: those of [Service.Streams]; [store.ErrInvalid].
func (r *Service) OpenStream(ctx context.Context, id store.RunID, name string, offset int64) (*StreamReader, error) {
	if err := runspec.CheckName("stream name", name); err != nil {
		return nil, err
	}
	if offset < 0 {
		return nil, fmt.Errorf("offset must not be negative, got %d: %w", offset, store.ErrInvalid)
	}
	if err := r.replica.Read(ctx); err != nil {
		return nil, err
	}

	// A reader that comes from another node may be ahead of this one.
	reader := &StreamReader{service: r, run: id, waiter: replica.Waiter{Run: id}, name: name, cursor: store.StreamCursor{Offset: offset}}
	stream, finished, err := reader.state()
	if errors.Is(err, store.ErrNotFound) || finished && offset > int64(stream.Length) {
		if err = r.replica.AwaitAllWrites(ctx); err == nil {
			_, _, err = reader.state()
		}
	}
	if err != nil {
		return reader, err
	}

	run, err := r.runs.Find(id)
	if err != nil {
		return nil, err
	}
	return reader, r.checkNotAtSite(run, "reading a stream")
}

func (r *StreamReader) state() (stream store.Stream, finished bool, err error) {
	finished, err = r.service.viewStreams(r.run, func(list []store.Stream) {
		if i := slices.IndexFunc(list, func(s store.Stream) bool { return s.Name == r.name }); i >= 0 {
			stream = list[i]
		}
	})
	return stream, finished, err
}

// Poll returns the next committed items, at most a page of them, without waiting. They
// are valid until the next call. ended is true if the run has finished and no more follow.
func (r *StreamReader) Poll() (items []store.StoredItem, ended bool, err error) {
	if err := r.service.replica.CheckReadable(); err != nil {
		return nil, false, err
	}
	stream, finished, err := r.state()
	if err != nil {
		return nil, false, err
	}
	if r.items, err = r.cursor.Read(r.items[:0], r.run, &stream, r.service.runs.Find); err != nil {
		return nil, false, fmt.Errorf("item %d: %w", r.cursor.Offset, nodeerr.StorageError(err))
	}
	return r.items, finished && r.cursor.Offset >= int64(stream.Length), nil
}

// Next is like Poll, but blocks until there are items or the stream has ended.
func (r *StreamReader) Next(ctx context.Context) (items []store.StoredItem, ended bool, err error) {
	for ctx.Err() == nil {
		r.service.readers.Add(&r.waiter) // subscribe before reading
		if items, ended, err = r.Poll(); err == nil && len(items) == 0 && !ended {
			if _, err = r.service.replica.Receive(ctx, &r.waiter, nil); err == nil {
				continue
			}
		}
		r.service.readers.Remove(&r.waiter)
		return items, ended, err
	}
	return nil, false, context.Cause(ctx)
}

// All yields the remaining items, until the stream ends or an error is yielded.
func (r *StreamReader) All(ctx context.Context) iter.Seq2[store.StoredItem, error] {
	return func(yield func(store.StoredItem, error) bool) {
		for {
			items, ended, err := r.Next(ctx)
			if err != nil {
				yield(store.StoredItem{}, err)
				return
			}
			for _, item := range items {
				if !yield(item, nil) {
					return
				}
			}
			if ended {
				return
			}
		}
	}
}
