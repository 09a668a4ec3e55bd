package remote_test

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

func firstErrorOf[T any](seq iter.Seq2[T, error]) error {
	for _, err := range seq {
		if err != nil {
			return err
		}
	}
	return nil
}

// repeatableCalls returns calls of c that succeed or block, however often they are made.
func repeatableCalls(ctx context.Context, c *remote.Client, pending scheduler.RunID) map[string]func() error {
	signal, update := scheduler.NewSignal[int]("nudge"), scheduler.NewUpdate[int, int]("ask")
	call, schedules := block.With(0, scheduler.In(time.Hour)), scheduler.SchedulesOf(c)
	start := call.With(scheduler.Unique("pending"))
	return map[string]func() error{
		"Enqueue":        func() error { return apitest.ErrOf(c.Enqueue(ctx, call)) },
		"EnqueueEach":    func() error { return apitest.ErrOf(c.EnqueueEach(ctx, []scheduler.Call{call})) },
		"Get":            func() error { return apitest.ErrOf(c.Get(ctx, pending)) },
		"Await":          func() error { return apitest.ErrOf(c.Await(ctx, pending)) },
		"Find":           func() error { return apitest.ErrOf(block.Find(ctx, c, "pending")) },
		"Runs":           func() error { return firstErrorOf(c.Runs(ctx, scheduler.RunFilter{})) },
		"Logs":           func() error { return firstErrorOf(c.Logs(ctx, pending, scheduler.LogFilter{Follow: true})) },
		"Follow":         func() error { return firstErrorOf(scheduler.NewStream[int]("items").Follow(ctx, c, pending, 0)) },
		"Reschedule":     func() error { return c.Reschedule(ctx, pending, scheduler.In(time.Hour)) },
		"Send":           func() error { return signal.Send(ctx, c, pending, 1) },
		"SendOrStart":    func() error { return apitest.ErrOf(signal.SendOrStart(ctx, c, start, 1)) },
		"Call":           func() error { return apitest.ErrOf(update.Call(ctx, c, pending, 1)) },
		"set schedule":   func() error { return schedules.Set(ctx, "hourly", scheduler.Every(time.Hour), block.With(0)) },
		"list schedules": func() error { return firstErrorOf(schedules.List(ctx, scheduler.ScheduleFilter{})) },
		"CallOrStart": func() error {
			_, _, err := update.CallOrStart(ctx, c, start, 1)
			return err
		},
		"Cancel": func() error {
			if err := c.Cancel(ctx, scheduler.NewRunID()); !errors.Is(err, scheduler.ErrNotFound) {
				return err
			}
			return nil
		},
	}
}

func TestLongClient_ShutdownReturnsDocumentedErrors(t *testing.T) {
	documented := []error{nil, scheduler.ErrClosed, scheduler.ErrOutcomeUnknown, context.DeadlineExceeded}
	for _, stopped := range []string{"scheduler", "server", "client"} {
		t.Run(stopped, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, worksFor)}
				stopServer := w.serve("a", w.s, remote.AllowSchedules())
				pending := apitest.Enqueue(t, w.s, block, 0, scheduler.In(time.Hour), scheduler.Unique("pending")).ID()
				c := w.client()

				var callers sync.WaitGroup
				for name, call := range repeatableCalls(w.timeout(2*time.Second), c, pending) {
					callers.Go(func() {
						for range 30 {
							err := call()
							if !slices.ContainsFunc(documented, func(target error) bool { return errors.Is(err, target) }) {
								t.Errorf("%s: %v", name, err)
								return
							}
						}
					})
				}

				time.Sleep(20 * time.Millisecond)
				switch stopped {
				case "scheduler":
					apitest.Shutdown(t, w.s)
				case "server":
					stopServer()
				case "client":
					c.Close()
				}
				callers.Wait()
			})
		})
	}
}
