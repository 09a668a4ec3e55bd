package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/records"
)

// partner fails while an external service is down.
var partner = scheduler.NewTask[int, string]("partner", scheduler.Retry(scheduler.Backoff{Attempts: 1}))

// withPartner runs f after 30 runs have failed with the same cause.
func withPartner(t *testing.T, f func(w *fixture, available *atomic.Bool)) {
	t.Helper()
	var available atomic.Bool
	withConsole(t, console.Config{}, func(w *fixture) {
		if _, err := partner.EnqueueMany(w.Context(), w.s, make([]int, 30)); err != nil {
			t.Fatal(err)
		}
		w.greet("Mei")
		time.Sleep(time.Second)
		f(w, &available)
	}, scheduler.WithHandler(partner, func(context.Context, int) (string, error) {
		if !available.Load() {
			return "", errors.New("connect to 10.0.0.7:443: connection refused")
		}
		return "ok", nil
	}))
}

func (w *fixture) awaitOperation(id scheduler.RunID) (o console.Operation) {
	w.Helper()
	for range 1000 {
		time.Sleep(100 * time.Millisecond) // also lets the retried runs finish
		if w.mustDo(&o, "GET operations/"+id.String(), ""); !o.Ended.IsZero() {
			return o
		}
	}
	w.Fatalf("operation did not finish: %+v", o)
	return o
}

func TestBulkRetry_StopsIfFirstBatchFails(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		var preview console.Preview
		w.mustDo(&preview, "GET runs/preview?action=retry&from=1999-12-31T00:00:00Z", "")
		if preview.Will != 30 || len(preview.Left) != 1 || preview.Left[0] != (console.LeftAlone{N: 1, Reason: "succeeded"}) {
			t.Errorf("preview = %+v, want 30 retried and 1 skipped", preview)
		}

		var o console.Operation
		w.mustDo(&o, "POST runs/retry?task=partner&state=failed", `{"first": 10, "count": 30}`)
		if o = w.awaitOperation(o.ID); o.State != "stopped" || o.Done != 10 {
			t.Errorf("service down: got %+v, want stopped after 10", o)
		}

		available.Store(true)
		w.mustDo(&o, "POST runs/retry?task=partner&state=failed", `{"first": 10, "count": 30}`)
		if o = w.awaitOperation(o.ID); o.State != "done" || o.Done != 30 {
			t.Errorf("service up: got %+v, want 30 done", o)
		}
		time.Sleep(time.Second)
		var tally console.Tally
		w.mustDo(&tally, "GET runs/tally?task=partner&by=state", "")
		if tally.Total != 30 || len(tally.Counts) != 1 || tally.Counts[0].State != "succeeded" {
			t.Errorf("tally = %+v, want 30 succeeded", tally)
		}
	})
}

func TestBulkRetry_HonorsRateAndStop(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		available.Store(true)
		var o console.Operation
		w.mustDo(&o, "POST runs/retry?task=partner", `{"rate": 1}`)
		time.Sleep(5*time.Second + 100*time.Millisecond)
		w.mustDo(nil, "DELETE operations/"+o.ID.String(), "")
		if o = w.awaitOperation(o.ID); o.State != "stopped" || o.Done != 6 {
			t.Errorf("stopped after 5s at 1/s: got %+v, want 6 done", o)
		}
	})
}

func TestOperation_IsControlledFromOtherNodes(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		available.Store(true)
		var o console.Operation
		w.mustDo(&o, "POST runs/retry?task=partner", `{"rate": 1}`)
		w.h = console.New(w.s, console.Config{}) // simulates another node, which has only the record
		time.Sleep(5*time.Second + 100*time.Millisecond)
		if w.mustDo(&o, "GET operations/"+o.ID.String(), ""); o.Done == 0 || o.State != "running" {
			t.Errorf("got %+v, want running", o)
		}

		all := w.h
		w.h = console.New(w.s, console.Config{
			Scope: acmeScope,
			User:  func(*http.Request) string { return "bob" },
		})
		for _, call := range []string{"GET", "DELETE"} {
			w.wantProblem(http.StatusNotFound, call+" operations/"+o.ID.String(), "") // with a restricted scope
		}
		w.h = all
		w.mustDo(nil, "DELETE operations/"+o.ID.String(), "")
		if o = w.awaitOperation(o.ID); o.State != "stopped" || o.Done > 10 {
			t.Errorf("stopped after five of thirty: got %+v", o)
		}
	})
}

