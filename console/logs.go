package console

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

type logHandler struct {
	sched    *scheduler.Scheduler
	shutdown *shutdownWatcher
	limiter  streamLimiter
}

type logQuery struct {
	runPathParams
	Attempt int    `query:"attempt"` // only this attempt
	Last    int    `query:"last"`    // only the last N lines
	Text    string `query:"text"`    // case-insensitive substring filter, applied after last
	As      string `query:"as"`      // "text" for a download, "events" for server-sent "line" events and a final "end"; default JSON Lines
}

// logFormats is keyed by the "as" parameter.
var logFormats = map[string]struct {
	media string
	write func(w io.Writer, l *scheduler.LogLine) error
}{
	"":       {"application/jsonl", func(w io.Writer, l *scheduler.LogLine) error { return writeLine(w, "", l) }},
	"events": {"text/event-stream", func(w io.Writer, l *scheduler.LogLine) error { return writeLine(w, "event: line\ndata: ", l) }},
	"text":   {"text/plain; charset=utf-8", writeText},
}

func (h *logHandler) get(q *apiRequest, in logQuery) (*streamResponse, error) {
	form, known := logFormats[in.As]
	if !known {
		return nil, invalid("parameter \"as\" must be text or events, got %q", in.As)
	}
	out, live := &streamResponse{media: form.media}, in.As == "events"
	if in.As == "text" {
		out.file = fmt.Sprintf("%s-%v.log", in.run.Task, in.ID)
	}

	release := func() {}
	if live {
		var err error
		if release, err = h.limiter.acquire(q.user); err != nil {
			return nil, fmt.Errorf("%w: request the log without as=events", err)
		}
	}

	out.write = func(w io.Writer, flush func() error) error {
		ctx, cancel := h.shutdown.watch(q.http)
		defer cancel()
		defer release()
		if live {
			if err := flush(); err != nil { // send the headers now
				return err
			}
		}

		var fault error
		for l, err := range h.sched.Logs(ctx, in.ID, scheduler.LogFilter{Attempt: in.Attempt, Last: in.Last, Follow: live}) {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if fault = err; err != nil { // mark the log as incomplete
				l = scheduler.LogLine{Time: time.Now().UTC(), Source: "gap", Text: err.Error()}
			}
			l.Text = maskText(l.Text)
			if !strings.Contains(strings.ToLower(l.Text), strings.ToLower(in.Text)) {
				continue
			}
			if err := form.write(w, &l); err != nil {
				return err
			}
			if live {
				if err := flush(); err != nil {
					return err
				}
			}
		}
		if live && fault == nil { // without "end", the browser reconnects
			if _, err := io.WriteString(w, "event: end\ndata:\n\n"); err != nil {
				return err
			}
		}
		return flush()
	}
	return out, nil
}

// writeLine writes a log line as JSON. To send it as a server-sent event, pass the
// event's opening text, up to "data: ", as head.
func writeLine(w io.Writer, head string, l *scheduler.LogLine) error {
	data, err := encode(l)
	if err != nil {
		return err
	}
	if head != "" {
		data = append(data, '\n') // a blank line terminates the event
	}
	_, err = io.WriteString(w, head+string(data))
	return err
}

func writeText(w io.Writer, l *scheduler.LogLine) error {
	from := l.Source
	if l.Level != slog.LevelInfo {
		from = l.Level.String()
	}
	_, err := fmt.Fprintf(w, "%s  %d  %-6s  %s\n", l.Time.Format("2006-01-02 15:04:05.000"), l.Attempt, from, l.Text)
	return err
}
