package runs_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The pause survives a restart, and resuming repeats no step.
func TestPauseRun_HoldsTheRunAndItsSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop := new(shop)
		slow := scheduler.NewTask[string, string]("slow")
		options := append(shop.options(), scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"),
			scheduler.WithHandler(slow, func(ctx context.Context, card string) (string, error) {
				if _, err := charge.Step(ctx, "first", card).Wait(ctx); err != nil {
					return "", err
				}
				if err := scheduler.Sleep(ctx, "cooldown", time.Hour); err != nil {
					return "", err
				}
				return charge.Step(ctx, "second", card).Wait(ctx)
			}))
		s := apitest.Start(t, options...)
		run := apitest.Enqueue(t, s, slow, "visa")
		time.Sleep(time.Minute)
		if err := s.PauseRun(t.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Hour)
		wantExplanation(t, s, run.ID(), "run is paused until it is resumed")
		apitest.Shutdown(t, s)

		s = apitest.Start(t, options...)
		time.Sleep(time.Hour)
		if r, err := s.Get(t.Context(), run.ID()); err != nil || !r.Paused || shop.log() != "charge" {
			t.Errorf("got Paused = %v, %v after %s; want paused after one charge", r.Paused, err, shop.log())
		}
		if err := s.ResumeRun(t.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
		if got, err := slow.Future(s, run.ID()).Wait(t.Context()); err != nil || shop.log() != "charge, charge" {
			t.Errorf("got %q, %v after %s; want success after two charges", got, err, shop.log())
		}
		apitest.WantErr(t, "PauseRun of a finished run", s.PauseRun(t.Context(), run.ID()), scheduler.ErrConflict)
	})
}

func TestPauseRun_DoesNotBlockOtherRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { return in, nil }))
		late := apitest.Enqueue(t, s, apitest.Echo, "a", scheduler.In(time.Minute))
		if err := s.PauseRun(t.Context(), late.ID()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		if got, err := apitest.Enqueue(t, s, apitest.Echo, "b").Wait(t.Context()); got != "b" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "b")
		}
		wantExplanation(t, s, late.ID(), "run is paused")
		if err := s.ResumeRun(t.Context(), late.ID()); err != nil {
			t.Fatal(err)
		}
		if got, err := late.Wait(t.Context()); got != "a" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "a")
		}
	})
}

func TestTotalTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop := new(shop)
		fails := scheduler.NewTask[string, string]("fails")
		hangs := scheduler.NewTask[string, string]("hangs")
		buys := scheduler.NewTask[string, string]("buys")
		bounds := scheduler.NewTask[string, string]("bounds")
		var cause error
		s := apitest.Start(t, append(shop.options(),
			scheduler.WithHandler(fails, func(context.Context, string) (string, error) { return "", errors.New("no luck") }),
			scheduler.WithHandler(hangs, func(ctx context.Context, _ string) (string, error) {
				<-ctx.Done()
				cause = context.Cause(ctx)
				return "", cause
			}),
			scheduler.WithHandler(buys, func(ctx context.Context, card string) (string, error) {
				refund.From(ctx, "refund", charge.Step(ctx, "charge", card), scheduler.Undo())
				return hangs.Step(ctx, "hang", "").Wait(ctx)
			}),
			scheduler.WithHandler(bounds, func(ctx context.Context, _ string) (string, error) {
				_, err := hangs.Step(ctx, "hang", "", scheduler.In(time.Hour), scheduler.TotalTimeout(time.Minute)).Wait(ctx)
				return fmt.Sprint(errors.Is(err, scheduler.ErrTimeout), err), nil
			}))...)

		for name, task := range map[string]scheduler.Task[string, string]{"retries": fails, "hangs": hangs, "has steps": buys} {
			began := time.Now()
			run := apitest.Enqueue(t, s, task, "visa", scheduler.In(time.Hour), scheduler.TotalTimeout(10*time.Minute))
			if _, err := run.Wait(t.Context()); !errors.Is(err, scheduler.ErrTimeout) {
				t.Errorf("%s: got %v, want ErrTimeout", name, err)
			}
			if elapsed := time.Since(began); elapsed < 70*time.Minute || elapsed > 71*time.Minute {
				t.Errorf("%s: took %v, want 1h10m", name, elapsed)
			}
			synctest.Wait() // the handler has returned
			if name == "hangs" && !errors.Is(cause, scheduler.ErrTimeout) {
				t.Errorf("cause = %v, want ErrTimeout", cause)
			}
		}
		if got, want := shop.log(), "charge, refund payment of visa"; got != want {
			t.Errorf("actions = %s, want %s", got, want)
		}
		if got, err := apitest.Enqueue(t, s, bounds, "").Wait(t.Context()); !strings.HasPrefix(got, "true") {
			t.Errorf("got %q, %v; want the step's timeout", got, err)
		}
	})
}
