package main

import (
	"context"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

var invoiceTask = scheduler.NewJob[invoicePayload]("invoice")

type escapementQueue struct{ s *scheduler.Scheduler }

func withEscapementQueue(ctx context.Context, dir string, handle func(), use func(jobQueue) error) error {
	handler := scheduler.WithFunc(invoiceTask, func(context.Context, invoicePayload) error {
		handle()
		return nil
	})
	return program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error { return use(escapementQueue{s}) }, handler)
}

func (q escapementQueue) enqueue(ctx context.Context, jobs []invoicePayload, delay time.Duration) error {
	var opts []scheduler.RunOption
	if delay > 0 {
		opts = append(opts, scheduler.In(delay))
	}
	calls := make([]scheduler.Call, len(jobs))
	for i, job := range jobs {
		calls[i] = invoiceTask.With(job, opts...)
	}
	_, _, err := program.EnqueueMany(ctx, q.s, calls)
	return err
}

func (q escapementQueue) completed(ctx context.Context) (int64, error) {
	stats, err := q.s.Stats(ctx)
	return stats.History, err
}

func withEscapementEngine(ctx context.Context, dir string, handle func(), use func(workflowFunc) error) error {
	workflow := scheduler.WithFunc(invoiceTask, func(ctx context.Context, _ invoicePayload) error {
		for i := range workflowSteps {
			if _, err := scheduler.Step(ctx, strconv.Itoa(i), func(context.Context) (int, error) { handle(); return i, nil }); err != nil {
				return err
			}
		}
		return nil
	})
	return program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error {
		return use(func(ctx context.Context, in invoicePayload) error {
			future, err := invoiceTask.Enqueue(ctx, s, in)
			if err != nil {
				return err
			}
			_, err = future.Wait(ctx)
			return err
		})
	}, workflow, scheduler.WithConcurrency(callers))
}
