package scheduler

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
)

// Publish stores v, as JSON, as the state of the calling handler's run. It replaces
// the previous value and appears in [Watch], [Run].Published, the HTTP API and the console.
// Unlike [Execution.Progress], it stays visible while the handler is suspended, and
// after the run has finished or is retried.
//
// A new value costs one log entry and is durable when Publish returns. When a
// handler is replayed, its earlier calls do not overwrite a newer value. The value
// is encoded by [WithCodec] and limited by [WithMaxPayload].
//
// Errors: [ErrInvalid] outside of a handler or if v has no JSON form,
// [ErrPayloadTooLarge], [ErrFormatLevel].
func Publish(ctx context.Context, v any) (err error) {
	defer noteMisuse(ctx, &err)
	defer annotate(&err, "publish")
	f, err := currentWorkflow(ctx)
	if err != nil {
		return err
	}
	value, err := payload.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode value: %w: %w", ErrInvalid, err)
	}
	if value, err = f.attempt.Seal(ctx, value); err != nil {
		return f.Check(ctx, err)
	}
	if len(value) > f.maxPayload {
		return runspec.PayloadTooLarge("state", len(value), f.maxPayload)
	}
	return f.Publish(ctx, value)
}
