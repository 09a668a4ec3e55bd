package otlp

import (
	"context"
	"slices"

	"go.opentelemetry.io/otel/attribute"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/internal/secret"
)

// A redactingSpanExporter masks the secrets in errors, as the console does. Masking is slow, so
// it is done in the background, during an export.
type redactingSpanExporter struct{ sdktrace.SpanExporter }

func (e redactingSpanExporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	redacted := make([]sdktrace.ReadOnlySpan, len(spans))
	for i, span := range spans {
		redacted[i] = redactedSpan{span}
	}
	return e.SpanExporter.ExportSpans(ctx, redacted)
}

type redactedSpan struct{ sdktrace.ReadOnlySpan }

func (s redactedSpan) Status() sdktrace.Status {
	status := s.ReadOnlySpan.Status()
	status.Description = redact.Text(status.Description)
	return status
}

func (s redactedSpan) Events() []sdktrace.Event {
	events := slices.Clone(s.ReadOnlySpan.Events())
	for i := range events {
		events[i].Attributes = redactAttributes(events[i].Attributes)
	}
	return events
}

// A redactingLogExporter is the equivalent of [redactingSpanExporter] for logs.
type redactingLogExporter struct{ sdklog.Exporter }

func (e redactingLogExporter) Export(ctx context.Context, records []sdklog.Record) error {
	redacted := make([]sdklog.Record, len(records))
	for i := range records {
		if err := ctx.Err(); err != nil {
			return err
		}
		r := records[i].Clone()
		r.SetBody(attribute.StringValue(redact.Text(r.Body().AsString())))
		r.SetAttributes(redactAttributes(slices.Collect(r.WalkAttributes))...)
		redacted[i] = r
	}
	return e.Exporter.Export(ctx, redacted)
}

func redactAttributes(attrs []attribute.KeyValue) []attribute.KeyValue {
	attrs = slices.Clone(attrs)
	for i, a := range attrs {
		switch {
		case a.Value.Type() == attribute.MAP:
			attrs[i].Value = attribute.MapValue(redactAttributes(a.Value.AsMap())...)
		case a.Value.Type() != attribute.STRING:
		case secret.IsCredential(string(a.Key), a.Value.AsString()):
			attrs[i] = a.Key.String(redact.Placeholder)
		default:
			attrs[i] = a.Key.String(redact.Text(a.Value.AsString()))
		}
	}
	return attrs
}
