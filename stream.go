package scheduler

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"strings"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Stream is a named, durable list of items that a run produces while it executes, such
// as the tokens of a model's response. Each run has its own list. Steps and child workflows
// append to their outermost workflow's list. The items are deleted with the run.
//
// An item is stored as JSON, encoded by [WithCodec] and limited by [WithMaxPayload]. A run
// has at most 32 streams, with 32 MiB in all. Each item counts as its size plus 32 bytes.
type Stream[T any] struct{ name string }

// NewStream declares a stream.
func NewStream[T any](name string) Stream[T] { return Stream[T]{strings.Clone(name)} }

// A StreamItem is an item of a [Stream].
//
// The items of a failed attempt stay in the stream. If Run or Attempt changes between two
// items of a step, the step was retried. Its output starts over, unless it resumes from a
// checkpoint; see [FollowedItem]. A replayed workflow continues after the items that it
// appended outside of steps, and keeps their Attempt.
type StreamItem[T any] struct {
	Offset  int64  `json:"offset"`         // position in the stream, from 0 and without gaps
	Run     RunID  `json:"run"`            // the run or task step whose handler appended it
	Step    string `json:"step,omitempty"` // name of the innermost step; empty outside of steps
	Attempt int    `json:"attempt"`        // of Run, from 1
	Value   T      `json:"value"`
}

// A FollowedItem is an item that [Stream.Follow] yields.
type FollowedItem[T any] struct {
	StreamItem[T]

	// Owner is the run whose stream holds the item. It changes with [Task.ContinueAsNew].
	Owner RunID `json:"owner"`

	// Checkpoint is the offset up to which the writer's latest [Execution.Checkpoint] covers
	// its items. If this item is the first of a retry, it supersedes the step's earlier items
	// from that offset on. It is 0 without a checkpoint, and below data format level 4.
	Checkpoint int64 `json:"checkpoint,omitempty"`
}

// Name returns the stream's name.
func (s Stream[T]) Name() string { return s.name }

// Append adds an item. It must be called in a handler, and is safe for concurrent use.
//
// Append returns before the item is committed, and blocks only while 256 KiB are buffered.
// Items are committed in order, and before the attempt's next checkpoint, step or result.
// If an item is rejected, for example at the run's size limit, later calls return the error
// and the attempt fails. A crash or cancellation may lose uncommitted items, which are
// never visible to readers.
//
// A replayed workflow skips the calls that it has already made outside of its steps. A
// retried step, or a retried run without steps, appends its items again. So does a retried
// workflow whose calls since its last recorded step differ from the failed attempt's.
//
// Errors: [ErrInvalid] outside of a handler or if v has no JSON form,
// [ErrPayloadTooLarge], [ErrLeaseLost], [ErrCanceled], [ErrFormatLevel].
func (s Stream[T]) Append(ctx context.Context, v T) error {
	return appendEncoded(ctx, s.name, payload.Encode(s.name, v))
}

// appendEncoded appends an item, given the outcome of encoding it.
func appendEncoded(ctx context.Context, stream string, e payload.Encoded) error {
	value, encodeErr := acceptValue(ctx, nil, message.LintItemChanged, stream, e)
	if encodeErr != nil {
		return opError(fmt.Errorf("encode value: %w: %w", ErrInvalid, encodeErr), "append to stream %q", stream)
	}
	if err := appendItem(ctx, stream, value); err != nil {
		return opError(err, "append to stream %q", stream)
	}
	return nil
}

