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
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/records"
)

// partner is a task that fails as long as somebody else is not there.
var partner = scheduler.NewTask[int, string]("partner", scheduler.Retry(scheduler.Backoff{Attempts: 1}))

// withPartner runs a test with 30 runs that have failed for the same reason.
func withPartner(t *testing.T, f func(w *world, there *atomic.Bool)) {
	t.Helper()
	var there atomic.Bool
	inBubble(t, console.Config{}, func(w *world) {
		if _, err := partner.EnqueueMany(w.Context(), w.s, make([]int, 30)); err != nil {
			t.Fatal(err)
		}
		w.greet("Mei")
		time.Sleep(time.Second)
		f(w, &there)
	}, scheduler.WithHandler(partner, func(context.Context, int) (string, error) {
		if !there.Load() {
			return "", errors.New("connect to 10.0.0.7:443: connection refused")
		}
		return "ok", nil
	}))
}

func (w *world) over(id scheduler.RunID) (o console.Operation) {
	w.Helper()
	for range 1000 {
		time.Sleep(100 * time.Millisecond) // of virtual time: so the runs that it has begun have ended too
		if w.ask(&o, "GET operations/"+id.String(), ""); !o.Ended.IsZero() {
			return o
		}
	}
	w.Fatalf("the operation does not end: %+v", o)
	return o
}

func TestRetry_of_many_stops_when_the_first_fail_again(t *testing.T) {
	withPartner(t, func(w *world, there *atomic.Bool) {
		var preview console.Preview
		w.ask(&preview, "GET runs/preview?action=retry&from=1999-12-31T00:00:00Z", "")
		if preview.Will != 30 || len(preview.Left) != 1 || preview.Left[0] != (console.LeftAlone{N: 1, Reason: "succeeded"}) {
			t.Errorf("the preview: got %+v, want 30 and one that has succeeded", preview)
		}

		var o console.Operation
		w.ask(&o, "POST runs/retry?task=partner&state=failed", `{"first": 10, "count": 30}`)
		if o = w.over(o.ID); o.State != "stopped" || o.Done != 10 {
			t.Errorf("the partner is still away: got %+v, want it stopped after 10", o)
		}

		there.Store(true)
		w.ask(&o, "POST runs/retry?task=partner&state=failed", `{"first": 10, "count": 30}`)
		if o = w.over(o.ID); o.State != "done" || o.Done != 30 {
			t.Errorf("the partner is back: got %+v, want all 30 done", o)
		}
		time.Sleep(time.Second)
		var tally console.Tally
		w.ask(&tally, "GET runs/tally?task=partner&by=state", "")
		if tally.Total != 30 || len(tally.Counts) != 1 || tally.Counts[0].State != "succeeded" {
			t.Errorf("afterwards: got %+v, want 30 that have succeeded", tally)
		}
	})
}

func TestRetry_of_many_can_be_slow_and_be_stopped(t *testing.T) {
	withPartner(t, func(w *world, there *atomic.Bool) {
		there.Store(true)
		var o console.Operation
		w.ask(&o, "POST runs/retry?task=partner", `{"rate": 1}`)
		time.Sleep(5*time.Second + 100*time.Millisecond)
		w.ask(nil, "DELETE operations/"+o.ID.String(), "")
		if o = w.over(o.ID); o.State != "stopped" || o.Done != 6 {
			t.Errorf("one a second, stopped after five: got %+v, want 6 done", o)
		}
	})
}

func TestOperations_are_known_and_stopped_at_other_nodes(t *testing.T) {
	withPartner(t, func(w *world, there *atomic.Bool) {
		there.Store(true)
		var o console.Operation
		w.ask(&o, "POST runs/retry?task=partner", `{"rate": 1}`)
		w.h = console.New(w.s, console.Config{}) // as another node is: it has only heard of the operation
		time.Sleep(5*time.Second + 100*time.Millisecond)
		if w.ask(&o, "GET operations/"+o.ID.String(), ""); o.Done == 0 || o.State != "running" {
			t.Errorf("while it works: got %+v", o)
		}

		all := w.h
		w.h = console.New(w.s, console.Config{
			Scope: func(*http.Request) console.Scope { return console.Scope{Tenants: []string{"acme"}} },
			User:  func(*http.Request) string { return "bob" },
		})
		for _, call := range []string{"GET", "DELETE"} {
			if p := w.problem(call+" operations/"+o.ID.String(), ""); p.Status != http.StatusNotFound {
				t.Errorf("%s by somebody who sees a part: got %+v", call, p)
			}
		}
		w.h = all
		w.ask(nil, "DELETE operations/"+o.ID.String(), "")
		if o = w.over(o.ID); o.State != "stopped" || o.Done > 10 {
			t.Errorf("stopped after five of thirty: got %+v", o)
		}
	})
}

