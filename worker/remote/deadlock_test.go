package remote_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestWorker_ReportsMaxActiveDeadlockUnlessWaitHasDeadline(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		apitest.WantErr(t, "SetQueue", w.s.SetQueue(t.Context(), "narrow", scheduler.Queue{MaxActive: 1}), nil)
		outer := scheduler.NewTask[string, string]("outer", scheduler.InQueue("narrow"))
		var worker *runningWorker
		worker = w.startWorker(w.config("worker"), echoHandler, scheduler.WithHandler(outer, func(ctx context.Context, in string) (string, error) {
			f, err := echo.Enqueue(ctx, worker.Client(), in, scheduler.InQueue("narrow"))
			if err != nil {
				return "", err
			}
			bounded, cancel := context.WithTimeout(ctx, 5*time.Second)
			defer cancel()
			if _, err := f.Wait(bounded); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("Wait with a deadline: got %v, want DeadlineExceeded", err)
			}
			if _, err := f.Wait(ctx); !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("Wait: got %v, want ErrInvalid", err)
			}
			return in, nil
		}))
		result(w, apitest.Enqueue(t, w.s, outer, "input"))
	})
}