// A progress write may commit even though its response is lost in a failover.
func TestOperation_SurvivesLostResponse(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		available.Store(true)
		var o console.Operation
		w.mustDo(&o, "POST runs/retry?task=partner", `{"rate": 1}`)
		time.Sleep(5 * time.Second)
		synctest.Wait() // let any progress write finish
		response := records.Open[console.Operation](w.s, "console.operations")
		r, err := response.Get(w.Context(), o.ID.String())
		if err == nil {
			_, err = response.Put(w.Context(), r.Key, r.Value, r.Version)
		}
		if err != nil {
			t.Fatal(err)
		}
		if o = w.awaitOperation(o.ID); o.State != "done" || o.Done != 30 {
			t.Errorf("got %+v, want all 30 done", o)
		}
		synctest.Wait() // the record is written after the local state changes
		if r, err := response.Get(w.Context(), o.ID.String()); err != nil || r.Value.State != "done" {
			t.Errorf("record = %+v, %v, want done", r.Value, err)
		}
	})
}

func TestBulk_RejectsReusedIdempotencyKey(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		available.Store(true)
		key := scheduler.NewRunID()
		header := "Idempotency-Key: " + key.String()
		w.mustDo(nil, "POST runs/retry?task=partner", `{}`, header)
		w.awaitOperation(key)
		for _, call := range []string{"POST runs/cancel?task=partner", "POST runs/retry?task=greet"} {
			w.wantProblem(http.StatusUnprocessableEntity, call, `{}`, header) // with a reused key
		}
	})
}

func TestBulkCancel_RequiresCount(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		if _, err := greet.EnqueueMany(w.Context(), w.s, make([]string, 150), scheduler.In(time.Hour)); err != nil {
			t.Fatal(err)
		}
		for body, want := range map[string]int{
			`{}`: http.StatusBadRequest, `{"count": 50}`: http.StatusConflict, `{"count": 150, "first": 10}`: http.StatusBadRequest,
		} {
			w.wantProblem(want, "POST runs/cancel?task=greet", body)
		}
		w.wantProblem(http.StatusBadRequest, "POST runs/cancel", `{"count": 150}`) // without a filter
		var o console.Operation
		w.mustDo(&o, "POST runs/cancel?task=greet", `{"count": 150}`)
		if o = w.awaitOperation(o.ID); o.State != "done" || o.Done != 150 {
			t.Errorf("got %+v, want 150 done", o)
		}
	})
}

func TestOverview_AlertsOnRepeatedFailures(t *testing.T) {
	withPartner(t, func(w *fixture, _ *atomic.Bool) {
		var o console.Overview
		w.mustDo(&o, "GET overview", "")
		var got []string
		for _, n := range o.Needs {
			got = append(got, fmt.Sprintf("%s: %s %s", n.Level, n.Title, n.Text))
		}
		want := []string{"failed: partner keeps failing with the same error 30 runs: 30 failed permanently in the last 15 minutes, 0 retrying."}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("needs (-want +got):\n%s", diff)
		}

		var page console.RunPage
		w.mustDo(&page, "GET runs?limit=100&cause="+o.Needs[0].Values.Cause, "")
		if len(page.Runs) != 30 {
			t.Errorf("runs of the cause: got %d, want 30", len(page.Runs))
		}
	})
}

// A filter that is entirely out of scope must match nothing rather than everything.
func TestBulkCancel_StaysInScope(t *testing.T) {
	withConsole(t, console.Config{Scope: acmeScope}, func(w *fixture) {
		other := apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.ForTenant("lotus"), scheduler.In(time.Hour))

		var o console.Operation
		w.mustDo(&o, "POST runs/cancel?tenant=lotus", `{}`)
		if o = w.awaitOperation(o.ID); o.Done != 0 {
			w.Errorf("got %+v, want no runs canceled", o)
		}
		apitest.WantState(w.T, w.s, other.ID(), scheduler.Scheduled)
	})
}

