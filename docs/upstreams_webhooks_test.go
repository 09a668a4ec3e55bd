package docs_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type Webhook struct{ Customer, Body string }

var Deliver = scheduler.NewJob[Webhook]("webhook.deliver",
	scheduler.InQueue("webhooks"),
	scheduler.Timeout(10*time.Second),
	scheduler.Retry(scheduler.Backoff{Max: 10 * time.Minute, Attempts: scheduler.Unlimited}),
)

func TestDeliver_KeepsOrderThroughOutage(t *testing.T) {
	var (
		mu        sync.Mutex
		down      = "acme"
		delivered []string
	)
	deliver := func(_ context.Context, hook Webhook) error {
		mu.Lock()
		defer mu.Unlock()
		if hook.Customer == down && hook.Body == "created" {
			return errors.New("connection refused")
		}
		delivered = append(delivered, hook.Customer+" "+hook.Body)
		return nil
	}
	opts := []scheduler.Option{
		scheduler.WithFunc(Deliver, deliver),
		scheduler.WithQueue("webhooks", scheduler.Queue{Ordered: true}),
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx := t.Context()
		for _, hook := range []Webhook{{"acme", "created"}, {"acme", "paid"}, {"zeta", "created"}} {
			_, err := Deliver.Enqueue(ctx, s, hook, scheduler.Key(hook.Customer))
			if err != nil {
				t.Fatal(err)
			}
		}
		s.Advance(6 * time.Hour) // more than the default 25 attempts
		mu.Lock()
		down = ""
		mu.Unlock()
		s.Advance(time.Hour)

		mu.Lock()
		defer mu.Unlock()
		if got, want := strings.Join(delivered, ", "), "zeta created, acme created, acme paid"; got != want {
			t.Errorf("delivered %q, want %q", got, want)
		}
	}, append(opts, scheduler.WithEdition(2027), apitest.ProductionRetention)...)
}
