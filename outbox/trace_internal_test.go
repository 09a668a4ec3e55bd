package outbox

import (
	"bytes"
	"context"
	"testing"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

func TestRow_CarriesTraceOnlyIfShared(t *testing.T) {
	bag, err := baggage.Parse("user=ann")
	if err != nil {
		t.Fatal(err)
	}
	caller := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1}, SpanID: trace.SpanID{2}})
	ctx := trace.ContextWithSpanContext(baggage.ContextWithBaggage(t.Context(), bag), caller)

	task := scheduler.NewTask[int, string]("pay")
	var plain, shared []byte
	tx := Exec(func(_ context.Context, _ string, args ...any) error {
		plain, shared = args[2].([]byte), args[5].([]byte)
		return nil
	})
	if _, err := New(Postgres).EnqueueMany(ctx, tx, []scheduler.Call{task.With(1), task.With(2, scheduler.SharedTrace())}); err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(plain, []byte("user=ann")) {
		t.Errorf("a row without SharedTrace has the baggage: %q", plain)
	}

	var row claimedRow
	if err := row.decode(shared, new(store.Specs), nil); err != nil {
		t.Fatal(err)
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		id, err := s.Enqueue(t.Context(), row.call)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := task.Future(s, id).Wait(t.Context()); err != nil || got != caller.TraceID().String()+" user=ann" {
			t.Errorf("got %q and error %v, want the writer's trace and baggage", got, err)
		}
	}, scheduler.WithHandler(task, func(ctx context.Context, _ int) (string, error) {
		return trace.SpanContextFromContext(ctx).TraceID().String() + " " + baggage.FromContext(ctx).String(), nil
	}))
}