func TestBulkCancel_SkipsUnauthorizedRuns(t *testing.T) {
	notGreet := func(_ *http.Request, a console.Action, on console.Target) error {
		if a == console.Cancel && on.Task == greet.Name() {
			return errors.New("on-call only")
		}
		return nil
	}
	withConsole(t, console.Config{Authorize: notGreet}, func(w *fixture) {
		kept := apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.In(time.Hour))
		apitest.Enqueue(w.T, w.s, pay, charge{}, scheduler.In(time.Hour))
		var preview console.Preview
		w.mustDo(&preview, "GET runs/preview?action=cancel&state=scheduled", "")
		if want := []console.LeftAlone{{N: 1, Reason: "not allowed"}}; preview.Will != 1 || !cmp.Equal(preview.Left, want) {
			t.Errorf("the preview: got %+v, want one run, and %+v", preview, want)
		}
		var o console.Operation
		w.mustDo(&o, "POST runs/cancel?state=scheduled", `{}`)
		if o = w.awaitOperation(o.ID); o.Done != 1 {
			t.Errorf("got %+v, want one done", o)
		}
		apitest.WantState(w.T, w.s, kept.ID(), scheduler.Scheduled)
	})
}

// A client may retry on another node while its first request is still scanning.
func TestBulkRetry_StartsOnceForConcurrentDuplicates(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		available.Store(true)
		slow := console.Config{Authorize: func(_ *http.Request, a console.Action, _ console.Target) error {
			if a == console.Bulk {
				time.Sleep(time.Second)
			}
			return nil
		}}
		nodes := []http.Handler{console.New(w.s, slow), console.New(w.s, slow)}
		id := scheduler.NewRunID()
		var calls sync.WaitGroup
		var started atomic.Int32
		for i := range 4 {
			calls.Go(func() {
				rec := httptest.NewRecorder()
				nodes[i%2].ServeHTTP(rec, request(w.Context(), "POST runs/retry?state=failed&task=partner", `{"rate": 10}`, "Idempotency-Key: "+id.String()))
				if rec.Code == http.StatusAccepted {
					started.Add(1)
				} else if rec.Code != http.StatusOK {
					t.Errorf("duplicate request: got %d %s, want 200", rec.Code, rec.Body)
				}
			})
		}
		calls.Wait()
		if o := w.awaitOperation(id); started.Load() != 1 || o.State != "done" || o.Done != 30 {
			t.Errorf("started %d operations with record %+v, want one that retried 30 runs", started.Load(), o)
		}
	})
}

// Steps must be canceled through their workflow so that they are compensated.
func TestBulkCancel_SkipsWorkflowSteps(t *testing.T) {
	charge, refund, buy := scheduler.NewTask[string, string]("charge"), scheduler.NewJob[string]("refund"), scheduler.NewTask[string, string]("buy")
	var refunds atomic.Int32
	withConsole(t, console.Config{}, func(w *fixture) {
		for range 8 {
			apitest.Enqueue(w.T, w.s, buy, "visa", scheduler.ForTenant("acme"))
		}
		time.Sleep(time.Second)
		var preview console.Preview
		w.mustDo(&preview, "GET runs/preview?action=cancel&tenant=acme", "")
		if preview.Will != 8 || preview.Matching != 24 {
			t.Errorf("preview = %+v, want 8 workflows and 16 skipped steps", preview)
		}
		var o console.Operation
		w.mustDo(&o, "POST runs/cancel?tenant=acme", `{}`)
		if o = w.awaitOperation(o.ID); o.Done != 8 {
			t.Errorf("got %+v, want 8 done", o)
		}
		time.Sleep(time.Hour)
		if n := refunds.Load(); n != 8 {
			t.Errorf("%d of 8 charges were refunded", n)
		}
	}, scheduler.WithConcurrency(100),
		scheduler.WithHandler(charge, func(_ context.Context, card string) (string, error) {
			time.Sleep(time.Minute)
			return card, nil
		}),
		scheduler.WithFunc(refund, func(context.Context, string) error {
			refunds.Add(1)
			return nil
		}),
		scheduler.WithHandler(buy, func(ctx context.Context, card string) (string, error) {
			paid := charge.Step(ctx, "charge", card)
			refund.From(ctx, "refund", paid, scheduler.Undo())
			return paid.Wait(ctx)
		}))
}

