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

func ExampleCheck() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	// The deployed release leaves a run pending.
	type Bill struct{ Cents int }
	bill := scheduler.NewJob[Bill]("bill", scheduler.Timeout(time.Minute))
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir(dir), scheduler.WithFunc(bill, func(context.Context, Bill) error { return nil }))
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
	found, err := scheduler.Check(ctx, dir, scheduler.WithFunc(scheduler.NewJob[NewBill]("bill", scheduler.Timeout(time.Minute)), func(context.Context, NewBill) error { return nil }))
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
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithTasks("summary", "collect"))
	if err == nil {
		err = s.Add(scheduler.WithFunc(scheduler.NewJob[struct{}]("fee", scheduler.Timeout(time.Minute)), func(context.Context, struct{}) error { return nil }))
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

// A release has renamed the field Cents. Its handler does not charge 0 for an older run,
// which waits for a worker that can read it.
func ExampleWithStrictInputs() {
	type oldBill struct{ Cents int }
	type bill struct{ AmountCents int }

	ctx := context.Background()
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(),
		scheduler.WithStrictInputs(),
		scheduler.WithLogger(slog.New(slog.DiscardHandler)),
		scheduler.WithFunc(scheduler.NewJob[bill]("bill", scheduler.Timeout(time.Minute)), func(_ context.Context, b bill) error {
			fmt.Println("charged", b.AmountCents)
			return nil
		}),
	)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer func() { _ = s.Shutdown(ctx) }()

	old, err := scheduler.NewJob[oldBill]("bill").Enqueue(ctx, s, oldBill{900})
	var run scheduler.Run
	for err == nil && run.Error == "" {
		time.Sleep(time.Millisecond)
		run, err = s.Get(ctx, old.ID())
	}
	fmt.Println(run.Error, err)
	// Output: decode input: scheduler_test.bill lacks the fields Cents (did the input type change?) <nil>
}

// JSON would drop the unexported amount from the result, so the caller would get a quote of 0.
func ExampleWithStrictValues() {
	type quote struct {
		Order string
		cents int
	}
	price := scheduler.NewTask[string, quote]("price", scheduler.Timeout(time.Minute))

	ctx := context.Background()
	s := begin(
		scheduler.WithStrictValues(),
		scheduler.WithLogger(slog.New(slog.DiscardHandler)),
		scheduler.WithHandler(price, func(_ context.Context, order string) (quote, error) { return quote{order, 900}, nil }),
	)
	defer func() { _ = s.Shutdown(ctx) }()

	run, err := price.Enqueue(ctx, s, "A-17")
	if err == nil {
		_, err = run.Wait(ctx)
	}
	if failure, ok := errors.AsType[*scheduler.RunError](err); ok {
		fmt.Println(failure.Err)
	}
	// Output: encode result: WithStrictValues: field scheduler_test.quote.cents is unexported, so it is dropped: export it, or tag it json:"-" if it is not needed
}

func ExampleScheduler_Lint_file() {
	// Lint works without starting the scheduler, so it can run in a unit test.
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithHandler(SendEmail, send))
	if err != nil {
		log.Fatal(err)
	}
	found, err := s.Lint(context.Background(), scheduler.WithScheduleFile("testdata/schedules.yaml"))
	if err != nil {
		log.Fatal(err) // includes line and column
	}
	for _, f := range found {
		fmt.Println(f)
	}
	// Output:
	// testdata/schedules.yaml:7:9: report: fault: never: never fires: the date does not exist
	// testdata/schedules.yaml:2:9: digest: warning: either-day: fires on the 1st of the month and also on Mondays because the day fields are ORed; use +MON to require both
}

func ExampleScheduler_Lint() {
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(SendEmail, send),
		scheduler.WithSchedule("unlucky", scheduler.Cron("0 0 13 * FRI"), SendEmail.With(Email{To: "a@example.com"})),
	)
	defer s.Shutdown(ctx)
	found, err := s.Lint(ctx)
	for _, f := range found {
		fmt.Println(f.Schedule, f.Rule)
	}
	fmt.Println(err)
	// Output:
	// unlucky either-day
	// <nil>
}
