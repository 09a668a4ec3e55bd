package node_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/attribute"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

func TestTracing_AttemptSpanHasOutcome(t *testing.T) {
	for name, test := range map[string]struct {
		result          []byte
		err             error
		panics, blocks  bool
		outcome, status string
	}{
		"success":          {outcome: "succeeded"},
		"error":            {err: errBroken, outcome: "failed", status: "broken"},
		"snooze":           {err: worker.Snooze(time.Hour), outcome: "snoozed"},
		"panic":            {panics: true, outcome: "failed", status: worker.ErrPanic.Error()},
		"cancellation":     {blocks: true, err: context.Canceled, outcome: "canceled"},
		"oversized result": {result: make([]byte, 2048), outcome: "permanent", status: "2048"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				spans := tracetest.NewSpanRecorder()
				n, _ := newNode(t, func(c *node.Config) {
					c.Tracers = sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))
					c.Handlers["job"] = func(ctx context.Context, _ *worker.Execution) ([]byte, error) {
						if test.panics {
							panic("boom")
						}
						if test.blocks {
							<-ctx.Done()
						}
						return test.result, test.err
					}
				})
				if err := n.Start(t.Context()); err != nil {
					t.Fatal(err)
				}
				spec := store.Spec{Task: "job", Queue: "default", Retry: store.Retry{Factor: 1, Attempts: 1}}
				e := &store.Enqueue{Specs: [][]byte{spec.Encode()}, Runs: make([]store.NewRun, 1)}
				err := n.Runs.Enqueue(t.Context(), "job", e)
				time.Sleep(time.Second)
				if test.blocks {
					err = errors.Join(err, n.Runs.Cancel(t.Context(), e.Runs[0].ID))
				}
				shutdown(t, n)

				attempts := slices.DeleteFunc(spans.Ended(), func(s sdktrace.ReadOnlySpan) bool { return s.Name() != "run job" })
				if err != nil || len(attempts) != 1 {
					t.Fatalf("got %d attempt spans, %v; want 1", len(attempts), err)
				}
				if got := attempts[0].Attributes(); !slices.Contains(got, attribute.String("escapement.outcome", test.outcome)) {
					t.Errorf("attributes = %v, want outcome %q", got, test.outcome)
				}
				if got := attempts[0].Status().Description; !strings.Contains(got, test.status) || (got == "") != (test.status == "") {
					t.Errorf("status = %q, want %q", got, test.status)
				}
				events := attempts[0].Events()
				if (len(events) == 0) != (test.status == "") {
					t.Errorf("events = %v, want an exception only for a failure", events)
				}
				for _, e := range events {
					attrs := attribute.NewSet(e.Attributes...)
					message, _ := attrs.Value("exception.message")
					stack, _ := attrs.Value("exception.stacktrace")
					if !strings.Contains(message.AsString(), test.status) || strings.Contains(stack.AsString(), "tracing_test.go") != test.panics {
						t.Errorf("exception = %q with stack %q, want %q, and a stack only for a panic", message.AsString(), stack.AsString(), test.status)
					}
				}
			})
		})
	}
}
