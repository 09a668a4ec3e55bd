package otlp

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"go.opentelemetry.io/contrib/bridges/otelslog"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/resource"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/worker"
)

// maxStringBytes limits each string of a log record; see [maxBatch].
const maxStringBytes = 4 << 10

func (p *Pipeline) startLogs(ctx context.Context, c exporterConfig, res *resource.Resource, runLogs bool) error {
	handler, err := p.newLogHandler(ctx, c, res, telemetry.Scope)
	if err != nil {
		return err
	}
	enabled := func(ctx context.Context, level slog.Level) bool {
		return p.local.Enabled(ctx, level) && !runlog.IsMarked(ctx)
	}
	p.Logger = slog.New(slog.NewMultiHandler(p.local.Handler(), exportHandler{handler, enabled}))
	if !runLogs {
		return nil
	}

	// With a queue of their own, the lines of a noisy job cannot displace the service's.
	handler, err = p.newLogHandler(ctx, c, res, telemetry.Scope+"/runs")
	if err != nil {
		return err
	}
	runs := slog.New(exportHandler{handler, handler.Enabled})
	p.Options = append(p.Options, scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		workerbridge.CopyLog(ctx, worker.Current(ctx), runs)
		return next(ctx)
	}))
	return nil
}

func (p *Pipeline) newLogHandler(ctx context.Context, c exporterConfig, res *resource.Resource, scope string) (slog.Handler, error) {
	exporter, err := c.logExporter(ctx)
	if err != nil {
		return nil, fmt.Errorf("export logs: %w", err)
	}
	exporter = retryingLogExporter{exporter, p.newRetrier("LOGS")}
	batch := slices.Concat(
		unlessSet("OTEL_BLRP_MAX_EXPORT_BATCH_SIZE", sdklog.WithExportMaxBatchSize(maxBatch)),
		unlessSet("OTEL_BLRP_MAX_QUEUE_SIZE", sdklog.WithMaxQueueSize(logQueueSize)),
		unlessSet("OTEL_BLRP_EXPORT_TIMEOUT", sdklog.WithExportTimeout(batchTimeout)),
	)
	provider := sdklog.NewLoggerProvider(sdklog.WithResource(res), sdklog.WithProcessor(sdklog.NewBatchProcessor(redactingLogExporter{exporter}, batch...)))
	p.shutdowns = append(p.shutdowns, provider.Shutdown)
	return otelslog.NewHandler(scope, otelslog.WithLoggerProvider(provider)), nil
}

// An exportHandler filters and sanitizes records for the OpenTelemetry bridge.
type exportHandler struct {
	bridge  slog.Handler
	enabled func(context.Context, slog.Level) bool
}

func (h exportHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.enabled(ctx, level)
}

func (h exportHandler) Handle(ctx context.Context, r slog.Record) error {
	clean := slog.NewRecord(r.Time, r.Level, sanitize(r.Message), r.PC)
	clean.AddAttrs(sanitizeAttrs(slices.Collect(r.Attrs))...)
	return h.bridge.Handle(ctx, clean)
}

func (h exportHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return exportHandler{h.bridge.WithAttrs(sanitizeAttrs(attrs)), h.enabled}
}

func (h exportHandler) WithGroup(name string) slog.Handler {
	return exportHandler{h.bridge.WithGroup(sanitize(name)), h.enabled}
}

func sanitizeAttrs(attrs []slog.Attr) (clean []slog.Attr) {
	for _, a := range attrs {
		switch v := a.Value.Resolve(); {
		case v.Kind() == slog.KindGroup:
			a.Value = slog.GroupValue(sanitizeAttrs(v.Group())...)
		case v.Kind() == slog.KindString:
			a.Value = slog.StringValue(sanitize(v.String()))
		case v.Kind() == slog.KindAny && v.Any() != nil:
			a.Value = slog.StringValue(sanitize(formatValue(v.Any())))
		}
		a.Key = sanitize(a.Key)
		clean = append(clean, a)
	}
	return clean
}

// formatValue returns v as the JSON log shows it. The bridge would turn a run ID into a list
// of numbers, and reveal the fields that a struct omits from JSON.
func formatValue(v any) string {
	if err, ok := v.(error); ok {
		return fmt.Sprint(err) // unlike err.Error, it survives a nil pointer
	}
	data, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	text := string(data)
	_ = json.Unmarshal(data, &text) // unquotes a string, and leaves other values alone
	return text
}

// sanitize truncates text and replaces invalid UTF-8, which would fail a whole batch.
func sanitize(text string) string {
	if len(text) > maxStringBytes {
		text = text[:maxStringBytes] + redact.Ellipsis // a copy, so the queue does not retain the original
	}
	return strings.ToValidUTF8(text, "?")
}
