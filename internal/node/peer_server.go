package node

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A question is what one node asks another, mostly the one that leads, because the answer is only there. Questions change
// nothing. A node that does not know a field ignores it, and answers what is left.
type question struct {
	Gates   *store.RunID          `json:"gates,omitempty"`   // how the gates stand for this waiting run
	Trigger *triggereval.Question `json:"trigger,omitempty"` // what a Go trigger says; of any node
	Waits   string                `json:"waits,omitempty"`   // why this schedule waits for its trigger
	Running *handlersOf           `json:"running,omitempty"` // how far the node's handlers are; of any node
	Ready   bool                  `json:"ready,omitempty"`   // what waits for a worker
	Said    uint64                `json:"said,omitempty"`    // how far the handlers are of the worker with this session, which is no node
	Workers bool                  `json:"workers,omitempty"` // who is attached
	Log     *logQuestion          `json:"log,omitempty"`     // what a run has said; of any node
}

// handlersOf chooses the handler of one run, or all if the ID is zero.
type handlersOf struct {
	Run store.RunID `json:"run,omitzero"`
}

// An answer has what was asked for; the other fields are zero.
type answer struct {
	Gates   []dispatch.Gate    `json:"gates,omitempty"`
	Ahead   int                `json:"ahead,omitempty"` // how many runs come before it
	Trigger *triggereval.Reply `json:"trigger,omitempty"`
	Waits   string             `json:"waits,omitempty"` // "" if it does not
	Running []worker.Running   `json:"running,omitempty"`

	Ready   map[string]dispatch.ReadyRuns `json:"ready,omitzero"` // by queue; empty if nothing waits, nil if this node does not lead
	Said    []session.Said                `json:"said,omitempty"`
	Workers map[uint64]dispatch.Attached  `json:"workers,omitempty"` // by session
	Log     runlog.Page                   `json:"log,omitzero"`
}

// A peerServer serves the requests that other nodes send through [Peers].
type peerServer struct {
	replica  *Replica
	dispatch *dispatch.Dispatcher
	asker    *triggereval.Asker
	host     *host
	sessions *session.Server
	logs     *logs
}

// answer is the part of the node that is asked.
func (p *peerServer) answer(asked []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(asked, &q); err != nil {
		return nil, fmt.Errorf("question of another node: %w", err)
	}

	var a answer
	if q.Gates != nil {
		var r *store.Run
		p.replica.View(func(st *store.State) { r = st.LiveRun(*q.Gates) })
		if r != nil {
			a.Gates, _ = p.dispatch.Explain(r)
			a.Ahead = p.dispatch.Ahead(r)
		}
	}
	if q.Trigger != nil {
		a.Trigger = p.asker.Reply(q.Trigger)
	}
	if q.Waits != "" {
		a.Waits = stallReason(p.dispatch, q.Waits)
	}
	if q.Running != nil {
		a.Running = p.host.running(q.Running.Run)
	}
	if q.Ready {
		a.Ready = p.dispatch.Ready()
	}
	if q.Said != 0 {
		a.Said = p.sessions.Said(q.Said)
	}
	if q.Workers {
		a.Workers = p.dispatch.Attached()
	}
	if q.Log != nil {
		var err error
		ctx := context.Background() //nolint:forbidigo // it waits for a second at most, and not for a store that is closed
		if a.Log, err = p.logs.page(ctx, *q.Log); err != nil {
			return nil, err
		}
	}

	return json.Marshal(a)
}
