package releasedata_test

// This file is also compiled into the fixture generators from d5bda56b on. The
// fixtures contain half-done runs of these workflows, so do not change the steps.

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
)

var (
	order    = scheduler.NewTask[string, string]("order")
	shipment = scheduler.NewTask[string, string]("shipment")
	action   = scheduler.NewTask[string, string]("action")
	decline  = scheduler.NewTask[string, string]("decline")

	note     = scheduler.NewSignal[string]("note")
	delivery = scheduler.NewSignal[string]("delivery")
)

// workflows returns the workflow handlers, which report each side effect to did.
// An order blocks on its child, which waits for a delivery signal.
func workflows(did func(effect string)) []scheduler.Option {
	inline := func(ctx context.Context, id, name string) (string, error) {
		return scheduler.Step(ctx, name, func(context.Context) (string, error) {
			did(id + " " + name)
			return name, nil
		})
	}

	return []scheduler.Option{
		scheduler.WithHandler(action, func(_ context.Context, effect string) (string, error) {
			did(effect)
			return effect, nil
		}),
		scheduler.WithHandler(decline, func(_ context.Context, id string) (string, error) {
			did(id + " decline")
			return "", scheduler.Permanent(errors.New("card declined"))
		}),
		scheduler.WithHandler(shipment, func(ctx context.Context, id string) (string, error) {
			if _, err := action.Step(ctx, "pack", id+" pack").Wait(ctx); err != nil {
				return "", err
			}
			return delivery.Next(ctx).Wait(ctx)
		}),
		scheduler.WithHandler(order, func(ctx context.Context, id string) (string, error) {
			quote, err := inline(ctx, id, "quote")
			if err != nil {
				return "", err
			}
			action.Step(ctx, "unlock", id+" unlock", scheduler.Finally())

			_, err = decline.Step(ctx, "card", id).Wait(ctx)
			if _, failed := errors.AsType[*scheduler.RunError](err); !failed {
				return "", fmt.Errorf("card step: %w", err)
			}
			debit := action.Step(ctx, "debit", id+" debit")
			action.Step(ctx, "refund", id+" refund", scheduler.Undo(), scheduler.Needs(debit))
			if _, err := debit.Wait(ctx); err != nil {
				return "", err
			}

			consumed, err := note.Next(ctx).Wait(ctx)
			if err != nil {
				return "", err
			}
			status, err := shipment.Step(ctx, "ship", id).Wait(ctx)
			if err != nil {
				return "", err
			}
			if status == "lost" {
				return "", scheduler.Permanent(errors.New("shipment lost"))
			}

			unread, err := note.Next(ctx).Wait(ctx)
			if err != nil {
				return "", err
			}
			invoice, err := inline(ctx, id, "invoice")
			return fmt.Sprint([]string{quote, consumed, status, unread, invoice}), err
		}),
	}
}
