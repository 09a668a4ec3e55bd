package docs_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func trackFailures(track func(scheduler.Run, error)) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithMiddleware(func(ctx context.Context, next func(ctx context.Context) error) error {
			run := scheduler.Current(ctx).Run()
			defer func() {
				if v := recover(); v != nil {
					track(run, fmt.Errorf("panic: %v", v))
					panic(v) // fails the attempt, and records the stack
				}
			}()

			err := next(ctx)
			interrupted := errors.Is(context.Cause(ctx), context.Canceled) // as by a deploy, but not a timeout
			if err != nil && !scheduler.IsSnooze(err) && !interrupted {
				track(run, err)
			}
			return err
		}),
	}
}

func misbehave(ctx context.Context, how string) error {
	switch how {
	case "error":
		return errors.New("declined")
	case "panic":
		panic("no card")
	case "snooze":
		return scheduler.Snooze(time.Hour)
	case "suspend":
		return scheduler.Sleep(ctx, "trial", 24*time.Hour)
	default:
		<-ctx.Done()
		return errors.New("gave up")
	}
}

func TestMiddleware_TracksOnlyFailures(t *testing.T) {
	job := scheduler.NewJob[string]("job", scheduler.Timeout(2*time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	for how, want := range map[string][]string{
		"error": {"declined"}, "panic": {"panic: no card"}, "timeout": {"gave up"}, "silence": {"gave up"},
		"snooze": nil, "suspend": nil, "cancel": nil,
	} {
		t.Run(how, func(t *testing.T) {
			var got []string
			opts := trackFailures(func(_ scheduler.Run, err error) { got = append(got, err.Error()) })
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				call := job.With(how)
				if how == "silence" {
					call = call.With(scheduler.HeartbeatTimeout(time.Minute))
				}
				id, err := s.Enqueue(t.Context(), call)
				apitest.NoError(t, err)
				s.Advance(time.Second)
				if how == "cancel" {
					apitest.NoError(t, s.Cancel(t.Context(), id))
				}
				s.Advance(5 * time.Minute)
				apitest.WantLines(t, "tracked errors", got, want...)

				run, err := s.Get(t.Context(), id)
				apitest.NoError(t, err)
				if attempts := fmt.Sprintf("%+v", run); how == "panic" && !strings.Contains(attempts, "misbehave") {
					t.Errorf("the run lacks the handler's stack: %s", attempts)
				}
			}, append(opts, scheduler.WithEdition(2027), apitest.ProductionRetention, apitest.Quiet, scheduler.WithFunc(job, misbehave))...)
		})
	}
}
