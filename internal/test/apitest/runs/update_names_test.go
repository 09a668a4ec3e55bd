package runs_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/schedulertest"
)

// Any valid name is a signal's, whatever updates the workflow has. Each kind of message is
// sent while only the other is awaited, or is buffered ahead of it.
func TestUpdate_SharesAnyNameWithASignal(t *testing.T) {
	desk := scheduler.NewTask[string, []string]("desk")
	handler := scheduler.WithHandler(desk, func(ctx context.Context, name string) (got []string, err error) {
		for i, kind := range []string{"signal", "update", "update", "signal"} {
			step, value := fmt.Sprint(kind, i), ""
			if kind == "signal" {
				value, err = scheduler.NewSignal[string](name).Receive(ctx, step).Wait(ctx)
			} else {
				var req scheduler.Request[string, string]
				if req, err = scheduler.NewUpdate[string, string](name).Receive(ctx, step).Wait(ctx); err == nil {
					value, err = req.Value, req.Reply(ctx, step, nil)
				}
			}
			if err != nil {
				return nil, err
			}
			got = append(got, value)
		}
		return got, nil
	})

	for _, mode := range []string{"local", "remote"} {
		t.Run(mode, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s *scheduler.Scheduler
				var c scheduler.Client
				if mode == "local" {
					s = apitest.Start(t, handler, schedulertest.ForceReplay(t))
					c = s
				} else {
					s = apitest.Start(t)
					remotetest.StartWorker(t, s, handler)
					c, _ = remotetest.NewClient(t, s)
				}

				for _, name := range []string{"ring", "$update ring", "$reply ring", "$" + strings.Repeat("n", 254)} {
					run := apitest.Enqueue(t, s, desk, name)
					signal, update := scheduler.NewSignal[string](name), scheduler.NewUpdate[string, string](name).WithKey("k")
					time.Sleep(time.Second)
					short, cancel := context.WithTimeout(t.Context(), time.Second)
					apitest.WantErr(t, "call of a signal wait", apitest.ErrOf(update.Call(short, c, run.ID(), "u1")), scheduler.ErrOutcomeUnknown)
					cancel()

					apitest.NoError(t, signal.WithKey("k").Send(t.Context(), c, run.ID(), "s1"))
					time.Sleep(time.Second)
					apitest.NoError(t, signal.Send(t.Context(), c, run.ID(), "s2"))
					for _, call := range []struct{ key, want string }{{"k", "update1"}, {"l", "update2"}} {
						reply, err := update.WithKey(call.key).Call(t.Context(), c, run.ID(), "u2")
						apitest.NoError(t, err)
						apitest.WantEqual(t, "reply", reply, call.want)
					}

					got, err := run.Wait(t.Context())
					apitest.NoError(t, err)
					apitest.WantLines(t, name, got, "s1", "u1", "u2", "s2")
					wait := apitest.Steps(t, s, run.ID())["signal0"]
					apitest.WantLines(t, "signal wait", []string{wait.StepKind, wait.Signal, wait.Update}, "signal", name, "")
				}
			})
		})
	}
}

func TestUpdate_NeverTakesAnotherStepForItsReply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		impostor := scheduler.NewSignal[int](retryplan.ReplyName("ring", workflowops.RequestID("ring", "k")))
		replied := make(chan error, 1)
		s := apitest.Start(t, scheduler.WithHandler(till, func(ctx context.Context, _ int) (int, error) {
			if _, err := impostor.Next(ctx).Wait(ctx); err != nil {
				return 0, err
			}
			req, err := ring.Receive(ctx, "order").Wait(ctx)
			if err == nil {
				replied <- req.Reply(ctx, 1, nil)
			}
			return 0, err
		}))

		id := apitest.Enqueue(t, s, till, 0).ID()
		apitest.NoError(t, impostor.Send(t.Context(), s, id, 999))
		apitest.WantErr(t, "call", apitest.ErrOf(ring.WithKey("k").Call(t.Context(), s, id, tillOrder{})), scheduler.ErrRunEnded)
		apitest.WantErr(t, "reply", <-replied, scheduler.ErrDuplicate)
	})
}
