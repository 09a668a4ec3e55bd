package docs_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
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
	Shopping = scheduler.NewTask[Cart, Cart]("shopping")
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
	}, scheduler.WithHandler(Shopping, fillCart))
}
