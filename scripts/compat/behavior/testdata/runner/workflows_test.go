package main

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

var approval = scheduler.NewSignal[string]("approval")

// startBranch calls scheduler.Go. It is nil unless the baseline has branches.
var startBranch func(ctx context.Context, name string, f func(context.Context) (string, error)) scheduler.Future[string]

// workflow executes the steps of its job, and then the job's own script.
func (h *handlers) workflow(ctx context.Context, input string) (_ string, err error) {
	c := h.called(scheduler.Current(ctx), input, "")
	result := "suspension or panic"
	defer func() { h.returned(c, result) }()

	time.Sleep(c.moment())
	if err = h.runSteps(ctx, c); err == nil {
		result = "panic" // the script does not suspend
		own := c
		own.earlier = h.count(c.Run + " end") // replays do not advance the script
		err = h.execute(ctx, own)
	}
	result = describeError(err)
	return input, err
}

func (h *handlers) runSteps(ctx context.Context, parent handlerCall) error {
	var parallel []scheduler.Future[string]
	for i, st := range h.jobs[jobName(parent.Input)].Steps {
		// A step's input ends with its parent's name, which belongsTo relies on.
		name, input := fmt.Sprint("step", i), st.Call.Job+"/"+parent.Run
		declare := func(ctx context.Context, opts ...scheduler.StepOption) scheduler.Future[string] {
			for _, o := range st.Call.Options.list() {
				opts = append(opts, o)
			}
			return h.release.task(st.Call.Task).Step(ctx, name, input, opts...)
		}

		var err error
		switch st.Kind {
		case awaitedStep:
			_, err = declare(ctx).Wait(ctx)
		case parallelStep:
			parallel = append(parallel, declare(ctx))
		case racedStep:
			err = race(ctx, name, st, declare(ctx))
		case branchStep:
			if startBranch != nil {
				err = race(ctx, name, st, startBranch(ctx, name+" branch", func(ctx context.Context) (string, error) {
					return declare(ctx).Wait(ctx)
				}))
			}
		case deferredStep:
			defer declare(ctx) // also at a suspension
		case undoStep:
			declare(ctx, scheduler.Undo())
		case finallyStep:
			declare(ctx, scheduler.Finally())
		case inlineStep:
			_, err = scheduler.Step(ctx, name, func(ctx context.Context) (string, error) {
				return input, h.inline(ctx, parent, input)
			})
		case sleepStep:
			err = scheduler.Sleep(ctx, name, st.Delay)
		case signalStep:
			_, err = scheduler.WaitAny(ctx, name, approval.Receive(ctx, name+" signal"), scheduler.Timer(ctx, name+" timer", st.Delay))
		default:
			panic("unknown step " + st.Kind)
		}
		if err != nil {
			return err
		}
	}

	_, err := scheduler.WaitAll(ctx, parallel)
	return err
}

// race waits for f, or cancels it after the step's delay.
func race(ctx context.Context, name string, st step, f scheduler.Future[string]) error {
	winner, err := scheduler.WaitAny(ctx, name+" race", f, scheduler.Timer(ctx, name+" timer", st.Delay))
	switch {
	case err != nil:
	case winner == 0:
		_, err = f.Wait(ctx)
	default:
		_ = f.Cancel(ctx) // it has finished if this is a replay
	}
	return err
}

func (h *handlers) inline(ctx context.Context, parent handlerCall, input string) error {
	c := handlerCall{event: event{Kind: handlerCalled, Run: input, Task: inlineTask, Input: input}, earlier: h.count(input)}
	h.record(c.event)
	result := "panic"
	defer func() { h.returned(c, result) }()

	err := h.execute(ctx, c)
	result = describeError(err)
	return err
}
