package runs_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

var (
	tracedOrder  = scheduler.NewJob[int]("order", scheduler.SharedTrace(), apitest.ExactBackoff(time.Second, 1))
	tracedShip   = scheduler.NewJob[int]("ship")
	tracedCharge = scheduler.NewJob[int]("charge", apitest.ExactBackoff(time.Second, 2))
	tracedSignal = scheduler.NewSignal[int]("go")
)

// A traceFixture records spans with the SDK, and what the handlers found in their baggage.
type traceFixture struct {
	t        *testing.T
	spans    *tracetest.SpanRecorder
	provider *sdktrace.TracerProvider
	baggage  apitest.LineRecorder
}

func newTraceFixture(t *testing.T) *traceFixture {
	f := &traceFixture{t: t, spans: tracetest.NewSpanRecorder()}
	f.provider = sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(f.spans))
	return f
}

func (f *traceFixture) tracing() scheduler.Option { return scheduler.WithTracerProvider(f.provider) }

// caller returns a context with baggage and a span named "request".
func (f *traceFixture) caller(members string) context.Context {
	bag, err := baggage.Parse(members)
	apitest.NoError(f.t, err)
	ctx, span := f.provider.Tracer("test").Start(baggage.ContextWithBaggage(f.t.Context(), bag), "request")
	span.End()
	return ctx
}

func (f *traceFixture) noteBaggage(ctx context.Context) {
	var members []string
	for _, m := range baggage.FromContext(ctx).Members() {
		members = append(members, m.Key()+"="+m.Value())
	}
	f.baggage.Add("%s: %s", scheduler.Current(ctx).Run().Task, strings.Join(slices.Sorted(slices.Values(members)), " "))
}

// order registers a workflow with an inline step, a suspension, and a child workflow
// whose step fails once.
func (f *traceFixture) order() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(tracedOrder, func(ctx context.Context, _ int) error {
			if _, err := scheduler.Step(ctx, "quote", func(context.Context) (int, error) { return 1, nil }); err != nil {
				return err
			}
			if err := scheduler.Sleep(ctx, "cool off", time.Hour); err != nil {
				return err
			}
			added, _ := baggage.NewMemberRaw("stage", "two, late")
			bag, _ := baggage.FromContext(ctx).SetMember(added)
			_, err := tracedShip.Step(baggage.ContextWithBaggage(ctx, bag), "ship", 0).Wait(ctx)
			return err
		}),
		scheduler.WithGraph(tracedShip, func(ctx context.Context, _ int) (scheduler.Future[scheduler.None], error) {
			return tracedCharge.Step(ctx, "charge", 0), nil
		}),
	}
}

func (f *traceFixture) charge() scheduler.Option {
	return scheduler.WithFunc(tracedCharge, func(ctx context.Context, _ int) error {
		if f.noteBaggage(ctx); scheduler.Current(ctx).Attempt() == 1 {
			return errors.New("declined")
		}
		return nil
	})
}

// paths returns the distinct ancestries of the recorded spans, such as "request > enqueue
// order", and the number of traces.
func (f *traceFixture) paths() (paths []string, traces int) {
	time.Sleep(time.Second) // spans end after the run has finished
	byID, ids := make(map[trace.SpanID]sdktrace.ReadOnlySpan), make(map[trace.TraceID]bool)
	for _, s := range f.spans.Ended() {
		byID[s.SpanContext().SpanID()], ids[s.SpanContext().TraceID()] = s, true
	}
	for _, s := range byID {
		path := s.Name()
		for ; s.Parent().IsValid(); path = s.Name() + " > " + path {
			if s = byID[s.Parent().SpanID()]; s == nil {
				f.t.Fatalf("the parent of %q was not recorded", path)
			}
		}
		paths = append(paths, path)
	}
	return slices.Compact(slices.Sorted(slices.Values(paths))), len(ids)
}

func (f *traceFixture) wantTraces(traces int, want ...string) {
	f.t.Helper()
	paths, n := f.paths()
	apitest.WantLines(f.t, "spans", paths, want...)
	apitest.WantEqual(f.t, "traces", n, traces)
}

func (f *traceFixture) named(name string) []sdktrace.ReadOnlySpan {
	return slices.DeleteFunc(f.spans.Ended(), func(s sdktrace.ReadOnlySpan) bool { return s.Name() != name })
}

