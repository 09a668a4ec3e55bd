package browser

import (
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestRun_DebounceAndReschedule(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithTasks("reindex"))
	p := open(t, address)
	p.visit("runs")
	p.press("New run")
	p.fill("Task", "reindex")
	eval[any](p, "document.querySelector('dialog details').open = true")
	p.fill("Debounce key", "page 7")
	p.fill("Debounce delay", "1h")
	p.press("Enqueue")
	p.press("View run")
	p.waitForText("Merged calls")

	p.press("Reschedule …")
	p.fill("Due", "soon")
	const submit = "document.querySelector('dialog button.primary').click()"
	eval[any](p, submit)
	p.waitFor("!!document.querySelector('dialog [role=alert]')", "an error")
	p.fill("Due", "2100-06-01 09:00")
	p.selectOption("Priority", "high")
	eval[any](p, submit)
	p.waitForText("Run rescheduled")

	for run, err := range s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{"reindex"}}) {
		if err != nil || run.DebounceKey != "page 7" || run.Due.Year() != 2100 || run.Priority != scheduler.High {
			t.Errorf("got %+v, %v, want a debounced high-priority run in 2100", run, err)
		}
	}
}
