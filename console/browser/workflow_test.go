package browser

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestWorkflow_RetriesFailedCompensation(t *testing.T) {
	var bankOpen, refunded atomic.Bool
	order, refund := scheduler.NewJob[int]("order"), scheduler.NewJob[int]("refund")
	s, address := serve(t, console.Config{},
		scheduler.WithFunc(refund, func(context.Context, int) error {
			if !bankOpen.Load() {
				return scheduler.Permanent(errors.New("bank closed"))
			}
			refunded.Store(true)
			return nil
		}),
		scheduler.WithFunc(order, func(ctx context.Context, amount int) error {
			refund.Step(ctx, "refund", amount, scheduler.Undo())
			return scheduler.Permanent(errors.New("out of stock"))
		}))
	run := enqueue(t, s, order, 5)

	p := open(t, address)
	for _, path := range []string{"runs/", "workflows/order/"} {
		p.visit(path + run.ID().String())
		p.waitFor(`/Compensation[^]*bank closed/.test(document.querySelector('.entries')?.innerText)`, "the failed compensation")
	}
	p.checkAccessibleOnPhone()

	bankOpen.Store(true)
	p.press("Retry step")
	p.waitFor("!document.querySelector('.entries')", "the failure to clear")
	if !refunded.Load() {
		t.Error("the failure cleared, but the compensation did not run")
	}
}

func TestWorkflow_ShowsStateSignalsAndStepKinds(t *testing.T) {
	auction, bid := scheduler.NewJob[int]("auction"), scheduler.NewSignal[int]("bid")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(auction, func(ctx context.Context, round int) error {
		if _, err := scheduler.Version(ctx, "pricing", 1); err != nil {
			return err
		}
		if err := scheduler.Publish(ctx, map[string]int{"round": round}); err != nil {
			return err
		}
		if _, err := scheduler.WaitAny(ctx, "outcome", bid.Receive(ctx, "first bid"), scheduler.Timer(ctx, "deadline", time.Hour)); err != nil {
			return err
		}
		return auction.ContinueAsNew(ctx, round+1)
	}))
	run := enqueue(t, s, auction, 1, scheduler.In(time.Hour))
	// Before the run starts, no wait exists that could reject these signals.
	if err := errors.Join(
		s.Signal(t.Context(), run.ID(), "bid", json.RawMessage(`"not a number"`)),
		s.Signal(t.Context(), run.ID(), "misspelled", json.RawMessage(`7`)),
		s.RetryNow(t.Context(), run.ID()),
	); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("workflows/auction/" + run.ID().String())
	for _, text := range []string{`"round": 1`, "Unread signals", "misspelled", "Set aside because", "Signal wait", "Timer", "Recorded decision"} {
		p.waitForText(text)
	}
	p.checkAccessibleOnPhone()

	if err := bid.Send(t.Context(), s, run.ID(), 10); err != nil {
		t.Fatal(err)
	}
	p.press("View the next run")
	p.waitForText(`"round": 2`)
	p.waitForText("Unread signals")
}
