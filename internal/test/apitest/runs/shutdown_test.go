package runs_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// untilStopped returns a handler that waits for cancellation and sends the cause.
func untilStopped(causes chan<- error) func(context.Context, string) (string, error) {
	return func(ctx context.Context, _ string) (string, error) {
		<-ctx.Done()
		causes <- context.Cause(ctx)
		return "", ctx.Err()
	}
}

func TestShutdown_ConcurrentCallsUseEarliestDeadline(t *testing.T) {
	for name, first := range map[string]time.Duration{"first call has no deadline": 0, "first call has a later deadline": time.Hour, "first call has an earlier deadline": time.Second} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				causes := make(chan error, 1)
				s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, untilStopped(causes)))
				apitest.Enqueue(t, s, apitest.Echo, "")
				synctest.Wait()
				began := time.Now()
				var calls sync.WaitGroup
				for _, d := range []time.Duration{first, 5 * time.Second, time.Minute} {
					ctx := context.WithoutCancel(t.Context())
					if d > 0 {
						var cancel context.CancelFunc
						ctx, cancel = context.WithTimeout(ctx, d)
						defer cancel()
					}
					calls.Go(func() {
						if err := s.Shutdown(ctx); err != nil {
							t.Errorf("Shutdown within %v: %v", d, err)
						}
					})
					synctest.Wait()
				}
				apitest.WantErr(t, "cause", <-causes, scheduler.ErrShutdown)
				want := 5 * time.Second
				if first > 0 {
					want = min(want, first)
				}
				if got := time.Since(began); got != want {
					t.Errorf("handler was canceled after %v, want %v", got, want)
				}
				calls.Wait()
			})
		})
	}
}

func TestShutdown_LogsRunningHandlers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LogBuffer
		causes := make(chan error, 2)
		s := apitest.Start(t, scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, untilStopped(causes)), log.Capture(slog.LevelInfo))
		apitest.Enqueue(t, s, apitest.Echo, "")
		apitest.Enqueue(t, s, apitest.Echo, "")
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Error(err)
		}
		if want := `msg="scheduler stopping" node_id=a handlers=2 within=5s`; !strings.Contains(log.String(), want) {
			t.Errorf("got log\n%s\nwant a line with %s", log.String(), want)
		}
	})
}

func TestShutdown_InHandler(t *testing.T) {
	call := func(t *testing.T, shutdown func(context.Context, *scheduler.Scheduler) error) (*scheduler.Scheduler, error) {
		t.Helper()
		var s *scheduler.Scheduler
		errs := make(chan error, 1)
		s = apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
			errs <- shutdown(ctx, s)
			return in, nil
		}))
		apitest.Enqueue(t, s, apitest.Echo, "")
		return s, <-errs
	}
	t.Run("has no effect without a deadline", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s, err := call(t, func(ctx context.Context, s *scheduler.Scheduler) error { return s.Shutdown(context.WithoutCancel(ctx)) })
			apitest.WantErr(t, "Shutdown", err, scheduler.ErrInHandler)
			if h := s.Health(t.Context()); !h.OK {
				t.Errorf("Health = %+v, want OK", h)
			}
		})
	})
	t.Run("has no effect with the handler's context", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			_, err := call(t, func(ctx context.Context, s *scheduler.Scheduler) error { return s.Shutdown(ctx) })
			apitest.WantErr(t, "Shutdown", err, scheduler.ErrInHandler)
		})
	})
	t.Run("returns at the deadline without losing work", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			s, err := call(t, func(ctx context.Context, s *scheduler.Scheduler) error {
				ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
				defer cancel()
				return s.Shutdown(ctx)
			})
			apitest.WantErr(t, "Shutdown", err, context.DeadlineExceeded)
			if elapsed := time.Since(began); elapsed != 5*time.Second {
				t.Errorf("Shutdown took %v, want 5s", elapsed)
			}
			apitest.Shutdown(t, s)
		})
	})
	t.Run("does not wait in a separate goroutine", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			result := make(chan error, 1)
			_, err := call(t, func(ctx context.Context, s *scheduler.Scheduler) error {
				go func() { result <- s.Shutdown(context.WithoutCancel(ctx)) }()
				return nil
			})
			if err := errors.Join(err, <-result); err != nil {
				t.Errorf("Shutdown: %v", err)
			}
		})
	})
}
