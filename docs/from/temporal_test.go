package from_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/migration"
	"github.com/escapement-go/scheduler/schedulertest"
)

var temporalOptions = migration.TemporalOptions("orders", "billing")

func startWorkflow[In, Out any](ctx context.Context, c scheduler.Client, task scheduler.Task[In, Out], id string, in In) (scheduler.Future[Out], error) {
	run, err := task.Enqueue(ctx, c, in, scheduler.Unique(id))
	if duplicate, ok := errors.AsType[*scheduler.UniqueError](err); ok {
		return task.Future(c, duplicate.Holder), nil
	}
	return run, err
}

func TestLongTemporal_RepeatedOrder(t *testing.T) {
	for name, c := range map[string]struct {
		task    scheduler.Task[Order, string]
		charges int64
	}{
		"reject duplicate": {Fulfill, 1},
		"allow duplicate":  {scheduler.NewTask[Order, string]("order", TemporalWorkflow("orders", false)...), 3},
	} {
		t.Run(name, func(t *testing.T) {
			var charges atomic.Int64
			runGuide(t, temporalOptions, func(t *testing.T, s *schedulertest.Scheduler) {
				ctx := t.Context()
				for _, downtime := range []time.Duration{0, time.Minute, 29 * day} {
					s.Outage(downtime)
					s.Advance(time.Hour) // retention catches up
					order, err := startWorkflow(ctx, s, c.task, "order-1", Order{Address: "Main Street"})
					apitest.NoError(t, err)
					again, err := startWorkflow(ctx, s, c.task, "order-1", Order{})
					apitest.NoError(t, err)

					err = Approve.Send(ctx, s, order.ID(), scheduler.Approval{Approved: true})
					if finished := c.charges == 1 && downtime > 0; finished {
						apitest.WantErr(t, "Send to a finished run", err, scheduler.ErrConflict)
					} else {
						apitest.NoError(t, err)
					}
					parcel, err := again.Wait(ctx)
					apitest.NoError(t, err)
					apitest.WantEqual(t, "parcel", parcel, "Main Street")
				}
				apitest.WantEqual(t, "charges", charges.Load(), c.charges)
			}, scheduler.WithDataDir("data"), scheduler.WithHandler(c.task, fulfill), scheduler.WithHandler(Ship, apitest.Echoes),
				scheduler.WithHandler(Charge, func(context.Context, string) (string, error) { return fmt.Sprint(charges.Add(1)), nil }),
				scheduler.WithFunc(Refund, func(context.Context, string) error { return nil }))
		})
	}
}

// Temporal's default policy starts at a second, doubles up to 100 seconds and never ends.
func TestTemporal_ActivityRetries(t *testing.T) {
	var starts []time.Time
	runGuide(t, temporalOptions, func(t *testing.T, s *schedulertest.Scheduler) {
		apitest.Wait(t, apitest.Enqueue(t, s.Scheduler, Charge, "card"))
		for n := range 29 {
			want := min(time.Second<<n, 100*time.Second)
			if n == 0 {
				want += time.Minute
			}
			apitest.WantEqual(t, fmt.Sprint("interval ", n), starts[n+1].Sub(starts[n]).Round(time.Second), want)
		}
	}, scheduler.WithHandler(Charge, func(ctx context.Context, _ string) (string, error) {
		starts = append(starts, time.Now())
		switch len(starts) {
		case 1:
			<-ctx.Done()
		case 30:
			return "paid", nil
		}
		return "", errOutage
	}))
}

// The workflow ignores both errors, so only the task step outlasts an outage.
func TestTemporal_LocalActivityNeedsTaskStep(t *testing.T) {
	var saved []string
	save := func(_ context.Context, by string) (string, error) {
		if time.Since(apitest.Epoch) < 3*time.Second {
			return "", errOutage
		}
		saved = append(saved, by)
		return "", nil
	}
	task := scheduler.NewTask[string, string]("status.save", TemporalActivity("orders", time.Second)...)
	runGuide(t, temporalOptions, func(t *testing.T, s *schedulertest.Scheduler) {
		apitest.Wait(t, apitest.Enqueue(t, s.Scheduler, Fulfill, Order{}))
		apitest.WantLines(t, "saved by", saved, "task")
	}, scheduler.WithHandler(task, save), scheduler.WithHandler(Fulfill, func(ctx context.Context, _ Order) (string, error) {
		_, _ = scheduler.Step(ctx, "inline", func(ctx context.Context) (string, error) { return save(ctx, "inline") })
		_, _ = task.Step(ctx, "task", "task", scheduler.TotalTimeout(5*time.Second)).Wait(ctx)
		return "", nil
	}))
}

