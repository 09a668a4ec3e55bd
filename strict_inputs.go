package scheduler

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/worker"
)

// WithStrictInputs makes the Go handlers of this node or remote worker treat an input as
// undecodable if it has a field, at any depth, that their type lacks. By default such a field
// is ignored, so the handler of a release that renamed it gets a zero value.
//
// The handler is not called, and the run waits for a compatible worker without using its
// attempts. Like any undecodable run, it fails if there is none for some hours. A type with
// its own UnmarshalJSON method decides for itself. The option may differ between processes.
func WithStrictInputs() Option {
	mark := WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		return next(context.WithValue(ctx, strictInputsKey{}, true))
	})
	return optionFunc(func(c *schedulerConfig) {
		c.strictInputs = true
		mark.applyScheduler(c)
	})
}

type strictInputsKey struct{}

func hasStrictInputs(ctx context.Context) bool { return ctx.Value(strictInputsKey{}) != nil }

// unknownFieldsError returns the error of attempt x, whose input has fields that the type in lacks.
func unknownFieldsError(x *worker.Execution, in reflect.Type, names []string) error {
	if workerbridge.HasCodec(x) { // the names may be the keys of a former map
		names = []string{"redacted"}
	}
	return worker.Unreadable(fmt.Errorf("decode input: %v lacks the fields %.200s (did the input type change?)", in, strings.Join(names, ", ")))
}
