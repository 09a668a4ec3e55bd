package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/cli/exit"
)

// bulkCommand returns the command for the verb "Retry", "Cancel" or "Delete", which
// takes either run IDs or filter flags.
func (a *app) bulkCommand(verb string, hidden ...string) *cobra.Command {
	action := strings.ToLower(verb)
	state := "retrying"
	if action == "delete" {
		state = "succeeded"
	}
	var dryRun bool
	cmd := a.buildCommand(apiCommand{
		use: action + " [RUN...]", route: "POST runs/" + action, short: verb + " runs by ID or by filter", hidden: append(hidden, "count"), runIDFlag: "parent",
		example: fmt.Sprintf("  escapement runs %s 178f35\n  escapement runs %[1]s --task email.send --state %s", action, state),
		run: func(ctx context.Context, r *apiRequest, ids []string) error {
			switch {
			case len(ids) == 0 && len(r.query) == 0:
				return exit.Errorf(exit.Usage, "pass run IDs or at least one filter, such as --task")
			case len(ids) == 0:
				return a.changeMatching(ctx, verb, "runs", "runs/preview", r, dryRun)
			case len(r.query)+len(r.fields()) > 0 || dryRun && action != "retry":
				return exit.Errorf(exit.Usage, "run IDs cannot be combined with filters or other bulk flags")
			}
			return a.changeRuns(ctx, action, ids, dryRun)
		},
	})
	usage := "only count the runs that the filter would affect"
	if action == "retry" {
		usage += ", or show the plan for each given run"
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, usage)
	return cmd
}

// changeRuns applies an action to each run, continuing after failures.
func (a *app) changeRuns(ctx context.Context, action string, ids []string, dryRun bool) (err error) {
	if err := a.resolveRunIDs(ctx, ids); err != nil {
		return err
	}
	switch {
	case dryRun:
		return a.printRetryPlans(ctx, ids, nil)
	case action == "delete":
		return a.deleteRuns(ctx, ids)
	case action == "cancel":
		err = a.confirm(ctx, "Cancel "+strings.Join(ids, ", ")+"?")
	default:
		err = a.confirmRetry(ctx, ids, nil)
	}
	if err != nil {
		return err
	}
	return a.postToRuns(ctx, action, ids, nil)
}

// resolveRunIDs expands the abbreviated IDs of a write in place.
func (a *app) resolveRunIDs(ctx context.Context, ids []string) (err error) {
	for i := range ids {
		if ids[i], err = a.resolveRunID(ctx, ids[i], true); err != nil {
			return err
		}
	}
	return nil
}

// postToRuns sends a request for each run, continuing after failures, and prints the runs.
func (a *app) postToRuns(ctx context.Context, action string, ids []string, body any) error {
	var changed runPage
	var errs []error
	for _, id := range ids {
		var run json.RawMessage
		if err := a.client.call(ctx, &apiRequest{method: http.MethodPost, path: "runs/" + id + "/" + action, body: body}, &run); err != nil {
			errs = append(errs, err)
			continue
		}
		changed.Runs = append(changed.Runs, run)
	}
	if len(changed.Runs) > 0 {
		errs = append(errs, a.print(changed, table("runs", runColumns...)))
	}
	return errors.Join(errs...)
}