// Each activity holds its slot while a service waits for a run in the other queue.
func TestLongTemporal_QueuesDoNotStarveEachOther(t *testing.T) {
	const orders = 2100 // more than the slots of both queues
	var service func(card string) (string, error)
	call := scheduler.NewTask[string, string]("billing.call", TemporalActivity("orders", time.Minute)...)
	runGuide(t, temporalOptions, func(t *testing.T, s *schedulertest.Scheduler) {
		service = func(card string) (string, error) {
			time.Sleep(time.Second)
			payment, err := Charge.Enqueue(t.Context(), s, card)
			if err != nil {
				return "", err
			}
			return payment.Wait(t.Context())
		}
		for range orders {
			apitest.Enqueue(t, s.Scheduler, call, "card")
		}
		s.Advance(10 * time.Second)
		s.WantRuns(t, call.Name(), orders)
	}, scheduler.WithHandler(Charge, apitest.Echoes),
		scheduler.WithHandler(call, func(_ context.Context, card string) (string, error) { return service(card) }))
}

var Shipment = scheduler.NewTask[string, string]("shipment", TemporalWorkflow("orders", true)...)

func shipWithID(ctx context.Context, id, address string) (string, error) {
	child, err := Shipment.Start(ctx, "start "+id, address, scheduler.Unique(id))
	if err != nil {
		return "", err
	}
	return child.Wait(ctx)
}

func TestLongTemporal_ChildrenWithIDsInBranches(t *testing.T) {
	ids := []string{"parcel-1", "parcel-2"}
	runGuide(t, temporalOptions, func(t *testing.T, s *schedulertest.Scheduler) {
		order := apitest.Enqueue(t, s.Scheduler, Fulfill, Order{})
		for _, id := range ids {
			s.Advance(5 * time.Minute)
			s.Outage(time.Minute)
			child, err := Shipment.Find(t.Context(), s, id)
			apitest.NoError(t, err)
			apitest.NoError(t, Approve.Send(t.Context(), s, child.ID(), scheduler.Approval{}))
		}
		got, err := Fulfill.Future(s, order.ID()).Wait(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "parcels", got, fmt.Sprint(ids))
		s.WantRuns(t, "shipment", len(ids))
	}, scheduler.WithDataDir("data"), scheduler.WithHandler(Fulfill, func(ctx context.Context, _ Order) (string, error) {
		var branches []scheduler.Future[string]
		for _, id := range ids {
			branches = append(branches, scheduler.Go(ctx, id, func(ctx context.Context) (string, error) { return shipWithID(ctx, id, id) }))
		}
		parcels, err := scheduler.WaitAll(ctx, branches)
		return fmt.Sprint(parcels), err
	}), scheduler.WithHandler(Shipment, awaitDelivery))
}

func shipAsStep(ctx context.Context, o Order) (string, error) {
	return Shipment.Step(ctx, "ship", o.Address).Wait(ctx)
}

func TestTemporal_SignalsChildThroughParent(t *testing.T) {
	runGuide(t, temporalOptions, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx := t.Context()
		apitest.Enqueue(t, s.Scheduler, Fulfill, Order{}, scheduler.Unique("order-1"))
		order, err := Fulfill.Find(ctx, s, "order-1")
		apitest.NoError(t, err)
		s.Advance(time.Hour)
		steps := apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{Parent: order.ID()}))
		if len(steps) != 1 || steps[0].Step != "ship" {
			t.Fatalf("steps = %v, want ship", steps)
		}
		apitest.NoError(t, Approve.Send(ctx, s, steps[0].ID, scheduler.Approval{}))
		apitest.Wait(t, order)
		s.WantRuns(t, "shipment", 1)
	}, scheduler.WithHandler(Shipment, awaitDelivery), scheduler.WithHandler(Fulfill, shipAsStep))
}

func awaitDelivery(ctx context.Context, address string) (string, error) {
	_, err := Approve.Receive(ctx, "delivered").Wait(ctx)
	return address, err
}
