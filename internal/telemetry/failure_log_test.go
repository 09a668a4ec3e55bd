package telemetry_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// newFailedRun returns a run of task mail after its second attempt, which has failed with the text.
func newFailedRun(text string) *store.Run {
	return &store.Run{
		ID: runID, Spec: &store.Spec{Task: "mail", Retry: store.Retry{Attempts: 5}}, Attempt: 2, Failures: 2,
		More: &store.RunMore{Error: text},
	}
}

func TestFailed_RateLimitsDuplicates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tel, _, buf := newLog(t, slog.LevelWarn, nil)
		tel.Start()
		synctest.Wait()
		line := func(text, leftOut string) string {
			return fmt.Sprintf(`level=WARN msg="attempt failed" task=mail run_id=%v attempt=2 of=5 next=1.735s%s error=%s`, runID, leftOut, text)
		}
		burst := func() {
			for range 100 {
				tel.Failed(newFailedRun("boom"), nil, store.OutcomeFailed, 1734567*time.Microsecond)
			}
			tel.Failed(newFailedRun("greylisted"), nil, store.OutcomeRetryAfter, 1734567*time.Microsecond)
			synctest.Wait()
		}

		burst()
		wantLog(t, buf.take(), line("boom", ""), line("greylisted", ""))
		time.Sleep(time.Second)
		synctest.Wait()
		wantLog(t, buf.take(), line("boom", " left_out=98"))
		time.Sleep(time.Minute)
		synctest.Wait()
		wantLog(t, buf.take())

		burst()
		buf.take()
		if err := tel.Close(); err != nil {
			t.Fatal(err)
		}
		wantLog(t, buf.take(), line("boom", " left_out=98"))
	})
}

// A spanRecorder keeps the trace and span ID of each record's context.
type spanRecorder struct {
	slog.Handler
	spans []string
}

func (h *spanRecorder) Handle(ctx context.Context, _ slog.Record) error {
	span := trace.SpanContextFromContext(ctx)
	h.spans = append(h.spans, span.TraceID().String()+"-"+span.SpanID().String())
	return nil
}

func TestFailed_CarriesTraceOfRun(t *testing.T) {
	const caller = "0123456789abcdef0123456789abcdef-00000000000000a1"
	for stored, want := range map[string]string{
		"00-" + caller + "-01": caller,
		"00-" + caller + "-01" + store.TraceSeparator + "vendor=1": caller,
		"": trace.TraceID{}.String() + "-" + trace.SpanID{}.String(),
	} {
		synctest.Test(t, func(t *testing.T) {
			h := &spanRecorder{Handler: slog.NewTextHandler(t.Output(), nil)}
			tel, err := telemetry.New(nil, nil, h)
			tel = mustNew(t, tel, err)
			tel.Start()

			r := newFailedRun("worker lost")
			r.More.Trace = stored
			tel.Failed(r, nil, store.OutcomeCrashed, 0)
			if err := tel.Close(); err != nil {
				t.Fatal(err)
			}
			if len(h.spans) != 1 || h.spans[0] != want {
				t.Errorf("trace %q: got records in %v, want one in %s", stored, h.spans, want)
			}
		})
	}
}

func TestFailed_FinalFailureIsLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tel, _, buf := newLog(t, slog.LevelWarn, nil)
		tel.Start()
		for attempt := range uint32(4) {
			r := newFailedRun("boom")
			if r.Attempt = attempt + 1; r.Attempt == 4 {
				r.State = store.Failed
			}
			tel.Failed(r, nil, store.OutcomeFailed, time.Millisecond)
		}
		if err := tel.Close(); err != nil {
			t.Fatal(err)
		}
		wantLog(t, buf.take(),
			fmt.Sprintf(`level=WARN msg="attempt failed" task=mail run_id=%v attempt=1 of=4 next=1ms error=boom`, runID),
			fmt.Sprintf(`level=WARN msg="attempt failed" task=mail run_id=%v attempt=3 of=6 next=1ms left_out=1 error=boom`, runID),
			fmt.Sprintf(`level=ERROR msg="run failed permanently" task=mail run_id=%v attempt=4 error=boom`, runID))
	})
}

