package cli

import (
	"context"
	"encoding/json"
	"time"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/clock"
)

func (a *app) nodesCommand() *cobra.Command {
	return parentCommand("nodes", "List and remove cluster members",
		a.buildCommand(apiCommand{
			use: "list", route: "GET nodes", short: "List cluster members", renderer: table("nodes", "id", "address", "voter", "leader", "contact", "behind"),
		}),
		a.buildCommand(apiCommand{
			use: "workers", route: "GET nodes", short: "List local and remote workers",
			renderer: table("workers", "node", "remote", "connected", "runs", "slots", "tasks"),
		}),
		a.buildCommand(apiCommand{
			use: "remove NODE", route: "DELETE nodes/{id}", confirm: "Remove node %q, so that it can rejoin only with an empty data directory?",
		}),
	)
}

func (a *app) healthCommand() *cobra.Command {
	var wait time.Duration
	cmd := newCommand("health", "Show a node's health, and fail if it is unhealthy", func(ctx context.Context, _ []string) error {
		health, err := a.awaitHealthy(ctx, wait)
		if health != nil {
			if err := a.print(health, details()); err != nil {
				return err
			}
		}
		return err
	})
	cmd.Flags().DurationVar(&wait, "wait", 0, "wait this long for the node to start and become healthy")
	return cmd
}

// awaitHealthy checks the node's health until it is OK or wait has elapsed. It
// returns the last check's response, or nil if there was none.
func (a *app) awaitHealthy(ctx context.Context, wait time.Duration) (json.RawMessage, error) {
	stop := a.showProgress(func() string { return "Waiting for the node" })
	defer stop()

	for deadline := time.Now().Add(wait); ; {
		var health json.RawMessage
		err := a.client.call(ctx, newGetRequest("health", nil), &health)
		if err == nil && string(jsonField(health, "ok")) != "true" {
			err = exitErrorf(exitUnavailable, "the node is unhealthy")
		}
		if exitCode(err) != exitUnavailable || !time.Now().Before(deadline) || !clock.Sleep(ctx, 100*time.Millisecond) {
			return health, err
		}
	}
}
