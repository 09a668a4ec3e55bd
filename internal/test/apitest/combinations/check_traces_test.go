package combinations_test

import (
	"context"
	"strconv"

	"go.opentelemetry.io/otel/baggage"
	oteltrace "go.opentelemetry.io/otel/trace"
)

// A handlerTrace is the trace context that a handler found.
type handlerTrace struct {
	id      oteltrace.TraceID
	baggage string
	hasSpan bool
}

func traceOf(ctx context.Context) handlerTrace {
	current := oteltrace.SpanContextFromContext(ctx)
	return handlerTrace{current.TraceID(), baggage.FromContext(ctx).String(), current.HasSpanID()}
}

// withCallerTrace gives the client's nth call a trace and baggage of its own.
func withCallerTrace(ctx context.Context, n int) context.Context {
	bag, _ := baggage.Parse("call=" + strconv.Itoa(n)) // it is valid
	caller := oteltrace.SpanContextConfig{TraceID: oteltrace.TraceID{1, byte(n >> 8), byte(n)}, SpanID: oteltrace.SpanID{1}}
	return oteltrace.ContextWithSpanContext(baggage.ContextWithBaggage(ctx, bag), oteltrace.NewSpanContext(caller))
}

func (x *execution) sharesTrace() bool { return x.view.Options["shared_trace"] == true }

// checkTraces checks that the attempts and steps of a run with SharedTrace have their
// caller's trace context, and that other runs have none.
func (w *world) checkTraces() {
	for _, x := range w.executions {
		first, inherits := x.run.executions[0], false
		if p := x.run.parent; p != nil && len(p.executions) > 0 && p.executions[0].sharesTrace() {
			first, inherits = p.executions[0], true
		}

		// Without a span, no trace ID is stored, and a site derives one from its own copy of the step.
		want := first.trace
		if !want.hasSpan && x.call.opts.has(atSite) {
			want.id = x.run.executions[0].trace.id
		}

		switch {
		case x.batch != nil, first.batch != nil: // the context belongs to no single run
		case x.view.DebounceKey != "", first.view.DebounceKey != "": // a later call replaces the options and the trace
		case (inherits || x.call.opts.has("shared_trace")) && !x.sharesTrace(), x.sharesTrace() != x.trace.id.IsValid():
			w.violateLocked("traces", "%v has the trace context %v (shared: %t)", x, x.trace, x.sharesTrace())
		case x.trace != want:
			w.violateLocked("traces", "%v has the trace context %v, but %v has %v", x, x.trace, first, first.trace)
		case x.sharesTrace() && x.run.enqueue != nil && (x.trace.id[0] != 1 || x.trace.baggage == ""):
			w.violateLocked("traces", "%v has the trace context %v, which is not the client's", x, x.trace)
		}
	}
}
