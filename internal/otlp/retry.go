package otlp

import (
	"context"
	"errors"
	"net/url"
	"time"

	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// These defaults let 50 runs per second, each with two spans and a log record, outlast a
// Collector's outage of a minute.
const (
	batchTimeout  = 3 * time.Minute // for all attempts; gRPC may take a further minute to reconnect
	spanQueueSize = 16384
	logQueueSize  = 8192

	minRetryDelay = time.Second
	maxRetryDelay = 5 * time.Second
)

// A retrier repeats an export while the Collector is unavailable. The exporters retry too,
// but only within the timeout of one request, and not all do after a refused connection.
// With a longer timeout instead, one unanswered request would use up a batch's time.
type retrier struct {
	timeout time.Duration   // of one attempt
	report  func(error)     // receives the errors that are retried
	stopped <-chan struct{} // ends the retries
}

func (p *Pipeline) newRetrier(signal string) retrier {
	return retrier{timeout: exporterTimeout(signal), report: p.logError, stopped: p.stopped}
}

// do calls export until it succeeds, the Collector rejects the data, or ctx is done.
func (r retrier) do(ctx context.Context, export func(context.Context) error) error {
	for delay := minRetryDelay; ; delay = min(2*delay, maxRetryDelay) {
		unavailable, err := r.attempt(ctx, export)
		if err == nil || !unavailable {
			return err
		}
		r.report(err)
		if !r.wait(ctx, delay) {
			return err
		}
	}
}

// attempt relies on the exporter to retry a temporary status until the timeout, since
// the error does not expose the status.
func (r retrier) attempt(ctx context.Context, export func(context.Context) error) (unavailable bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()

	err := export(ctx)
	_, unreachable := errors.AsType[*url.Error](err)
	return unreachable || ctx.Err() != nil, err
}

// wait reports whether the whole delay passed.
func (r retrier) wait(ctx context.Context, delay time.Duration) bool {
	timer := time.NewTimer(delay)
	defer timer.Stop()

	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
	case <-r.stopped:
	}
	return false
}

type retryingSpanExporter struct {
	sdktrace.SpanExporter
	retrier
}

func (e retryingSpanExporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	return e.do(ctx, func(ctx context.Context) error { return e.SpanExporter.ExportSpans(ctx, spans) })
}

type retryingLogExporter struct {
	sdklog.Exporter
	retrier
}

func (e retryingLogExporter) Export(ctx context.Context, records []sdklog.Record) error {
	return e.do(ctx, func(ctx context.Context) error { return e.Exporter.Export(ctx, records) })
}

type retryingMetricExporter struct {
	sdkmetric.Exporter
	retrier
}

func (e retryingMetricExporter) Export(ctx context.Context, metrics *metricdata.ResourceMetrics) error {
	return e.do(ctx, func(ctx context.Context) error { return e.Exporter.Export(ctx, metrics) })
}
