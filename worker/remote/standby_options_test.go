package remote_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongStandby_SchedulesInheritItsHandlersOptions(t *testing.T) {
	options := func(release uint32) []scheduler.RunOption {
		name := fmt.Sprint("r", release)
		return []scheduler.RunOption{scheduler.Retry(scheduler.Backoff{Attempts: release}), scheduler.ForTenant(name), scheduler.Requires("pool", name)}
	}
	task := func(release uint32) scheduler.Task[int, scheduler.None] {
		return scheduler.NewJob[int]("payout", options(release)...)
	}
	handler := func(release uint32) scheduler.Option {
		return scheduler.WithFunc(task(release), func(context.Context, int) error { return nil })
	}

	for name, inForce := range map[string]uint32{"deploy aborted": 1, "later release": 3} {
		t.Run(name, func(t *testing.T) {
			d, ctx := newSharedDir(t)
			owner := d.start(handler(1))
			standby, leapDay := d.start(handler(2)), scheduler.Cron("0 0 29 2 *")
			apitest.NoError(t, errors.Join(
				standby.Schedule(ctx, "method", leapDay, task(2).With(0)),
				scheduler.SchedulesOf(standby).Set(ctx, "client", leapDay, task(2).With(0)),
				standby.Schedule(ctx, "explicit", leapDay, task(2).With(0, options(2)...)),
				standby.Schedule(ctx, "other-definition", leapDay, task(9).With(0)),
			))
			apitest.Shutdown(t, standby)
			if inForce != 1 {
				apitest.Shutdown(t, owner)
				owner = d.start(handler(inForce))
			}

			for id, want := range map[string]uint32{"method": inForce, "client": inForce, "explicit": 2, "other-definition": 9} {
				run, err := owner.RunNow(ctx, id)
				apitest.NoError(t, err)
				r := apitest.Get(t, owner, run)
				got := fmt.Sprintf("%v %s %v", r.Options["attempts"], r.Tenant, r.Options["requires"])
				apitest.WantEqual(t, id, got, fmt.Sprintf("%d r%[1]d map[pool:[r%[1]d]]", want))
			}
		})
	}
}
