package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	heartbeat = 15 * time.Second // so that no proxy takes a quiet stream for a dead one
	writeTime = 10 * time.Second // for one message: who does not read that long is gone
)

// stream is the answer of a call that goes on until the client, the server or the scheduler ends it.
type stream struct {
	write func(w io.Writer, flush func() error) error
	media string
	file  string // as which a browser keeps it; "" if it is not to be kept
}

// send writes a stream.
func (s *stream) send(q *request) {
	h := q.w.Header()
	h.Set("Content-Type", s.media)
	h.Set("Cache-Control", "no-store")
	if s.file != "" {
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": s.file}))
	}
	h.Set("X-Accel-Buffering", "no") // nginx would keep messages until there are many

	to := patient{q.w, http.NewResponseController(q.w)}
	_ = s.write(to, to.flush) // an error means that nobody reads any more
}

// A patient writer has a deadline for each message, and none between them: over HTTP/2 a deadline ends an answer that has nothing to write,
// too. The host's server may have one for the whole answer, which the first message lifts.
type patient struct {
	to      http.ResponseWriter
	control *http.ResponseController
}

// Write implements [io.Writer].
func (p patient) Write(data []byte) (int, error) {
	p.until(time.Now().Add(writeTime))
	defer p.until(time.Time{})
	return p.to.Write(data)
}

func (p patient) flush() error {
	p.until(time.Now().Add(writeTime))
	defer p.until(time.Time{})
	return p.control.Flush()
}

// until sets the deadline; the zero time is none.
func (p patient) until(end time.Time) { _ = p.control.SetWriteDeadline(end) } // not every server has deadlines

// events streams what changes.
func (a *api) events(q *request, in eventsQuery) (*stream, error) {
	if len(in.Topics) == 0 {
		in.Topics = []string{"runs", "schedules", "queues", "health"}
	}
	topics := make([]*topic, len(in.Topics))
	for i, name := range in.Topics {
		var err error
		if topics[i], err = newTopic(name); err != nil {
			return nil, err
		}
	}

	if !q.scope.all() {
		// That something happens, and how often, is about others too. Of a run and of a schedule the caller may know.
		if topics = slices.DeleteFunc(topics, func(t *topic) bool { return !a.follows(q, t) }); len(topics) == 0 {
			return nil, fmt.Errorf("%w: you see a part of all runs, and can follow runs and schedules one by one", errForbidden)
		}
	}

	seen := in.After
	if header := q.http.Header.Get("Last-Event-ID"); header != "" {
		var err error
		if seen, err = strconv.ParseUint(header, 10, 64); err != nil {
			return nil, invalid("header Last-Event-ID must be a log index, got %.40q", header)
		}
	}
	l, err := a.feed.open(q.ctx(), q.user, topics, seen)
	if err != nil {
		return nil, err
	}

	ctx, cancel := a.shutdown.with(q.http)
	return &stream{media: "text/event-stream", write: func(w io.Writer, flush func() error) error {
		defer cancel()
		defer a.feed.close(l)
		return a.listen(ctx, l, func(event string, m *Message) error {
			if err := writeMessage(w, event, m); err != nil {
				return err
			}
			return flush()
		})
	}}, nil
}

// follows reports whether somebody who sees a part of all runs may know when a topic changes.
func (a *api) follows(q *request, t *topic) (may bool) {
	var err error
	switch {
	case !t.run.IsZero():
		_, err = (&runPath{ID: t.run}).target(a, q)
	case t.id != "":
		_, err = (&schedulePath{ID: t.id}).target(a, q)
	default:
		return false
	}
	return err == nil
}

// writeMessage writes a server-sent event, or a comment if m is nil.
func writeMessage(w io.Writer, event string, m *Message) error {
	if m == nil {
		_, err := io.WriteString(w, ":\n\n")
		return err
	}
	data, err := json.Marshal(m)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "id: %d\nevent: %s\ndata: %s\n\n", m.Index, event, data)
	return err
}

// listen sends what changes until ctx ends, the scheduler is shut down, or sending fails.
func (a *api) listen(ctx context.Context, l *listener, send func(event string, m *Message) error) error {
	next := time.NewTicker(look)
	defer next.Stop()
	quiet := time.Now()

	for event := "ready"; ; event = "" {
		changed, index, err := a.feed.next(ctx, l)
		if err == nil && event != "" {
			err = send(event, &Message{Index: index})
		}
		if err != nil {
			return err
		}

		for _, m := range changed {
			if err := send("change", m); err != nil {
				return err
			}
			quiet = time.Now()
		}
		if time.Since(quiet) >= heartbeat {
			if err := send("", nil); err != nil {
				return err
			}
			quiet = time.Now()
		}

		select {
		case <-next.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// journal answers with events as lines of JSON, for other systems that follow all of them.
func (a *api) journal(q *request, in journalQuery) (*stream, error) {
	if !q.scope.all() {
		return nil, errForbidden
	}
	wait, err := in.waitTime()
	if err != nil {
		return nil, err
	}
	audits := q.authorize(ReadAudit, Target{}) == nil

	for _, err := range a.s.Events(q.ctx(), scheduler.EventFilter{After: in.After}) {
		if errors.Is(err, scheduler.ErrNotFound) {
			err = fmt.Errorf("%w: %w", errGone, err)
		}
		if err != nil {
			return nil, err
		}
		break
	}

	return &stream{media: "application/jsonl", write: func(w io.Writer, flush func() error) error {
		enc := json.NewEncoder(w)
		again := time.NewTicker(look)
		defer again.Stop()
		for until := time.Now().Add(wait); ; {
			some := false
			for e, err := range a.s.Events(q.ctx(), scheduler.EventFilter{After: in.After, Run: in.Run, Schedule: in.Schedule}) {
				if err != nil {
					return err
				}
				if !audits && (e.Kind == "changed" || e.Kind == "refused") {
					continue // who did what is the audit log
				}
				some, e.Detail = true, maskText(e.Detail)
				if err := enc.Encode(e); err != nil {
					return err
				}
			}

			if some || !time.Now().Before(until) {
				return flush()
			}

			select {
			case <-again.C:
			case <-q.ctx().Done():
				return q.ctx().Err()
			}
		}
	}}, nil
}

// shutdown ends streams when their server shuts down, which would wait for them.
type shutdown struct {
	mu      sync.Mutex // guards servers
	servers map[*http.Server]context.Context
}

var errServerEnds = errors.New("the server shuts down")

// with returns the context of a request, which ends with the server's shutdown too.
func (s *shutdown) with(r *http.Request) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(r.Context())
	server, _ := r.Context().Value(http.ServerContextKey).(*http.Server)
	if server == nil {
		return ctx, func() { cancel(nil) }
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	ends := s.servers[server]
	if ends == nil {
		next, end := context.WithCancel(context.Background()) //nolint:forbidigo // it ends with the server, not with this request
		ends = next
		server.RegisterOnShutdown(end)
		if s.servers == nil {
			s.servers = make(map[*http.Server]context.Context)
		}
		s.servers[server] = ends //nolint:fatcontext // it is one for each server
	}
	stop := context.AfterFunc(ends, func() { cancel(errServerEnds) })
	return ctx, func() { stop(); cancel(nil) }
}
