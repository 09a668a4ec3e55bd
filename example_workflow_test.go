package scheduler_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

// Completed steps survive crashes, and Undo steps compensate them if the run fails.
func ExampleTask_Step() {
	reserve := scheduler.NewTask[string, int]("stock.reserve")
	release := scheduler.NewTask[int, scheduler.None]("stock.release")
	charge := scheduler.NewTask[string, string]("payment.charge")
	order := scheduler.NewTask[string, string]("order")
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(reserve, func(context.Context, string) (int, error) { return 17, nil }),
		scheduler.WithFunc(release, func(_ context.Context, place int) error {
			fmt.Println("released reservation", place)
			return nil
		}),
		scheduler.WithHandler(charge, func(context.Context, string) (string, error) {
			return "", scheduler.Permanent(errors.New("the card has expired"))
		}),
		scheduler.WithHandler(order, func(ctx context.Context, item string) (string, error) {
			place := reserve.Step(ctx, "reserve", item)
			release.From(ctx, "release", place, scheduler.Undo())
			return charge.Step(ctx, "charge", "visa", scheduler.Needs(place)).Wait(ctx)
		}),
	)
	defer s.Shutdown(ctx)
	run, err := order.Enqueue(ctx, s, "shoes")
	if err != nil {
		log.Fatal(err)
	}
	_, err = run.Wait(ctx)
	fmt.Println(errors.Unwrap(err))
	// Output:
	// released reservation 17
	// step "charge": the card has expired
}

// A workflow can be defined as data, in a schedule file or through DefineSchedule.
func ExampleScheduler_DefineSchedule_steps() {
	export := scheduler.NewTask[string, []string]("sales.export")
	count := scheduler.NewTask[[]string, int]("sales.count")
	ctx := context.Background()
	s := begin(
		scheduler.WithHandler(export, func(_ context.Context, city string) ([]string, error) { return []string{city + " 1", city + " 2"}, nil }),
		scheduler.WithHandler(count, func(_ context.Context, rows []string) (int, error) { return len(rows), nil }),
	)
	defer s.Shutdown(ctx)

	err := s.DefineSchedule(ctx, "nightly", 0, json.RawMessage(`{"cron": "0 2 * * *", "steps": [
		{"name": "export", "task": "sales.export", "input": "Berlin"},
		{"name": "count", "task": "sales.count", "from": "export"}
	]}`))
	if err != nil {
		log.Fatal(err)
	}
	id, err := s.RunNow(ctx, "nightly")
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, id)
	fmt.Println(run.State, string(run.Result), err)
	// Output: succeeded 2 <nil>
}

// A paused run starts no attempts or steps until it is resumed.
func ExampleScheduler_PauseRun() {
	greet := scheduler.NewTask[string, string]("greet")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(greet, func(_ context.Context, name string) (string, error) { return "hello " + name, nil }))
	defer s.Shutdown(ctx)

	run, err := greet.Enqueue(ctx, s, "world", scheduler.In(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.PauseRun(ctx, run.ID()); err != nil {
		log.Fatal(err)
	}
	why, err := s.Explain(ctx, run.ID())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(why.Reason)

	if err := s.ResumeRun(ctx, run.ID()); err != nil {
		log.Fatal(err)
	}
	if err := s.RetryNow(ctx, run.ID()); err != nil { // skip the delay
		log.Fatal(err)
	}
	fmt.Println(run.Wait(ctx))
	// Output:
	// run is paused until it is resumed
	// hello world <nil>
}

// TotalTimeout limits all attempts and the delays between them.
func ExampleTotalTimeout() {
	call := scheduler.NewTask[string, string]("partner.call")
	ctx := context.Background()
	s := begin(scheduler.WithHandler(call, func(context.Context, string) (string, error) { return "", errors.New("no response") }))
	defer s.Shutdown(ctx)

	run, err := call.Enqueue(ctx, s, "order 17", scheduler.TotalTimeout(100*time.Millisecond))
	if err != nil {
		log.Fatal(err)
	}
	_, err = run.Wait(ctx)
	fmt.Println(errors.Is(err, scheduler.ErrTimeout))
	// Output: true
}

// The report runs each time both of the other schedules have succeeded.
func ExampleAfterAll() {
	report := scheduler.NewJob[int]("report")
	ctx := context.Background()
	s := begin(scheduler.WithTasks(report.Name()))
	defer s.Shutdown(ctx)

	after := scheduler.AfterAll("exports", "rates")
	fmt.Println(after.Describe())
	if err := s.Schedule(ctx, "report", after, report.With(17)); err != nil {
		log.Fatal(err)
	}
	fmt.Println(s.Schedule(ctx, "rates", scheduler.AfterAll("report"), report.With(17)))
	// Output:
	// once exports, rates have succeeded
	// scheduler: schedule "rates": schedules depend on each other: cycle: report → rates → report: invalid
}
