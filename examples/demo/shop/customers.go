package shop

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
)

var tenants = []string{"acme", "lotus", "northwind", "hill & co", "qingdao-tea"}

const orderInterval = time.Second

func (dc *demoCluster) simulateCustomers(ctx context.Context) {
	if n := dc.runningNode(); n != nil {
		_, _ = publishTask.Enqueue(ctx, n.s, 24) // start one workflow now rather than at night
	}

	next := time.NewTicker(orderInterval)
	defer next.Stop()
	for order := firstLiveOrder; ctx.Err() == nil; order++ {
		if n := dc.runningNode(); n != nil {
			call, cancel := context.WithTimeout(ctx, 5*time.Second)
			if err := placeOrder(call, n.s, order); err != nil && ctx.Err() == nil {
				dc.logger.Warn("order failed", "order", order, "error", err)
			}
			cancel()
		}
		select {
		case <-next.C:
		case <-ctx.Done():
		}
	}
}

// placeOrder atomically enqueues the runs for one order.
func placeOrder(ctx context.Context, s *scheduler.Scheduler, order int) error {
	_, err := s.EnqueueMany(ctx, orderCalls(order, time.Now()))
	return err
}

func orderCalls(order int, at time.Time) []scheduler.Call {
	tenant := scheduler.ForTenant(tenants[min(rand.IntN(5), rand.IntN(5))])
	number := scheduler.Meta("order", fmt.Sprint(order))
	mail := emailInput{To: "mei@example.com", Template: "receipt", Order: order}
	calls := []scheduler.Call{
		captureTask.With(paymentInput{order, float64(100+rand.IntN(90000)) / 100, "4242 4242 4242 4242"}, tenant, number, idAt(at)),
		sendTask.With(mail, tenant, number, idAt(at)),
		deliverTask.With(mail, tenant, number, idAt(at)),
	}
	if order >= firstLiveOrder && rand.IntN(3) == 0 {
		calls = append(calls, resizeTask.With(imageInput{fmt.Sprintf("SKU-%d", 10000+rand.IntN(8000)), 1280}, tenant))
	}
	return calls
}

// flood demonstrates fair sharing: one tenant's backlog does not delay another.
func (dc *demoCluster) flood(ctx context.Context) error {
	n := dc.runningNode()
	if n == nil {
		return fmt.Errorf("no node is running")
	}
	images := make([]imageInput, 2000)
	for i := range images {
		images[i] = imageInput{fmt.Sprintf("NW-%d", 10000+i), 1280}
	}
	if _, err := resizeTask.EnqueueMany(ctx, n.s, images, scheduler.ForTenant("northwind")); err != nil {
		return err
	}

	began := time.Now()
	other, err := resizeTask.Enqueue(ctx, n.s, imageInput{"LO-1", 1280}, scheduler.ForTenant("lotus"))
	if err != nil {
		return err
	}
	if _, err := other.Wait(ctx); err != nil {
		return err
	}
	fmt.Printf("northwind enqueued %d images; an image from lotus still finished in %v\n", len(images), time.Since(began).Round(time.Millisecond))
	return nil
}
