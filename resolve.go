package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Resolution marks a run whose result was recorded by [Scheduler.Resolve].
type Resolution struct {
	By   string    `json:"by,omitzero"` // see [By]
	Note string    `json:"note,omitzero"`
	At   time.Time `json:"at"`
	Was  RunState  `json:"was"` // the state that it replaced
}

func resolutionOf(r *store.Run) *Resolution {
	stored := r.Resolution()
	if stored == nil {
		return nil
	}
	return &Resolution{By: stored.By, Note: stored.Note, At: timeFromNanos(stored.At), Was: RunState(stored.Was)}
}

// Resolve records that a failed, canceled or expired run or task step succeeded with the
// given result, without executing it. Use it once you have confirmed the effect of an
// [AtMostOnce] run whose outcome is unknown, or have done the work by hand. It cannot be
// reverted. The run gets a [Resolution], and the audit log an entry without the result.
//
// result is encoded as JSON and by the [Codec]; pass nil for a task without a result. If
// this node has the task's handler, the JSON must decode as its result type, without
// unknown fields. Otherwise it is not checked.
//
// For a step, Resolve then continues the workflow as [Scheduler.RetryNow] does, and reports
// whether it did. It leaves the workflow as it is if that succeeded or was canceled, if
// the step is an [Undo] or [Finally] step, or if the retry would be rejected or needs
// confirmation, as when another step's outcome is unknown too; see [Scheduler.PlanRetry].
//
// Errors: [ErrNotFound]; [ErrInvalid] for an unsuitable result, or a step that runs no
// task; [ErrPayloadTooLarge]; [ErrConflict] if the run is unfinished, succeeded, was skipped
// or compensated, or is a step whose workflow has neither finished nor been paused by
// [PauseOnFailure]; [ErrFormatLevel] below format level 4; the common write errors listed in
// the package documentation.
func (s *Scheduler) Resolve(ctx context.Context, id RunID, result any) (continued bool, err error) {
	defer annotate(&err, "resolve run %v", id)
	if err := s.checkAndSyncRun(ctx, id); err != nil {
		return false, err
	}
	plain, err := payload.Marshal(result)
	if err != nil {
		return false, fmt.Errorf("encode result: %w: %w", ErrInvalid, err)
	}
	if err := runspec.CheckInputDepth(plain); err != nil {
		return false, err
	}
	c := componentsOf(s)
	return c.node.Workflows.Resolve(ctx, store.RunID(id), func(r *store.Run) ([]byte, error) {
		return c.cfg.encodeResolved(ctx, r, plain)
	})
}

// encodeResolved checks the JSON result for run r, and returns its stored form.
func (c *schedulerConfig) encodeResolved(ctx context.Context, r *store.Run, result []byte) ([]byte, error) {
	// A broadcast's result differs from its handler's.
	if t := c.inputs[r.Spec.Task].resultType; t != nil && runspec.BroadcastPolicy(r.Spec) == "" {
		if err := checkResult(t, result); err != nil {
			return nil, fmt.Errorf("result of task %q: %v: %w", r.Spec.Task, err, ErrInvalid)
		}
	}
	if string(result) == "null" {
		return nil, nil
	}
	result, err := worker.Seal(ctx, c.Codec, r, result)
	if err == nil && len(result) > c.MaxPayload {
		err = runspec.PayloadTooLarge("result", len(result), c.MaxPayload)
	}
	return result, err
}

// checkResult returns an error unless a handler could have returned the JSON as type t.
// It is stricter than decoding, which would turn a typing mistake into a zero value.
func checkResult(t reflect.Type, result []byte) error {
	if string(result) == "null" && t != reflect.TypeFor[None]() && !hasMarshaler(t) {
		switch t.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface:
		default:
			return fmt.Errorf("a value of type %v is required", t)
		}
	}
	if err := json.Unmarshal(result, reflect.New(t).Interface()); err != nil {
		return err
	}
	if names := fastjson.Unknown(t, result); len(names) > 0 {
		return fmt.Errorf("type %v has no field %s", t, strings.Join(names, ", "))
	}
	return nil
}
