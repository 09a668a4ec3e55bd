package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleHeartbeatTimeout() {
	download := scheduler.NewTask[string, string]("download",
		scheduler.HeartbeatTimeout(100*time.Millisecond), scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond}))

	ctx := context.Background()
	s := begin(scheduler.WithHandler(download, func(ctx context.Context, _ string) (string, error) {
		run := scheduler.Current(ctx)
		var offset int
		if run.Resume(&offset) {
			return fmt.Sprint("resumed at byte ", offset), nil
		}
		if err := run.Checkpoint(4096); err != nil {
			return "", err
		}
		<-ctx.Done() // the connection has stalled
		return "", context.Cause(ctx)
	}))
	run, err := download.Enqueue(ctx, s, "report.csv")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: resumed at byte 4096 <nil>
}

func ExampleSignal_Step() {
	var (
		order   = scheduler.NewTask[string, bool]("order")
		ship    = scheduler.NewJob[scheduler.RunID]("ship")
		shipped = scheduler.NewSignal[time.Time]("shipped")
	)
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(order, func(ctx context.Context, _ string) (bool, error) {
			at, err := shipped.Receive(ctx, "shipped").Wait(ctx)
			return !at.IsZero(), err
		}),
		scheduler.WithFunc(ship, func(ctx context.Context, order scheduler.RunID) error {
			now, err := scheduler.Now(ctx, "shipped at")
			if err != nil {
				return err
			}
			scheduler.WorkflowLogger(ctx).Debug("shipped", "at", now)
			return shipped.Step(ctx, "tell the order", order, now)
		}),
	)
	run, err := order.Enqueue(ctx, s, "shoes")
	if err != nil {
		log.Fatal(err)
	}
	if _, err := ship.Enqueue(ctx, s, run.ID()); err != nil {
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: true <nil>
}
