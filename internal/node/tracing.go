package node

import (
	"context"
	"errors"
	"sync"

	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An attemptTracer records a tracing span for each attempt. The span outlives the
// handler, because the pool determines the outcome only afterward.
type attemptTracer struct {
	tel   *telemetry.Telemetry
	spans sync.Map // *worker.Execution to telemetry.Span
}

// wrap starts a tracing span, linked to the enqueuing span, before each call of f.
func (t *attemptTracer) wrap(f worker.Handler) worker.Handler {
	return func(ctx context.Context, x *worker.Execution) ([]byte, error) {
		r := x.Run()
		link := ""
		if r.More != nil {
			link = r.More.Trace
		}
		ctx, span := t.tel.StartAttempt(ctx, r.Spec.Task, link, r.ID, r.Attempt)
		t.spans.Store(x, span)
		return f(ctx, x)
	}
}

// finish implements [worker.Observer.Finished].
func (t *attemptTracer) finish(x *worker.Execution, report store.Report, err error) {
	span, ok := t.spans.LoadAndDelete(x)
	if !ok {
		return
	}
	switch {
	case report.Panicked:
		err = worker.ErrPanic // keep the stack out of the span
	case report.Error != "" && (err == nil || x.Left()): // the handler did not return the failure
		err = errors.New(report.Error)
	}
	span.(telemetry.Span).EndAttempt(report.Outcome, err)
}
