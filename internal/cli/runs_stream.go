package cli

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
)

func (a *app) streamsCommand() *cobra.Command {
	return a.buildCommand(apiCommand{use: "streams RUN", route: "GET runs/{id}/streams", renderer: table("streams", "name", "items")})
}

func (a *app) streamCommand() *cobra.Command {
	items := &itemPrinter{app: a}
	cmd := a.buildCommand(apiCommand{
		use: "stream RUN NAME", route: "GET runs/{id}/streams/{name}", short: "Print or follow the items of a run's stream", hidden: []string{"as"}, blocks: true,
		run: func(ctx context.Context, r *apiRequest, _ []string) error { return items.run(ctx, r) },
	})
	cmd.Flags().BoolVarP(&items.follow, "follow", "f", false, "print new items until the run finishes")
	return cmd
}

// An itemPrinter prints a stream, one item per line. When following, it reconnects after
// a server restart or proxy timeout, and continues at the next offset.
type itemPrinter struct {
	app    *app
	follow bool
}

func (p *itemPrinter) run(ctx context.Context, r *apiRequest) error {
	if !p.follow {
		_, err := p.printResponse(ctx, r, "application/jsonl")
		return err
	}
	r.query.Set("as", "events")
	return p.app.client.poll(ctx, func() (bool, error) { return p.printResponse(ctx, r, "text/event-stream") })
}

// printResponse prints the items of one response and advances r past them. It reports
// whether the server marked the stream as ended.
func (p *itemPrinter) printResponse(ctx context.Context, r *apiRequest, media string) (ended bool, err error) {
	body, err := p.app.client.open(ctx, r, media)
	if err != nil {
		return false, err
	}
	defer body.Close() //nolint:errcheck // read-only

	lines := bufio.NewScanner(body)
	lines.Buffer(nil, cmdline.MaxTextBytes)
	for lines.Scan() {
		data := strings.TrimPrefix(lines.Text(), "data: ")
		if data == "event: end" {
			return true, nil
		}
		var item scheduler.StreamItem[json.RawMessage]
		if json.Unmarshal([]byte(data), &item) != nil {
			continue // event framing, or a truncated last line
		}
		if err := p.print(item, data); err != nil {
			return false, err
		}
		r.query.Set("offset", strconv.FormatInt(item.Offset+1, 10))
	}
	if err := lines.Err(); err != nil && !p.follow {
		return false, fmt.Errorf("the stream is incomplete: %w", err)
	}
	return false, nil
}

func (p *itemPrinter) print(item scheduler.StreamItem[json.RawMessage], encoded string) error {
	if p.app.json {
		return p.app.printJSON(encoded + "\n")
	}
	text := fmt.Sprintf("%d  %s  %d  %s", item.Offset, cmp.Or(item.Step, "-"), item.Attempt, cmp.Or(string(item.Value), "(hidden)"))
	_, err := fmt.Fprintln(p.app.Stdout, cmdline.EscapeControls(text))
	return err
}
