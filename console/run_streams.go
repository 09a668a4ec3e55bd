package console

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/store"
)

type runStreamHTTPHandler struct {
	sched    *scheduler.Scheduler
	shutdown *serverShutdownWatcher
	limiter  concurrentStreamLimiter
}

func (h *runStreamHTTPHandler) list(_ *apiRequest, in runPathParams) (out runStreamList, _ error) {
	if in.run.Step != "" {
		return out, nil
	}
	all, err := internals.Node(h.sched).Workflows.Streams(store.RunID(in.run.ID))
	for i := range all {
		out.Streams = append(out.Streams, runStream{all[i].Name, int64(all[i].Length)})
	}
	return out, internals.Error(err, "list streams of run %v", in.ID)
}

func (h *runStreamHTTPHandler) read(q *apiRequest, in runStreamQuery) (*streamResponse, error) {
	if in.As != "" && in.As != "events" {
		return nil, invalid("parameter \"as\" must be events, got %q", in.As)
	}
	offset := int64(in.Offset)
	if header := q.http.Header.Get("Last-Event-ID"); header != "" {
		last, err := strconv.ParseUint(header, 10, 62)
		if err != nil {
			return nil, invalid("header Last-Event-ID must be the offset of an item, got %.40q", header)
		}
		offset = int64(last) + 1
	}

	if offset == 0 { // any other is a position in the named run, even if that was deleted
		in.ID = in.run.ID
	}

	// Read the first items while an error can still set the status.
	out := &itemResponse{q: q, sched: h.sched, events: in.As == "events", sources: map[scheduler.RunID]*scheduler.Run{in.ID: &in.run}}
	var err error
	if out.reader, err = internals.Node(h.sched).Workflows.OpenStream(q.ctx(), store.RunID(in.ID), in.Name, offset); err == nil {
		out.items, out.ended, err = out.reader.Poll()
	}
	if err != nil {
		return nil, internals.Error(err, "read stream %q of run %v", in.Name, in.ID)
	}

	if !out.events {
		return &streamResponse{mediaType: "application/jsonl", write: out.download}, nil
	}
	if q.buffered() { // the client reconnects for further items
		return &streamResponse{mediaType: "text/event-stream", write: out.writeCommitted}, nil
	}
	release, err := h.limiter.acquire(q.user)
	if err != nil {
		return nil, fmt.Errorf("%w: to fetch the items without streaming, omit the query parameter as=events", err)
	}
	return &streamResponse{mediaType: "text/event-stream", write: func(w io.Writer, flush func() error) error {
		defer release()
		ctx, cancel := h.shutdown.watch(q.http)
		defer cancel()
		ctx, stop := context.WithTimeout(ctx, q.maxWait())
		defer stop()
		return out.follow(ctx, w, flush)
	}}, nil
}

// An itemResponse writes a stream's items, as JSON Lines or as server-sent events.
type itemResponse struct {
	q      *apiRequest
	sched  *scheduler.Scheduler
	reader *workflowops.StreamReader
	events bool

	items   []store.StoredItem // read, but not yet written
	ended   bool               // no items follow those
	sources map[scheduler.RunID]*scheduler.Run
}

func (r *itemResponse) download(w io.Writer, flush func() error) error {
	if err := r.writeCommitted(w, flush); err != nil {
		panic(http.ErrAbortHandler) // so that a partial download does not look complete
	}
	return nil
}

// writeCommitted writes items until it would have to wait for more.
func (r *itemResponse) writeCommitted(w io.Writer, flush func() error) (err error) {
	for {
		if err := r.write(w); err != nil {
			return err
		}
		if r.ended || len(r.items) == 0 {
			return flush()
		}
		if r.items, r.ended, err = r.reader.Poll(); err != nil {
			return err
		}
	}
}

// follow writes items until the stream ends. If it returns earlier, the missing "end"
// event makes the client reconnect.
func (r *itemResponse) follow(ctx context.Context, w io.Writer, flush func() error) error {
	r.q.w.WriteHeader(http.StatusOK) // after a bare flush, echo and chi would send it twice
	for {
		if err := errors.Join(r.write(w), flush()); err != nil || r.ended { //nolint:contextcheck // permissions are checked with the context of the request
			return err
		}

		idle, cancel := context.WithTimeout(ctx, heartbeatInterval)
		var err error
		if r.items, r.ended, err = r.reader.Next(idle); err != nil && idle.Err() != nil && ctx.Err() == nil {
			err = writeMessage(w, "", nil)
		}
		if cancel(); err != nil {
			return err
		}
	}
}

func (r *itemResponse) write(w io.Writer) error {
	var text []byte
	for _, stored := range r.items {
		item, err := r.redact(stored)
		if err != nil {
			return err
		}
		line, err := encodeJSON(item)
		if err != nil {
			return err
		}
		if r.events {
			line = fmt.Appendf(nil, "id: %d\nevent: item\ndata: %s\n", item.Offset, line)
		}
		text = append(text, line...)
	}
	if r.events && r.ended {
		text = append(text, "event: end\ndata:\n\n"...)
	}
	_, err := w.Write(text)
	return err
}

// maxItemSources limits how many steps an [itemResponse] remembers.
const maxItemSources = 1000

// redact authorizes and redacts an item like the result of the run or step that appended it.
func (r *itemResponse) redact(stored store.StoredItem) (runStreamItem, error) {
	item := runStreamItem{Offset: stored.Offset, Run: scheduler.RunID(stored.Run), Step: stored.Step, Attempt: int(stored.Attempt), Checkpoint: int64(stored.Checkpoint)}
	source, known := r.sources[item.Run]
	if !known {
		run, err := r.sched.Get(r.q.ctx(), item.Run)
		if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
			return item, err
		}
		if err == nil && r.q.scope.contains(run.Tenant, run.Queue) {
			source = &run
		}
		if len(r.sources) == maxItemSources {
			clear(r.sources)
		}
		r.sources[item.Run] = source
	}

	if source != nil {
		source.Input, source.Result = nil, stored.Value
		_, item.Value = r.q.payloads(source)
	}
	return item, nil
}
