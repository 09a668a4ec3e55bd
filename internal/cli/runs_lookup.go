package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
)

func (a *app) findRunCommand() *cobra.Command {
	return a.buildCommand(apiCommand{
		use: "find TASK KEY", route: "GET runs/find", argFields: []string{"task", "unique_key"}, renderer: runDetails,
		short: "Show the current or last run with a unique key", example: "  escapement runs find order order-4711 --tenant acme",
	})
}

func (a *app) watchRunCommand() *cobra.Command {
	return a.buildCommand(apiCommand{
		use: "watch RUN", route: "GET runs/{id}/watch", short: "Print a run's published state as it changes, until the run finishes", blocks: true,
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			return a.client.poll(ctx, func() (bool, error) { return a.printStates(ctx, r) })
		},
	})
}

// printStates prints the events of one response, and reports whether the run has
// finished. It updates r, so that sending r again resumes the stream.
func (a *app) printStates(ctx context.Context, r *apiRequest) (ended bool, err error) {
	body, err := a.client.open(ctx, r, "text/event-stream")
	if err != nil {
		return false, err
	}
	defer body.Close() //nolint:errcheck // read-only

	var id string
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxStateEventBytes)
	for lines.Scan() {
		switch field, value, _ := strings.Cut(lines.Text(), ": "); {
		case field == "event" && value == "end":
			return true, nil
		case field == "id":
			id = value
		case field == "data" && json.Valid([]byte(value)): // otherwise the line was cut off
			if err := a.printState(value); err != nil {
				return false, err
			}
			r.header.Set("Last-Event-ID", id)
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return false, fmt.Errorf("read the published state: %w", lines.Err())
	}
	return false, nil
}

// maxStateEventBytes is well above the largest payload, which redaction can lengthen.
const maxStateEventBytes = 16 << 20

func (a *app) printState(event string) error {
	if a.json {
		return a.printJSON(event + "\n")
	}
	_, err := fmt.Fprintln(a.Stdout, cmdline.EscapeControls(string(jsonField(json.RawMessage(event), "state"))))
	return err
}
