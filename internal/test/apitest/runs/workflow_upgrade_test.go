package runs_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Failing the run would compensate its work, so it waits instead.
func TestWorkflow_ChangedStepTaskWaitsForCompatibleCode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		buy := scheduler.NewTask[string, string]("buy")
		dir := t.TempDir()
		release := func(shop *shop, pay scheduler.Task[string, string]) *scheduler.Scheduler {
			return apitest.Start(t, append(shop.options(), scheduler.WithDataDir(dir), scheduler.WithNodeID("a"),
				scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) { return in, nil }),
				scheduler.WithHandler(buy, func(ctx context.Context, card string) (string, error) {
					paid := pay.Step(ctx, "pay", card)
					refund.From(ctx, "refund", paid, scheduler.Undo())
					if err := scheduler.Sleep(ctx, "cooldown", time.Hour); err != nil {
						return "", err
					}
					return paid.Wait(ctx)
				}))...)
		}
		first, second, third := new(shop), new(shop), new(shop)
		s := release(first, charge)
		run := apitest.Enqueue(t, s, buy, "visa")
		time.Sleep(10 * time.Minute)
		apitest.Shutdown(t, s)

		s = release(second, apitest.Echo)
		time.Sleep(5 * time.Hour)
		const want = `step "pay" was a run of task "charge", but the current code declares task "echo"`
		wantExplanation(t, s, run.ID(), want)
		if h := s.Health(t.Context()); !slices.ContainsFunc(h.Reasons, func(r string) bool { return strings.Contains(r, want) }) {
			t.Errorf("Health reasons = %q, want %q", h.Reasons, want)
		}
		if r, err := s.Get(t.Context(), run.ID()); err != nil || r.State.Final() || r.Failures != 0 {
			t.Errorf("got %v after %d failures, %v; want pending with none", r.State, r.Failures, err)
		}
		apitest.Shutdown(t, s)

		s = release(third, charge)
		got, err := buy.Future(s, run.ID()).Wait(t.Context())
		if want := "payment of visa"; got != want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
		if first.log() != "charge" || second.log()+third.log() != "" {
			t.Errorf("actions = %q, then %q, then %q; want one charge", first.log(), second.log(), third.log())
		}
	})
}

func TestWorkflow_UndecodableResultWaitsForCompatibleCode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		count, report := scheduler.NewTask[string, int]("count"), scheduler.NewTask[string, string]("report")
		changed := scheduler.NewTask[string, string]("count")
		counts := func(context.Context, string) (int, error) { return 7, nil }
		dir := t.TempDir()
		release := func(opts ...scheduler.Option) *scheduler.Scheduler {
			return apitest.Start(t, append(opts, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"))...)
		}
		s := release(scheduler.WithHandler(count, counts), scheduler.WithHandler(report, reportHandler(count, time.Hour)))
		run := apitest.Enqueue(t, s, report, "")
		time.Sleep(10 * time.Minute)
		apitest.Shutdown(t, s)

		s = release(scheduler.WithHandler(changed, apitest.Echoes), scheduler.WithHandler(report, reportHandler(changed, time.Hour)))
		time.Sleep(5 * time.Hour)
		wantExplanation(t, s, run.ID(), `step "count" has a result that the current code cannot read`)
		apitest.Shutdown(t, s)

		s = release(scheduler.WithHandler(count, counts), scheduler.WithHandler(report, reportHandler(count, time.Hour)))
		if got, err := report.Future(s, run.ID()).Wait(t.Context()); got != "it is 7" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "it is 7")
		}
	})
}

