package scheduler

import (
	"context"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/worker"
)

// WithStrictValues rejects a value that would not be decoded as it was, such as a struct with
// data in an unexported field or a large integer in an interface. By default the value is
// stored, and the log and [Scheduler.Lint] report the losses found in a sample.
//
// It covers the inputs, results, steps, signals, updates, checkpoints and stream items that
// this node or remote worker and its handlers store. A call returns [ErrInvalid]. For the result
// of a handler or a [Step] the error is [Permanent], since a retry would repeat the work.
// Recorded steps still replay.
//
// The option may differ between processes. Once it is created, the process decodes each value
// of a type that can lose data, instead of a sample. Other types cost nothing extra.
func WithStrictValues() Option {
	payload.CompareAll()
	return optionFunc(func(c *schedulerConfig) { c.strictValues = true })
}

// acceptValue returns the JSON of a value that is stored through c, or by the handler of ctx
// if c is nil. format and name describe the value if it has a loss.
func acceptValue(ctx context.Context, c Client, format, name string, e payload.Encoded) ([]byte, error) {
	if e.Loss == nil {
		return e.JSON, e.Err
	}
	return reporterOf(ctx, c).Accept(format, name, e)
}

func acceptStepResult(ctx context.Context, e payload.Encoded) ([]byte, error) {
	return acceptResult(ctx, message.LintStepChanged, e)
}

func acceptGraphResult(ctx context.Context, e payload.Encoded) ([]byte, error) {
	return acceptResult(ctx, message.LintResultChanged, e)
}

// acceptResult is [acceptValue] for the result of work that a retry would repeat.
func acceptResult(ctx context.Context, format string, e payload.Encoded) ([]byte, error) {
	if e.Loss == nil {
		return e.JSON, e.Err
	}
	value, err := acceptValue(ctx, nil, format, worker.Current(ctx).Task(), e)
	if err != nil {
		return nil, Permanent(err)
	}
	return value, nil
}
