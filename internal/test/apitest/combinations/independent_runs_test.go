package combinations_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An errand is an independent run that a workflow starts. It returns its own ID at once, and
// is not part of the model, since no option of the plan applies to it.
var errand = scheduler.NewTask[string, scheduler.RunID]("errand", apitest.Untimed, scheduler.InQueue("errands"))

// drawErrands lets some workflows start an errand. It has its own generator, so the rest of a
// seed's plan does not depend on it.
func (p *plan) drawErrands(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 37))
	if rng.IntN(2) == 0 || slices.Contains(seedsWithoutBranches, seed) {
		return
	}
	for _, c := range p.calls {
		if len(c.steps) > 0 && rng.IntN(2) == 0 {
			c.errand, p.drawn["errands"] = true, true
		}
	}
}

func (w *world) runErrand(ctx context.Context, tenant string) (scheduler.RunID, error) {
	r := scheduler.Current(ctx).Run()
	if r.Tenant != tenant || r.Parent.IsZero() || r.Step != "" {
		w.violate("workflows", "errand %v has the tenant %q, parent %v and step %q, but was started for tenant %q", r.ID, r.Tenant, r.Parent, r.Step, tenant)
	}
	return r.ID, nil
}

// startErrand starts the errand of x, if it has one, and checks that every execution gets the
// same run. await waits for it, and must be called outside any branch.
func (w *world) startErrand(ctx context.Context, x *execution) (await func() error, _ error) {
	if !x.call.errand {
		return func() error { return nil }, nil
	}
	started, err := errand.Start(ctx, "errand", x.view.Tenant)
	if err != nil {
		return func() error { return nil }, ignore(err, scheduler.ErrFormatLevel)
	}
	w.locked(func() {
		for _, earlier := range x.run.executions {
			if !earlier.errand.IsZero() && earlier.errand != started.ID() {
				w.violateLocked("workflows", "%v started the errand %v, but %v had started %v", x, started.ID(), earlier, earlier.errand)
			} else if !earlier.errand.IsZero() {
				w.coverage["replayed Start"]++
			}
		}
		x.errand = started.ID()
	})

	return func() error {
		return w.wait(x, func() error {
			id, err := started.Wait(ctx)
			if err == nil && id != started.ID() {
				w.violate("workflows", "%v waited for the errand %v, and got the result of %v", x, started.ID(), id)
			}
			if _, failed := errors.AsType[*scheduler.RunError](err); failed { // an operator may cancel or delete it
				return nil
			}
			return err
		})
	}, nil
}
