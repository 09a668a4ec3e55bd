package docs_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type CartItem struct {
	SKU      string `json:"sku"`
	Quantity int    `json:"quantity"`
}

type Cart struct {
	Items []CartItem `json:"items"`
}

var (
	Shopping = scheduler.NewTask[Cart, Cart]("shopping", scheduler.Timeout(time.Minute))
	AddItem  = scheduler.NewUpdate[CartItem, Cart]("add")
)

func fillCart(ctx context.Context, cart Cart) (Cart, error) {
	for i := range 100 {
		req, err := AddItem.Receive(ctx, fmt.Sprint("add ", i), scheduler.ExpireAfter(24*time.Hour)).Wait(ctx)
		if errors.Is(err, scheduler.ErrExpired) {
			return cart, nil
		} else if err != nil {
			return cart, err
		}

		var rejection error
		if req.Value.Quantity < 1 {
			rejection = errors.New("quantity must be positive")
		} else {
			cart.Items = append(cart.Items, req.Value)
		}
		if err := req.Reply(ctx, cart, rejection); err != nil {
			return cart, err
		}
	}
	return cart, Shopping.ContinueAsNew(ctx, cart)
}

func TestCart_RepliesToUpdates(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx, item, customer, requestID := t.Context(), CartItem{"tea", 1}, "customer-7", "first"
		start := Shopping.With(Cart{}, scheduler.Unique(customer))
		cart, id, err := AddItem.WithKey(requestID).CallOrStart(ctx, s, start, item)
		if len(cart.Items) != 1 || err != nil {
			t.Fatalf("CallOrStart = %v, %v; want one item", cart, err)
		}

		cart, err = AddItem.WithKey(requestID).Call(ctx, s, id, item)
		if len(cart.Items) != 1 || err != nil {
			t.Fatalf("repeated Call = %v, %v; want one item", cart, err)
		}
		if _, err := AddItem.Call(ctx, s, id, CartItem{}); !errors.Is(err, scheduler.ErrRejected) {
			t.Errorf("got error %v, want ErrRejected", err)
		}
		s.Advance(25 * time.Hour)
		if _, err := AddItem.Call(ctx, s, id, item); !errors.Is(err, scheduler.ErrRunEnded) {
			t.Errorf("got error %v, want ErrRunEnded", err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithHandler(Shopping, fillCart))
}

var (
	EmptyCart    = scheduler.NewSignal[scheduler.None]("empty")
	CheckOutCart = scheduler.NewSignal[scheduler.None]("checkout")
)

func serveCart(ctx context.Context, cart Cart) (Cart, error) {
	add := AddItem.Receive(ctx, "add")
	empty := EmptyCart.Receive(ctx, "empty")
	checkout := CheckOutCart.Receive(ctx, "checkout")
	for i := range 100 {
		first, err := scheduler.WaitAny(ctx, fmt.Sprint("message ", i), add, empty, checkout)
		if err != nil {
			return cart, err
		}
		switch first {
		case 0:
			req, err := add.Wait(ctx)
			if err != nil {
				return cart, err
			}
			cart.Items = append(cart.Items, req.Value)
			if err := req.Reply(ctx, cart, nil); err != nil {
				return cart, err
			}
			add = AddItem.Receive(ctx, fmt.Sprint("add ", i))
		case 1:
			cart.Items = nil
			empty = EmptyCart.Receive(ctx, fmt.Sprint("empty ", i))
		case 2:
			return cart, nil
		}
	}
	return cart, Shopping.ContinueAsNew(ctx, cart)
}

// All messages are buffered at one instant, and they span two runs.
func TestLongCart_HandlesMessagesInArrivalOrder(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx := t.Context()
		run, err := Shopping.Enqueue(ctx, s, Cart{}, scheduler.In(time.Minute))
		if err != nil {
			t.Fatal(err)
		}
		var callers sync.WaitGroup
		defer callers.Wait()
		for i := range 105 {
			if i%3 == 0 {
				err = errors.Join(err, EmptyCart.Send(ctx, s, run.ID(), scheduler.None{}))
				continue
			}
			callers.Go(func() {
				if cart, err := AddItem.Call(ctx, s, run.ID(), CartItem{"tea", i}); len(cart.Items) != i%3 || err != nil {
					t.Errorf("message %d: Call = %v, %v; want %d items", i, cart, err, i%3)
				}
			})
			synctest.Wait()
		}
		if err := errors.Join(err, CheckOutCart.Send(ctx, s, run.ID(), scheduler.None{})); err != nil {
			t.Fatal(err)
		}
		if cart, err := run.Wait(ctx); len(cart.Items) != 2 || cart.Items[1].Quantity != 104 || err != nil {
			t.Errorf("result = %v, %v; want the last two items", cart, err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithHandler(Shopping, serveCart), schedulertest.CheckInputs(t))
}
