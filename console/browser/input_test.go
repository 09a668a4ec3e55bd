package browser

import (
	"context"
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestBackfill_RejectsImpossibleTimes(t *testing.T) {
	_, address := serve(t, console.Config{}, scheduler.WithCron("close", "@yearly", func(context.Context) error { return nil }))
	p := open(t, address)
	p.visit("schedules/close")
	p.press("Backfill …")
	const invalid = `document.querySelector('dialog input').getAttribute('aria-invalid') === 'true'`
	for _, text := range []string{"2021-04-31 06:00", "2021-13-02 06:00", "30-06 06:00", "2021-04-01 24:10", "2021-04-01 06:61", "06:00-07:00"} {
		p.fill("From", "2020-02-29 08：30+02")
		p.waitFor("!("+invalid+")", "a valid start")
		p.fill("From", text)
		p.waitFor(invalid, text+" marked as invalid")
	}
}

func TestRuns_FilterAcceptsKeySpellings(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithTasks("job"))

	// Without any run, an introduction replaces the filter once the list has loaded.
	enqueue(t, s, scheduler.NewTask[int, int]("job"), 1)
	p := open(t, address)
	for typed, query := range map[string]string{
		"state：failed": "state=failed", "State : Failed": "state=failed", "Meta.Order:A": "meta.Order=A", "constructor:x": "text=constructor%3Ax",
	} {
		p.visit("runs")
		p.waitForRuns(1)
		p.addFilter(typed)
		p.waitFor(fmt.Sprintf("location.href.endsWith(%q)", query), query)
	}
}