func storedTrace(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) string {
	t.Helper()
	r, err := apitest.Root.Node(s).Runs.Find(store.RunID(id))
	apitest.NoError(t, err)
	return r.More.Trace
}

func TestLongSharedTrace_CoversWholeWorkflow(t *testing.T) {
	for _, mode := range []string{"local", "remote", "remote by name", "restart"} {
		t.Run(mode, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, task := newTraceFixture(t), tracedOrder
				opts := append(f.order(), f.charge(), f.tracing())
				var s *scheduler.Scheduler
				var c scheduler.Client
				switch mode {
				case "remote by name":
					task = scheduler.NewJob[int]("order")
					fallthrough
				case "remote":
					s = apitest.Start(t, f.tracing(), scheduler.WithTasks("order"))
					remotetest.StartWorker(t, s, opts...)
					c, _ = remotetest.NewClient(t, s)
				case "restart":
					opts = append(opts, scheduler.WithDataDir(t.TempDir()))
					fallthrough
				default:
					s = apitest.Start(t, opts...)
					c = s
				}

				run, err := task.Enqueue(f.caller("user=ann"), c, 0)
				apitest.NoError(t, err)
				if mode == "restart" {
					time.Sleep(30 * time.Minute)
					apitest.Shutdown(t, s)
					run = task.Future(apitest.Start(t, opts...), run.ID())
				}
				apitest.Wait(t, run)

				const order = "request > enqueue order > run order"
				f.wantTraces(1, "request", "request > enqueue order", order, order+" > run ship", order+" > run ship > run charge", order+" > step quote")
				if n := len(f.named("run order")); n < 2 {
					t.Errorf("the workflow had %d attempts, so it was not replayed", n)
				}
				apitest.WantEqual(t, "spans of the inline step", len(f.named("step quote")), 1)
				apitest.WantLines(t, "baggage", f.baggage.Take(), "charge: stage=two, late user=ann", "charge: stage=two, late user=ann")
			})
		})
	}
}

func TestSharedTrace_IsOffByDefault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, plain := newTraceFixture(t), scheduler.NewJob[int]("plain")
		s := apitest.Start(t, f.tracing(), f.charge(), scheduler.WithFunc(plain, func(ctx context.Context, _ int) error {
			f.noteBaggage(ctx)
			_, _ = scheduler.Step(ctx, "quote", func(context.Context) (int, error) { return 1, nil })
			_, err := tracedCharge.Step(ctx, "charge", 0).Wait(ctx)
			return err
		}))
		c, _ := remotetest.NewClient(t, s)
		run, err := plain.Enqueue(f.caller("user=ann"), c, 0)
		apitest.NoError(t, err)
		apitest.Wait(t, run)

		paths, _ := f.paths()
		apitest.WantLines(t, "spans", paths, "request", "request > enqueue plain", "run charge", "run plain")
		apitest.WantLines(t, "baggage", slices.Compact(slices.Sorted(slices.Values(f.baggage.Take()))), "charge: ", "plain: ")
		enqueue := f.named("enqueue plain")[0].SpanContext()
		apitest.WantEqual(t, "stored with the run", storedTrace(t, s, run.ID()), fmt.Sprintf("00-%s-%s-01", enqueue.TraceID(), enqueue.SpanID()))
		apitest.WantEqual(t, "stored with the step", storedTrace(t, s, apitest.Steps(t, s, run.ID())["charge"].ID), "")
	})
}

func TestSharedTrace_PassesThroughProcessesWithoutTracer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTraceFixture(t)
		s := apitest.Start(t, append(f.order(), scheduler.WithTasks("charge"))...)
		remotetest.StartWorker(t, s, f.charge(), f.tracing())
		run, err := tracedOrder.Enqueue(f.caller("user=ann"), s, 0)
		apitest.NoError(t, err)
		apitest.Wait(t, run)
		f.wantTraces(1, "request", "request > run charge")
	})
}

func TestSharedTrace_GivesScheduledRunsOneTraceEach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTraceFixture(t)
		apitest.Start(t, append(f.order(), f.charge(), f.tracing(), scheduler.WithSchedule("s", scheduler.Every(2*time.Hour), tracedOrder.With(0), scheduler.MaxRuns(2)))...)
		time.Sleep(7 * time.Hour)
		f.wantTraces(2, "run order", "run order > run ship", "run order > run ship > run charge", "run order > step quote")
	})
}

