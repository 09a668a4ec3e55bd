package replay_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

var (
	expenseFlow   = scheduler.NewTask[string, string]("expense")
	expenseAnswer = scheduler.NewSignal[string]("decision")
	errNoMail     = errors.New("the mail server is down")
)

// startExpense starts a run of handle, which also gets the number of its call, from 1.
func startExpense(t *testing.T, handle func(ctx context.Context, call int32) (string, error), opts ...scheduler.Option) (*scheduler.Scheduler, scheduler.Future[string]) {
	t.Helper()
	var calls atomic.Int32
	s := apitest.Start(t, append(opts, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
		scheduler.WithHandler(expenseFlow, func(ctx context.Context, _ string) (string, error) { return handle(ctx, calls.Add(1)) }))...)
	run := apitest.Enqueue(t, s, expenseFlow, "")
	synctest.Wait()
	return s, run
}

func publishedWait(t *testing.T, s *scheduler.Scheduler, run scheduler.RunID) scheduler.RunID {
	t.Helper()
	for id, err := range scheduler.Watch[scheduler.RunID](t.Context(), s, run) {
		apitest.NoError(t, err)
		return id
	}
	t.Fatal("nothing was published")
	return scheduler.RunID{}
}

func wantExpense(t *testing.T, run scheduler.Future[string], want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Hour)
	defer cancel()
	got, err := run.Wait(ctx)
	apitest.NoError(t, err)
	apitest.WantEqual(t, "result", got, want)
}

func TestPublish_NamedWaitAcceptsAnswers(t *testing.T) {
	for _, c := range []struct {
		level   uint16
		expires bool
		want    error
	}{
		{store.FormatLevel, false, nil},
		{store.FormatLevel, true, nil},
		{store.Level9, false, nil},
		{store.Level9, true, scheduler.ErrNotFound}, // its deadline would start too early
	} {
		t.Run(fmt.Sprint(c.level, c.expires), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, run := startExpense(t, func(ctx context.Context, _ int32) (string, error) {
					var opts []scheduler.StepOption
					if c.expires {
						opts = append(opts, scheduler.ExpireAfter(time.Hour))
					}
					apitest.Echo.Step(ctx, "reserve", "")
					expenseAnswer.Receive(ctx, "unnamed")
					answer := expenseAnswer.Receive(ctx, "answer", opts...)
					if err := scheduler.Publish(ctx, answer.ID()); err != nil {
						return "", err
					}
					time.Sleep(time.Second)
					return answer.Wait(ctx)
				}, apitest.WithMaxLevel(c.level))

				id := publishedWait(t, s, run.ID())
				if err := expenseAnswer.Send(t.Context(), s, id, "yes"); !errors.Is(err, c.want) {
					t.Fatalf("got %v, want %v", err, c.want)
				}
				if c.want == nil {
					apitest.WantEqual(t, "stored steps", len(apitest.Steps(t, s, run.ID())), 1)
					wantExpense(t, run, "yes")
					apitest.WantEqual(t, "steps", len(apitest.Steps(t, s, run.ID())), 3)
				}
			})
		})
	}
}

func TestPublish_NamedWaitExpiresFromItsWait(t *testing.T) {
	const delay = 2 * time.Hour
	retry := func(_ context.Context, call int32) error {
		if call == 1 {
			return scheduler.RetryAfter(errNoMail, delay)
		}
		return nil
	}
	for name, c := range map[string]struct {
		before func(ctx context.Context, call int32) error
		pinned bool // the handler is not suspended
	}{
		"retry":           {retry, false},
		"retry in memory": {retry, true},
		"slow handler": {func(_ context.Context, call int32) error {
			if call == 1 {
				time.Sleep(delay)
			}
			return nil
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				_, run := startExpense(t, func(ctx context.Context, call int32) (string, error) {
					answer := expenseAnswer.Receive(ctx, "answer", scheduler.ExpireAfter(time.Hour))
					if err := errors.Join(scheduler.Publish(ctx, answer.ID()), c.before(ctx, call)); err != nil {
						return "", err
					}
					if c.pinned {
						limited, cancel := context.WithTimeout(ctx, 5*time.Hour)
						defer cancel()
						ctx = limited
					}
					_, err := answer.Wait(ctx)
					return fmt.Sprint(errors.Is(err, scheduler.ErrExpired)), nil
				})
				wantExpense(t, run, "true")
				apitest.WantEqual(t, "time to expire", time.Since(began).Round(time.Minute), delay+time.Hour)
			})
		})
	}
}

// The stored wait must not make the retry look like a replay that has passed these calls.
func TestPublish_RetryAfterNamedWaitKeepsVersionAndState(t *testing.T) {
	for _, level := range []uint16{store.Level9, store.FormatLevel} {
		synctest.Test(t, func(t *testing.T) {
			s, run := startExpense(t, func(ctx context.Context, call int32) (string, error) {
				apitest.Echo.Step(ctx, "reserve", "")
				version, err := scheduler.Version(ctx, "limits", 1)
				answer := expenseAnswer.Receive(ctx, "answer")
				if err := errors.Join(err, scheduler.Publish(ctx, answer.ID())); err != nil {
					return "", err
				}
				if call == 1 {
					return "", errors.Join(errNoMail, scheduler.Publish(ctx, "mail failed"))
				}
				got, err := answer.Wait(ctx)
				return fmt.Sprint(got, version), err
			}, apitest.WithMaxLevel(level))

			time.Sleep(time.Hour)
			apitest.NoError(t, expenseAnswer.Send(t.Context(), s, publishedWait(t, s, run.ID()), "yes"))
			wantExpense(t, run, "yes1")
		})
	}
}

func TestPublish_WaitThatRetryLeavesBehindTakesNoSignal(t *testing.T) {
	for _, level := range []uint16{store.Level9, store.FormatLevel} {
		synctest.Test(t, func(t *testing.T) {
			s, run := startExpense(t, func(ctx context.Context, call int32) (string, error) {
				_, err := scheduler.Step(ctx, "screen", func(context.Context) (bool, error) {
					if call == 1 {
						return false, errNoMail
					}
					return true, nil
				})
				if err != nil {
					err = scheduler.Publish(ctx, expenseAnswer.Receive(ctx, "manual review").ID())
					return "", errors.Join(err, scheduler.RetryAfter(errors.New("cannot notify"), time.Hour))
				}
				return expenseAnswer.Receive(ctx, "answer").Wait(ctx)
			}, apitest.WithMaxLevel(level))

			apitest.NoError(t, expenseAnswer.Send(t.Context(), s, run.ID(), "yes"))
			wantExpense(t, run, "yes")
		})
	}
}
