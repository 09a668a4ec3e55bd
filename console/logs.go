package console

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

type runLogHTTPHandler struct {
	sched    *scheduler.Scheduler
	shutdown *serverShutdownWatcher
	limiter  concurrentStreamLimiter
}

type logQuery struct {
	runPathParams
	Attempt int    `query:"attempt"` // only this attempt
	Last    int    `query:"last"`    // only the last N lines
	Text    string `query:"text"`    // case-insensitive substring filter, applied after last
	As      string `query:"as"`      // "text" for a download, "events" for server-sent "line" events and a final "end"; default JSON Lines
}

// logFormats maps each value of the "as" query parameter to a format for run logs.
var logFormats = map[string]struct {
	mediaType string
	write     func(w io.Writer, line *scheduler.LogLine) error
}{
	"":       {"application/jsonl", func(w io.Writer, line *scheduler.LogLine) error { return writeJSONLine(w, "", line) }},
	"events": {"text/event-stream", func(w io.Writer, line *scheduler.LogLine) error { return writeJSONLine(w, "event: line\ndata: ", line) }},
	"text":   {"text/plain; charset=utf-8", writeTextLine},
}

func (h *runLogHTTPHandler) get(q *apiRequest, in logQuery) (*streamResponse, error) {
	format, known := logFormats[in.As]
	if !known {
		return nil, invalid("parameter \"as\" must be text or events, got %q", in.As)
	}
	out, events := &streamResponse{mediaType: format.mediaType}, in.As == "events"
	follow := events && (!q.buffered() || in.run.State.Final()) // a finished run's log ends by itself
	if in.As == "text" {
		out.filename = fmt.Sprintf("%s-%v.log", in.run.Task, in.ID)
	}

	release := func() {}
	if follow {
		var err error
		if release, err = h.limiter.acquire(q.user); err != nil {
			return nil, fmt.Errorf("%w: to fetch the log without streaming, omit the query parameter as=events", err)
		}
	}

	out.write = func(w io.Writer, flush func() error) error {
		ctx, cancel := h.shutdown.watch(q.http)
		defer cancel()
		defer release()
		if follow {
			var stop context.CancelFunc
			ctx, stop = context.WithTimeout(ctx, q.maxWait())
			defer stop()

			q.w.WriteHeader(http.StatusOK) // after a bare flush, echo and chi would send it twice
			if err := flush(); err != nil {
				return err
			}
		}

		var readErr error
		wanted := strings.ToLower(in.Text)
		for line, err := range h.sched.Logs(ctx, in.ID, scheduler.LogFilter{Attempt: in.Attempt, Last: in.Last, Follow: follow}) {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if readErr = err; err != nil { // mark the log as incomplete
				line = scheduler.LogLine{Time: time.Now().UTC(), Source: "gap", Text: err.Error()}
			}
			if taskinfo.IsHeader(line.Source) { // it has its own route
				continue
			}
			line.Text = maskText(line.Text)
			if !strings.Contains(strings.ToLower(line.Text), wanted) {
				continue
			}
			if err := format.write(w, &line); err != nil {
				return err
			}
			if follow {
				if err := flush(); err != nil {
					return err
				}
			}
		}
		if follow && readErr == nil && ctx.Err() == nil { // without "end", the browser reconnects
			if _, err := io.WriteString(w, "event: end\ndata:\n\n"); err != nil {
				return err
			}
		}
		return flush()
	}
	return out, nil
}

// writeJSONLine writes a log line as JSON. To send it as a server-sent event, pass the
// event's opening text, up to "data: ", as prefix.
func writeJSONLine(w io.Writer, prefix string, line *scheduler.LogLine) error {
	data, err := encodeJSON(line)
	if err != nil {
		return err
	}
	if prefix != "" {
		data = append(data, '\n') // a blank line terminates the event
	}
	_, err = io.WriteString(w, prefix+string(data))
	return err
}

func writeTextLine(w io.Writer, line *scheduler.LogLine) error {
	source := line.Source
	if line.Level != slog.LevelInfo {
		source = line.Level.String()
	}
	_, err := fmt.Fprintf(w, "%s  %d  %-6s  %s\n", line.Time.Format("2006-01-02 15:04:05.000"), line.Attempt, source, line.Text)
	return err
}
