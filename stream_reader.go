package scheduler

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"reflect"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An itemPosition holds the fields of a [FollowedItem] other than its value.
type itemPosition struct {
	offset, checkpoint int64
	run, owner         RunID
	step               string
	attempt            int
}

// A streamReader decodes the items of a [Stream] into one variable, and calls yield for each.
type streamReader struct {
	client Client
	name   string
	value  any // points to the variable
	decode func(data []byte, v any) (plain bool, err error)
	yield  func(itemPosition, error) bool
}

func newStreamReader(c Client, name string, value any, yield func(itemPosition, error) bool) *streamReader {
	return &streamReader{client: c, name: name, value: value, decode: fastjson.Decoder(targetType(value)), yield: yield}
}

// follow implements [Stream.Follow].
func (r *streamReader) follow(ctx context.Context, run RunID, offset int64) {
	for ; ; offset = 0 {
		run = r.readRetained(ctx, run, offset, true)
		if run.IsZero() {
			return
		}
		ended, err := r.client.Get(Linearizable(ctx), run) // another node may have served the stream
		if err != nil {
			r.yield(itemPosition{}, err)
			return
		}
		switch {
		case ended.ID != run: // deleted since
			run = ended.ID
		case ended.ContinuedAs.IsZero():
			return
		default:
			run = ended.ContinuedAs
		}
	}
}

// readRetained yields the items of run or, if it was deleted, of the run that its ID
// now addresses. That run's offsets start over, so a reader that is past offset 0 moves on
// only if follow is set. It returns the run whose stream it read to the end, or zero.
func (r *streamReader) readRetained(ctx context.Context, run RunID, offset int64, follow bool) RunID {
	for at, err := range r.read(ctx, run, offset) {
		if errors.Is(err, ErrNotFound) && (follow || offset == 0) {
			last, getErr := r.client.Get(Linearizable(ctx), run)
			if getErr == nil && last.ID != run {
				return r.readRetained(ctx, last.ID, 0, follow)
			}
		}
		if !r.yield(at, err) || err != nil {
			return RunID{}
		}
		offset = at.offset + 1
	}
	return run
}

func (r *streamReader) read(ctx context.Context, run RunID, offset int64) iter.Seq2[itemPosition, error] {
	return func(yield func(itemPosition, error) bool) {
		fail := func(err error) { yield(itemPosition{}, opError(err, "read stream %q of run %v", r.name, run)) }
		c := r.client
		source := extensionsOf(c).ReadStream
		if source == nil {
			fail(unsupportedError(c, "streams"))
			return
		}

		var owner Run // for the codec
		value := reflect.ValueOf(r.value).Elem()
		for raw, err := range withoutHeartbeatTimeout(ctx, source(ctx, store.RunID(run), r.name, offset)) {
			if err == nil && owner.ID != run && c.Codec() != nil {
				owner, err = c.Get(ctx, run)
			}
			if err != nil {
				yield(itemPosition{}, err)
				return
			}

			plain, err := worker.Open(ctx, c.Codec(), owner, raw.Value)
			if err != nil {
				fail(fmt.Errorf("item %d: %w", raw.Offset, err))
				return
			}
			value.SetZero()
			if _, err := r.decode(plain, r.value); err != nil {
				err = redactDecodeError(worker.Current(ctx), value.Type(), err)
				fail(fmt.Errorf("decode item %d: %w: %w", raw.Offset, ErrInvalid, err))
				return
			}
			at := itemPosition{
				offset: raw.Offset, checkpoint: int64(raw.Checkpoint), run: RunID(raw.Run), owner: run, step: raw.Step, attempt: int(raw.Attempt),
			}
			if !yield(at, nil) {
				return
			}
		}
	}
}

// withoutHeartbeatTimeout stops a calling handler's heartbeat clock while it waits for an item.
func withoutHeartbeatTimeout[T any](ctx context.Context, items iter.Seq2[T, error]) iter.Seq2[T, error] {
	x := worker.Current(ctx)
	if x == nil {
		return items
	}
	return func(yield func(T, error) bool) {
		resume := workerbridge.PauseHeartbeat(x)
		defer func() { resume() }()
		for item, err := range items {
			resume()
			resume = func() {} // in case yield panics
			if !yield(item, err) {
				return
			}
			resume = workerbridge.PauseHeartbeat(x)
		}
	}
}
