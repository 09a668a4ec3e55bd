package cli

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/spf13/cobra"
)

// deleteRuns deletes each run, continuing after failures.
func (a *app) deleteRuns(ctx context.Context, ids []string) error {
	if err := a.confirm(ctx, "Permanently delete "+strings.Join(ids, ", ")+"?"); err != nil {
		return err
	}
	var errs []error
	for _, id := range ids {
		errs = append(errs, a.callAndPrint(ctx, &apiRequest{method: http.MethodDelete, path: "runs/" + id}, details()))
	}
	return errors.Join(errs...)
}

func (a *app) purgeCommand() *cobra.Command {
	return a.buildCommand(apiCommand{
		use: "purge", route: "POST purge",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			question := "Rewrite every node's files to remove deleted data now?"
			if r.query.Get("schedules") == "true" {
				question = "Erase the versions of all deleted schedules, and rewrite every node's files now?"
			}
			if err := a.confirm(ctx, question); err != nil {
				return err
			}
			return a.callAndPrint(ctx, r, details())
		},
	})
}
