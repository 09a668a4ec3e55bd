package runs_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

// These nodes and workers trace as they do with --otel.
func TestContinuedTrace_FollowsCallersSamplingAndState(t *testing.T) {
	for _, mode := range []string{"local", "remote", "previous level"} {
		for _, flags := range []trace.TraceFlags{0, trace.FlagsSampled} {
			t.Run(fmt.Sprint(mode, " ", flags), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f := newTraceFixture(t)
					seen := make(chan trace.SpanContext, 1)
					tracing := scheduler.WithTracerProvider(telemetry.ContinuingProvider{TracerProvider: f.provider})
					handler := scheduler.WithFunc(tracedShip, func(ctx context.Context, _ int) error {
						seen <- trace.SpanContextFromContext(ctx)
						return nil
					})
					state, err := trace.ParseTraceState("ot=th:8,shop=eu")
					apitest.NoError(t, err)
					caller := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1}, SpanID: trace.SpanID{2}, TraceFlags: flags, TraceState: state})

					var client scheduler.Client
					switch mode {
					case "local":
						client = apitest.Start(t, tracing, handler)
					case "remote":
						s := apitest.Start(t, tracing)
						remotetest.StartWorker(t, s, tracing, handler)
						client, _ = remotetest.NewClient(t, s)
					default:
						client = apitest.Start(t, tracing, handler, apitest.WithMaxLevel(format.StoredTraceState.Level()-1))
						state = trace.TraceState{}
					}
					_, err = tracedShip.Enqueue(trace.ContextWithRemoteSpanContext(t.Context(), caller), client, 0)
					apitest.NoError(t, err)

					got := <-seen
					time.Sleep(time.Second)
					apitest.WantEqual(t, "trace", got.TraceID(), caller.TraceID())
					apitest.WantEqual(t, "sampled", got.IsSampled(), caller.IsSampled())
					apitest.WantEqual(t, "tracestate", got.TraceState().String(), state.String())
					apitest.WantEqual(t, "has spans", len(f.spans.Ended()) > 0, caller.IsSampled())
				})
			})
		}
	}
}
