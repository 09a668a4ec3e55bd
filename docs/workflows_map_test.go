package docs_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

var PayAll = scheduler.NewTask[map[string]string, []string]("pay all", scheduler.Timeout(time.Minute))

func payAll(ctx context.Context, cards map[string]string) ([]string, error) {
	var payments []scheduler.Future[string]
	for customer, card := range cards {
		payments = append(payments, Pay.Step(ctx, "pay "+customer, card))
	}
	return scheduler.WaitAll(ctx, payments)
}

func TestPayAll_SurvivesMapOrder(t *testing.T) {
	handlers := append(new(fakeShop).options(), scheduler.WithHandler(PayAll, payAll))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := PayAll.Enqueue(t.Context(), s, map[string]string{"a": "1", "b": "2", "c": "3", "d": "4"}); err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Minute)
		s.WantRuns(t, "pay", 4)
		s.WantRuns(t, "pay all", 1)
	}, append(handlers, schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))...)
}

var (
	Resize    = scheduler.NewJob[string]("resize", scheduler.Timeout(time.Minute))
	ResizeAll = scheduler.NewTask[[]string, []string]("resize all", scheduler.Timeout(time.Minute))
)

func resizeAll(ctx context.Context, files []string) (failed []string, err error) {
	steps := make([]scheduler.Future[scheduler.None], len(files))
	for i, file := range files {
		steps[i] = Resize.Step(ctx, "resize "+file, file, scheduler.Retry(scheduler.Backoff{Attempts: 3}))
	}
	for i, step := range steps {
		_, err := step.Wait(ctx)
		if _, ok := errors.AsType[*scheduler.RunError](err); ok {
			failed = append(failed, files[i])
		} else if err != nil {
			return nil, err // not a failure of the step
		}
	}
	return failed, nil
}

func TestResizeAll_ContinuesAfterFailures(t *testing.T) {
	resize := func(ctx context.Context, file string) error {
		if file == "corrupt" {
			return errors.New("not an image")
		}
		time.Sleep(30 * time.Second)
		return nil
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		run, err := ResizeAll.Enqueue(t.Context(), s, []string{"corrupt", "a", "b"})
		if err != nil {
			t.Fatal(err)
		}
		got, err := run.Wait(t.Context())
		if want := []string{"corrupt"}; err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
		s.WantRuns(t, "resize", 2)
	}, scheduler.WithEdition(2027), scheduler.WithFunc(Resize, resize), scheduler.WithHandler(ResizeAll, resizeAll),
		schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))
}
