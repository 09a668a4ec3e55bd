package cli_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestTenantsErase_PreviewsAndErasesExactlyOneTenant(t *testing.T) {
	withServer(t, func(sh *shell) {
		for _, tenant := range []string{"Acme, Inc.", "Acme", "Inc.", "a/b 100%"} {
			apitest.Enqueue(sh.T, sh.sched, echo, "", scheduler.ForTenant(tenant), scheduler.In(time.Hour))
		}
		sh.run("tenants erase -y ''", 2, `empty`)
		sh.run("tenants erase -y *", 2)
		sh.run("tenants erase 'Acme, Inc.'", 2, `1 runs \(1 unfinished\).*Pass --yes`)
		sh.run("tenants erase 'Acme, Inc.' --dry-run", 0, `0 +0 +1 +1`)
		sh.run("tenants erase -y 'Acme, Inc.'", 0, `0 +0 +1 +1`, `Nothing is left`)
		sh.run("tenants erase -y 'Acme, Inc.'", 0, `0 +0 +0 +0`)
		sh.run("tenants erase -y acme", 0, `Nothing was found`)
		sh.run("tenants erase -y 'a/b 100%'", 0, `0 +0 +1 +1`)
		apitest.WantEqual(sh.T, "runs of other tenants", apitest.Live(sh.T, sh.sched), 2)

		sh.run("tenants erase -y declared", 4, `1 +declared_schedule +.*yearly`, `incomplete`)
	}, scheduler.WithSchedule("yearly", scheduler.Every(apitest.Year), echo.With("", scheduler.ForTenant("declared"))))
}

func TestTenantsErase_WaitsForCleanup(t *testing.T) {
	flow := scheduler.NewJob[string]("flow")
	withServer(t, func(sh *shell) {
		apitest.Enqueue(sh.T, sh.sched, flow, "", scheduler.ForTenant("acme"))
		time.Sleep(time.Second)
		sh.run("tenants erase -y acme --wait 0s", 4, `unfinished`)
		sh.run("tenants erase -y acme", 0, `0 +0 +0 +1`)
	}, scheduler.WithFunc(flow, func(ctx context.Context, _ string) error {
		echo.Step(ctx, "clean", "a b c d e f g h i j k l m n o p", scheduler.Finally()) // outlasts several requests
		return apitest.ErrOf(proceed.Next(ctx).Wait(ctx))
	}))
}

func TestBulkCommands_PrintWhatTheySkipped(t *testing.T) {
	withServer(t, func(sh *shell) {
		for _, flags := range []string{"", " --json"} {
			apitest.Wait(sh.T, apitest.Enqueue(sh.T, sh.sched, echo, ""))
			apitest.Enqueue(sh.T, sh.sched, echo, "", scheduler.In(time.Hour))
			sh.run("runs delete -y --task echo"+flags, 0, `Skipped \d of the matching runs: scheduled`)
		}
		apitest.Wait(sh.T, apitest.Enqueue(sh.T, sh.sched, echo, ""))
		sh.run("runs cancel -y --task echo", 0, `Skipped 1 of the matching runs: succeeded`)
	})
}