// A leader that goes away may have written down how far an operation is, and not have said so.
func TestOperations_outlive_an_answer_that_is_lost(t *testing.T) {
	withPartner(t, func(w *world, there *atomic.Bool) {
		there.Store(true)
		var o console.Operation
		w.ask(&o, "POST runs/retry?task=partner", `{"rate": 1}`)
		time.Sleep(5 * time.Second)
		said := records.Open[console.Operation](w.s, "console.operations")
		r, err := said.Get(w.Context(), o.ID.String())
		if err == nil {
			_, err = said.Put(w.Context(), r.Key, r.Value, r.Version)
		}
		if err != nil {
			t.Fatal(err)
		}
		if o = w.over(o.ID); o.State != "done" || o.Done != 30 {
			t.Errorf("got %+v, want all 30 done", o)
		}
		if r, err := said.Get(w.Context(), o.ID.String()); err != nil || r.Value.State != "done" {
			t.Errorf("other nodes hear %+v, %v, want that it is done", r.Value, err)
		}
	})
}

func TestKey_of_a_retry_does_not_stand_for_a_cancel(t *testing.T) {
	withPartner(t, func(w *world, there *atomic.Bool) {
		there.Store(true)
		key := scheduler.NewRunID()
		header := "Idempotency-Key: " + key.String()
		w.ask(nil, "POST runs/retry?task=partner", `{}`, header)
		w.over(key)
		for _, call := range []string{"POST runs/cancel?task=partner", "POST runs/retry?task=greet"} {
			if p := w.problem(call, `{}`, header); p.Status != http.StatusUnprocessableEntity {
				t.Errorf("%s under the key of another call: got %d %s, want 422", call, p.Status, p.Detail)
			}
		}
	})
}

func TestCancel_of_many_wants_to_know_how_many(t *testing.T) {
	inBubble(t, console.Config{}, func(w *world) {
		if _, err := greet.EnqueueMany(w.Context(), w.s, make([]string, 150), scheduler.In(time.Hour)); err != nil {
			t.Fatal(err)
		}
		for body, want := range map[string]int{
			`{}`: http.StatusBadRequest, `{"count": 50}`: http.StatusConflict, `{"count": 150, "first": 10}`: http.StatusBadRequest,
		} {
			if p := w.problem("POST runs/cancel?task=greet", body); p.Status != want {
				t.Errorf("%s: got %d %s, want %d", body, p.Status, p.Detail, want)
			}
		}
		if p := w.problem("POST runs/cancel", `{"count": 150}`); p.Status != http.StatusBadRequest {
			t.Errorf("without a filter: got %d, want it refused", p.Status)
		}
		var o console.Operation
		w.ask(&o, "POST runs/cancel?task=greet", `{"count": 150}`)
		if o = w.over(o.ID); o.State != "done" || o.Done != 150 {
			t.Errorf("got %+v, want 150 done", o)
		}
	})
}

func TestOverview_says_what_needs_a_person(t *testing.T) {
	withPartner(t, func(w *world, _ *atomic.Bool) {
		var o console.Overview
		w.ask(&o, "GET overview", "")
		var got []string
		for _, n := range o.Needs {
			got = append(got, fmt.Sprintf("%s: %s %s", n.Level, n.Title, n.Text))
		}
		want := []string{"failed: partner keeps failing with the same error 30 runs: 30 failed permanently, 0 retrying."}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("needs (-want +got):\n%s", diff)
		}

		var page console.RunPage
		w.ask(&page, "GET runs?limit=100&cause="+o.Needs[0].Values.Cause, "")
		if len(page.Runs) != 30 {
			t.Errorf("runs of the cause: got %d, want 30", len(page.Runs))
		}
	})
}

// A filter that names only what the caller does not see chooses nothing, and not everything.
func TestCancel_of_many_stays_within_the_scope(t *testing.T) {
	acme := func(*http.Request) console.Scope { return console.Scope{Tenants: []string{"acme"}} }
	inBubble(t, console.Config{Scope: acme}, func(w *world) {
		other, err := greet.Enqueue(w.Context(), w.s, "Mei", scheduler.ForTenant("lotus"), scheduler.In(time.Hour))
		if err != nil {
			w.Fatal(err)
		}

		var o console.Operation
		w.ask(&o, "POST runs/cancel?tenant=lotus", `{}`)
		if o = w.over(o.ID); o.Done != 0 {
			w.Errorf("got %+v, want that nothing is canceled", o)
		}
		if r, err := w.s.Get(w.Context(), other.ID()); err != nil || r.State != scheduler.Scheduled {
			w.Errorf("the run of another tenant is %v, %v", r.State, err)
		}
	})
}

