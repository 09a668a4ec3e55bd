package browser

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

// another opens a visible page that shares p's connections to the server.
func (p *page) another() *page {
	p.t.Helper()
	ctx, end := chromedp.NewContext(p.ctx, chromedp.WithListener(p.recordError))
	p.t.Cleanup(end)
	visible := chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
		return err
	})
	if _, err := chromedp.Run(ctx, visible); err != nil {
		p.t.Fatal(err)
	}
	return &page{t: p.t, ctx: ctx, base: p.base}
}

// A browser allows six connections per host, across all its windows.
func TestRunPage_WorksInFiveWindows(t *testing.T) {
	tokens, job := scheduler.NewStream[string]("tokens"), scheduler.NewJob[int]("chat")
	next := make(chan struct{}, 1)
	s, address := serve(t, console.Config{}, scheduler.WithFunc(job, func(ctx context.Context, _ int) error {
		for i := 1; ; i++ {
			scheduler.Current(ctx).Logger().Info(fmt.Sprint("line ", i))
			if err := tokens.Append(ctx, fmt.Sprint("token ", i)); err != nil {
				return err
			}
			select {
			case <-next:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}))
	run := enqueue(t, s, job, 1)

	windows := []*page{open(t, address)}
	for range 4 {
		windows = append(windows, windows[0].another())
	}
	for i, p := range windows {
		p.visit("runs/" + run.ID().String())
		if n := eval[int](p, "localStorage.windows = Number(localStorage.windows ?? 0) + 1"); n != i+1 {
			t.Fatalf("window %d does not share its profile, and so its connections, with the others", i+1)
		}
		p.waitForText("line 1")
		p.waitForText("token 1")
	}
	next <- struct{}{}
	for _, p := range windows {
		p.waitForText("line 2")
		p.waitForText("token 2")
	}

	windows[4].press("Cancel …")
	windows[4].press("Cancel run")
	windows[0].waitForText("Run again …")
}

func TestCommand_IsShownAsTextWithoutGoCalls(t *testing.T) {
	commands := new(taskinfo.Catalog)
	commands.Set(map[string]taskinfo.Summary{"backup": {CommandLine: "pg_dump <b>shop</b>", Description: "Nightly <i>dump</i>"}})
	root := bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
	job := scheduler.NewJob[*int]("backup")
	s, address := serve(t, console.Config{}, root.Commands(commands), scheduler.WithFunc(job, func(context.Context, *int) error { return nil }),
		scheduler.WithSchedule("nightly", scheduler.Cron("45 3 1 1 *"), job.With(nil), scheduler.Zone("Europe/Berlin")))
	run := enqueue(t, s, job, nil)
	await(t, s, run)

	p := open(t, address)
	for _, path := range []string{"schedules/nightly", "runs?task=backup", "runs/" + run.ID().String()} {
		p.visit(path)
		p.waitForText("pg_dump <b>shop</b>")
		p.waitForText("Nightly <i>dump</i>")
	}
	if text := eval[string](p, "document.querySelector('main').textContent"); strings.Contains(text, "scheduler.") || strings.Contains(text, "null") {
		t.Errorf("the run's page shows Go code or a null input:\n%s", text)
	}
	p.visit("schedules")
	p.waitForText("02:45 UTC")
}