func TestSharedTrace_FollowsCallersSamplingAndState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTraceFixture(t)
		s := apitest.Start(t, append(f.order(), f.charge(), f.tracing())...)
		c, _ := remotetest.NewClient(t, s)
		state, err := trace.ParseTraceState("vendor=7")
		apitest.NoError(t, err)
		for _, flags := range []trace.TraceFlags{0, trace.FlagsSampled} {
			caller := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1}, SpanID: trace.SpanID{1}, TraceFlags: flags, TraceState: state})
			run, err := tracedOrder.Enqueue(trace.ContextWithSpanContext(t.Context(), caller), c, 0)
			apitest.NoError(t, err)
			apitest.Wait(t, run)
			time.Sleep(time.Second)
			apitest.WantEqual(t, "any span is recorded", len(f.spans.Ended()) > 0, flags.IsSampled())
		}
		apitest.WantEqual(t, "trace state", f.named("run charge")[0].SpanContext().TraceState().String(), "vendor=7")
	})
}

func TestSharedTrace_ContinueAsNewStartsLinkedTrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTraceFixture(t)
		s := apitest.Start(t, f.tracing(), f.charge(), scheduler.WithFunc(tracedOrder, func(ctx context.Context, round int) error {
			if _, err := tracedCharge.Step(ctx, "charge", 0).Wait(ctx); err != nil || round == 2 {
				return err
			}
			return tracedOrder.ContinueAsNew(ctx, round+1)
		}))
		c, _ := remotetest.NewClient(t, s)
		ctx := f.caller("user=ann")
		id, err := tracedSignal.SendOrStart(ctx, c, tracedOrder.With(0, scheduler.Unique("k")), 1)
		apitest.NoError(t, err)
		apitest.Wait(t, tracedOrder.Future(s, id))

		// The fourth trace is that of the node's enqueue span, which a signal request does not continue.
		f.wantTraces(4, "enqueue order", "request", "request > run order", "request > run order > run charge", "run order", "run order > run charge")
		apitest.WantLines(t, "baggage", f.baggage.Take(), slices.Repeat([]string{"charge: user=ann"}, 6)...)
		for _, span := range f.named("run order") {
			links := span.Links()
			if linked := len(links) == 1 && links[0].SpanContext.SpanID() == trace.SpanContextFromContext(ctx).SpanID(); linked == span.Parent().IsValid() {
				t.Errorf("a span with the parent %v has the links %v", span.Parent().SpanID(), links)
			}
		}
	})
}

func TestSharedTrace_RetryNowStaysInTrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTraceFixture(t)
		s := apitest.Start(t, f.tracing(), scheduler.WithFunc(tracedOrder, func(ctx context.Context, _ int) error {
			_, err := scheduler.Step(ctx, "quote", func(context.Context) (int, error) { return 0, errors.New("no price") })
			return err
		}))
		run, err := tracedOrder.Enqueue(f.caller(""), s, 0)
		apitest.NoError(t, err)
		time.Sleep(time.Minute)
		apitest.NoError(t, s.RetryNow(t.Context(), run.ID()))

		const order = "request > enqueue order > run order"
		f.wantTraces(1, "request", "request > enqueue order", order, order+" > step quote")
		steps := f.named("step quote")
		apitest.WantEqual(t, "spans of the inline step", len(steps), 2)
		apitest.WantEqual(t, "status", steps[0].Status(), sdktrace.Status{Code: codes.Error, Description: "no price"})
	})
}

func TestSharedTrace_LimitsBaggage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTraceFixture(t)
		s := apitest.Start(t, f.charge())
		fits := "b=" + strings.Repeat("x", 1024-len("user=ann,b="))
		for members, want := range map[string]string{"user=ann," + fits: fits + " user=ann", "user=ann," + fits + "x": "user=ann"} {
			run, err := tracedCharge.Enqueue(f.caller(members), s, 0, scheduler.SharedTrace())
			apitest.NoError(t, err)
			apitest.Wait(t, run)
			apitest.WantLines(t, "baggage", f.baggage.Take(), "charge: "+want, "charge: "+want)
		}
	})
}

func TestSharedTrace_RequiresLevel3(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(2), scheduler.WithTasks("order"))
		apitest.WantErr(t, "Enqueue", apitest.ErrOf(tracedOrder.Enqueue(t.Context(), s, 0)), scheduler.ErrFormatLevel)
	})
}
