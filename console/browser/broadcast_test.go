package browser

import (
	"context"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestRun_BroadcastWithKeyAndCost(t *testing.T) {
	_, address := serve(t, console.Config{}, scheduler.WithNodeID("a"),
		scheduler.WithFunc(scheduler.NewJob[int]("purge"), func(context.Context, int) error { return nil }))
	p := open(t, address)
	p.visit("runs")
	p.press("New run")
	p.fill("Task", "purge")
	eval[any](p, "document.querySelectorAll('dialog details').forEach(x => { x.open = true })")
	p.fill("Concurrency key", "site 7")
	p.fill("Rate limit cost", "3")
	p.selectOption("Broadcast", "Skip")
	p.waitForText("SkipIfLost")
	p.press("Enqueue")
	p.press("View run")
	for _, text := range []string{`"worker": "a"`, "skip_if_lost", "site 7", "Options", "cost"} {
		p.waitForText(text)
	}
}
