package workflows_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

// A spanLog records spans with the SDK.
type spanLog struct {
	*tracetest.SpanRecorder
	provider *sdktrace.TracerProvider
}

func newSpanLog() spanLog {
	spans := tracetest.NewSpanRecorder()
	return spanLog{spans, sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))}
}

func (l spanLog) caller(ctx context.Context) (context.Context, trace.SpanContext) {
	ctx, span := l.provider.Tracer("test").Start(ctx, "request")
	span.End()
	return ctx, span.SpanContext()
}

func (l spanLog) named(name string) []sdktrace.ReadOnlySpan {
	return slices.DeleteFunc(l.Ended(), func(s sdktrace.ReadOnlySpan) bool { return s.Name() != name })
}

func (l spanLog) only(t *testing.T, name string) sdktrace.ReadOnlySpan {
	t.Helper()
	spans := l.named(name)
	if len(spans) != 1 {
		t.Fatalf("got %d spans named %q, want 1", len(spans), name)
	}
	return spans[0]
}

func linksTo(from, to sdktrace.ReadOnlySpan) bool {
	return slices.ContainsFunc(from.Links(), func(l sdktrace.Link) bool { return l.SpanContext.SpanID() == to.SpanContext().SpanID() })
}

var quote = scheduler.NewUpdate[int, int]("quote")

// quoting replies to one request after a suspension, and is then replayed once more.
var quoting = scheduler.WithHandler(order, func(ctx context.Context, _ string) (string, error) {
	request, err := quote.Receive(ctx, "request").Wait(ctx)
	if err = errors.Join(err, scheduler.Sleep(ctx, "think", 2*time.Minute)); err != nil {
		return "", err
	}
	var rejection error
	if request.Value < 0 {
		rejection = errors.New("confidential")
	}
	return "", errors.Join(request.Reply(ctx, request.Value, rejection), scheduler.Sleep(ctx, "linger", time.Hour))
})

func TestLongUpdate_ContinuesTheCallersTrace(t *testing.T) {
	type caller func(ctx context.Context, t *testing.T, s *scheduler.Scheduler) error
	call := func(ctx context.Context, c scheduler.Client) error {
		run, err := order.Enqueue(ctx, c, "")
		return errors.Join(err, apitest.ErrOf(quote.Call(ctx, c, run.ID(), 1)))
	}
	callOrStart := func(ctx context.Context, c scheduler.Client) error {
		_, _, err := quote.CallOrStart(ctx, c, order.With("", scheduler.Unique("cart")), 1)
		return err
	}
	remotely := func(call func(context.Context, scheduler.Client) error) caller {
		return func(ctx context.Context, t *testing.T, s *scheduler.Scheduler) error {
			client, _ := remotetest.NewClient(t, s)
			return call(ctx, client)
		}
	}

	for name, send := range map[string]caller{
		"Call":               func(ctx context.Context, _ *testing.T, s *scheduler.Scheduler) error { return call(ctx, s) },
		"CallOrStart":        func(ctx context.Context, _ *testing.T, s *scheduler.Scheduler) error { return callOrStart(ctx, s) },
		"remote Call":        remotely(call),
		"remote CallOrStart": remotely(callOrStart),
		"HTTP": func(ctx context.Context, t *testing.T, s *scheduler.Scheduler) error {
			// The call stops waiting before the reply, but its request stays.
			path := "runs/" + apitest.Enqueue(t, s, order, "").ID().String() + "/updates/quote"
			if response := callAPI(ctx, s, http.MethodPost, path, "1"); response.Code != http.StatusGatewayTimeout {
				return errors.New(response.Body.String())
			}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				// Only the worker has a tracer.
				spans, s := newSpanLog(), apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
				remotetest.StartWorker(t, s, quoting, scheduler.WithTracerProvider(spans.provider))
				ctx, request := spans.caller(t.Context())
				apitest.NoError(t, send(ctx, t, s))
				time.Sleep(2 * time.Hour)

				update := spans.only(t, "update quote")
				apitest.WantEqual(t, "parent", update.Parent().SpanID(), request.SpanID())
				apitest.WantEqual(t, "trace", update.SpanContext().TraceID(), request.TraceID())
				apitest.WantEqual(t, "duration", update.EndTime().Sub(update.StartTime()).Round(time.Minute), 2*time.Minute)
				if !slices.ContainsFunc(spans.named("run order"), func(run sdktrace.ReadOnlySpan) bool { return linksTo(run, update) && linksTo(update, run) }) {
					t.Error("no attempt and the update link to each other")
				}
			})
		})
	}
}

func TestUpdate_SpanOfARejection(t *testing.T) {
	for level, want := range map[uint16]int{store.Level9: 0, store.Level10: 1} {
		synctest.Test(t, func(t *testing.T) {
			spans := newSpanLog()
			s := apitest.Start(t, quoting, scheduler.WithTracerProvider(spans.provider), apitest.WithMaxLevel(level))
			ctx, _ := spans.caller(t.Context())
			apitest.WantErr(t, "Call", apitest.ErrOf(quote.Call(ctx, s, apitest.Enqueue(t, s, order, "").ID(), -1)), scheduler.ErrRejected)
			synctest.Wait()

			updates := spans.named("update quote")
			apitest.WantEqual(t, "spans", len(updates), want)
			for _, update := range updates {
				apitest.WantEqual(t, "status", update.Status(), sdktrace.Status{Code: codes.Error, Description: "rejected"})
			}
		})
	}
}

func TestLongStart_IsTracedLikeAnEnqueue(t *testing.T) {
	for _, shared := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var opts []scheduler.RunOption
			if shared {
				opts = append(opts, scheduler.SharedTrace())
			}
			spans := newSpanLog()
			tracing := scheduler.WithTracerProvider(spans.provider)
			s := apitest.Start(t, tracing, scheduler.WithConcurrency(scheduler.NoWorkers))
			remotetest.StartWorker(t, s, tracing, scheduler.WithHandler(quick, apitest.Echoes),
				scheduler.WithHandler(order, func(ctx context.Context, in string) (string, error) { return startAndWait(ctx, quick, in, opts...) }))
			apitest.Wait(t, apitest.Enqueue(t, s, order, ""))
			time.Sleep(time.Minute)

			enqueue, run := spans.only(t, "enqueue quick"), spans.only(t, "run quick")
			apitest.WantEqual(t, "parent of the enqueue", enqueue.Parent().SpanID(), spans.only(t, "run order").SpanContext().SpanID())
			apitest.WantEqual(t, "the run is its child", run.Parent().SpanID() == enqueue.SpanContext().SpanID(), shared)
			apitest.WantEqual(t, "the run links to it", linksTo(run, enqueue), !shared)
		})
	}
}
