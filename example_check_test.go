package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
)

func ExampleCheck() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	// The deployed release leaves a run pending.
	type Bill struct{ Cents int }
	bill := scheduler.NewJob[Bill]("bill")
	s, err := scheduler.New(scheduler.WithDataDir(dir), scheduler.WithFunc(bill, func(context.Context, Bill) error { return nil }))
	if err == nil {
		err = s.Start(ctx)
	}
	if err == nil {
		_, err = bill.Enqueue(ctx, s, Bill{900}, scheduler.In(time.Hour))
		err = errors.Join(err, s.Shutdown(ctx))
	}
	if err != nil {
		fmt.Println(err)
		return
	}

	// The next one renames the field.
	type NewBill struct{ AmountCents int }
	found, err := scheduler.Check(ctx, dir, scheduler.WithFunc(scheduler.NewJob[NewBill]("bill"), func(context.Context, NewBill) error { return nil }))
	for _, f := range found {
		fmt.Println(f.Count, f.Kind+":", f.Cause)
	}
	fmt.Println("fails:", errors.Is(err, scheduler.ErrConflict))
	// Output:
	// 1 run: the handler of task "bill" ignores input fields that the last release read: Cents
	// fails: true
}

// This build has dropped a field on purpose. Other programs handle the backup's other tasks.
func ExampleScheduler_Check() {
	s, err := scheduler.New(scheduler.WithTasks("summary", "collect"))
	if err == nil {
		err = s.Add(scheduler.WithFunc(scheduler.NewJob[struct{}]("fee"), func(context.Context, struct{}) error { return nil }))
	}
	if err != nil {
		log.Fatal(err)
	}

	result, err := s.Check(context.Background(), "docs/testdata/release.backup", scheduler.WithAcceptedFindings("input-fields:fee:Cents"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("examined:", result.Examined, "skipped:", result.Skipped)
	// Output: examined: map[runs:1] skipped: map[runs:2 workflows:1]
}