// Retrying a step or a compensated workflow is rejected, which would look like a
// failure of the first batch.
func TestBulkRetry_SkipsWorkflowSteps(t *testing.T) {
	once := scheduler.Retry(scheduler.Backoff{Attempts: 1})
	charge, refund := scheduler.NewJob[string]("charge", once), scheduler.NewJob[string]("refund")
	buy, book := scheduler.NewJob[string]("buy", once), scheduler.NewJob[string]("book", once)
	var available atomic.Bool
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, task := range []scheduler.Task[string, scheduler.None]{buy, buy, buy, book} {
			apitest.Enqueue(w.T, w.s, task, "visa")
		}
		time.Sleep(time.Minute)
		available.Store(true)
		var preview console.Preview
		w.mustDo(&preview, "GET runs/preview?action=retry&state=failed", "")
		want := []console.LeftAlone{{N: 4, Reason: "step"}, {N: 1, Reason: "undone"}}
		if preview.Will != 3 || !cmp.Equal(preview.Left, want) {
			t.Errorf("the preview: got %+v, want 3 workflows, and %+v", preview, want)
		}
		var o console.Operation
		w.mustDo(&o, "POST runs/retry?state=failed", `{"first": 1}`)
		if o = w.awaitOperation(o.ID); o.State != "done" || o.Done != 3 {
			t.Errorf("got %+v, want 3 done", o)
		}
	}, scheduler.WithConcurrency(100),
		scheduler.WithFunc(charge, func(context.Context, string) error {
			if !available.Load() {
				return errors.New("connection refused")
			}
			return nil
		}),
		scheduler.WithFunc(refund, func(context.Context, string) error { return nil }),
		scheduler.WithFunc(buy, func(ctx context.Context, card string) error {
			_, err := charge.Step(ctx, "charge", card).Wait(ctx)
			return err
		}),
		scheduler.WithFunc(book, func(ctx context.Context, card string) error {
			refund.Step(ctx, "refund", card, scheduler.Undo())
			_, err := charge.Step(ctx, "charge", card).Wait(ctx)
			return err
		}))
}

func TestBulk_SlowFirstBatchCanBeWatchedAndStoppedFromAnotherNode(t *testing.T) {
	withPartner(t, func(w *fixture, _ *atomic.Bool) {
		w.mustDo(nil, "POST queues/default/pause", "") // keeps the first batch waiting
		var op console.Operation
		w.mustDo(&op, "POST runs/retry?state=failed", `{"first": 5}`)
		time.Sleep(2 * time.Minute)

		other, path := &fixture{T: w.T, h: console.New(w.s, console.Config{})}, "operations/"+op.ID.String()
		if other.mustDo(&op, "GET "+path, ""); op.State != "first" {
			w.Errorf("got state %q (%s), want first", op.State, op.Reason)
		}

		// Stop requests race with each other and with progress updates.
		var stops sync.WaitGroup
		for range 8 {
			stops.Go(func() { other.wantStatus(http.StatusOK, "DELETE "+path, "") })
		}
		stops.Wait()
		if op = w.awaitOperation(op.ID); op.State != "stopped" || op.Done != 5 {
			w.Errorf("got %+v, want it stopped after 5 runs", op)
		}
	})
}

// A zero ID would otherwise count as no filter, and select every run.
func TestBulkRetry_RejectsZeroParent(t *testing.T) {
	withPartner(t, func(w *fixture, _ *atomic.Bool) {
		w.wantProblem(400, "POST runs/retry?parent=00000000-0000-0000-0000-000000000000", `{}`)
	})
}

func TestBulkRetry_PacedSkipsRunSupersededMeanwhile(t *testing.T) {
	withPartner(t, func(w *fixture, available *atomic.Bool) {
		var old []scheduler.RunID
		for i := range 10 {
			old = append(old, apitest.Enqueue(w.T, w.s, partner, i, scheduler.InQueue("pages"), scheduler.Debounce(fmt.Sprint(i), 0)).ID())
			time.Sleep(time.Second)
		}
		available.Store(true)

		var o console.Operation
		w.mustDo(&o, "POST runs/retry?queue=pages&state=failed", `{"rate": 1}`)
		time.Sleep(3 * time.Second)
		apitest.Enqueue(w.T, w.s, partner, 0, scheduler.InQueue("pages"), scheduler.Debounce("0", 0))
		if o = w.awaitOperation(o.ID); o.Done != 9 {
			t.Errorf("got %+v, want 9 done", o)
		}
		apitest.WantState(w.T, w.s, old[0], scheduler.Failed)
	})
}
