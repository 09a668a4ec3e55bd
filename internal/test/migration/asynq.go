package migration

import (
	"context"
	"math/rand/v2"
	"runtime"
	"time"

	"github.com/escapement-go/scheduler"
)

// AsynqTask returns the options for each task. asynq's default maxRetry is 25.
func AsynqTask(maxRetry uint32) []scheduler.RunOption {
	return []scheduler.RunOption{
		scheduler.Retry(scheduler.Backoff{
			Attempts: maxRetry + 1,
			// These delays apply after a timeout or panic.
			Initial: 45 * time.Second, Factor: 1.8, Max: 48 * time.Hour, Jitter: 0.1,
		}),
		scheduler.Timeout(30 * time.Minute),
		scheduler.Retain(time.Hour),
		scheduler.RetainFailed(90 * 24 * time.Hour),
	}
}

// AsynqOptions returns the options for scheduler.New.
func AsynqOptions(app string, release uint64) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithConcurrency(runtime.NumCPU()), // Config.Concurrency
		scheduler.WithDrainTimeout(8 * time.Second), // Config.ShutdownTimeout
		scheduler.WithMiddleware(asynqDelays),       // Config.RetryDelayFunc
		scheduler.WithApp(app, release),
		scheduler.WithPrune(),
	}
}

// AsynqEnqueue replaces Client.Enqueue, which works even after a handler's timeout.
func AsynqEnqueue(ctx context.Context, c scheduler.Client, call scheduler.Call) (scheduler.RunID, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	return c.Enqueue(ctx, call)
}

func asynqDelays(ctx context.Context, next func(context.Context) error) error {
	err, run := next(ctx), scheduler.Current(ctx)
	if err == nil || run.Schedule() != "" { // a long delay would block the schedule
		return err
	}
	n := run.Run().Failures
	return scheduler.RetryAfter(err, time.Duration(n*n*n*n+15+rand.IntN(30)*(n+1))*time.Second)
}
