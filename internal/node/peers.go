package node

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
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

// answerTime is how long a query waits for what another node adds to its answer. It has an answer without.
const answerTime = time.Second

// peers ask other nodes, and answer them.
type peers struct {
	*replica
	dispatch *dispatch.Dispatcher
	asker    *triggereval.Asker
	host     *host
	logs     *logs
}

// answer is the part of the node that is asked.
func (p *peers) answer(asked []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(asked, &q); err != nil {
		return nil, fmt.Errorf("question of another node: %w", err)
	}

	var a answer
	if q.Gates != nil {
		var r *store.Run
		p.View(func(st *store.State) { r = st.LiveRun(*q.Gates) })
		if r != nil {
			a.Gates, _ = p.dispatch.Explain(r)
			a.Ahead = p.dispatch.Ahead(r)
		}
	}
	if q.Trigger != nil {
		a.Trigger = p.asker.Reply(q.Trigger)
	}
	if q.Waits != "" {
		a.Waits = p.unansweredHere(q.Waits)
	}
	if q.Running != nil {
		a.Running = p.host.running(q.Running.Run)
	}
	if q.Ready {
		a.Ready = p.dispatch.Ready()
	}
	if q.Said != 0 {
		a.Said = p.host.contact.server.Said(q.Said)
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

// said returns how far the handlers are of a worker that is no node. It has told the leader.
func (p *peers) said(ctx context.Context, session uint64) (list []worker.Running) {
	all := p.host.contact.server.Said(session)
	if !p.raft.Leading() {
		all = p.askSoon(ctx, "", question{Said: session}).Said
	}
	for _, s := range all {
		list = append(list, worker.Running{Fence: s.Fence, Progress: s.Progress, Note: s.Note})
	}
	return list
}

// ask puts a question to a node, or to the one that leads if node is "".
func (p *peers) ask(ctx context.Context, node string, q question) (a answer, err error) {
	asked, err := json.Marshal(q)
	if err != nil {
		return a, err
	}
	var told []byte
	if node == "" {
		told, err = p.raft.Ask(ctx, asked)
	} else {
		told, err = p.raft.AskNode(ctx, node, asked)
	}
	if err != nil {
		return a, err
	}
	if err := json.Unmarshal(told, &a); err != nil {
		return a, fmt.Errorf("answer of another node: %w", err)
	}
	return a, nil
}

// askSoon is ask for what a query can do without: the answer is zero if none comes within [answerTime].
func (p *peers) askSoon(ctx context.Context, node string, q question) answer {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	a, err := p.ask(ctx, node, q)
	if err != nil {
		return answer{}
	}
	return a
}

// running returns how far the handlers are of the node whose worker has a session. Without an answer nothing is known.
func (p *peers) running(ctx context.Context, session uint64, id store.RunID) []worker.Running {
	if p.past { // how far a handler was is in no log
		return nil
	}
	if session == p.host.session {
		return p.host.running(id)
	}
	var of store.Session
	p.View(func(st *store.State) { of, _ = st.Session(session) })
	if of.Node == "" || of.Ended {
		return nil
	}
	if of.Worker {
		return p.said(ctx, session)
	}
	return p.askSoon(ctx, of.Node, question{Running: &handlersOf{id}}).Running
}

// gates returns how the gates stand for a waiting run, nil if it does not wait any more, and how many runs come before it. The
// leader is asked. Errors: [cluster.ErrNotLeader], that of ctx.
func (p *peers) gates(ctx context.Context, r *store.Run) (all []dispatch.Gate, ahead int, err error) {
	if all, leads := p.dispatch.Explain(r); leads {
		return all, p.dispatch.Ahead(r), nil
	}
	a, err := p.ask(ctx, "", question{Gates: &r.ID})
	if err != nil {
		return nil, 0, callError(err)
	}
	return a.Gates, a.Ahead, nil
}

// Backlog returns what waits for a worker, by queue. The leader knows it; without one the answer is nil.
func (p *peers) Backlog(ctx context.Context) map[string]dispatch.ReadyRuns {
	if p.raft.Leading() {
		return p.dispatch.Ready()
	}
	return p.askSoon(ctx, "", question{Ready: true}).Ready
}

// A Worker executes runs: a node, or a process that is none.
type Worker struct {
	store.Session
	Attached bool // to the leader; false if that does not answer
	Runs     int  // that it has
	Health   int  // percent; 0: unknown
}

// Workers returns who executes runs, by name.
func (p *peers) Workers(ctx context.Context) []Worker {
	attached := p.dispatch.Attached()
	if !p.raft.Leading() {
		attached = p.askSoon(ctx, "", question{Workers: true}).Workers // without an answer nobody is known to be attached
	}

	var all []Worker
	for ses := range cluster.Walk(p.raft, (*store.State).Sessions) {
		if !ses.Ended && len(ses.Tasks) > 0 {
			at, is := attached[ses.ID]
			all = append(all, Worker{ses, is, at.Runs, at.Health})
		}
	}
	slices.SortFunc(all, func(a, b Worker) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.ID, b.ID)) })
	return all
}

// unansweredHere says, on the leader, why a schedule waits for its Go trigger; "" if it does not.
func (p *peers) unansweredHere(id string) string {
	for _, u := range p.dispatch.StalledSchedules() {
		if u.Schedule == id {
			return unanswered(u)
		}
	}
	return ""
}

func unanswered(u dispatch.StalledSchedule) string {
	return fmt.Sprintf(message.TriggerUnresponsive, u.Trigger, u.For.Round(time.Second), u.Err)
}

// Unanswered says why a schedule waits for its Go trigger; "" if it does not. Without a leader nothing is known.
func (p *peers) Unanswered(ctx context.Context, id string) string {
	if p.raft.Leading() {
		return p.unansweredHere(id)
	}
	return p.askSoon(ctx, "", question{Waits: id}).Waits
}
