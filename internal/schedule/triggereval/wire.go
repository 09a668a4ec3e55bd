package triggereval

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Request is the wire form of a [dispatch.TriggerEvalRequest]. Unknown fields are ignored.
type Request struct {
	Kind     dispatch.TriggerEvalKind `json:"kind"`
	Now      int64                    `json:"now"`
	Schedule []byte                   `json:"schedule"` // encoded store.Schedule
	Excluded bool                     `json:"fell,omitempty"`
}

// A Response is the wire form of a [dispatch.TriggerEvalResult] or an error.
type Response struct {
	Unknown bool   `json:"unknown,omitempty"` // the node cannot evaluate this query
	Slow    bool   `json:"slow,omitempty"`
	Panic   string `json:"panic,omitempty"`
	Stack   []byte `json:"stack,omitempty"` // of Panic
	Err     string `json:"fault,omitempty"`

	Tick  []byte  `json:"tick,omitempty"` // encoded store.TickCommand
	Next  int64   `json:"next,omitempty"`
	Ticks []int64 `json:"ticks,omitempty"`
	Rest  bool    `json:"rest,omitempty"`
}

func encodeRequest(q *dispatch.TriggerEvalRequest) (*Request, error) {
	sc, err := q.Schedule.MarshalMsg(nil)
	if err != nil {
		return nil, fmt.Errorf("encode trigger request: %w", err)
	}
	return &Request{q.Kind, q.Now, sc, q.Excluded}, nil
}

// Handle evaluates a custom trigger on behalf of another node.
func (e *Evaluator) Handle(req *Request) *Response {
	q := &dispatch.TriggerEvalRequest{Kind: req.Kind, Now: req.Now, Excluded: req.Excluded, Schedule: new(store.Schedule)}
	if _, err := q.Schedule.UnmarshalMsg(req.Schedule); err != nil || !q.Valid() {
		return &Response{Unknown: true} // from a newer release
	}
	if e.cfg.Trigger(q.Schedule.Trigger.Name) == nil {
		return &Response{Unknown: true}
	}

	ctx, cancel := context.WithTimeout(e.ctx, peerTimeout)
	defer cancel()
	result, err := e.evalLocal(ctx, q)

	resp := &Response{Next: result.Next, Ticks: result.Ticks, Rest: result.Rest}
	if err == nil && result.Tick != nil {
		resp.Tick, err = result.Tick.MarshalMsg(nil)
	}

	if err == nil {
		return resp
	}

	resp = &Response{
		Unknown: errors.Is(err, ErrMissing) || errors.Is(err, trigger.ErrUnknown), Slow: errors.Is(err, dispatch.ErrSlow), Err: err.Error(),
	}
	if p, ok := errors.AsType[*worker.PanicError](err); ok {
		resp.Panic, resp.Stack = fmt.Sprint(p.Value), p.Stack
	}
	return resp
}

// decodeResponse extracts the result or error from a peer's evaluation of a custom
// trigger. r is nil if the peer's release is too old to support the request.
func decodeResponse(r *Response, node string) (dispatch.TriggerEvalResult, error) {
	var zero dispatch.TriggerEvalResult
	switch {
	case r == nil || r.Unknown:
		return zero, fmt.Errorf("node %q: %w", node, ErrMissing)
	case r.Slow:
		return zero, fmt.Errorf("node %q: %w", node, dispatch.ErrSlow)
	case r.Panic != "":
		return zero, &triggerPanic{node, worker.PanicError{Value: r.Panic, Stack: r.Stack}}
	case r.Err != "":
		return zero, fmt.Errorf("node %q: %s", node, r.Err)
	}
	result := dispatch.TriggerEvalResult{Next: r.Next, Ticks: r.Ticks, Rest: r.Rest}
	if r.Tick != nil {
		result.Tick = new(store.TickCommand)
		if _, err := result.Tick.UnmarshalMsg(r.Tick); err != nil {
			return zero, fmt.Errorf("decode response from node %q: %w", node, err)
		}
	}
	return result, nil
}
