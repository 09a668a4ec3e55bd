package worker

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"reflect"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/store"
)

// Checkpoint commits v as JSON so that a later attempt can resume from it, and
// blocks until it is committed.
//
// It returns a [*SizeError] or an encoding error if v cannot be stored. [ErrLeaseLost]
// and [ErrCanceled] mean that the attempt no longer owns the run, so the handler should
// return. After any other error the checkpoint may or may not have been committed. If
// the handler's context is canceled for another reason, Checkpoint keeps working for
// Config.Grace.
func (x *Execution) Checkpoint(v any) error {
	resume := x.pauseHeartbeat()
	defer resume()
	plain, err := payload.Marshal(v)
	data := plain
	if err == nil {
		data, err = x.sealCheckpoint(plain)
	}
	if err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	if limit := x.pool.cfg.MaxCheckpoint; len(data) > limit {
		return &SizeError{"checkpoint", len(data), limit}
	}

	ctx, cancel := x.writeContext()
	defer cancel()
	x.endStreamSegment(true)
	if err = x.flushStreams(ctx); err == nil && ctx.Err() == nil {
		err = x.pool.cfg.Checkpoint(ctx, store.Checkpoint{Run: x.run.ID, Fence: x.fence, Data: data})
		if err == nil {
			x.checkpoint.Store(&decodedCheckpoints{initial: x.initialCheckpoint(), latest: plain})
			return nil
		}
	}

	err = cmp.Or(context.Cause(ctx), err)
	if errors.Is(err, ErrLeaseLost) && !errors.Is(err, errCutOff) {
		x.end(ErrLeaseLost)
		x.reportAnyway()
	}
	return fmt.Errorf("checkpoint: %w", err)
}

// decodedCheckpoints holds the JSON of an attempt's checkpoints.
type decodedCheckpoints struct {
	initial []byte // the run's checkpoint when it was leased; nil unless a codec encoded it
	latest  []byte
}

func (x *Execution) initialCheckpoint() []byte {
	if c := x.checkpoint.Load(); c != nil {
		return c.initial
	}
	return nil
}

// sealCheckpoint encodes a checkpoint with the pool's codec. The scheduler detects a lack
// of progress by comparing encoded checkpoints, but a codec may never give the same
// output twice. The checkpoint that the attempt began with therefore keeps its encoding.
func (x *Execution) sealCheckpoint(plain []byte) ([]byte, error) {
	ctx := (*handlerContext)(x)
	if x.checkpoint.Load() == nil {
		_ = x.OpenCheckpoint(ctx) // an unreadable checkpoint is replaced
	}
	if bytes.Equal(plain, x.initialCheckpoint()) {
		return x.run.More.Checkpoint, nil
	}
	return x.Seal(ctx, plain)
}

// writeContext returns the context for a write on behalf of the handler, such as a
// checkpoint. It outlives the handler's context by Config.Grace, so that a stopping
// handler can save its work. It is canceled immediately if the attempt no longer
// owns the run or the pool closes.
func (x *Execution) writeContext() (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(x.pool.writes)
	handler := (*handlerContext)(x)

	stop := context.AfterFunc(handler, func() { // returns when ctx is done at the latest
		cause := context.Cause(handler) //nolint:contextcheck // inspects the handler's context
		if !lostOwnership(cause) {
			clock.Sleep(ctx, x.pool.cfg.Grace)
		}
		cancel(cause)
	})

	if cause := context.Cause(handler); lostOwnership(cause) {
		cancel(cause) // synchronously, since AfterFunc may run late
	}

	return ctx, func() {
		stop()
		cancel(nil)
	}
}

func lostOwnership(cause error) bool {
	return errors.Is(cause, ErrLeaseLost) || errors.Is(cause, ErrCanceled)
}

// Resume decodes the run's latest checkpoint into the pointer v and reports whether
// there was one. A checkpoint that cannot be decoded is logged and treated as
// absent, although v may be partly set; [Execution.Saved] returns its bytes.
func (x *Execution) Resume(v any) bool {
	saved := x.Saved()
	if saved == nil {
		return false
	}
	data, err := Open((*handlerContext)(x), x.pool.cfg.Codec, x.run, saved)
	if err == nil {
		err = x.redact(json.Unmarshal(data, v), reflect.TypeOf(v))
	}
	x.mu.Lock()
	x.startsOver = err != nil
	x.mu.Unlock()
	if err != nil {
		x.PoolLogger().LogAttrs(x.pool.base, slog.LevelWarn, "cannot decode checkpoint", slog.Any(keyError, err))
		return false
	}
	return true
}

// Saved returns the last checkpoint of the run as JSON, or nil if there is none. It must not be modified.
func (x *Execution) Saved() []byte {
	if c := x.checkpoint.Load(); c != nil {
		return c.latest
	}
	if m := x.run.More; m != nil && len(m.Checkpoint) > 0 {
		return m.Checkpoint
	}
	return nil
}
