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
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// answerTime is how long a query waits for what another node adds to its answer. It has an answer without.
const answerTime = time.Second

// peers ask other nodes, and answer them.
type Peers struct {
	replica  *Replica
	dispatch *dispatch.Dispatcher
	host     *host
	sessions *session.Server
}

// said returns how far the handlers are of a worker that is no node. It has told the leader.
func (p *Peers) said(ctx context.Context, session uint64) (list []worker.Running) {
	all := p.sessions.Said(session)
	if !p.replica.raft.Leading() {
		all = p.askSoon(ctx, "", question{Said: session}).Said
	}
	for _, s := range all {
		list = append(list, worker.Running{Fence: s.Fence, Progress: s.Progress, Note: s.Note})
	}
	return list
}

// ask puts a question to a node, or to the one that leads if node is "".
func (p *Peers) ask(ctx context.Context, node string, q question) (a answer, err error) {
	asked, err := json.Marshal(q)
	if err != nil {
		return a, err
	}
	var told []byte
	if node == "" {
		told, err = p.replica.raft.Ask(ctx, asked)
	} else {
		told, err = p.replica.raft.AskNode(ctx, node, asked)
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
func (p *Peers) askSoon(ctx context.Context, node string, q question) answer {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	a, err := p.ask(ctx, node, q)
	if err != nil {
		return answer{}
	}
	return a
}

// running returns how far the handlers are of the node whose worker has a session. Without an answer nothing is known.
func (p *Peers) running(ctx context.Context, session uint64, id store.RunID) []worker.Running {
	if p.replica.past { // how far a handler was is in no log
		return nil
	}
	if session == p.host.session {
		return p.host.running(id)
	}
	var of store.Session
	p.replica.View(func(st *store.State) { of, _ = st.Session(session) })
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
func (p *Peers) gates(ctx context.Context, r *store.Run) (all []dispatch.Gate, ahead int, err error) {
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
func (p *Peers) Backlog(ctx context.Context) map[string]dispatch.ReadyRuns {
	if p.replica.raft.Leading() {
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
func (p *Peers) Workers(ctx context.Context) []Worker {
	attached := p.dispatch.Attached()
	if !p.replica.raft.Leading() {
		attached = p.askSoon(ctx, "", question{Workers: true}).Workers // without an answer nobody is known to be attached
	}

	var all []Worker
	for ses := range cluster.Walk(p.replica.raft, (*store.State).Sessions) {
		if !ses.Ended && len(ses.Tasks) > 0 {
			at, is := attached[ses.ID]
			all = append(all, Worker{ses, is, at.Runs, at.Health})
		}
	}
	slices.SortFunc(all, func(a, b Worker) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.ID, b.ID)) })
	return all
}

// unansweredHere says, on the leader, why a schedule waits for its Go trigger; "" if it does not.
func stallReason(d *dispatch.Dispatcher, id string) string {
	for _, u := range d.StalledSchedules() {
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
func (p *Peers) Unanswered(ctx context.Context, id string) string {
	if p.replica.raft.Leading() {
		return stallReason(p.dispatch, id)
	}
	return p.askSoon(ctx, "", question{Waits: id}).Waits
}
