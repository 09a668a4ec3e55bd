// Package otlp exports the traces, metrics and logs of a service to an OpenTelemetry
// Collector, as configured by the standard OTEL_* variables of the process.
//
// Exports run in the background. Their queues are bounded, and drop data when full.
package otlp

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/propagation"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/telemetry"
)

const (
	flushTimeout  = 3 * time.Second // for all signals together, at shutdown
	errorInterval = time.Minute     // between logged export errors

	keyError = "error"
)

// A Config holds the settings that have no standard variable.
type Config struct {
	Enabled bool
	RunLogs bool // also export the logs of runs
}

// A Pipeline holds the providers and exporters of a process.
type Pipeline struct {
	Logger  *slog.Logger       // logs locally and exports
	Options []scheduler.Option // for the node or worker

	local      *slog.Logger
	propagator propagation.TextMapPropagator // nil if export is off
	shutdowns  []func(context.Context) error
	stopped    chan struct{} // closed when Shutdown returns
	stopOnce   sync.Once

	mu        sync.Mutex
	lastError time.Time
}

// Start begins exporting, and installs OpenTelemetry's global tracer provider, meter provider,
// propagator and error handler. If export is off, it changes nothing, and the result only
// logs to local. Start does not wait for a Collector, so an error means an invalid variable.
func Start(ctx context.Context, cfg Config, service string, local *slog.Logger) (*Pipeline, error) {
	p := &Pipeline{Logger: local, local: local, stopped: make(chan struct{})}
	if strings.EqualFold(getenv("OTEL_SDK_DISABLED"), "true") {
		return p, nil
	}
	if !cfg.Enabled {
		if slices.ContainsFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "OTEL_") }) {
			local.Info("found OTEL_* variables; pass --otel to export the scheduler's traces, metrics and logs")
		}
		return p, nil
	}

	if err := p.start(ctx, cfg, service); err != nil {
		p.Shutdown(ctx)
		return nil, err
	}
	return p, nil
}

func (p *Pipeline) start(ctx context.Context, cfg Config, service string) error {
	traces, tracesErr := loadExporterConfig("TRACES")
	metrics, metricsErr := loadExporterConfig("METRICS")
	logs, logsErr := loadExporterConfig("LOGS")
	if err := cmp.Or(tracesErr, metricsErr, logsErr); err != nil {
		return err
	}

	// WithService adds an instance ID, without which the metrics of replicas would collide.
	res, err := resource.New(ctx, resource.WithService(), resource.WithAttributes(attribute.String("service.name", service)),
		resource.WithHost(), resource.WithTelemetrySDK(), resource.WithFromEnv())
	if err != nil {
		return fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}

	p.propagator = propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{})
	otel.SetTextMapPropagator(p.propagator)
	otel.SetErrorHandler(otel.ErrorHandlerFunc(p.logError))

	if traces.enabled {
		exporter, err := traces.spanExporter(ctx)
		if err != nil {
			return fmt.Errorf("export traces: %w", err)
		}
		exporter = retryingSpanExporter{exporter, p.newRetrier("TRACES")}
		batch := slices.Concat(
			unlessSet("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", sdktrace.WithMaxExportBatchSize(maxBatch)),
			unlessSet("OTEL_BSP_MAX_QUEUE_SIZE", sdktrace.WithMaxQueueSize(spanQueueSize)),
			unlessSet("OTEL_BSP_EXPORT_TIMEOUT", sdktrace.WithExportTimeout(batchTimeout)),
		)
		provider := sdktrace.NewTracerProvider(sdktrace.WithResource(res), sdktrace.WithBatcher(redactingSpanExporter{exporter}, batch...))
		otel.SetTracerProvider(provider)
		p.Options = append(p.Options, scheduler.WithTracerProvider(telemetry.ContinuingProvider{TracerProvider: provider}))
		p.shutdowns = append(p.shutdowns, provider.Shutdown)
	}

	if metrics.enabled {
		exporter, err := metrics.metricExporter(ctx)
		if err != nil {
			return fmt.Errorf("export metrics: %w", err)
		}
		exporter = retryingMetricExporter{exporter, p.newRetrier("METRICS")}
		timeout := unlessSet("OTEL_METRIC_EXPORT_TIMEOUT", sdkmetric.WithTimeout(batchTimeout))
		provider := sdkmetric.NewMeterProvider(sdkmetric.WithResource(res),
			sdkmetric.WithReader(sdkmetric.NewPeriodicReader(exporter, timeout...)), sdkmetric.WithCardinalityLimit(0))
		otel.SetMeterProvider(provider)
		p.Options = append(p.Options, scheduler.WithMeterProvider(provider))
		p.shutdowns = append(p.shutdowns, provider.Shutdown)
	}

	if logs.enabled {
		return p.startLogs(ctx, logs, res, cfg.RunLogs)
	}
	return nil
}

// ExtractTrace returns a handler that calls next with the caller's trace context and baggage.
func (p *Pipeline) ExtractTrace(next http.Handler) http.Handler {
	if p.propagator == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r.WithContext(p.propagator.Extract(r.Context(), propagation.HeaderCarrier(r.Header))))
	})
}

// Shutdown exports the queued data for up to three seconds, even if ctx is done.
func (p *Pipeline) Shutdown(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
	defer cancel()

	var flushing sync.WaitGroup
	for _, shutdown := range p.shutdowns {
		flushing.Go(func() {
			if err := shutdown(ctx); err != nil {
				p.logError(err)
			}
		})
	}
	flushing.Wait()
	p.stopOnce.Do(func() { close(p.stopped) })
}

// logError logs locally, since exporting the record would cause the next error.
func (p *Pipeline) logError(err error) {
	p.mu.Lock()
	due := time.Since(p.lastError) >= errorInterval
	if due {
		p.lastError = time.Now()
	}
	p.mu.Unlock()

	if due {
		p.local.Warn("telemetry export failed", keyError, err)
	}
}
