// Command stateless is the application of the walk-through in [docs/workers.md].
//
// [docs/workers.md]: https://github.com/escapement-go/scheduler/blob/main/docs/workers.md
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

var Pay = scheduler.NewJob[string]("pay", scheduler.Timeout(time.Minute), scheduler.AtMostOnce(), scheduler.InQueue("bank"))

func run(ctx context.Context) error {
	w, err := remote.NewWorker(
		remote.Config{Addresses: []string{"localhost:7443"}, Token: os.Getenv("WORKER_TOKEN")},
		scheduler.WithEdition(2027),
		scheduler.WithApp("payroll", 1), // increase the number with each release
		scheduler.WithFunc(Pay, func(_ context.Context, name string) error {
			fmt.Println("paid", name)
			return nil
		}),
		scheduler.WithQueue("bank", scheduler.Queue{Limit: 2}),
		scheduler.WithSchedule("salary", scheduler.Cron("0 9 25 * *"), Pay.With("everyone")),
		scheduler.WithPrune(), // delete the schedules and queue settings that a release drops
	)
	if err != nil {
		return err
	}
	return w.Run(ctx)
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}
