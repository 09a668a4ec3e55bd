package console

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/store"
)

type findRunQuery struct {
	Task      string `query:"task"`       // required
	UniqueKey string `query:"unique_key"` // required
	Tenant    string `query:"tenant"`     // only this tenant's runs; needed for a key that is unique per tenant

	found runPathParams // set by target
}

func (in *findRunQuery) target(v *apiHandlers, q *apiRequest) (Target, error) {
	if in.Tenant == "" && len(q.scope.Tenants) == 1 {
		in.Tenant = q.scope.Tenants[0]
	}
	id, err := internals.Lookup(v.sched).FindByKey(q.ctx(), node.KeyQuery{Task: in.Task, Key: in.UniqueKey, Tenant: in.Tenant})
	if err == nil {
		in.found.ID = scheduler.RunID(id)
		var target Target
		if target, err = in.found.load(q, v.sched); err == nil {
			return target, nil
		}
	}
	if errors.Is(err, scheduler.ErrNotFound) { // the same answer for a run outside the caller's scope
		err = scheduler.ErrNotFound
	}
	return Target{Task: in.Task, Tenant: in.Tenant}, internals.Error(err, "find run of %.64q with key %.64q", in.Task, in.UniqueKey)
}

func (h *runHTTPHandler) find(q *apiRequest, in findRunQuery) (Run, error) {
	return q.runDetail(in.found.run), nil
}

// A publishedState is the data of a "state" event.
type publishedState struct {
	Run   scheduler.RunID `json:"run"`   // the run that published it, which changes with ContinueAsNew
	State json.RawMessage `json:"state"` // redacted like a result
}

// watch streams a run's published state. It shares its limit with followed logs.
func (h *runLogHTTPHandler) watch(q *apiRequest, in runPathParams) (*streamResponse, error) {
	s := &stateStream{q: q, sched: h.sched, last: q.http.Header.Get("Last-Event-ID")}
	if s.last != "" { // the client may come from a node with a newer value
		if err := q.catchUp(h.sched); err != nil {
			return nil, err
		}
	}
	release, err := h.limiter.acquire(q.user)
	if err != nil {
		return nil, err
	}

	return &streamResponse{mediaType: "text/event-stream", write: func(w io.Writer, flush func() error) error {
		defer release()
		ctx, cancel := h.shutdown.watch(q.http)
		defer cancel()
		ctx, stop := context.WithTimeout(ctx, q.maxWait())
		defer stop()

		q.w.WriteHeader(http.StatusOK) // after a bare flush, echo and chi would send it twice
		return s.follow(ctx, in.ID, w, flush)
	}}, nil
}

// A stateStream writes the published state of a run and its successors as server-sent
// events. Unlike [scheduler.Watch], it leaves values encoded, as the rest of the API does.
type stateStream struct {
	q     *apiRequest
	sched *scheduler.Scheduler
	last  string // ID of the last event that the client has
}

// follow sends no "end" event after an error, so that the client reconnects.
func (s *stateStream) follow(ctx context.Context, id scheduler.RunID, w io.Writer, flush func() error) error {
	for cursor := (workflowops.WatchCursor{Run: store.RunID(id)}); ; {
		if err := flush(); err != nil {
			return err
		}
		waiting, cancel := context.WithTimeout(ctx, heartbeatInterval)
		change, err := internals.Lookup(s.sched).NextState(waiting, cursor)
		idle := err != nil && waiting.Err() != nil && ctx.Err() == nil
		cancel()

		text := ": keepalive\n\n"
		if !idle && err == nil {
			cursor = change.Cursor
			text, err = s.event(change.Publisher)
		}
		if !idle && err != nil {
			return err
		}
		if change.Finished {
			text += "event: end\ndata:\n\n"
		}
		if _, err := io.WriteString(w, text); err != nil {
			return err
		}
		if change.Finished || s.q.buffered() && !idle && text != "" {
			return flush()
		}
	}
}

// event returns the event for the state of r, or "" if r is nil or the client has it.
func (s *stateStream) event(r *scheduler.Run) (string, error) {
	if r == nil {
		return "", nil
	}
	// A run can be moved to another queue, so each value is authorized.
	r.Result = r.Published
	_, state := s.q.payloads(r)
	if state == nil || !s.q.scope.contains(r.Tenant, r.Queue) {
		return "", errForbidden
	}

	sum := sha256.Sum256(state)
	id := base64.RawURLEncoding.EncodeToString(sum[:12])
	if id == s.last {
		return "", nil
	}
	s.last = id
	data, err := encodeJSON(publishedState{Run: r.ID, State: state})
	return fmt.Sprintf("id: %s\nevent: state\ndata: %s\n", id, data), err
}
