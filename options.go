package scheduler

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"strings"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/worker"
)

// An Option configures a [Scheduler].
type Option interface {
	applyScheduler(any) // takes a *schedulerConfig; see [schedulerComponents] for why it is untyped
}

type optionFunc func(*schedulerConfig)

func (f optionFunc) applyScheduler(c any) { f(c.(*schedulerConfig)) }

// A declaration is an option that [Scheduler.Add] accepts. Of the node's configuration,
// it may change only the node.Registry. [schedulerConfig.clone] must copy what it changes.
type declaration func(*schedulerConfig)

func (f declaration) applyScheduler(c any) { f(c.(*schedulerConfig)) }

func errorOption(err error) Option { return declaration(func(c *schedulerConfig) { c.addError(err) }) }

// WithLogger sets the logger. By default, the scheduler's warnings and errors and
// all handler logs go to [slog.Default]. Use [slog.DiscardHandler] to disable logging.
//
// The leader logs failed attempts at Warn, and panics and permanent failures at
// Error. Identical records for a task are limited to one per second, with a count
// of those suppressed. Strings are truncated to 1 KiB. Inputs and results are never
// logged, but error messages may contain user data; the example shows how to drop them.
//
// Records are delivered in order on a dedicated goroutine, so the logger may block
// or call the scheduler. Up to 1,000 are buffered; the rest are dropped and
// counted. Level changes take effect within a second. [Execution.Logger] bypasses
// the buffer.
func WithLogger(l *slog.Logger) Option {
	return optionFunc(func(c *schedulerConfig) {
		if l == nil {
			c.addError(fmt.Errorf("logger must not be nil: %w", ErrInvalid))
			return
		}
		c.HandlerLogger, c.LogHandler = l, l.Handler()
	})
}

// WithTracerProvider enables tracing of calls and attempts. An attempt's span links
// to the call that enqueued the run, or with [SharedTrace] continues its trace. A slow
// tracer blocks only callers and handlers.
func WithTracerProvider(p trace.TracerProvider) Option {
	return optionFunc(func(c *schedulerConfig) { c.Tracers = p })
}

// WithMeterProvider enables metrics. The scheduler never blocks on the provider.
func WithMeterProvider(p metric.MeterProvider) Option {
	return optionFunc(func(c *schedulerConfig) { c.Meters = p })
}

func withScrapedMeters(p metric.MeterProvider) Option {
	return optionFunc(func(c *schedulerConfig) { c.ScrapedMeters = p })
}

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
