package cli

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
)

func (a *app) logsCommand() *cobra.Command {
	logs := &logPrinter{app: a, next: make(map[int]int64)}
	cmd := a.buildCommand(apiCommand{
		use: "logs RUN", route: "GET runs/{id}/log", short: "Print or follow a run's log", hidden: []string{"as"}, blocks: true,
		run: func(ctx context.Context, r *apiRequest, _ []string) error { return logs.run(ctx, r) },
	})
	cmd.Flags().BoolVarP(&logs.follow, "follow", "f", false, "print new lines until the run finishes")
	return cmd
}

// A logPrinter prints a run's log. When following, it reconnects after a server
// restart or proxy timeout, and skips the lines that it has already printed.
type logPrinter struct {
	app    *app
	follow bool
	next   map[int]int64 // number of the next line to print, by attempt
}

func (p *logPrinter) run(ctx context.Context, r *apiRequest) error {
	if !p.follow {
		_, err := p.stream(ctx, r, "application/jsonl")
		return err
	}
	r.query.Set("as", "events")
	return p.app.client.poll(ctx, func() (bool, error) {
		if len(p.next) > 0 {
			r.query.Del("last") // more lines than that may have been missed
		}
		return p.stream(ctx, r, "text/event-stream")
	})
}

// stream prints a run's log, and reports whether the server marked it as complete.
func (p *logPrinter) stream(ctx context.Context, r *apiRequest, media string) (ended bool, err error) {
	body, err := p.app.client.open(ctx, r, media)
	if err != nil {
		return false, err
	}
	defer body.Close() //nolint:errcheck // read-only

	var gap error // set while the last line reports missing lines
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, cmdline.MaxTextBytes)
	for lines.Scan() {
		data := strings.TrimPrefix(lines.Text(), "data: ")
		if data == "event: end" {
			return true, nil
		}
		var line scheduler.LogLine
		if json.Unmarshal([]byte(data), &line) != nil {
			continue // event framing, or a truncated last line
		}
		if gap = nil; line.Source == "gap" {
			gap = errors.New(line.Text)
		}
		if err := p.print(line, data); err != nil {
			return false, err
		}
	}
	if err := cmp.Or(lines.Err(), gap); err != nil && !p.follow {
		return false, fmt.Errorf("the log is incomplete: %w", err)
	}
	return false, nil
}

// print prints a log line, unless it was printed before reconnecting.
func (p *logPrinter) print(line scheduler.LogLine, encoded string) error {
	if line.Number < p.next[line.Attempt] {
		return nil
	}
	p.next[line.Attempt] = line.Number + 1

	if p.app.json {
		return p.app.printJSON(encoded + "\n")
	}
	source := line.Source
	if line.Level != slog.LevelInfo {
		source = line.Level.String()
	}
	_, err := fmt.Fprintf(p.app.Stdout, "%s  %d  %-6s  %s\n",
		line.Time.Format("2006-01-02T15:04:05.000Z07:00"), line.Attempt, cmdline.EscapeControls(source), formatLogText(line.Text))
	return err
}

// formatLogText escapes an entry's text, except for its tabs and line breaks. Lines
// after the first get a margin, so that none can pass for another entry.
func formatLogText(text string) string {
	var lines []string
	for line := range strings.Lines(strings.ReplaceAll(text, "\r\n", "\n")) {
		cells := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		for i := range cells {
			cells[i] = cmdline.EscapeControls(cells[i])
		}
		lines = append(lines, strings.Join(cells, "\t"))
	}
	return strings.Join(lines, "\n    | ")
}
