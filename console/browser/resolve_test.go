package browser

import (
	"context"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestResolve_ContinuesWorkflowFromItsPlan(t *testing.T) {
	payout, wire := scheduler.NewTask[int, string]("payout"), scheduler.NewTask[int, string]("wire", scheduler.AtMostOnce())
	s, address := serve(t, console.Config{AllowResolve: true},
		scheduler.WithHandler(wire, func(context.Context, int) (string, error) { panic("connection reset") }),
		scheduler.WithHandler(payout, func(ctx context.Context, _ int) (string, error) { return wire.Step(ctx, "transfer", 0).Wait(ctx) }))
	run := enqueue(t, s, payout, 0)
	if _, err := run.Wait(t.Context()); err == nil {
		t.Fatal("the payout succeeded")
	}

	p := open(t, address)
	p.visit("runs/" + run.ID().String())
	p.press("View retry plan")
	p.waitFor("document.querySelector('dialog[open] li a')", "the link to the blocking step")
	eval[any](p, "document.querySelector('dialog[open] li a').click()")
	p.waitFor("!document.querySelector('dialog[open]') && document.querySelector('h1')?.innerText.startsWith('wire')", "the step's page")

	p.press("Resolve …")
	p.fill("Result", "7")
	p.press("Resolve run")
	p.waitFor("document.querySelector('dialog [role=alert]')", "the type error")
	p.checkAccessibleOnPhone()
	p.fill("Result", `"TX-4711"`)
	p.press("Resolve run")
	p.waitForText("The workflow continues.")
	p.waitForText("Resolved manually")
	if got, err := run.Wait(t.Context()); got != "TX-4711" || err != nil {
		t.Errorf("got %q, %v; want the resolved result", got, err)
	}
}