func TestLongFailed_LimitsDistinctErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tel, _, buf := newLog(t, slog.LevelWarn, nil)
		tel.Start()
		for i := range 50_000 {
			tel.Failed(newFailedRun(fmt.Sprint("no customer ", i)), nil, store.OutcomeFailed, time.Second)
			if i%100 == 0 {
				synctest.Wait()
			}
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if lines := buf.take(); len(lines) != 1002 || !strings.Contains(lines[1001], `left_out=48998 error="no customer 49999"`) {
			t.Errorf("%d lines, the last one is %s", len(lines), lines[len(lines)-1])
		}
	})
}

func TestFailed_LevelAndAttributes(t *testing.T) {
	long := strings.Repeat("é", 2000)
	stack := "goroutine 7 [running]:\nmain.charge()\n\tmain.go:7"
	for name, c := range map[string]struct {
		run     func(r *store.Run)
		outcome store.Outcome
		want    string
	}{
		"handler error":         {func(*store.Run) {}, store.OutcomeFailed, `level=WARN msg="attempt failed" task=mail run_id=ID attempt=2 of=5 next=1s error=boom`},
		"no last retry":         {func(r *store.Run) { r.Spec.Retry.Attempts = store.Unlimited }, store.OutcomeFailed, `level=WARN msg="attempt failed" task=mail run_id=ID attempt=2 next=1s error=boom`},
		"snoozed before":        {func(r *store.Run) { r.Attempt = 9 }, store.OutcomeFailed, `level=WARN msg="attempt failed" task=mail run_id=ID attempt=9 of=12 next=1s error=boom`},
		"long error":            {func(r *store.Run) { r.More.Error = long }, store.OutcomeFailed, `level=WARN msg="attempt failed" task=mail run_id=ID attempt=2 of=5 next=1s error=` + long[:1020] + "…"},
		"lost worker":           {func(r *store.Run) { r.More.Error = "worker lost" }, store.OutcomeCrashed, `level=WARN msg="worker lost during attempt" task=mail run_id=ID attempt=2 next=1s error="worker lost"`},
		"input of another type": {func(r *store.Run) { r.Failures = 0 }, store.OutcomeUnreadable, `level=WARN msg="cannot decode input; attempt not counted" task=mail run_id=ID attempt=2 next=1s error=boom`},
		"workflow mismatch":     {func(r *store.Run) { r.Attempt = 0 }, store.OutcomeMisfit, `level=WARN msg="workflow code does not match its recorded steps" task=mail run_id=ID next=1s error=boom`},
		"awaiting cleanup":      {func(r *store.Run) { r.Due = store.Never }, store.OutcomeFailed, `level=WARN msg="attempt failed" task=mail run_id=ID attempt=2 of=5 error=boom`},
		"panic": {
			func(r *store.Run) { r.More.Error, r.More.Panicked = "boom\n\n"+stack, true }, store.OutcomeFailed,
			`level=ERROR msg="handler panicked" task=mail run_id=ID attempt=2 of=5 next=1s error=boom stack="goroutine 7 [running]:\nmain.charge()\n\tmain.go:7"`,
		},
		"final error": {func(r *store.Run) { r.State = store.Failed }, store.OutcomePermanent, `level=ERROR msg="run failed permanently" task=mail run_id=ID attempt=2 error=boom`},
		"final panic": {
			func(r *store.Run) { r.State, r.More.Error, r.More.Panicked = store.Failed, "boom\n\n"+stack, true }, store.OutcomeFailed,
			`level=ERROR msg="run failed permanently" task=mail run_id=ID attempt=2 error=boom stack="goroutine 7 [running]:\nmain.charge()\n\tmain.go:7"`,
		},
		"stopped by a deploy": {func(*store.Run) {}, store.OutcomeInterrupted, ""},
		"snoozed":             {func(*store.Run) {}, store.OutcomeSnoozed, ""},
		"succeeded":           {func(r *store.Run) { r.State, r.More = store.Succeeded, nil }, store.OutcomeSucceeded, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tel, _, buf := newLog(t, slog.LevelWarn, nil)
				tel.Start()
				r := newFailedRun("boom")
				c.run(r)
				tel.Failed(r, nil, c.outcome, time.Second)
				synctest.Wait()
				got := strings.Join(buf.take(), "\n")
				if want := strings.Replace(c.want, "ID", runID.String(), 1); got != want {
					t.Errorf("got  %s\nwant %s", got, want)
				}
			})
		})
	}
}
