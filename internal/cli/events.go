package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
)

func (a *app) eventsCommand() *cobra.Command {
	events := &eventPrinter{app: a}
	cmd := a.buildCommand(apiCommand{
		use: "events", route: "GET journal", short: "Print or follow the changes to runs, schedules, queues and nodes",
		hidden: []string{"wait", "as_of"}, runIDFlag: "run", blocks: true,
		run: func(ctx context.Context, r *apiRequest, _ []string) error { return events.run(ctx, r) },
	})
	cmd.Flags().BoolVarP(&events.follow, "follow", "f", false, "print new events until interrupted")
	cmd.Flags().UintVar(&events.limit, "limit", 50, "`number` of past events to print; 0 prints all, as does --after")
	return cmd
}

// An eventPrinter prints the event journal, one event per line.
type eventPrinter struct {
	app    *app
	follow bool
	limit  uint
}

func (p *eventPrinter) run(ctx context.Context, r *apiRequest) error {
	if r.query.Has("after") { // a script that resumes must miss nothing
		p.limit = 0
	}
	if err := p.printNext(ctx, r); err != nil || !p.follow {
		return err
	}

	p.limit = 0
	r.query.Set("wait", "20s")
	err := p.app.client.poll(ctx, func() (bool, error) { return false, p.printNext(ctx, r) })
	if ctx.Err() != nil {
		return nil //nolint:nilerr // an interrupt is the normal way to stop
	}
	return err
}

// printNext prints the last p.limit events of one response, and advances r past them.
// It prints nothing from an incomplete response, because several events share an index.
func (p *eventPrinter) printNext(ctx context.Context, r *apiRequest) error {
	body, err := p.app.client.open(ctx, r, "application/jsonl")
	if err != nil {
		return err
	}
	defer body.Close() //nolint:errcheck // read-only

	var events []json.RawMessage
	for dec := json.NewDecoder(body); ; {
		var event json.RawMessage
		if err := dec.Decode(&event); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return r.lostResponseError(fmt.Errorf("read events: %w", err))
		}
		if events = append(events, event); p.limit > 0 && uint(len(events)) > p.limit {
			events = events[1:]
		}
	}

	for _, event := range events {
		if err := p.print(event); err != nil {
			return err
		}
		r.query.Set("after", string(jsonField(event, "index")))
	}
	return nil
}

func (p *eventPrinter) print(event json.RawMessage) error {
	if p.app.json {
		return p.app.printJSON(string(event) + "\n")
	}
	var fields []string
	for _, name := range fieldNames(event) {
		if name != "time" && name != "index" && name != "kind" && name != "fence" {
			fields = append(fields, name+"="+formatCell(jsonField(event, name)))
		}
	}
	line := fmt.Sprintf("%s  %6s  %-14s  %s", formatCell(jsonField(event, "time")), jsonField(event, "index"), formatCell(jsonField(event, "kind")), strings.Join(fields, " "))
	_, err := fmt.Fprintln(p.app.Stdout, cmdline.EscapeControls(strings.TrimSpace(line)))
	return err
}
