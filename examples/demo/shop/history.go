package shop

import (
	"context"
	"math"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// Orders numbered below firstLiveOrder are sample history.
const firstLiveOrder = 80000

// seedHistory creates sample orders for the past hour, newest first, so that the
// console's charts do not start empty. The runs execute now, but the charts use the
// timestamps in their IDs, which are backdated.
func seedHistory(ctx context.Context, s *scheduler.Scheduler) error {
	now, order := time.Now(), firstLiveOrder
	for minute := range 60 {
		orders := int(float64(time.Minute/orderInterval) * (0.7 + 0.2*math.Cos(float64(minute)/6) + rand.Float64()/10))
		var calls []scheduler.Call
		for i := range orders {
			order--
			at := now.Add(-time.Duration(minute)*time.Minute - time.Duration(i)*time.Minute/time.Duration(orders))
			calls = append(calls, orderCalls(order, at)...)
		}
		if _, err := s.EnqueueMany(ctx, calls); err != nil {
			return err
		}
	}
	return nil
}

// inPastOutage reports whether an order created by [seedHistory] falls within a
// simulated payment outage. The first payment attempt of such an order fails.
func inPastOutage(order int) bool { return order > firstLiveOrder-950 && order < firstLiveOrder-750 }

// idAt gives a run a new ID with the timestamp at.
func idAt(at time.Time) scheduler.RunOption {
	return scheduler.WithID(scheduler.RunID(store.NewRunID(at, store.Entropy(0, rand.Uint64()))))
}

func workOnOrder(ctx context.Context, order int, mean time.Duration) error {
	if order < firstLiveOrder {
		return nil
	}
	return work(ctx, mean)
}
