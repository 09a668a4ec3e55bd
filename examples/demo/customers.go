package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler"
)

var tenants = []string{"acme", "lotus", "northwind", "hill & co", "qingdao-tea"}

// customers places about three orders per second until ctx is done.
func (h *shop) customers(ctx context.Context) {
	if n := h.any(); n != nil {
		_, _ = Publish.Enqueue(ctx, n.s, 24) // start one workflow now rather than at night
	}
	// Trigger one payment outage automatically.
	broken := time.AfterFunc(4*time.Minute, func() { h.expired.Store(true) })
	defer broken.Stop()

	next := time.NewTicker(330 * time.Millisecond)
	defer next.Stop()
	for order := 80000; ctx.Err() == nil; order++ {
		if n := h.any(); n != nil {
			call, cancel := context.WithTimeout(ctx, 5*time.Second)
			if err := place(call, n.s, order); err != nil && ctx.Err() == nil {
				fmt.Printf("order %d: %v\n", order, err)
			}
			cancel()
		}
		select {
		case <-next.C:
		case <-ctx.Done():
		}
	}
}

// place atomically enqueues the runs for one order.
func place(ctx context.Context, s *scheduler.Scheduler, order int) error {
	tenant := scheduler.ForTenant(tenants[min(rand.IntN(5), rand.IntN(5))])
	number := scheduler.Meta("order", fmt.Sprint(order))
	mail := Email{To: "mei@example.com", Template: "receipt", Order: order}
	calls := []scheduler.Call{
		Capture.With(Payment{order, float64(100+rand.IntN(90000)) / 100, "4242 4242 4242 4242"}, tenant, number),
		Send.With(mail, tenant, number),
		Deliver.With(mail, tenant, number),
	}
	if rand.IntN(3) == 0 {
		calls = append(calls, Resize.With(Image{fmt.Sprintf("SKU-%d", 10000+rand.IntN(8000)), 1280}, tenant))
	}
	_, err := s.EnqueueMany(ctx, calls)
	return err
}

// flood demonstrates fair sharing: one tenant's backlog does not delay another.
func (h *shop) flood(ctx context.Context) error {
	n := h.any()
	if n == nil {
		return fmt.Errorf("no node is running")
	}
	images := make([]Image, 2000)
	for i := range images {
		images[i] = Image{fmt.Sprintf("NW-%d", 10000+i), 1280}
	}
	if _, err := Resize.EnqueueMany(ctx, n.s, images, scheduler.ForTenant("northwind")); err != nil {
		return err
	}

	began := time.Now()
	other, err := Resize.Enqueue(ctx, n.s, Image{"LO-1", 1280}, scheduler.ForTenant("lotus"))
	if err != nil {
		return err
	}
	if _, err := other.Wait(ctx); err != nil {
		return err
	}
	fmt.Printf("northwind enqueued %d images; an image from lotus still finished in %v\n", len(images), time.Since(began).Round(time.Millisecond))
	return nil
}
