package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/cli/exit"
)

func (a *app) eraseTenantCommand() *cobra.Command {
	var dryRun bool
	var wait time.Duration
	cmd := a.buildCommand(apiCommand{
		use: "erase TENANT", route: "POST tenants/{name}/erase", short: "Permanently delete a tenant's schedules, runs, logs and settings",
		example: "  escapement tenants erase \"Acme, Inc.\"\n  escapement runs purge",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			if r.path == "tenants//erase" {
				return exit.Errorf(exit.Usage, "the tenant's name must not be empty")
			}
			if proceed, err := a.previewErasure(ctx, r, dryRun); !proceed {
				return err
			}
			return a.erase(ctx, r, wait)
		},
	})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would be deleted, and what would remain")
	cmd.Flags().DurationVar(&wait, "wait", 3*time.Minute, "how long to keep trying while cleanup steps run or sites have yet to confirm")
	return cmd
}

func (a *app) previewErasure(ctx context.Context, r *apiRequest, dryRun bool) (proceed bool, _ error) {
	var p console.Erasure
	if err := a.client.call(ctx, newGetRequest(strings.TrimSuffix(r.path, "erase")+"erasure", nil), &p); err != nil {
		return false, err
	}
	if p.Refused != "" {
		return false, exit.Errorf(exit.Denied, "%s", p.Refused)
	}
	if dryRun {
		return false, a.printErasure(&p)
	}

	question := []string{fmt.Sprintf("Permanently delete %d schedules, %d of their versions, %d runs (%d unfinished) and the tenant's settings?", p.Schedules, p.Versions, p.Runs, p.Canceled)}
	for _, l := range p.Remaining {
		question = append(question, fmt.Sprintf("Will remain: %s (%d).", l.Reason, l.Count))
	}
	err := a.confirm(ctx, strings.Join(question, " "))
	return err == nil, err
}

// erase repeats the request r, each of which waits only briefly, while waiting can help.
func (a *app) erase(ctx context.Context, r *apiRequest, wait time.Duration) error {
	var total console.Erasure
	var incomplete error
	deadline := time.Now().Add(wait)
	stop := a.showProgress(func() string { return "Erasing" })
	err := a.client.poll(ctx, func() (done bool, _ error) {
		var step console.Erasure
		err := a.client.call(ctx, r, &step)
		problem, _ := errors.AsType[*console.Problem](exit.Cause(err))
		if problem != nil && problem.Erasure != nil {
			step = *problem.Erasure
		} else if err != nil {
			return false, err
		}

		step.Schedules += total.Schedules
		step.Versions += total.Versions
		step.Canceled += total.Canceled
		step.Runs += total.Runs
		step.Settings = step.Settings || total.Settings
		total, incomplete = step, err
		return !hasPending(&step) || !time.Now().Before(deadline), nil
	})
	stop()
	if err != nil {
		return err
	}

	if err := a.printErasure(&total); err != nil {
		return err
	}
	if incomplete != nil {
		return exit.Errorf(exit.Conflict, "the erasure is incomplete; repeat the command once the causes above are resolved")
	}
	if total.Schedules+total.Versions+total.Runs == 0 && !total.Settings {
		a.notef("Nothing was found for this tenant. Unless it was already erased, check the name, which must match exactly.")
	}
	a.notef("Nothing is left. The data leaves the nodes' files within a day, or now with: %s runs purge", a.client.invocation())
	return nil
}

func hasPending(e *console.Erasure) bool {
	for _, l := range e.Remaining {
		if l.Pending {
			return true
		}
	}
	return false
}

func (a *app) printErasure(e *console.Erasure) error {
	if len(e.UnpurgedSites) > 0 {
		defer a.notef("Sites that must still purge, which each does within a day of deleting: %s", strings.Join(e.UnpurgedSites, ", "))
	}
	return a.print(e, table("", "schedules", "versions", "canceled", "runs", "settings"), table("remaining", "remaining=count", "kind", "examples", "reason"))
}
