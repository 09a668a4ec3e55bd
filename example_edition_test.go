package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
)

// With the edition, a workflow outlasts a bug instead of running out of attempts.
func ExampleWithEdition() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "edition")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	// It sets no Attempts.
	fulfill := scheduler.NewTask[string, string]("fulfill",
		scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Max: time.Millisecond}))
	failures := 0
	handlers := scheduler.WithHandler(fulfill, func(ctx context.Context, order string) (string, error) {
		if err := scheduler.Sleep(ctx, "pack", time.Millisecond); err != nil {
			return "", err
		}
		if failures < 30 {
			failures++
			return "", errors.New("no carrier is configured")
		}
		return "shipped " + order, nil
	})

	opts := []scheduler.Option{
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(dir),
	}
	s, err := scheduler.New(append(opts, handlers, scheduler.WithLogger(slog.New(slog.DiscardHandler)))...)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	order, err := fulfill.Enqueue(ctx, s, "A-17")
	if err != nil {
		log.Fatal(err)
	}
	result, err := order.Wait(ctx)
	fmt.Println(result, "after", failures, "failures:", err)
	// Output: shipped A-17 after 30 failures: <nil>
}
