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

// A Request is the wire form of a [dispatch.Query]. Unknown fields are ignored.
type Question struct {
	Kind     dispatch.QueryKind `json:"kind"`
	Now      int64              `json:"now"`
	Schedule []byte             `json:"schedule"` // encoded store.Schedule
	Fell     bool               `json:"fell,omitempty"`
}

// A Response is the wire form of a [dispatch.QueryResult] or an error.
type Reply struct {
	Unknown bool   `json:"unknown,omitempty"` // the node cannot evaluate this query
	Slow    bool   `json:"slow,omitempty"`
	Panic   string `json:"panic,omitempty"`
	Stack   []byte `json:"stack,omitempty"` // of Panic
	Fault   string `json:"fault,omitempty"`

	Tick  []byte  `json:"tick,omitempty"` // encoded store.TickCommand
	Next  int64   `json:"next,omitempty"`
	Ticks []int64 `json:"ticks,omitempty"`
	Rest  bool    `json:"rest,omitempty"`
}

func encodeQuestion(q *dispatch.Query) (*Question, error) {
	sc, err := q.Schedule.MarshalMsg(nil)
	if err != nil {
		return nil, fmt.Errorf("question of the trigger: %w", err)
	}
	return &Question{q.Kind, q.Now, sc, q.Excluded}, nil
}

// Handle evaluates a peer's request.
func (a *Asker) Reply(asked *Question) *Reply {
	q := &dispatch.Query{Kind: asked.Kind, Now: asked.Now, Excluded: asked.Fell, Schedule: new(store.Schedule)}
	if _, err := q.Schedule.UnmarshalMsg(asked.Schedule); err != nil || !q.Valid() {
		return &Reply{Unknown: true} // from a newer release
	}
	if a.cfg.Trigger(q.Schedule.Trigger.Name) == nil {
		return &Reply{Unknown: true}
	}

	ctx, cancel := context.WithTimeout(a.ctx, replyTime)
	defer cancel()
	answer, err := a.here(ctx, q)

	told := &Reply{Next: answer.Next, Ticks: answer.Ticks, Rest: answer.Rest}
	if err == nil && answer.Tick != nil {
		told.Tick, err = answer.Tick.MarshalMsg(nil)
	}

	if err == nil {
		return told
	}

	told = &Reply{
		Unknown: errors.Is(err, ErrMissing) || errors.Is(err, trigger.ErrUnknown), Slow: errors.Is(err, dispatch.ErrSlow), Fault: err.Error(),
	}
	if p, ok := errors.AsType[*worker.PanicError](err); ok {
		told.Panic, told.Stack = fmt.Sprint(p.Value), p.Stack
	}
	return told
}

// decodeResponse converts a peer's response, which is nil from an older release.
func decodeAnswer(r *Reply, node string) (dispatch.QueryResult, error) {
	var none dispatch.QueryResult
	switch {
	case r == nil || r.Unknown:
		return none, fmt.Errorf("node %q: %w", node, ErrMissing)
	case r.Slow:
		return none, fmt.Errorf("node %q: %w", node, dispatch.ErrSlow)
	case r.Panic != "":
		return none, &panicked{node, worker.PanicError{Value: r.Panic, Stack: r.Stack}}
	case r.Fault != "":
		return none, fmt.Errorf("node %q: %s", node, r.Fault)
	}
	said := dispatch.QueryResult{Next: r.Next, Ticks: r.Ticks, Rest: r.Rest}
	if r.Tick != nil {
		said.Tick = new(store.TickCommand)
		if _, err := said.Tick.UnmarshalMsg(r.Tick); err != nil {
			return none, fmt.Errorf("answer of node %q: %w", node, err)
		}
	}
	return said, nil
}
