package browser

import (
	"context"
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// Log lines appear as they are written, and search finds lines that have scrolled
// out of the page's buffer.
func TestRunLog_StreamsAndSearches(t *testing.T) {
	next := make(chan struct{})
	work := scheduler.NewJob[int]("import.rows")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(work, func(ctx context.Context, _ int) error {
		run := scheduler.Current(ctx)
		for i := range 1500 {
			if _, err := fmt.Fprintf(run.Output(), "row %d is stored\n", i); err != nil {
				return err
			}
		}
		for _, line := range []string{"the partner asks to wait", "the end"} {
			select {
			case <-next:
				run.Logger().Warn(line, "password", "hunter2")
			case <-t.Context().Done(): // the test failed early
				return nil
			}
		}
		return nil
	}))
	run := enqueue(t, s, work, 1)

	p := open(t, address)
	p.visit("runs/" + run.ID().String())
	p.waitForText("row 1499 is stored")
	if eval[bool](p, "document.querySelector('.log').innerText.includes('row 149 ')") {
		t.Error("old lines were not dropped from the page")
	}
	next <- struct{}{}
	p.waitForText("the partner asks to wait password=••••")
	p.fill("Search the log", "row 149 ")
	p.waitFor("document.querySelectorAll('.log li').length === 1 && document.querySelector('.log').innerText.includes('row 149 is stored')", "the matching line")
	p.fill("Search the log", "")
	p.waitForText("the partner asks to wait")

	next <- struct{}{}
	p.waitFor("!document.querySelector('.panel .live')", "the end of the log")
}
