//go:build !legacy

package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// All statements share one update, so a request that is delivered twice reaches a later one.
var question = scheduler.NewUpdate[int, int64]("question")

// serveUpdate starts the task of o and replies to its request. Each replay passes another
// value to Reply. Variant 1 races the request against a timer, and variant 2 rejects it.
func (x *execution) serveUpdate(ctx context.Context, o *op) error {
	caller, next := x.declare(ctx, o, o.name()), question.Receive(ctx, "request "+o.name())
	if o.variant == 1 {
		if _, err := scheduler.WaitAny(ctx, "race "+o.name(), next, scheduler.Timer(ctx, "timer "+o.name(), time.Nanosecond)); err != nil {
			return err
		}
	}
	req, err := next.Wait(ctx)
	if err != nil {
		return err
	}
	if req.Value != o.id {
		x.emit(fmt.Sprint(o.name(), " got the request of statement ", req.Value))
	}

	value := x.lastResult.Add(1)
	if o.variant == 2 {
		err = fmt.Errorf("refusal %d", value)
	}
	if err := req.Reply(ctx, value, err); err != nil {
		return err
	}
	_, err = caller.Wait(ctx)
	return err
}

// callUpdate makes the request of o twice, and checks that all calls get the same outcome.
func (x *execution) callUpdate(ctx context.Context, o *op) error {
	attempt := scheduler.Current(ctx)
	for range 2 {
		value, err := question.WithKey(o.name()).Call(ctx, attempt.Client(), attempt.Run().Parent, o.id)
		if errors.Is(err, scheduler.ErrRunEnded) {
			<-ctx.Done() // the workflow was interrupted, which cancels this task
		}
		if err != nil && !errors.Is(err, scheduler.ErrRejected) {
			return err
		}
		got := fmt.Sprint(value, err)
		if first, _ := x.results.LoadOrStore("reply "+o.name(), got); first != got || (err != nil) != (o.variant == 2) {
			x.emit(fmt.Sprintf("%s got the reply %s, and first %s", o.name(), got, first))
		}
	}
	return nil
}
