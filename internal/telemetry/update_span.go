package telemetry

import (
	"context"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler/store"
)

// WithCaptured is [WithCaller] for a caller that has sent only the result of [CaptureTrace]
// or [CaptureSpan].
func WithCaptured(ctx context.Context, captured string) context.Context {
	parent, _, _ := strings.Cut(captured, store.TraceSeparator)
	return WithCaller(ctx, parent, captured)
}

// An UpdateCaller is the origin of an update's request.
type UpdateCaller struct {
	Trace   string // the result of [CaptureSpan]
	Arrived int64  // ns wall
}

// RecordReply records a span in the caller's trace, from the arrival of its request until
// now. It and the span of ctx, which belongs to the replying handler and supplies the
// provider, link to each other. rejection is nil for an accepted request.
func (c UpdateCaller) RecordReply(ctx context.Context, update string, run store.RunID, rejection error) {
	caller, handler := parseTraceContext(ctx, c.Trace).parent, trace.SpanFromContext(ctx)
	if !caller.IsValid() {
		return
	}

	// The arrival is on the leader's clock, which may be ahead.
	began := time.Unix(0, min(c.Arrived, time.Now().UnixNano()))
	update = toValidUTF8(update)
	_, span := handler.TracerProvider().Tracer(Scope).Start(trace.ContextWithRemoteSpanContext(ctx, caller), "update "+update,
		consumer, trace.WithTimestamp(began), trace.WithLinks(trace.Link{SpanContext: handler.SpanContext()}),
		trace.WithAttributes(attribute.String("escapement.update", update), attribute.String("escapement.run.id", run.String())))
	if span.IsRecording() {
		handler.AddLink(trace.Link{SpanContext: span.SpanContext()})
	}
	Span{span}.End(rejection)
}
