//go:build unix

package soak_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// A plan is the input of every task. It determines what the handler does.
type plan struct {
	Seed    uint64
	Nested  bool   // a child workflow, which has no children itself
	Padding string // makes some inputs too large for the run cache
}

func drawPlan(rnd *rand.Rand) plan {
	return plan{Seed: rnd.Uint64(), Padding: sometimes(rnd, 10, strings.Repeat("x", 2000))}
}

var (
	quickRetry = scheduler.Retry(scheduler.Backoff{Initial: 50 * time.Millisecond, Max: time.Second, Attempts: 4})

	job      = scheduler.NewTask[plan, int]("job", untimed, quickRetry, scheduler.Expect(scheduler.Objective{Within: 10 * time.Second, Tolerate: 0.2, Every: time.Minute}))
	batched  = scheduler.NewTask[plan, int]("batched", untimed, quickRetry)
	workflow = scheduler.NewTask[plan, int]("workflow", untimed, quickRetry)
	nudge    = scheduler.NewSignal[int]("nudge")

	errPlanned = errors.New("planned failure")
)

func drawTask(rnd *rand.Rand) scheduler.Task[plan, int] {
	return pick(rnd, job, job, job, batched, batched, workflow)
}

func handlers(rnd *rand.Rand) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(job, runJob),
		scheduler.WithBatch(batched, pick(rnd, 2, 8, 50), upTo(rnd, 300*time.Millisecond), runBatch),
		scheduler.WithHandler(workflow, runWorkflow),
		scheduler.WithHandler(mailTask, sendMail),
		scheduler.WithHandler(exportTask, runExport),
		scheduler.WithHandler(payrollTask, runPayroll),
		scheduler.WithHandler(transferTask, runTransfer),
	}
}

// runJob works briefly. Some jobs fail, snooze, save a checkpoint or write to their log.
func runJob(ctx context.Context, p plan) (int, error) {
	x, rnd := scheduler.Current(ctx), rand.New(rand.NewPCG(p.Seed, 0))
	work, first := upTo(rnd, pick[time.Duration](rnd, 10, 10, 30, 300, 1000)*time.Millisecond), x.Attempt() == 1
	if !first {
		work /= 20 // within every timeout
	}
	if err := harness.Sleep(ctx, work); err != nil {
		return 0, err
	}

	switch n := rnd.IntN(30); {
	case n == 0:
		return 0, scheduler.Permanent(errPlanned)
	case n == 1 && first:
		return 0, errPlanned
	case n == 2 && first:
		return 0, scheduler.Snooze(100 * time.Millisecond)
	case n == 3 && first:
		return 0, scheduler.RetryAfter(errPlanned, 100*time.Millisecond)
	case n == 4 && first:
		return 0, errors.Join(x.Checkpoint(p.Seed), errPlanned)
	case n == 5:
		x.Progress(0.5, "halfway")
		fmt.Fprintln(x.Output(), "working on", p.Seed)
	}
	return 1, nil
}

// runBatch fails the first attempt of some of its runs.
func runBatch(ctx context.Context, plans []plan) ([]int, error) {
	if err := harness.Sleep(ctx, 10*time.Millisecond); err != nil {
		return nil, err
	}
	results, errs := make([]int, len(plans)), make(scheduler.BatchError, len(plans))
	for i, x := range scheduler.CurrentBatch(ctx) {
		if plans[i].Seed%10 == 0 && x.Attempt() == 1 {
			errs[i] = errPlanned
		}
	}
	if errors.Join(errs...) != nil {
		return results, errs
	}
	return results, nil
}

// runWorkflow declares a few steps of random kinds, the same ones in each replay.
func runWorkflow(ctx context.Context, p plan) (int, error) {
	rnd := rand.New(rand.NewPCG(p.Seed, 0))
	for i := range 1 + rnd.IntN(3) {
		if err := runStage(ctx, rnd, fmt.Sprint("stage", i), p.Nested); err != nil {
			if _, failed := errors.AsType[*scheduler.RunError](err); failed {
				err = scheduler.Permanent(err)
			}
			return 0, err
		}
	}
	switch rnd.IntN(10) {
	case 0, 1:
		return 0, scheduler.Permanent(errPlanned)
	case 2:
		if !p.Nested {
			return 0, workflow.ContinueAsNew(ctx, plan{Seed: rnd.Uint64(), Nested: true})
		}
	}
	return 1, nil
}

func runStage(ctx context.Context, rnd *rand.Rand, name string, nested bool) (err error) {
	queue := scheduler.InQueue(pick(rnd, queues...))
	in, delay := plan{Seed: rnd.Uint64(), Nested: true}, upTo(rnd, 500*time.Millisecond)
	switch rnd.IntN(8) {
	case 0:
		step := job.Step(ctx, name, in, queue)
		job.Step(ctx, name+"-undo", plan{Seed: rnd.Uint64()}, queue, scheduler.Needs(step), scheduler.Undo())
		_, err = step.Wait(ctx)
	case 1:
		job.Step(ctx, name, in, queue, pick(rnd, scheduler.Undo(), scheduler.Finally()))
	case 2:
		_, err = scheduler.WaitAny(ctx, name, nudge.Receive(ctx, name+"-signal"), scheduler.Timer(ctx, name+"-timer", 3*delay))
	case 3:
		err = scheduler.Sleep(ctx, name, delay)
	case 4:
		_, err = scheduler.Step(ctx, name, func(context.Context) (int, error) { return 1, nil })
	case 5:
		_, err = scheduler.WaitAll(ctx, []scheduler.Future[int]{
			batched.Step(ctx, name+"-1", in, queue), batched.Step(ctx, name+"-2", plan{Seed: rnd.Uint64()}, queue),
		})
	case 6:
		_, err = job.Step(ctx, name, in, queue, scheduler.Key(pick(rnd, keys...))).Wait(ctx)
	case 7:
		if !nested {
			_, err = workflow.Step(ctx, name, in, queue).Wait(ctx)
		}
	}
	return err
}
