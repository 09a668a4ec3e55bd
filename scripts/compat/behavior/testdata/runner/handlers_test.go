package main

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

var errScripted = errors.New("scripted failure")

// handlers has the handlers of one release. What they do depends only on the
// input and on the earlier calls with the same idempotency key.
type handlers struct {
	*recorder

	jobs    map[string]job
	release *release
}

func (h *handlers) single(ctx context.Context, input string) (_ string, err error) {
	c := h.called(scheduler.Current(ctx), input, "")
	result := "panic"
	defer func() { h.returned(c, result) }()

	err = h.execute(ctx, c)
	result = describeError(err)
	return input, err
}

func (h *handlers) batch(ctx context.Context, inputs []string) ([]string, error) {
	calls := make([]handlerCall, len(inputs))
	for i, x := range scheduler.CurrentBatch(ctx) {
		calls[i] = h.called(x, inputs[i], fmt.Sprint(" in a batch of ", len(inputs)))
	}

	// The order within a batch is not defined.
	first := slices.MinFunc(calls, func(a, b handlerCall) int { return strings.Compare(a.Run, b.Run) })
	stopped := h.work(ctx, first)

	errs := make(scheduler.BatchError, len(calls))
	for i, c := range calls {
		if errs[i] = stopped; stopped == nil {
			errs[i] = h.scriptedError(c)
		}
		h.returned(c, describeError(errs[i]))
	}
	if errors.Join(errs...) != nil {
		return inputs, errs
	}
	return inputs, nil
}

// execute does the work of a call, and ends it as the job's script says.
func (h *handlers) execute(ctx context.Context, c handlerCall) error {
	if err := h.work(ctx, c); err != nil {
		return err
	}
	if h.outcome(c) == panics {
		panic("scripted panic")
	}
	return h.scriptedError(c)
}

func (h *handlers) work(ctx context.Context, c handlerCall) error {
	j := h.jobs[jobName(c.Input)]
	select {
	case <-time.After(c.vary(j.Work, j.Spread)):
		return nil
	case <-ctx.Done():
		time.Sleep(j.Linger + c.moment())
		return context.Cause(ctx)
	}
}

// vary changes d by up to a share, which differs for each call, so that no two calls end together.
func (c handlerCall) vary(d time.Duration, share float64) time.Duration {
	hash := fnv.New64a()
	hash.Write([]byte(c.Run))
	variation := 2*rand.New(rand.NewPCG(hash.Sum64(), uint64(c.earlier))).Float64() - 1
	return time.Duration(float64(d) * (1 + share*variation))
}

// moment returns a short delay that separates calls which would otherwise continue together.
func (c handlerCall) moment() time.Duration { return c.vary(10*time.Millisecond, 0.9) }

func (h *handlers) outcome(c handlerCall) outcome {
	switch j := h.jobs[jobName(c.Input)]; {
	case c.earlier < len(j.Script):
		return j.Script[c.earlier]
	case j.Repeats:
		return j.Script[len(j.Script)-1]
	}
	return succeeds
}

func (h *handlers) scriptedError(c handlerCall) error {
	delay := h.jobs[jobName(c.Input)].Delay
	switch h.outcome(c) {
	case succeeds:
		return nil
	case givesUp:
		return scheduler.Permanent(errScripted)
	case asksToRetry:
		return scheduler.RetryAfter(errScripted, delay)
	case snoozes:
		return scheduler.Snooze(delay)
	default:
		return errScripted
	}
}
