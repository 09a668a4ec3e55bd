package migration

import (
	"context"
	"math"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
)

// RiverTask returns the options for each task. River's default maxAttempts is 25.
func RiverTask(maxAttempts uint32) []scheduler.RunOption {
	return []scheduler.RunOption{
		scheduler.Retry(scheduler.Backoff{
			Attempts: maxAttempts,
			// These delays apply after a timeout or panic.
			Initial: 45 * time.Second, Max: 40 * time.Hour, Jitter: 0.1,
		}),
		scheduler.Timeout(time.Minute),
		scheduler.HeartbeatTimeout(time.Hour), // RescueStuckJobsAfter; keep it above Timeout
		scheduler.Retain(24 * time.Hour),
		scheduler.RetainFailed(7 * 24 * time.Hour),
	}
}

// RiverOptions returns the options for scheduler.New, given MaxWorkers by queue
// and the Ping method of your database pool.
func RiverOptions(app string, release uint64, maxWorkers map[string]int, ping func(context.Context) error) []scheduler.Option {
	opts := []scheduler.Option{
		scheduler.WithZone("Local"),
		scheduler.WithDrainTimeout(time.Minute), // the longest Timeout, or SoftStopTimeout
		awaitDatabase(ping),
		scheduler.WithMiddleware(riverDelays), // Config.RetryPolicy
		scheduler.WithApp(app, release),
		scheduler.WithPrune(),
	}
	slots := 0
	for queue, n := range maxWorkers {
		opts = append(opts, scheduler.WithQueue(queue, scheduler.Queue{Limit: n}))
		slots += n
	}
	return append(opts, scheduler.WithConcurrency(slots))
}

// awaitDatabase postpones jobs while the database is down, which uses no attempt.
func awaitDatabase(ping func(context.Context) error) scheduler.Option {
	return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		brief, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		if scheduler.Current(ctx).Schedule() == "" && ping(brief) != nil {
			return scheduler.Snooze(10 * time.Second)
		}
		return next(ctx)
	})
}

func riverDelays(ctx context.Context, next func(context.Context) error) error {
	err, run := next(ctx), scheduler.Current(ctx)
	if err == nil || run.Schedule() != "" { // a long delay would block the schedule
		return err
	}
	seconds := math.Pow(float64(run.Run().Failures+1), 4) * (0.9 + 0.2*rand.Float64())
	return scheduler.RetryAfter(err, time.Duration(seconds*float64(time.Second)))
}
