package docs_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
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

func TestLongDeliver_ContainsHangingEndpoint(t *testing.T) {
	var hung, delivered atomic.Int32
	var recovered atomic.Bool
	deliver := func(ctx context.Context, hook Webhook) error {
		if hook.Customer == "acme" && !recovered.Load() {
			hung.Add(1)
			<-ctx.Done()
			return context.Cause(ctx)
		}
		delivered.Add(1)
		return nil
	}
	opts := []scheduler.Option{
		scheduler.WithFunc(Deliver, deliver),
		scheduler.WithQueue("webhooks", scheduler.Queue{KeyLimit: 2, KeyBreaker: scheduler.Breaker{Min: 5, Within: 10 * time.Minute}}),
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		for _, customer := range []string{"acme", "zeta"} {
			for range 50 {
				apitest.NoError(t, apitest.ErrOf(Deliver.Enqueue(t.Context(), s, Webhook{Customer: customer}, scheduler.Key(customer))))
			}
		}
		s.Advance(time.Second)
		apitest.WantEqual(t, "deliveries beside the hanging endpoint", delivered.Load(), 50)

		s.Advance(time.Hour)
		if n := hung.Load(); n > 25 {
			t.Errorf("the hanging endpoint got %d requests in an hour, want at most 25", n)
		}
		recovered.Store(true)
		s.Advance(15 * time.Minute)
		apitest.WantEqual(t, "deliveries after the recovery", delivered.Load(), 100)
	}, append(opts, scheduler.WithEdition(2027), scheduler.WithConcurrency(8), apitest.ProductionRetention, apitest.Quiet)...)
}
