package runs_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var goLiveSignal = scheduler.NewSignal[scheduler.Approval]("go-live")

// releaseWorkflow deploys after the tests pass and an approval arrives.
func releaseWorkflow(ctx context.Context, version string) (scheduler.Future[string], error) {
	tests := apitest.Echo.Step(ctx, "tests", version)
	ok := goLiveSignal.Next(ctx, scheduler.Needs(tests))
	return charge.Step(ctx, "deploy", version, scheduler.Needs(ok)), nil
}

func TestSignal_WaitsForDependencies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop, publish := new(shop), scheduler.NewTask[string, string]("publish")
		s := apitest.Start(t, append(shop.options(), scheduler.WithWorkflow(publish, releaseWorkflow), scheduler.WithHandler(apitest.Echo,
			func(_ context.Context, version string) (string, error) {
				if time.Sleep(time.Hour); version == "bad" {
					return "", scheduler.Permanent(errors.New("a test has failed"))
				}
				return version, nil
			}))...)
		good, bad := apitest.Enqueue(t, s, publish, "good"), apitest.Enqueue(t, s, publish, "bad")
		time.Sleep(time.Minute)

		ctx := scheduler.By(t.Context(), "operator", "")
		yes := scheduler.Approval{Approved: true, By: "operator"}
		var question scheduler.RunID
		for _, r := range apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{Parent: good.ID(), Tasks: []string{"go-live"}})) {
			question = r.ID
		}
		wantExplanation(t, s, question, `step depends on step "tests"`)
		if err := errors.Join(goLiveSignal.Send(ctx, s, question, yes), goLiveSignal.Send(ctx, s, bad.ID(), yes)); err != nil {
			t.Fatal(err)
		}
		wantExplanation(t, s, question, `signal received from operator, but the step is still waiting for step "tests"`)
		wantExplanation(t, s, bad.ID(), `run will finish after step "tests"`)

		_, failed := bad.Wait(ctx)
		_, err := good.Wait(ctx)
		if failed == nil || err != nil || shop.log() != "charge" {
			t.Errorf("got errors %v and %v with actions %q; want only the first run to fail, and one charge", failed, err, shop.log())
		}
		for _, run := range []scheduler.RunID{question, good.ID()} {
			want := "already received from operator at 2000-01-01T00:01:00Z"
			if run != question {
				want = "run already finished (succeeded)"
			}
			err := goLiveSignal.Send(ctx, s, run, yes)
			if apitest.WantErr(t, "second signal", err, scheduler.ErrConflict); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	})
}

// An accepted signal still counts when the run is retried.
func TestSignal_UnconsumedSurvivesFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var broken atomic.Bool
		broken.Store(true)
		publish := scheduler.NewTask[string, string]("publish")
		s := apitest.Start(t, scheduler.WithHandler(publish, func(ctx context.Context, version string) (string, error) {
			if time.Sleep(time.Hour); broken.Load() {
				return "", scheduler.Permanent(errors.New("no disk"))
			}
			ok, err := goLiveSignal.Next(ctx).Wait(ctx)
			return version + " by " + ok.By, err
		}))
		run := apitest.Enqueue(t, s, publish, "v2")
		time.Sleep(time.Minute)
		if err := goLiveSignal.Send(t.Context(), s, run.ID(), scheduler.Approval{Approved: true, By: "operator"}); err != nil {
			t.Fatal(err)
		}
		if _, err := run.Wait(t.Context()); err == nil {
			t.Fatal("run succeeded, want failure")
		}

		broken.Store(false)
		if err := s.RetryNow(t.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
		if got, err := run.Wait(t.Context()); got != "v2 by operator" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "v2 by operator")
		}
	})
}

// customerCodec requires a tenant and customer to select its key.
type customerCodec struct{ reverseCodec }

func (c customerCodec) Encode(ctx context.Context, r scheduler.Run, plain []byte) ([]byte, error) {
	if r.Meta["customer"] == "" || r.Tenant == "" {
		return nil, fmt.Errorf("customer %q of tenant %q has no key", r.Meta["customer"], r.Tenant)
	}
	return c.reverseCodec.Encode(ctx, r, plain)
}

func TestWithCodec_StepsAndSignalsInheritOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publish := scheduler.NewTask[string, string]("publish")
		s := apitest.Start(t, scheduler.WithCodec(customerCodec{}), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithHandler(publish, func(ctx context.Context, version string) (string, error) {
				built, err := apitest.Echo.Step(ctx, "build", version, scheduler.Meta("os", "linux")).Wait(ctx)
				if err != nil {
					return "", err
				}
				answer, err := goLiveSignal.Next(ctx).Wait(ctx)
				return built + " " + answer.By, err
			}))
		for _, toStep := range []bool{false, true} {
			run := apitest.Enqueue(t, s, publish, "v2", scheduler.ForTenant("acme"), scheduler.Meta("customer", "buyer"))
			time.Sleep(time.Minute)
			to := run.ID()
			for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Parent: run.ID(), Tasks: []string{"go-live"}})) {
				if toStep {
					to = r.ID
				}
			}
			if err := goLiveSignal.Send(t.Context(), s, to, scheduler.Approval{By: "reviewer"}); err != nil {
				t.Fatal(err)
			}
			if got, err := run.Wait(t.Context()); got != "v2 reviewer" || err != nil {
				t.Errorf("got %q, %v; want %q", got, err, "v2 reviewer")
			}
		}
	})
}