// Who may not cancel the runs of a task does not do so either by a filter that does not name it.
func TestCancel_of_many_leaves_what_the_caller_may_not_cancel(t *testing.T) {
	notGreet := func(_ *http.Request, a console.Action, on console.Target) error {
		if a == console.Cancel && on.Task == greet.Name() {
			return errors.New("ask the on-call")
		}
		return nil
	}
	inBubble(t, console.Config{Authorize: notGreet}, func(w *world) {
		kept, err := greet.Enqueue(w.Context(), w.s, "Mei", scheduler.In(time.Hour))
		if err == nil {
			_, err = pay.Enqueue(w.Context(), w.s, charge{}, scheduler.In(time.Hour))
		}
		if err != nil {
			t.Fatal(err)
		}
		var preview console.Preview
		w.ask(&preview, "GET runs/preview?action=cancel&state=scheduled", "")
		if want := []console.LeftAlone{{N: 1, Reason: "not allowed"}}; preview.Will != 1 || !cmp.Equal(preview.Left, want) {
			t.Errorf("the preview: got %+v, want one run, and %+v", preview, want)
		}
		var o console.Operation
		w.ask(&o, "POST runs/cancel?state=scheduled", `{}`)
		if o = w.over(o.ID); o.Done != 1 {
			t.Errorf("got %+v, want one done", o)
		}
		if r, err := w.s.Get(w.Context(), kept.ID()); err != nil || r.State != scheduler.Scheduled {
			t.Errorf("the run that the caller may not cancel is %v, %v", r.State, err)
		}
	})
}

// A client that hears nothing for long calls again, perhaps at another node, while the first call still looks at what matches.
func TestRetry_of_many_begins_once_however_often_it_is_asked_for(t *testing.T) {
	withPartner(t, func(w *world, there *atomic.Bool) {
		there.Store(true)
		slow := console.Config{Authorize: func(_ *http.Request, a console.Action, _ console.Target) error {
			if a == console.Bulk {
				time.Sleep(time.Second)
			}
			return nil
		}}
		nodes := []http.Handler{console.New(w.s, slow), console.New(w.s, slow)}
		id := scheduler.NewRunID()
		var calls sync.WaitGroup
		var began atomic.Int32
		for i := range 4 {
			calls.Go(func() {
				rec := httptest.NewRecorder()
				nodes[i%2].ServeHTTP(rec, request(w.Context(), "POST runs/retry?state=failed&task=partner", `{"rate": 10}`, "Idempotency-Key: "+id.String()))
				if rec.Code == http.StatusAccepted {
					began.Add(1)
				} else if rec.Code != http.StatusOK {
					t.Errorf("the same call again: got %d %s", rec.Code, rec.Body)
				}
			})
		}
		calls.Wait()
		if o := w.over(id); began.Load() != 1 || o.State != "done" || o.Done != 30 {
			t.Errorf("%d operations began, and the record says %+v: want one that has retried 30 runs", began.Load(), o)
		}
	})
}

// Somebody cancels all runs of a customer, and charges are under way. They are steps, and canceled with their workflows, which refunds them.
func TestCancel_of_many_leaves_steps_to_their_workflows(t *testing.T) {
	charge, refund, buy := scheduler.NewTask[string, string]("charge"), scheduler.NewJob[string]("refund"), scheduler.NewTask[string, string]("buy")
	var refunds atomic.Int32
	inBubble(t, console.Config{}, func(w *world) {
		for range 8 {
			if _, err := buy.Enqueue(w.Context(), w.s, "visa", scheduler.ForTenant("acme")); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
		var preview console.Preview
		w.ask(&preview, "GET runs/preview?action=cancel&tenant=acme", "")
		if preview.Will != 8 || preview.Matching != 24 {
			t.Errorf("the preview: got %+v, want 8 workflows, and 16 steps that are left to them", preview)
		}
		var o console.Operation
		w.ask(&o, "POST runs/cancel?tenant=acme", `{}`)
		if o = w.over(o.ID); o.Done != 8 {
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

// A partner was away for a while, and workflows have failed with their step. They are retried, and their steps with them: to retry a step alone is
// refused, and the first ten would seem to have failed again. So would a workflow whose steps were undone.
func TestRetry_of_many_leaves_steps_to_their_workflows(t *testing.T) {
	once := scheduler.Retry(scheduler.Backoff{Attempts: 1})
	charge, refund := scheduler.NewJob[string]("charge", once), scheduler.NewJob[string]("refund")
	buy, book := scheduler.NewJob[string]("buy", once), scheduler.NewJob[string]("book", once)
	var there atomic.Bool
	inBubble(t, console.Config{}, func(w *world) {
		for _, task := range []scheduler.Task[string, scheduler.None]{buy, buy, buy, book} {
			if _, err := task.Enqueue(w.Context(), w.s, "visa"); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
		there.Store(true)
		var preview console.Preview
		w.ask(&preview, "GET runs/preview?action=retry&state=failed", "")
		want := []console.LeftAlone{{N: 4, Reason: "step"}, {N: 1, Reason: "undone"}}
		if preview.Will != 3 || !cmp.Equal(preview.Left, want) {
			t.Errorf("the preview: got %+v, want 3 workflows, and %+v", preview, want)
		}
		var o console.Operation
		w.ask(&o, "POST runs/retry?state=failed", `{"first": 1}`)
		if o = w.over(o.ID); o.State != "done" || o.Done != 3 {
			t.Errorf("got %+v, want 3 done", o)
		}
	}, scheduler.WithConcurrency(100),
		scheduler.WithFunc(charge, func(context.Context, string) error {
			if !there.Load() {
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
