package browser

import (
	"context"
	"errors"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// openFailure returns a blank page and the ID of a failed run with a long log.
func openFailure(t *testing.T) (*page, scheduler.RunID) {
	t.Helper()
	charge := scheduler.NewJob[int]("charge")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(charge, func(ctx context.Context, _ int) error {
		for i := range 50 {
			scheduler.Current(ctx).Logger().Info("calling the bank", "try", i)
		}
		return scheduler.Permanent(errors.New("tls: failed to verify certificate: the certificate has expired"))
	}))
	run := enqueue(t, s, charge, 1)
	await(t, s, run)
	return open(t, address), run.ID()
}

func TestRun_ShowsErrorAboveLog(t *testing.T) {
	p, id := openFailure(t)
	p.resize(1360, 600)
	p.visit("runs/" + id.String())
	p.waitForText("calling the bank")
	if !eval[bool](p, "document.querySelector('.code .e').getBoundingClientRect().bottom < innerHeight") {
		t.Error("the error is below the fold")
	}
}

func TestRuns_ShowWholeErrorOnPhone(t *testing.T) {
	p, _ := openFailure(t)
	p.visit("runs")
	p.waitForText("has expired")
	p.checkAccessibleOnPhone()
	if eval[bool](p, "{ const e = document.querySelector('.runs .err'); e.scrollWidth > e.clientWidth || e.scrollHeight > e.clientHeight + 1 }") {
		t.Error("the error is cut off")
	}
}
