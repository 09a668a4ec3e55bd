package browser

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestRun_ChangeOutdatedOptions(t *testing.T) {
	render := scheduler.NewJob[int]("render", scheduler.Timeout(time.Hour), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, address := serve(t, console.Config{}, scheduler.WithFunc(render, func(ctx context.Context, _ int) error {
		if deadline, _ := ctx.Deadline(); time.Until(deadline) < time.Minute {
			<-ctx.Done()
		}
		return ctx.Err()
	}))
	var id scheduler.RunID
	for i := range 3 {
		f, err := render.Enqueue(t.Context(), s, i, scheduler.Timeout(50*time.Millisecond))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Wait(t.Context()); err == nil {
			t.Fatal("the run did not time out")
		}
		id = f.ID()
	}

	p := open(t, address)
	p.visit("runs/" + id.String())
	p.waitForText("its task now has timeout=1h0m0s")
	p.press("Change options …")
	p.fill("priority", "top")
	p.press("Change options")
	p.waitFor("!!document.querySelector('dialog [role=alert]')", "an error")
	p.fill("priority", "high")
	p.press("Change options")
	p.waitForText("Options changed")
	p.press("Retry")
	p.press("Retry with current options")
	p.waitForText("Succeeded")

	p.visit("runs?task=render&state=failed")
	p.press("Change all …")
	p.fill("priority", "high")
	p.press("Preview")
	p.waitForText("priority: normal -> high")
	p.press("Change 2 runs")
	p.waitForText("2 runs changed")

	p.press("Retry all …")
	p.waitForText("--from-task timeout")
	eval[any](p, "document.querySelector('dialog [name=update]').click()")
	p.press("Retry 2 runs")
	p.waitForText("2 succeeded")

	for run, err := range s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{"render"}}) {
		if err != nil || run.State != scheduler.Succeeded || run.Priority != scheduler.High {
			t.Errorf("got %+v, %v, want a successful high-priority run", run, err)
		}
	}
}