// changeMatching previews, confirms and performs the bulk request r. noun is "runs" or "schedules".
func (a *app) changeMatching(ctx context.Context, verb, noun, previewPath string, r *apiRequest, dryRun bool) error {
	query := maps.Clone(r.query)
	query.Set("action", strings.ToLower(verb))
	if options, ok := r.fields()["options"]; ok {
		text, err := json.Marshal(options)
		if err != nil {
			return err
		}
		query.Set("options", string(text))
	}
	var preview console.Preview
	if err := a.callUntilComplete(ctx, newGetRequest(previewPath, query), &preview); err != nil {
		return err
	}
	restore := a.warnOnce()
	defer restore()
	for _, w := range preview.Warnings {
		a.client.warn(w.Text)
	}
	switch {
	case preview.Refused != "":
		return exit.Errorf(exit.Denied, "%s", preview.Refused)
	case dryRun || preview.Will == 0:
		tables := []tableRenderer{table("", "matching", "affected=will"), table("left", "skipped=n", "reason")}
		if len(preview.PausedBy) > 0 {
			tables = append(tables, table("paused_by", "paused=n", "by=author", "operation"))
		}
		if len(preview.Differences) > 0 {
			tables = append(tables, table("differences", "runs=n", "change=text"))
		}
		for _, o := range preview.Outdated {
			a.client.warn(o.Text)
		}
		if verb == "Retry" && preview.Will == 0 && slices.ContainsFunc(preview.Left, func(l console.LeftAlone) bool { return l.Reason == "step" }) {
			a.notef("Failed steps are retried only with their workflow. Select the workflow's task instead.")
		}
		return a.print(preview, tables...)
	}
	question := describePauses(&preview) + describeOptions(&preview) + fmt.Sprintf("%s %d of %d matching %s?", verb, preview.Will, preview.Matching, noun)
	if verb == "Retry" {
		question = bulkRetryWarning(preview.Workflows) + question
	}
	if err := a.confirm(ctx, question); err != nil {
		return err
	}

	r.fields()["count"] = preview.Will // the server rejects the request if many more match by now
	var op console.Operation
	if err := a.client.call(ctx, r, &op); err != nil {
		return err
	}
	defer a.noteUndo(&op) // also if it is interrupted
	defer a.noteSkipped(&preview, &op, noun)
	if err := a.waitForOperation(ctx, &op, noun); err != nil {
		return err
	}
	if op.Warnings != nil {
		for _, w := range *op.Warnings {
			a.client.warn(w.Text)
		}
	}
	if err := a.print(op, table("", "action", "state", "done", "expected")); err != nil || op.State == "done" {
		return err
	}
	return fmt.Errorf("operation %s: %s", op.State, op.Reason)
}

// warnOnce drops repeated warnings until restore is called. The preview of an operation, its
// start and its result may have the same ones.
func (a *app) warnOnce() (restore func()) {
	warn, seen := a.client.warn, make(map[string]bool)
	a.client.warn = func(text string) {
		if !seen[text] {
			seen[text] = true
			warn(text)
		}
	}
	return func() { a.client.warn = warn }
}

// noteSkipped lists the matches that an operation left alone. It writes to standard
// error, so JSON output has the notes too.
func (a *app) noteSkipped(preview *console.Preview, op *console.Operation, noun string) {
	if op.Declared > 0 {
		a.notef("Declared schedules skipped: %d. Change them by ID or in their declaration.", op.Declared)
	}
	skipped, exact := preview.Left, op.Left != nil
	if exact {
		skipped = *op.Left
	}
	for _, left := range skipped {
		switch {
		case left.Reason == "running" && exact:
			a.notef("Skipped %d of the matching %s: running. Repeat the command when their attempts have ended.", left.N, noun)
		case left.Reason == "declared" && op.Declared > 0:
		case left.Reason == "step":
			a.notef("Skipped %d of the matching %s: steps, which change only with their workflow.", left.N, noun)
		default:
			a.notef("Skipped %d of the matching %s: %s.", left.N, noun, left.Reason)
		}
	}
	if missed := op.Expected - op.Done; missed > 0 && op.State == "done" && !exact {
		a.notef("Skipped %d of the expected %s, which changed meanwhile or have unfinished steps.", missed, noun)
	}
}

// waitForOperation polls a bulk operation until it ends, updating op.
// If ctx is done, it stops the operation.
func (a *app) waitForOperation(ctx context.Context, op *console.Operation, noun string) error {
	var done atomic.Int64
	path, total := "operations/"+op.ID.String(), op.Expected
	stop := a.showProgress(func() string { return fmt.Sprintf("Processed %d of %d %s", done.Load(), total, noun) })
	defer stop()

	err := a.client.poll(ctx, func() (bool, error) {
		err := a.client.call(ctx, newGetRequest(path, nil), op)
		done.Store(int64(op.Done))
		return slices.Contains([]string{"done", "stopped", "failed"}, op.State), err
	})
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		if err = a.client.call(context.WithoutCancel(ctx), &apiRequest{method: http.MethodDelete, path: path}, op); err == nil {
			return fmt.Errorf("interrupted after about %d of %d %s", op.Done, total, noun)
		}
	}
	return exit.Errorf(exit.OutcomeUnknown, "operation %v may still be running: %w", op.ID, err)
}
