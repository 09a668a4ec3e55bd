package cli_test

import (
	"context"
	"regexp"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

func TestRunsResolve_RecordsTheResult(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.enqueuePending(1)
		id := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(sh.run("runs list", 0))
		sh.run("runs resolve -y "+id+" 7", 4, `has not finished`)
		sh.run("runs cancel -y "+id, 0)

		sh.run("runs resolve -y "+id+" {", 2, `invalid result`)
		sh.run("runs resolve "+id+` '"done"'`, 2, `Pass --yes`)
		sh.run("runs resolve -y "+id+` '"done"'`, 0, `echo +succeeded`)
		sh.run("runs show "+id, 0, `resolution`, `done`)
	})
}

func TestRunsResolve_SuggestsTheWorkflowThatCanBeRetried(t *testing.T) {
	nest := scheduler.NewTask[int, string]("nest")
	withServer(t, func(sh *shell) {
		outermost, err := nest.Enqueue(sh.ctx, sh.sched, 2)
		if err != nil {
			sh.Fatal(err)
		}
		time.Sleep(time.Minute)

		step := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(sh.run("runs list --task "+fail.Name(), 0))
		hint := "runs retry " + outermost.ID().String() + " --dry-run"
		sh.run("runs resolve -y "+step+` '"done"'`, 0, `was not retried. See: escapement `+hint)
		sh.run(hint, 0, `resolved`)
	}, scheduler.WithHandler(nest, func(ctx context.Context, depth int) (string, error) {
		if depth > 0 {
			return nest.Step(ctx, "child", depth-1).Wait(ctx)
		}
		result, err := fail.Step(ctx, "wire", "no answer").Wait(ctx)
		if err != nil { // this step makes the retry need confirmation
			_, _ = echo.Step(ctx, "alert", "alert").Wait(ctx)
		}
		return result, err
	}))
}
