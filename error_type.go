package scheduler

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/worker"
)

// An ErrorType is a kind of failure that callers can branch on, with a payload of type T.
// A handler returns an error from [ErrorType.With], wrapped or not. The name and the
// payload are stored with the run, so [ErrorType.Match] finds them in any process, in the
// error of:
//
//   - [Future.Wait], for a run or a workflow step
//   - a step that was skipped because the failed step was its dependency
//   - a workflow that returned such an error, or a [WithGraph] run that it failed
//   - an inline [Step], also on replay
//   - an [Update.Call] that was rejected with it
//
// The payload is stored as JSON, and encoded by [WithCodec]. Until the cluster is at format
// level 3, a failed run stores only the message, with a note on [ErrFormatLevel].
type ErrorType[T any] struct{ name string }

// NewError declares an error type. The name identifies it in stored runs, so keep it
// stable and unique. Names that start with "$" are reserved.
func NewError[T any](name string) ErrorType[T] {
	name = strings.Clone(name)
	typederr.Declare(name, reflect.TypeFor[T]())
	return ErrorType[T]{name}
}

// Name returns the name that was passed to [NewError].
func (t ErrorType[T]) Name() string { return t.name }

// With returns an error of this type that holds a copy of payload. Its message is the
// type's name. Like any error, it is retried unless it is wrapped by [Permanent].
//
// If the name is invalid, payload cannot be encoded, or the two exceed 2 KiB, With returns
// an ordinary error that wraps [ErrInvalid] or [ErrPayloadTooLarge].
func (t ErrorType[T]) With(payload T) error {
	set, err := t.encode(payload)
	if err != nil {
		return opError(err, "create error %q", t.name)
	}
	return typederr.Attach(errors.New(t.name), set)
}

func (t ErrorType[T]) encode(value T) (typederr.Set, error) {
	if err := runspec.CheckName("name", t.name); err != nil {
		return nil, err
	}
	if strings.HasPrefix(t.name, "$") {
		return nil, fmt.Errorf(`names that start with "$" are reserved: %w`, ErrInvalid)
	}
	data, err := payload.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("encode payload: %w: %w", err, ErrInvalid)
	}
	set := typederr.Set{t.name: data}
	if size := set.Size(); size > typederr.MaxBytes {
		return nil, fmt.Errorf("%w: %d bytes exceed the limit of %d: pass a reference to the data", ErrPayloadTooLarge, size, typederr.MaxBytes)
	}
	return set, nil
}

// Match returns the payload of the first error of this type in err's tree. ok is false
// without one, or if its payload does not decode as T, so change T only compatibly.
//
// An error may wrap several types, as with [errors.Join]. Each matches, except for those
// that would take their total size over 2 KiB.
func (t ErrorType[T]) Match(err error) (payload T, ok bool) {
	data, found := typederr.Of(err)[t.name]
	if found {
		typederr.NoteMatch(err, t.name, reflect.TypeFor[T]())
	}
	if !found || json.Unmarshal(data, &payload) != nil {
		var zero T
		return zero, false
	}
	return payload, true
}

// failure returns the error of the unsuccessful run r, with its typed errors. If their
// payloads cannot be decoded, it returns the error without them, and the reason.
func (r Run) failure(ctx context.Context, c Client) (_ *RunError, decodeErr error) {
	e := newRunError(r)
	if len(r.ErrorTypes) == 0 {
		return e, nil
	}
	plain, err := r.plainErrorPayloads(ctx, c)
	if err != nil {
		return e, err
	}
	set, err := typederr.Decode(plain)
	if err != nil {
		return e, fmt.Errorf("scheduler: decode typed error of run %v: %w", r.ID, err)
	}
	e.Err = typederr.Attach(e.Err, set)
	return e, nil
}

func (r Run) plainErrorPayloads(ctx context.Context, c Client) ([]byte, error) {
	plain, err := worker.Open(ctx, c.Codec(), r, r.ErrorPayloads)
	if err != nil {
		return nil, fmt.Errorf("scheduler: decode typed error of run %v: %w", r.ID, err)
	}
	return plain, nil
}
