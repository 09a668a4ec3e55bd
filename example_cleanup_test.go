package scheduler_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
)

// runToEnd enqueues a call and returns its finished run.
func runToEnd(ctx context.Context, s *scheduler.Scheduler, call scheduler.Call) scheduler.Run {
	id, err := s.Enqueue(ctx, call)
	if err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, id)
	if err != nil {
		log.Fatal(err)
	}
	return run
}

// A payment that has succeeded is refunded when its order fails.
func ExampleUndoWithParent() {
	bank := scheduler.NewJob[string]("bank")
	payment := scheduler.NewJob[string]("payment")
	order := scheduler.NewJob[string]("order")
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(bank, func(_ context.Context, request string) error {
			fmt.Println(request)
			return nil
		}),
		scheduler.WithFunc(payment, func(ctx context.Context, amount string) error {
			charge := bank.Step(ctx, "charge", "charge "+amount)
			bank.Step(ctx, "refund", "refund "+amount, scheduler.Needs(charge), scheduler.Undo())
			_, err := charge.Wait(ctx)
			return err
		}),
		scheduler.WithFunc(order, func(ctx context.Context, amount string) error {
			if _, err := payment.Step(ctx, "payment", amount, scheduler.UndoWithParent()).Wait(ctx); err != nil {
				return err
			}
			return scheduler.Permanent(errors.New("out of stock"))
		}),
	)
	defer s.Shutdown(ctx)

	fmt.Println(runToEnd(ctx, s, order.With("$20")).State)
	// Output:
	// charge $20
	// refund $20
	// failed
}

// A refund that has failed is listed on its run and can be retried.
func ExampleFailedCleanup() {
	refund := scheduler.NewJob[string]("refund")
	order := scheduler.NewJob[string]("order")
	var accountOpen atomic.Bool
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(refund, func(context.Context, string) error {
			if !accountOpen.Load() {
				return scheduler.Permanent(errors.New("account frozen"))
			}
			return nil
		}),
		scheduler.WithFunc(order, func(ctx context.Context, amount string) error {
			refund.Step(ctx, "refund", amount, scheduler.Undo())
			return scheduler.Permanent(errors.New("out of stock"))
		}),
	)
	defer s.Shutdown(ctx)

	run := runToEnd(ctx, s, order.With("$20"))
	accountOpen.Store(true)
	for _, failed := range run.FailedCleanup {
		if err := s.RetryNow(ctx, failed.Run); err != nil {
			log.Fatal(err)
		}
		step, err := s.Await(ctx, failed.Run)
		fmt.Println(failed.Step, step.State, err)
	}
	// Output: refund succeeded <nil>
}

// The retry gets a new machine, so it installs again. It does not charge again.
func ExampleRepeatWithNeeds() {
	do, build := scheduler.NewJob[string]("do"), scheduler.NewJob[string]("build")
	var repaired atomic.Bool
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(do, func(_ context.Context, action string) error {
			if action == "compile" && !repaired.Load() {
				return scheduler.Permanent(errors.New("disk full"))
			}
			fmt.Print(action, " ")
			return nil
		}),
		scheduler.WithFunc(build, func(ctx context.Context, _ string) error {
			machine := do.Step(ctx, "create", "create", scheduler.KeepDependents())
			do.Step(ctx, "delete", "delete", scheduler.Needs(machine), scheduler.Finally())
			paid := do.Step(ctx, "charge", "charge", scheduler.Needs(machine))
			tools := do.Step(ctx, "install", "install", scheduler.Needs(paid), scheduler.RepeatWithNeeds())
			_, err := do.Step(ctx, "compile", "compile", scheduler.Needs(tools)).Wait(ctx)
			return err
		}),
	)
	defer s.Shutdown(ctx)

	run := runToEnd(ctx, s, build.With(""))
	fmt.Println(run.State)
	repaired.Store(true)
	if err := s.RetryNow(ctx, run.ID); err != nil {
		log.Fatal(err)
	}
	run, err := s.Await(ctx, run.ID)
	fmt.Println(run.State, err)
	// Output:
	// create charge install delete failed
	// create install compile delete succeeded <nil>
}

func ExamplePublish() {
	type status struct{ Imported, Total int }
	importer := scheduler.NewJob[int]("import")
	ctx := context.Background()
	s := begin(scheduler.WithFunc(importer, func(ctx context.Context, pages int) error {
		for page := range pages {
			if err := scheduler.Publish(ctx, status{page + 1, pages}); err != nil {
				return err
			}
		}
		return nil
	}))
	defer s.Shutdown(ctx)

	fmt.Printf("%s\n", runToEnd(ctx, s, importer.With(3)).Published)
	// Output: {"Imported":3,"Total":3}
}

// A step with At starts at that time, or when its needs have succeeded if that
// is later.
func ExampleAt_step() {
	announce := scheduler.NewJob[string]("announce")
	launch := scheduler.NewJob[time.Time]("launch")
	ctx := context.Background()
	s := begin(
		scheduler.WithFunc(announce, func(_ context.Context, text string) error {
			fmt.Println(text)
			return nil
		}),
		scheduler.WithFunc(launch, func(ctx context.Context, embargo time.Time) error {
			teaser := announce.Step(ctx, "teaser", "coming soon")
			_, err := announce.Step(ctx, "release", "out now", scheduler.Needs(teaser), scheduler.At(embargo)).Wait(ctx)
			return err
		}),
	)
	defer s.Shutdown(ctx)

	runToEnd(ctx, s, launch.With(time.Now().Add(20*time.Millisecond)))
	// Output:
	// coming soon
	// out now
}
