package runs_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An offloadingCodec replaces every payload by its hash.
type offloadingCodec struct{ blobs sync.Map }

func (c *offloadingCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	hash := sha256.Sum256(plain)
	c.blobs.Store(string(hash[:]), string(plain))
	return hash[:], nil
}

func (c *offloadingCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	plain, _ := c.blobs.Load(string(data))
	return []byte(plain.(string)), nil
}

func TestMaxPayload_LimitsInputsAfterCodec(t *testing.T) {
	size, poke := scheduler.NewTask[string, int]("size", scheduler.Retry(scheduler.Backoff{Attempts: 1})), scheduler.NewSignal[int]("poke")
	large := strings.Repeat("x", 2000)
	handler := scheduler.WithHandler(size, func(ctx context.Context, in string) (int, error) {
		switch in {
		case "step":
			return size.Step(ctx, "step", large).Wait(ctx)
		case "continue":
			return 0, size.ContinueAsNew(ctx, large)
		}
		return len(in), nil
	})
	enqueue := func(in string) func(context.Context, *scheduler.Scheduler) (scheduler.Future[int], error) {
		return func(ctx context.Context, s *scheduler.Scheduler) (scheduler.Future[int], error) {
			return size.Enqueue(ctx, s, in)
		}
	}

	for name, start := range map[string]func(context.Context, *scheduler.Scheduler) (scheduler.Future[int], error){
		"Enqueue": enqueue(large), "Step": enqueue("step"), "ContinueAsNew": enqueue("continue"),
		"SendOrStart": func(ctx context.Context, s *scheduler.Scheduler) (scheduler.Future[int], error) {
			id, err := poke.SendOrStart(ctx, s, size.With(large, scheduler.Unique("u")), 1)
			return size.Future(s, id), err
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, err := start(t.Context(), apitest.Start(t, handler, scheduler.WithMaxPayload(1024), scheduler.WithCodec(new(offloadingCodec))))
				apitest.NoError(t, err)
				got, err := f.Wait(t.Context())
				apitest.NoError(t, err)
				apitest.WantEqual(t, "size", got, len(large))

				if f, err = start(t.Context(), apitest.Start(t, handler, scheduler.WithMaxPayload(1024))); err == nil {
					_, err = f.Wait(t.Context()) // a run's error keeps only the text
				}
				if err == nil || !strings.Contains(err.Error(), "exceeds the limit of 1024") {
					t.Errorf("without a codec: got %v, want a payload error", err)
				}
			})
		})
	}
}

// resultOf runs a workflow with the handler f, and returns its result within a minute.
func resultOf(t *testing.T, f func(context.Context, scheduler.None) (string, error), opts ...scheduler.Option) string {
	t.Helper()
	flow := scheduler.NewTask[scheduler.None, string]("flow")
	run := apitest.Enqueue(t, apitest.Start(t, append(opts, scheduler.WithHandler(flow, f))...), flow, scheduler.None{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	got, err := run.Wait(ctx)
	apitest.NoError(t, err)
	return got
}

func TestReceive_ExpiresAtOnceAfterDeadline(t *testing.T) {
	for _, left := range []time.Duration{0, -time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			got := resultOf(t, func(ctx context.Context, _ scheduler.None) (string, error) {
				_, err := scheduler.NewSignal[int]("answer").Receive(ctx, "answer", scheduler.ExpireAfter(left)).Wait(ctx)
				return fmt.Sprint(errors.Is(err, scheduler.ErrExpired)), nil
			})
			apitest.WantEqual(t, "expired", got, "true")
		})
	}
}

func TestStep_PassesZeroRunID(t *testing.T) {
	type request struct{ ReplyTo scheduler.RunID }
	echo := scheduler.NewTask[request, request]("echo")
	synctest.Test(t, func(t *testing.T) {
		got := resultOf(t, func(ctx context.Context, _ scheduler.None) (string, error) {
			out, err := echo.Step(ctx, "echo", request{}).Wait(ctx)
			return fmt.Sprint(out.ReplyTo.IsZero()), err
		}, scheduler.WithHandler(echo, func(_ context.Context, in request) (request, error) { return in, nil }))
		apitest.WantEqual(t, "zero", got, "true")
	})
}

func TestFrom_FollowsStepWithoutResult(t *testing.T) {
	job := scheduler.NewJob[scheduler.None]("job")
	synctest.Test(t, func(t *testing.T) {
		got := resultOf(t, func(ctx context.Context, _ scheduler.None) (string, error) {
			first := job.From(ctx, "first", scheduler.Timer(ctx, "timer", time.Second))
			_, err := job.From(ctx, "second", first).Wait(ctx)
			return "done", err
		}, scheduler.WithFunc(job, func(context.Context, scheduler.None) error { return nil }))
		apitest.WantEqual(t, "result", got, "done")
	})
}

func TestWaitAny_EarliestDeadlineWinsAfterOutage(t *testing.T) {
	flow := scheduler.NewTask[string, int]("flow")
	handler := scheduler.WithHandler(flow, func(ctx context.Context, early string) (int, error) {
		late := scheduler.Timer(ctx, "late", 30*time.Minute)
		switch early {
		case "signal":
			return scheduler.WaitAny(ctx, "race", late, scheduler.NewSignal[int]("answer").Receive(ctx, "early", scheduler.ExpireAfter(15*time.Minute)))
		case "task":
			return scheduler.WaitAny(ctx, "race", late, flow.Step(ctx, "early", "stuck", scheduler.TotalTimeout(15*time.Minute), scheduler.Requires("absent")))
		}
		return scheduler.WaitAny(ctx, "race", late, scheduler.Timer(ctx, "early", 15*time.Minute))
	})
	for _, early := range []string{"timer", "signal", "task"} {
		t.Run(early, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := scheduler.WithDataDir(t.TempDir())
				s := apitest.Start(t, dir, handler)
				id := apitest.Enqueue(t, s, flow, early).ID()
				time.Sleep(5 * time.Minute)
				apitest.Shutdown(t, s)
				time.Sleep(time.Hour)

				got, err := flow.Future(apitest.Start(t, dir, handler), id).Wait(t.Context())
				apitest.NoError(t, err)
				apitest.WantEqual(t, "winner", got, 1)
			})
		})
	}
}
