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

func TestSignal_ExplainReportsMisspelledName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publish := scheduler.NewTask[string, string]("publish")
		approve, aprove := scheduler.NewSignal[scheduler.Approval]("approve"), scheduler.NewSignal[scheduler.Approval]("aprove")
		s := apitest.Start(t, scheduler.WithHandler(publish, func(ctx context.Context, _ string) (string, error) {
			answer, err := approve.Next(ctx).Wait(ctx)
			return answer.By, err
		}))
		run := apitest.Enqueue(t, s, publish, "v1")
		synctest.Wait()
		step := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Parent: run.ID()}))[0].ID

		// A later step may consume the signal, so it is accepted but reported.
		operator := scheduler.Approval{Approved: true, By: "operator"}
		apitest.NoError(t, aprove.Send(t.Context(), s, run.ID(), operator))
		const unconsumed = `; signal "aprove" was received, but no step is waiting for it`
		wantExplanation(t, s, run.ID(), unconsumed)
		wantExplanation(t, s, step, `waiting for signal "approve"`+unconsumed)
		time.Sleep(time.Hour) // the handler is suspended
		wantExplanation(t, s, run.ID(), unconsumed)

		// A signal sent directly to the step must match its name.
		err := aprove.Send(t.Context(), s, step, operator)
		if !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), `is waiting for signal "approve"`) {
			t.Errorf("sent to the step: got %v, want ErrInvalid and the right name", err)
		}
		apitest.NoError(t, approve.Send(t.Context(), s, step, operator))
		if got, err := run.Wait(t.Context()); got != "operator" || err != nil {
			t.Errorf("got %q, %v; want operator", got, err)
		}
	})
}

// Retrying finds the runs affected by an ongoing outage.
func TestRunFilter_Retrying(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		down := true
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			if down && in != "well" {
				return "", errors.New("no connection")
			}
			return in, nil
		}))
		again := apitest.Enqueue(t, s, apitest.Echo, "again", apitest.ExactBackoff(10*time.Hour, 2))
		apitest.Enqueue(t, s, apitest.Echo, "failed", apitest.ExactBackoff(time.Hour, 1))
		apitest.Enqueue(t, s, apitest.Echo, "well")
		apitest.Enqueue(t, s, apitest.Echo, "later", scheduler.In(10*time.Hour))
		retrying := scheduler.RunFilter{Retrying: true}
		for _, where := range []string{"memory", "the database"} {
			synctest.Wait()
			got := apitest.Collect(t, s.Runs(t.Context(), retrying))
			if len(got) != 1 || got[0].ID != again.ID() {
				t.Errorf("in %s: got %d retrying runs, want 1", where, len(got))
			}
			counts, err := s.Count(t.Context(), retrying, "task")
			if err != nil || len(counts) != 1 || counts[0].N != 1 {
				t.Errorf("in %s: got %+v, %v; want one run", where, counts, err)
			}
			for _, since := range []time.Time{{}, time.Now().Add(-5 * time.Hour)} {
				tonight := scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}, Retrying: true, FinishedSince: since}
				if all := apitest.Collect(t, s.Runs(t.Context(), tonight)); len(all) != 2 {
					t.Errorf("in %s: retrying or failed since %v: got %d runs, want 2", where, since, len(all))
				}
			}
			time.Sleep(time.Hour)
		}

		down = false
		if n, err := s.RetryMany(t.Context(), retrying); n != 1 || err != nil {
			t.Errorf("RetryMany: got %d, %v; want 1", n, err)
		}
		if got, err := again.Wait(t.Context()); got != "again" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "again")
		}
	})
}

func TestRunFilter_RetryingExcludesInterruptedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
				<-ctx.Done()
				return "", context.Cause(ctx)
			}),
		}
		s := apitest.Start(t, options...)
		run := apitest.Enqueue(t, s, apitest.Echo, "")
		synctest.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Log(err) // ctx is already canceled
		}

		s = apitest.Start(t, options...)
		synctest.Wait()
		if r := apitest.Get(t, s, run.ID()); r.Interrupts != 1 || r.Error != "" || r.Cause() != "" || len(r.Attempts) != 1 {
			t.Errorf("got %d interrupts, error %q, cause %q and %d attempts; want one interrupted attempt and no error", r.Interrupts, r.Error, r.Cause(), len(r.Attempts))
		}
		if got := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Retrying: true})); len(got) != 0 {
			t.Errorf("got %d retrying runs, want 0", len(got))
		}
		if err := s.Cancel(t.Context(), run.ID()); err != nil {
			t.Error(err)
		}
	})
}

