package docs_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type DeliveryStatus struct{ Stage string }

var Delivery = scheduler.NewJob[string]("delivery", scheduler.Timeout(time.Minute), scheduler.SharedTrace())

func followDelivery(ctx context.Context, s scheduler.Client, show func(DeliveryStatus)) error {
	run, err := Delivery.Find(ctx, s, "order-4711")
	if err != nil {
		return err
	}
	for status, err := range scheduler.Watch[DeliveryStatus](ctx, s, run.ID()) {
		if err != nil {
			return err
		}
		show(status)
	}
	return nil
}

func TestMessages_FindAndWatch(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := Delivery.Enqueue(t.Context(), s, "lamp", scheduler.Unique("order-4711")); err != nil {
			t.Fatal(err)
		}
		var stages []string
		err := followDelivery(t.Context(), s, func(status DeliveryStatus) { stages = append(stages, status.Stage) })
		if want := []string{"packed", "shipped"}; err != nil || !slices.Equal(stages, want) {
			t.Errorf("got %q and error %v, want %q", stages, err, want)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(Delivery, func(ctx context.Context, _ string) error {
		if err := scheduler.Publish(ctx, DeliveryStatus{"packed"}); err != nil {
			return err
		}
		if err := scheduler.Sleep(ctx, "pickup", time.Hour); err != nil {
			return err
		}
		return scheduler.Publish(ctx, DeliveryStatus{"shipped"})
	}))
}