func TestWorkflow_RetryManyResumesUndecodableStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		number, text := scheduler.NewTask[int, string]("pay", apitest.ExactBackoff(time.Hour, 1)), scheduler.NewTask[string, string]("pay", apitest.ExactBackoff(time.Hour, 1))
		buy := scheduler.NewTask[string, string]("buy")
		dir := t.TempDir()
		release := func(pay scheduler.Option) *scheduler.Scheduler {
			return apitest.Start(t, pay, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"),
				scheduler.WithHandler(buy, func(ctx context.Context, card string) (string, error) { return text.Step(ctx, "pay", card).Wait(ctx) }))
		}
		s := release(scheduler.WithHandler(number, func(context.Context, int) (string, error) { return "", nil }))
		run := apitest.Enqueue(t, s, buy, "visa")
		time.Sleep(10 * time.Minute)
		if h := s.Health(t.Context()); !slices.ContainsFunc(h.Reasons, func(r string) bool {
			return strings.HasPrefix(r, `no worker can decode the input of task "pay" (1 pending)`)
		}) {
			t.Errorf("Health reasons = %q, want the step reported", h.Reasons)
		}
		apitest.Shutdown(t, s)

		s = release(scheduler.WithHandler(text, apitest.Echoes))
		began := time.Now()
		if n, err := s.RetryMany(t.Context(), scheduler.RunFilter{Tasks: []string{"pay"}, Retrying: true}); n != 1 || err != nil {
			t.Errorf("RetryMany = %d, %v; want 1", n, err)
		}
		if got, err := buy.Future(s, run.ID()).Wait(t.Context()); got != "visa" || err != nil || time.Since(began) > time.Minute {
			t.Errorf("got %q, %v after %v; want visa within 1m", got, err, time.Since(began))
		}
	})
}

// A removed step is canceled without failing the run, even when the state machine
// decides the outcome.
func TestWorkflow_UpgradeRemovesStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nightly := scheduler.NewTask[string, string]("nightly")
		dir := t.TempDir()
		release := func(newer bool) *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
				scheduler.WithWorkflow(nightly, func(ctx context.Context, in string) (last scheduler.Future[string], _ error) {
					if !newer {
						apitest.Echo.Step(ctx, "survey", "was it good?", scheduler.In(100*time.Hour))
					}
					if err := scheduler.Sleep(ctx, "cooldown", time.Hour); err != nil {
						return last, err
					}
					return apitest.Echo.Step(ctx, "report", in), nil
				}))
		}
		s := release(false)
		run := apitest.Enqueue(t, s, nightly, "done")
		time.Sleep(10 * time.Minute)
		apitest.Shutdown(t, s)

		s = release(true)
		if got, err := nightly.Future(s, run.ID()).Wait(t.Context()); got != "done" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "done")
		}
	})
}

func TestWorkflow_UpgradeRemovesAllSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nightly := scheduler.NewTask[string, string]("nightly")
		dir := t.TempDir()
		release := func(newer bool) *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
				scheduler.WithHandler(nightly, func(ctx context.Context, in string) (string, error) {
					if newer {
						return in, nil
					}
					apitest.Echo.Step(ctx, "survey", "was it good?", scheduler.In(100*time.Hour))
					return "", scheduler.Sleep(ctx, "cooldown", time.Hour)
				}))
		}
		s := release(false)
		run := apitest.Enqueue(t, s, nightly, "done")
		time.Sleep(10 * time.Minute)
		apitest.Shutdown(t, s)

		s = release(true)
		time.Sleep(2 * time.Hour)
		if r := apitest.Get(t, s, run.ID()); r.State != scheduler.Succeeded {
			t.Errorf("state = %v, want succeeded", r.State)
		}
	})
}

// reportHandler returns a handler that sleeps before reading a step's result.
func reportHandler[T any](count scheduler.Task[string, T], after time.Duration) func(context.Context, string) (string, error) {
	return func(ctx context.Context, _ string) (string, error) {
		counted := count.Step(ctx, "count", "")
		if err := scheduler.Sleep(ctx, "cooldown", after); err != nil {
			return "", err
		}
		n, err := counted.Wait(ctx)
		return fmt.Sprint("it is ", n), err
	}
}
