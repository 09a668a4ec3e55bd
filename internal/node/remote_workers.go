package node

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// guests are the workers that are processes of their own. They may come to any node: what they say goes into the log like what this
// node's own worker says, and their sessions are passed on to the leader.
type RemoteWorkers struct {
	replica    *Replica
	contact    *contact
	vacant     *places
	maxPayload int
}

// ErrReplaced means that a later process has the name of the worker.
var ErrReplaced = errors.New("another process has taken the worker's name")

// MaxPayload returns how many bytes an input, a result and a checkpoint may have.
func (g *RemoteWorkers) MaxPayload() int { return g.maxPayload }

// OpenWorker opens a session for a worker, and returns its number. last is the one that the same process had before, 0 if none.
//
// Of two processes with one name the later counts. The earlier finds its session ended and asks for another, which must not end that
// of the later again: so it is refused if somebody else has come since.
//
// Errors: [ErrReplaced]; those of every call.
func (g *RemoteWorkers) OpenWorker(ctx context.Context, open store.OpenSession, last uint64) (uint64, error) {
	open.Worker = true
	for {
		if err := g.replica.Read(Linearizable(ctx)); err != nil {
			return 0, err
		}

		newest, below := g.newestOf(open.Node)
		if newest.ID > last && !newest.Ended {
			switch {
			case newest.Process == open.Process:
				return newest.ID, nil // by a try whose answer was lost
			case last != 0:
				return 0, ErrReplaced
			}
		}

		// A try that was given up may still arrive. It must not end a session that was opened since.
		open.Below = below
		try := open
		res, err := g.replica.raft.Repeat(ctx, store.Command{Kind: store.KindOpenSession, Open: &try})
		if err != nil {
			return 0, callError(err)
		}
		if res.Code == store.OK {
			return res.N, nil
		}
	}
}

// newestOf returns the last session of a worker's name, and the number of the next session of anybody.
func (g *RemoteWorkers) newestOf(name string) (newest store.Session, next uint64) {
	g.replica.View(func(st *store.State) { next = st.Meta().Session + 1 })
	for ses := range cluster.Walk(g.replica.raft, (*store.State).Sessions) {
		if ses.Worker && ses.Node == name && ses.ID > newest.ID {
			newest = ses
		}
	}
	return newest, next
}

// WorkerSession returns the session of a worker, also if another node has just opened it. Errors: [store.ErrNotFound]; those of
// every call.
func (g *RemoteWorkers) WorkerSession(ctx context.Context, id uint64) (ses store.Session, err error) {
	known := false
	look := func(st *store.State) { ses, known = st.Session(id) }
	if g.replica.View(look); !known {
		if err := g.replica.Read(Linearizable(ctx)); err != nil {
			return ses, err
		}
		g.replica.View(look)
	}
	if !known || !ses.Worker {
		return ses, store.ErrNotFound
	}
	return ses, nil
}

// Holds returns nil if a session has the lease of a run, also if another node has just granted it. Errors: [worker.ErrLeaseLost]; those
// of every call.
func (g *RemoteWorkers) Holds(ctx context.Context, session uint64, run store.RunID, fence uint64) error {
	holds := false
	look := func(st *store.State) {
		r := st.LiveRun(run)
		holds = r != nil && r.State == store.Running && r.Fence == fence && r.Session == session ||
			st.Revoked(store.RevokedLease{Run: run, Fence: fence, Session: session}) // it may still record cleanup steps
	}
	if g.replica.View(look); !holds {
		if err := g.replica.Read(Linearizable(ctx)); err != nil {
			return err
		}
		g.replica.View(look)
	}
	if !holds {
		return worker.ErrLeaseLost
	}
	return nil
}

// CloseWorker forgets the session of a worker that holds nothing any more.
func (g *RemoteWorkers) CloseWorker(ctx context.Context, session uint64) error {
	_, err := g.replica.raft.Repeat(ctx, store.Command{Kind: store.KindEndSession, End: &store.EndSession{ID: session}})
	return callError(err)
}

// Vacate has a run not count under the limit of its queue while its handler waits, until ctx ends. With back it returns once the run
// counts again. Errors: [worker.ErrLeaseLost]; the cause of ctx.
func (g *RemoteWorkers) Vacate(ctx context.Context, r *store.Run, back bool) error {
	wanted := make(chan struct{})
	if back {
		close(wanted)
	}
	return g.vacant.yield(ctx, g.replica, r, wanted)
}

// leaderTime is how long a worker that comes to this node waits for a leader: about as long as an election takes.
const leaderTime = time.Second

// ServeWorker is the leader's end of the session of a worker, wherever the leader is. It returns when ctx or the line ends, when the
// leader changes, and when this node is about to stop: then the worker connects again, or to another node.
func (g *RemoteWorkers) ServeWorker(ctx context.Context, line session.Line) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(g.contact.stays, cancel) //nolint:contextcheck // it ends with either
	defer stop()

	far, here, err := g.leader(ctx)
	switch {
	case err != nil:
		return line.Send(&session.Refused{Why: session.RefusedNotLeading})
	case here:
		return g.contact.serveLine(ctx, line)
	}
	hangUp := context.AfterFunc(ctx, func() { _ = line.Close() })
	defer hangUp()
	return session.Relay(line, far)
}

// leader returns a line to the node that leads, or reports that this one does. It waits while there is none, but not for long.
func (g *RemoteWorkers) leader(ctx context.Context) (far session.Line, here bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, leaderTime)
	defer cancel()
	again := time.NewTicker(leaderTime / 50)
	defer again.Stop()
	for {
		if g.contact.term.Load() != 0 {
			return nil, true, nil
		}
		if far, err = g.contact.dialLeader(ctx); err == nil {
			return far, false, nil
		}

		select {
		case <-again.C:
		case <-ctx.Done():
			return nil, false, err
		}
	}
}

// Report commits how attempts of a session have ended. late has, for each report, whether it does not count because the run was no
// longer the session's; it is nil if all count.
func (r *Replica) Report(ctx context.Context, session uint64, reports []store.Report) (late []bool, err error) {
	res, err := r.raft.Repeat(ctx, store.Command{
		Kind:     store.KindComplete,
		Complete: &store.Complete{Session: session, Reports: reports},
	})
	if err != nil || res.Each == nil {
		return nil, callError(err)
	}
	late = make([]bool, len(reports))
	for i, code := range res.Each {
		late[i] = code != store.OK
	}
	return late, nil
}

// Checkpoint commits what a later attempt of a run can go on from. Errors: [worker.ErrLeaseLost]; those of every call.
func (r *Replica) Checkpoint(ctx context.Context, c store.Checkpoint) error {
	res, err := r.raft.Call(ctx, store.Command{Kind: store.KindCheckpoint, Checkpoint: &c})
	if err != nil {
		return callError(err)
	}
	if res.Code != store.OK {
		return worker.ErrLeaseLost
	}
	return nil
}
