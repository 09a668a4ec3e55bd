package ai

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// retriesWithOptions reports whether p gives its runs new options, and then retries them.
func (p *Proposal) retriesWithOptions() bool {
	return p.Action != nil && p.Action.Do == "retry" && p.Action.Options != nil && p.Action.Task == ""
}

// retryWithOptions changes and retries each run of an approved proposal, and describes the outcome.
// A run that cannot be changed is not retried, since it would fail as before.
func (ca *proposalApplier) retryWithOptions(ctx context.Context, p *Proposal, by string) (outcome string, _ error) {
	noted := scheduler.By(ctx, by, p.note())
	runs, err := ca.orderRuns(scheduler.Linearizable(ctx), p.Action)
	if err != nil {
		return "no run was changed or retried", err
	}

	access := consoleAccess{Caller: Caller{Name: by, Tenant: p.Tenant}, changeRuns: true}
	retried, changedOnly, warning := 0, 0, ""
	var failures []error
	for _, id := range runs {
		var changed struct{ Warnings []console.Warning }
		if err := ca.console.call(noted, access, http.MethodPost, fmt.Sprintf("runs/%v/change", id), bytes.NewReader(p.Action.Options), &changed); err != nil {
			failures = append(failures, fmt.Errorf("change run %v: %w", id, err))
			continue
		}
		if len(changed.Warnings) > 0 {
			warning = "; warning: " + changed.Warnings[0].Text // a proposal must fit in a record
		}
		if err := ca.sched.RetryNow(noted, id); err != nil {
			failures = append(failures, err)
			changedOnly++
			continue
		}
		retried++
	}

	outcome = fmt.Sprintf("changed and retried %d of %d runs", retried, len(p.Action.Runs))
	if changedOnly > 0 {
		outcome += fmt.Sprintf("; %d changed but not retried", changedOnly)
	}
	if superseded := len(p.Action.Runs) - len(runs); superseded > 0 {
		outcome += fmt.Sprintf("; %d skipped (superseded)", superseded)
	}
	return outcome + warning, errors.Join(failures...)
}
