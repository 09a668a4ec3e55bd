package recovery_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/recovery"
)

func ExampleRecover() {
	ctx := context.Background()
	root, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(root)
	survivor := filepath.Join(root, "old")
	if err := runNode(ctx, survivor); err != nil {
		log.Fatal(err)
	}

	report, err := recovery.Recover(ctx, filepath.Join(root, "new"), survivor, recovery.Options{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("recovered node %s with %d unfinished run\n", report.Node, report.UnfinishedRuns)
	// Output: recovered node a with 1 unfinished run
}

// runNode leaves a data directory with one pending run.
func runNode(ctx context.Context, dir string) error {
	payroll := scheduler.NewTask[string, string]("payroll", scheduler.Timeout(time.Hour))
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir(dir), scheduler.WithNodeID("a"), scheduler.WithTasks(payroll.Name()))
	if err != nil {
		return err
	}
	defer s.Shutdown(ctx)
	if err := s.Start(ctx); err != nil {
		return err
	}
	_, err = payroll.Enqueue(ctx, s, "December", scheduler.In(time.Hour))
	return err
}
