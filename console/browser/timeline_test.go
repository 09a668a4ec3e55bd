package browser

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// openRelease shows a workflow that executes three steps in sequence and then waits for a signal.
func openRelease(t *testing.T) *page {
	t.Helper()
	release, build := scheduler.NewJob[int]("release"), scheduler.NewJob[int]("build")
	s, address := serve(t, console.Config{},
		scheduler.WithFunc(build, func(context.Context, int) error {
			time.Sleep(50 * time.Millisecond) // the length of its bar
			return nil
		}),
		scheduler.WithFunc(release, func(ctx context.Context, _ int) error {
			for _, name := range []string{"compile", "package", "upload"} {
				if _, err := build.Step(ctx, name, 0).Wait(ctx); err != nil {
					return err
				}
			}
			_, err := scheduler.NewSignal[int]("go").Receive(ctx, "review").Wait(ctx)
			return err
		}))
	run := enqueue(t, s, release, 1)

	p := open(t, address)
	p.visit("workflows/release/" + run.ID().String() + "?step=package")
	p.waitForText("Waiting for signal: go")
	return p
}

func TestTimeline_CompressesWaitsAndZooms(t *testing.T) {
	p := openRelease(t)
	const (
		plot   = "document.querySelector('.gantt > svg').width.baseVal.value"
		bar    = "document.querySelector('.gantt .bar.is rect')"
		width  = bar + ".width.baseVal.value"
		wait   = "document.querySelector('.gantt .bar:last-of-type .person')?.getBBox().width"
		toggle = "document.querySelector('.ledger-cols input[type=checkbox]').click()"
	)
	p.waitFor(fmt.Sprintf("document.querySelector('.gantt .compressed') && %s < %s / 8", wait, plot), "a compressed wait")
	compressed := eval[float64](p, width)

	eval[any](p, toggle)
	p.waitFor(fmt.Sprintf("!document.querySelector('.gantt .compressed') && %s > %s / 4 && %s < %v", wait, plot, width, compressed), "a linear axis")
	eval[any](p, toggle)
	p.waitFor("document.querySelector('.gantt .compressed')", "compression to return")

	p.press("Zoom in")
	p.waitFor(fmt.Sprintf("%s > 1.5 * %v", width, compressed), "a wider bar")
	for range 8 {
		p.press("Zoom in")
	}
	p.waitFor(fmt.Sprintf("%s.x.baseVal.value < 0 && %s > %s", bar, width, plot), "the selected step to fill the plot")

	eval[any](p, "document.querySelector('.zoomable').scrollLeft = 1e7")
	p.waitFor(fmt.Sprintf("%s <= 3 && %s > %s", width, wait, plot), "the end of the timeline")

	p.press("Reset zoom")
	p.waitFor(fmt.Sprintf("Math.abs(%s - %v) < 1 && document.querySelector('.zoomable').scrollLeft === 0", width, compressed), "the original scale")
}

func TestGraph_ShowsEveryStepOnPhone(t *testing.T) {
	p := openRelease(t)
	p.checkAccessibleOnPhone()
	p.waitFor(`[...document.querySelectorAll('.graph .box')].map(x => x.getBoundingClientRect()).filter(r => r.left >= 0 && r.right <= innerWidth).length === 4`,
		"four steps within the screen's width")
}
