package branches_test

import (
	"context"
	"runtime/pprof"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func panicWithLabel(ctx context.Context) (int, error) {
	pprof.SetGoroutineLabels(pprof.WithLabels(ctx, pprof.Labels("customer", "ann@example.com")))
	panic("no stock")
}

func TestGo_PanicOmitsProfilerLabels(t *testing.T) {
	t.Setenv("GODEBUG", "tracebacklabels=1")
	synctest.Test(t, func(t *testing.T) {
		task := scheduler.NewTask[int, int]("reserve", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
		s := apitest.Start(t, scheduler.WithHandler(task, func(ctx context.Context, _ int) (int, error) {
			return scheduler.Go(ctx, "stock", panicWithLabel).Wait(ctx)
		}))
		run := apitest.Enqueue(t, s, task, 0)
		if _, err := run.Wait(t.Context()); err == nil {
			t.Fatal("the run succeeded")
		}

		stored := apitest.Get(t, s, run.ID()).Error
		if strings.Contains(stored, "ann@") || !strings.Contains(stored, "no stock") || !strings.Contains(stored, "panicWithLabel") {
			t.Errorf("want the panic's value and function, and no label; got\n%s", stored)
		}
	})
}