// A duplicate approval must not satisfy the run's next wait.
func TestExplain_IdentifiesSignalStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publish := scheduler.NewTask[string, string]("publish")
		approve := scheduler.NewSignal[scheduler.Approval]("approve")
		s := apitest.Start(t, scheduler.WithHandler(publish, func(ctx context.Context, _ string) (string, error) {
			first, err := approve.Next(ctx).Wait(ctx)
			if err != nil {
				return "", err
			}
			second, err := approve.Next(ctx).Wait(ctx)
			return first.By + " and " + second.By, err
		}))
		run := apitest.Enqueue(t, s, publish, "v1")
		signalStep := func() scheduler.RunID {
			t.Helper()
			synctest.Wait()
			e, err := s.Explain(t.Context(), run.ID())
			if err != nil || !strings.Contains(e.Reason, `waiting for signal "approve"`) || e.Question.IsZero() {
				t.Fatalf("got reason %q and Question %v, %v; want a step waiting for the signal", e.Reason, e.Question, err)
			}
			if of, err := s.Explain(t.Context(), e.Question); err != nil || of.Question != e.Question {
				t.Errorf("Question of the step = %v, %v; want its own ID", of.Question, err)
			}
			return e.Question
		}

		first := signalStep()
		apitest.NoError(t, approve.Send(t.Context(), s, first, scheduler.Approval{By: "operator"}))
		second := signalStep()
		apitest.WantErr(t, "duplicate approval", approve.Send(t.Context(), s, first, scheduler.Approval{By: "operator"}), scheduler.ErrConflict)
		if again := signalStep(); again != second || second == first {
			t.Errorf("second Question = %v, then %v; want one stable ID other than %v", second, again, first)
		}

		apitest.NoError(t, approve.Send(t.Context(), s, second, scheduler.Approval{By: "reviewer"}))
		if got, err := run.Wait(t.Context()); got != "operator and reviewer" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "operator and reviewer")
		}
		if e, err := s.Explain(t.Context(), run.ID()); err != nil || !e.Question.IsZero() {
			t.Errorf("Question of a finished run = %v, %v; want zero", e.Question, err)
		}
	})
}

// StepNumber orders steps that share a timestamp.
func TestRun_StepNumber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fan := scheduler.NewTask[int, string]("fan")
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithHandler(fan, func(ctx context.Context, n int) (string, error) {
			for i := range n {
				apitest.Echo.Step(ctx, fmt.Sprint("step ", i+1), "")
			}
			return "", nil
		}))
		run := apitest.Enqueue(t, s, fan, 20)
		apitest.Wait(t, run)
		steps := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Parent: run.ID()}))
		if len(steps) != 20 {
			t.Errorf("got %d steps, want 20", len(steps))
		}
		for _, step := range steps {
			if want := fmt.Sprint("step ", step.StepNumber); step.Step != want {
				t.Errorf("step %q has StepNumber %d, want the number in its name", step.Step, step.StepNumber)
			}
		}
	})
}