// A running step with a compensation finishes first, as it does with Cancel.
func TestCancelMany_CompensatesRunningStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refunds atomic.Int32
		buy := scheduler.NewTask[string, string]("buy")
		s := apitest.Start(t, scheduler.WithConcurrency(100),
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
		var runs []scheduler.Future[string]
		for range 8 {
			runs = append(runs, apitest.Enqueue(t, s, buy, "visa", scheduler.ForTenant("acme")))
		}
		time.Sleep(time.Second)
		for _, want := range []int{len(runs), 0} { // the second call changes nothing
			if n, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tenants: []string{"acme"}}); n != want || err != nil {
				t.Errorf("canceled %d, %v, want %d", n, err, want)
			}
		}
		for _, run := range runs {
			if _, err := run.Wait(t.Context()); !errors.Is(err, scheduler.ErrCanceled) {
				t.Errorf("got %v, want ErrCanceled", err)
			}
		}
		if n := int(refunds.Load()); n != len(runs) {
			t.Errorf("got %d refunds, want %d", n, len(runs))
		}
	})
}

func TestCancelMany_CancelsNestedStepsThroughRoot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		buy, trip := scheduler.NewTask[string, string]("buy"), scheduler.NewTask[string, string]("trip")
		refunded := ""
		s := apitest.Start(t,
			scheduler.WithHandler(charge, func(_ context.Context, card string) (string, error) {
				time.Sleep(time.Minute)
				return card, nil
			}),
			scheduler.WithFunc(refund, func(_ context.Context, card string) error {
				time.Sleep(time.Minute)
				refunded = card
				return nil
			}),
			scheduler.WithHandler(buy, func(ctx context.Context, card string) (string, error) {
				paid := charge.Step(ctx, "charge", card)
				refund.From(ctx, "refund", paid, scheduler.Undo())
				return paid.Wait(ctx)
			}),
			scheduler.WithHandler(trip, func(ctx context.Context, card string) (string, error) { return buy.Step(ctx, "buy", card).Wait(ctx) }))
		run := apitest.Enqueue(t, s, trip, "visa")
		time.Sleep(time.Second)
		if n, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tasks: []string{"trip", "charge"}}); n != 1 || err != nil {
			t.Errorf("CancelMany = %d, %v; want 1 (the root)", n, err)
		}

		// A compensating run is not listed as retrying.
		time.Sleep(90 * time.Second)
		for r, err := range s.Runs(t.Context(), scheduler.RunFilter{Retrying: true}) {
			t.Errorf("task %q is retrying after %q, %v", r.Task, r.Error, err)
		}
		if r := apitest.Get(t, s, run.ID()); !r.Canceled || r.State != scheduler.Running || r.Cause() != "" {
			t.Errorf("got state %v, Canceled %v and cause %q; want running, true and no cause", r.State, r.Canceled, r.Cause())
		}

		if _, err := run.Wait(t.Context()); !errors.Is(err, scheduler.ErrCanceled) {
			t.Errorf("got %v, want ErrCanceled", err)
		}
		if refunded != "visa" {
			t.Error("charge was not refunded")
		}
	})
}

func TestCancelMany_PreservesCompensations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop, wait := new(shop), scheduler.NewTask[string, string]("wait")
		s := apitest.Start(t, append(shop.options(), scheduler.WithHandler(wait, func(ctx context.Context, card string) (string, error) {
			paid := charge.Step(ctx, "charge", card)
			refund.From(ctx, "refund", paid, scheduler.Undo())
			if _, err := paid.Wait(ctx); err != nil {
				return "", err
			}
			return "", scheduler.Sleep(ctx, "cooldown", 100*time.Hour)
		}))...)
		var runs []scheduler.Future[string]
		for range 8 { // steps may sort before or after their parent
			runs = append(runs, apitest.Enqueue(t, s, wait, "visa", scheduler.ForTenant("acme")))
		}
		time.Sleep(time.Hour)
		if _, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tenants: []string{"acme"}}); err != nil {
			t.Fatal(err)
		}
		for _, run := range runs {
			if _, err := run.Wait(t.Context()); err == nil {
				t.Error("run succeeded, want an error")
			}
		}
		if n := strings.Count(shop.log(), "refund"); n != len(runs) {
			t.Errorf("got %d refunds, want %d", n, len(runs))
		}
	})
}

// If steps counted toward the limit, repeated calls could make no progress.
func TestCancelMany_LimitExcludesSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		many := scheduler.NewTask[string, string]("many")
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithHandler(many, func(ctx context.Context, in string) (string, error) {
				for n := range 20 {
					apitest.Echo.Step(ctx, fmt.Sprint("echo ", n), in, scheduler.In(1000*time.Hour))
				}
				return "", scheduler.Sleep(ctx, "cooldown", 100*time.Hour)
			}))
		for range 4 {
			apitest.Enqueue(t, s, many, "", scheduler.ForTenant("acme"))
			time.Sleep(time.Second)
		}
		for _, want := range []int{3, 1, 0} {
			if n, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tenants: []string{"acme"}, Limit: 3}); n != want || err != nil {
				t.Errorf("canceled %d, %v, want %d", n, err, want)
			}
		}
	})
}
