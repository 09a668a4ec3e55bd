package browser

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestWorkflow_SendsUpdate(t *testing.T) {
	cart, add := scheduler.NewJob[int]("cart"), scheduler.NewUpdate[int, map[string]int]("add/item")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(cart, func(ctx context.Context, total int) error {
		for i := 1; ; i++ {
			req, err := add.Receive(ctx, fmt.Sprint("add ", i)).Wait(ctx)
			if err != nil {
				return err
			}
			if total += req.Value; req.Value == 0 {
				err = errors.New("<b>quantity</b> must be positive")
			}
			if err := req.Reply(ctx, map[string]int{"total": total}, err); err != nil {
				return err
			}
		}
	}))
	run := enqueue(t, s, cart, 40)

	p := open(t, address)
	p.visit("workflows/cart/" + run.ID().String())
	p.waitForText("Waiting for update: add/item.")
	p.press("Send update …")
	p.press("Send")
	p.waitForText("<b>quantity</b> must be positive")
	p.fill("Input", "2")
	p.press("Send")
	p.waitForText(`"total": 42`)
	p.press("Close")
	p.waitForText("Rejection")
	p.checkAccessibleOnPhone()
}

func TestRun_ShowsTypedErrorPayload(t *testing.T) {
	charge, declined := scheduler.NewJob[int]("charge"), scheduler.NewError[map[string]string]("<i>declined</i>")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(charge, func(context.Context, int) error {
		return scheduler.Permanent(declined.With(map[string]string{"reason": "<b>expired</b>", "password": "hidden"}))
	}))
	run := enqueue(t, s, charge, 0)
	if _, err := s.Await(t.Context(), run.ID()); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("runs/" + run.ID().String())
	p.waitForText(`"<i>declined</i>": {`)
	p.waitForText(`"reason": "<b>expired</b>"`)
	p.waitForText(`"password": "••••"`)
	p.checkAccessibleOnPhone()
}