// A compensated workflow cannot be retried. The error suggests RunAgain.
func TestRunAgain_RestartsCompensatedWorkflow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop := &shop{fail: "ship"}
		s := apitest.Start(t, shop.options()...)
		undone := apitest.Enqueue(t, s, order, "visa", scheduler.Meta("customer", "7"), scheduler.Key("seven"))
		if _, err := undone.Wait(t.Context()); err == nil {
			t.Fatal("order succeeded, want failure")
		}
		shop.fail = ""

		n, err := s.RetryMany(t.Context(), scheduler.RunFilter{Tasks: []string{"order"}, States: []scheduler.RunState{scheduler.Failed}})
		if n != 0 || !errors.Is(err, scheduler.ErrConflict) || !strings.Contains(err.Error(), "RunAgain") || !strings.Contains(err.Error(), undone.ID().String()) {
			t.Errorf("RetryMany: got %d, %v; want ErrConflict that names the run and RunAgain", n, err)
		}
		if err := s.RetryNow(t.Context(), undone.ID()); !errors.Is(err, scheduler.ErrConflict) || !strings.Contains(err.Error(), "RunAgain") {
			t.Errorf("RetryNow: got %v, want ErrConflict that names RunAgain", err)
		}

		id := scheduler.NewRunID()
		for _, want := range []error{nil, scheduler.ErrConflict} { // the second call is a duplicate
			apitest.WantErr(t, "RunAgain", apitest.ErrOf(s.RunAgain(t.Context(), undone.ID(), scheduler.WithID(id))), want)
		}
		if got, err := order.Future(s, id).Wait(t.Context()); got != "parcel with 2 shoes" || err != nil {
			t.Errorf("new order: got %q, %v; want a parcel with 2 shoes", got, err)
		}
		if r := apitest.Get(t, s, id); r.Meta["customer"] != "7" || r.Key != "seven" {
			t.Errorf("new order has Meta %v and Key %q, want the original's", r.Meta, r.Key)
		}

		// A step cannot run without its workflow.
		for r, err := range s.Runs(t.Context(), scheduler.RunFilter{Parent: id, Tasks: []string{"ship"}}) {
			if err != nil {
				t.Fatal(err)
			}
			_, err = s.RunAgain(t.Context(), r.ID)
			apitest.WantErr(t, "RunAgain of a step", err, scheduler.ErrInvalid)
		}
		_, err = s.RunAgain(t.Context(), scheduler.NewRunID())
		apitest.WantErr(t, "RunAgain of an unknown run", err, scheduler.ErrNotFound)
	})
}

func TestWait_KeepsNestedErrorsConcise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		dig := scheduler.NewTask[int, string]("dig")
		s = apitest.Start(t, scheduler.WithHandler(dig, func(ctx context.Context, depth int) (string, error) {
			if depth == 0 {
				return "", scheduler.Permanent(errors.New("rock"))
			}
			deeper, err := dig.Enqueue(ctx, s, depth-1)
			if err != nil {
				return "", err
			}
			if _, err := deeper.Wait(ctx); err != nil {
				return "", scheduler.Permanent(fmt.Errorf("below %d: %w", depth, err))
			}
			return "", nil
		}))
		_, err := apitest.Enqueue(t, s, dig, 2).Wait(t.Context())
		failed, ok := errors.AsType[*scheduler.RunError](err)
		if !ok {
			t.Fatalf("got %v, want a RunError", err)
		}
		text := failed.Err.Error()
		for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})) {
			text = strings.ReplaceAll(text, r.ID.String(), "X")
		}
		if want := "below 2: run X: below 1: run X: rock"; text != want {
			t.Errorf("got  %s\nwant %s", text, want)
		}
	})
}

// FailedInARow lets an application alert once per outage and once on recovery.
func TestLongWithOnRecovered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var received apitest.LineRecorder
		began := time.Now()
		s := apitest.Start(t,
			scheduler.WithCron("sync", "* * * * *", func(context.Context) error {
				if since := time.Since(began); since > 10*time.Minute && since < 70*time.Minute {
					return errors.New("no connection")
				}
				return nil
			}, scheduler.Retry(scheduler.Backoff{Attempts: 1})),
			scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) {
				if r.FailedInARow == 1 || r.FailedInARow%30 == 0 {
					received.Add("%s has failed %d times", r.Schedule, r.FailedInARow)
				}
			}),
			scheduler.WithOnRecovered(func(_ context.Context, r scheduler.Run) {
				received.Add("%s is %v after %d failures", r.Schedule, r.State, r.FailedInARow)
			}))
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		apitest.WantLines(t, "alerts", received.Take(), "sync has failed 1 times", "sync has failed 30 times", "sync is succeeded after 59 failures")

		// Editing the schedule triggers no new alert.
		apitest.NoError(t, s.DefineSchedule(t.Context(), "sync", 0, []byte(`{"cron": "*/5 * * * *"}`)))
		time.Sleep(time.Hour)
		apitest.WantLines(t, "alerts", received.Take())
	})
}