func appendItem(ctx context.Context, stream string, value []byte) error {
	x := worker.Current(ctx)
	if x == nil {
		return errNoHandler
	}
	var limit int
	switch host := x.Host().(type) {
	case *Scheduler:
		limit = componentsOf(host).cfg.MaxPayload
	case remoteWorkflowClient:
		limit = host.MaxPayload()
	default:
		return errNoHandler
	}
	if err := runspec.CheckName("stream name", stream); err != nil {
		return err
	}

	item := store.StreamItem{Stream: stream}
	add := func(ctx context.Context) (err error) {
		if item.Value, err = x.Seal(ctx, value); err != nil {
			return err
		}
		if len(item.Value) > limit {
			return runspec.PayloadTooLarge("item", len(item.Value), limit)
		}
		if err = workerbridge.AppendItem(ctx, x, item, value); err == nil && item.Step == "" {
			workflow.CheckAppend(ctx, x, stream, value)
		}
		return err
	}
	f, isWorkflow := x.Flow(nil).(*workflowAttempt)
	if !isWorkflow {
		return add(ctx)
	}
	if item.Step = f.InlineStepName(ctx); item.Step != "" {
		return add(ctx)
	}

	if err := f.SaveOrder(ctx); err != nil {
		return err
	}

	// A replay counts the calls, so one must not fail in only some executions.
	// An attempt that has lost its run is exempt, since it may still declare cleanup steps.
	err := add(context.WithoutCancel(ctx))
	if err == nil || errors.Is(err, ErrCanceled) || errors.Is(err, ErrLeaseLost) {
		return err
	}
	return f.Check(ctx, err)
}

// Read yields a run's items from offset on, and waits for new ones until the run has
// finished, whatever its outcome. A stream to which nothing was appended is empty. If the
// run uses [Task.ContinueAsNew] or checkpoints, use [Stream.Follow].
//
// An error ends the iteration. To resume, on any node, pass the last item's Offset plus
// one. c must be, or wrap, a [*Scheduler] or a remote client. A remote client fails over
// automatically.
//
// For a deleted run of a chain, offset 0 reads the run that [Scheduler.Get] returns.
//
// Errors: [ErrNotFound]; [ErrInvalid] if run is a step, or an item does not decode as T.
func (s Stream[T]) Read(ctx context.Context, c Client, run RunID, offset int64) iter.Seq2[StreamItem[T], error] {
	return func(yield func(StreamItem[T], error) bool) {
		var value T
		r := newStreamReader(c, s.name, &value, func(at itemPosition, err error) bool { return yield(streamItem(at, &value, err), err) })
		r.readRetained(ctx, run, offset, false)
	}
}

// streamItem returns the item that a [streamReader] has decoded into value, unless err is set.
func streamItem[T any](at itemPosition, value *T, err error) StreamItem[T] {
	if err != nil {
		return StreamItem[T]{}
	}
	return StreamItem[T]{Offset: at.offset, Run: at.run, Step: at.step, Attempt: at.attempt, Value: *value}
}

// Follow is like [Stream.Read], but if the run continues as new ([Task.ContinueAsNew]),
// it goes on with the next run's stream, whose offsets start at 0. To resume, pass the
// last item's Owner, and its Offset plus one. Its items also show whether a retry resumes
// from a checkpoint or starts over. At a deleted run, it skips to the chain's last run.
func (s Stream[T]) Follow(ctx context.Context, c Client, run RunID, offset int64) iter.Seq2[FollowedItem[T], error] {
	return func(yield func(FollowedItem[T], error) bool) {
		var value T
		r := newStreamReader(c, s.name, &value, func(at itemPosition, err error) bool {
			return yield(FollowedItem[T]{streamItem(at, &value, err), at.owner, at.checkpoint}, err)
		})
		r.follow(ctx, run, offset)
	}
}

// readStream is the [bridge.Extensions].ReadStream of a scheduler's own node.
func (s *Scheduler) readStream(ctx context.Context, run store.RunID, name string, offset int64) iter.Seq2[store.StoredItem, error] {
	return func(yield func(store.StoredItem, error) bool) {
		if owner := ownerOf(ctx, s); owner != nil {
			extensionsOf(owner).ReadStream(ctx, run, name, offset)(yield)
			return
		}
		fail := func(err error) { yield(store.StoredItem{}, opError(err, "read stream %q of run %v", name, run)) }
		if err := s.checkAndSync(ctx); err != nil {
			fail(err)
			return
		}
		reader, err := componentsOf(s).node.Workflows.OpenStream(ctx, run, name, offset)
		if err != nil {
			fail(err)
			return
		}
		for item, err := range reader.All(ctx) {
			if err != nil {
				fail(err)
				return
			}
			item.Value = bytes.Clone(item.Value) // a codec or decoder may keep or modify it
			if !yield(item, nil) {
				return
			}
		}
	}
}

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
