package scheduler

import (
	"fmt"
	"log/slog"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"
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
