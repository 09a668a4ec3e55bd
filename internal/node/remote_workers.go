package node

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// RemoteWorkerService serves out-of-process workers. They may connect to any node, which
// proposes their commands and relays their sessions to the leader.
type RemoteWorkerService struct {
	runs       *RunService
	replica    *replica.Replica
	link       *dispatcherConnector
	permits    *concurrencyPermitTracker
	maxPayload int
}

// ErrReplaced means that a newer process has registered with the worker's name.
var ErrReplaced = errors.New("another process has taken the worker's name")

// MaxPayload returns the size limit of an input, result or checkpoint in bytes.
func (s *RemoteWorkerService) MaxPayload() int { return s.maxPayload }

// ClusterID returns the cluster's ID, or "" until the first leader has assigned it.
func (s *RemoteWorkerService) ClusterID() string { return s.replica.Meta().Cluster }

// OpenWorker opens a worker session and returns its ID. last is the ID of the
// calling process's previous session, or 0.
//
// If two processes use the same worker name, the newer replaces the older. The older
// gets [ErrReplaced] on reconnecting, so that they do not keep evicting each other.
//
// hasDefaults is false if some node cannot store all of open.Defaults.
func (s *RemoteWorkerService) OpenWorker(ctx context.Context, open store.OpenSession, last uint64) (id uint64, hasDefaults bool, _ error) {
	open.Worker = true
	all := open.Defaults
	if stores, err := s.replica.CanStoreDefaults(ctx); err != nil {
		return 0, false, err
	} else if !stores {
		open.Defaults = nil
	}
	open.Defaults = s.replica.StorableDefaults(ctx, open.Defaults)
	hasDefaults = all != nil && open.Defaults == all
	for {
		if err := s.replica.Read(replica.Linearizable(ctx)); err != nil {
			return 0, false, err
		}

		newest, nextID := s.newestSession(open.Node)
		if newest.ID > last && !newest.Ended {
			switch {
			case newest.Process == open.Process:
				return newest.ID, hasDefaults && len(newest.Defaults) > 0, nil // opened by a request whose response was lost
			case last != 0:
				return 0, false, ErrReplaced
			}
		}

		// An abandoned request may still be applied, and must not end a newer session.
		open.Below = nextID
		res, err := s.replica.Raft().Repeat(ctx, store.Command{Kind: store.KindOpenSession, Open: new(open)})
		if err != nil {
			return 0, false, nodeerr.CallError(err)
		}
		if res.Code == store.OK {
			return res.N, hasDefaults, nil
		}
	}
}

// newestSession returns the named worker's latest session and the next session ID.
func (s *RemoteWorkerService) newestSession(name string) (newest store.Session, next uint64) {
	next = s.replica.Meta().Session + 1
	for ses := range cluster.Walk(s.replica.Raft(), (*store.State).Sessions) {
		if ses.Worker && ses.Site == nil && ses.Node == name && ses.ID > newest.ID {
			newest = ses
		}
	}
	return newest, next
}

// WorkerSession returns a worker's session, even one just opened through another
// node. Errors include [store.ErrNotFound].
func (s *RemoteWorkerService) WorkerSession(ctx context.Context, id uint64) (ses store.Session, err error) {
	known, err := s.replica.CheckCaughtUp(ctx, func(st *store.State) (ok bool) {
		ses, ok = st.Session(id)
		return ok
	})
	if err != nil {
		return ses, err
	}
	if !known || !ses.Worker {
		return ses, store.ErrNotFound
	}
	return ses, nil
}

// CheckLease checks that a remote worker's session holds the lease on a run. The check
// also passes after a cancel or timeout, while the handler may still record workflow
// cleanup steps. Otherwise it returns [worker.ErrLeaseLost]. This node's state may be
// stale, so CheckLease catches up with the leader before it rejects.
func (s *RemoteWorkerService) CheckLease(ctx context.Context, session uint64, run store.RunID, fence uint64) error {
	holds, err := s.replica.CheckCaughtUp(ctx, func(st *store.State) bool {
		r := st.LiveRun(run)
		return r != nil && r.State == store.Running && r.Fence == fence && r.Session == session ||
			st.Revoked(store.RevokedLease{Run: run, Fence: fence, Session: session}) // it may still record cleanup steps
	})
	if holds || err != nil {
		return err
	}

	switch r, err := s.runs.Find(run); {
	case err != nil && !errors.Is(err, store.ErrNotFound):
		return err
	case err == nil && r.Session == session && r.AcceptsLateSteps(fence):
		return nil
	}
	return worker.ErrLeaseLost
}

// CloseWorker ends the session of a drained worker.
func (s *RemoteWorkerService) CloseWorker(ctx context.Context, session uint64) error {
	_, err := s.replica.Raft().Repeat(ctx, store.Command{Kind: store.KindEndSession, End: &store.EndSession{ID: session}})
	return nodeerr.CallError(err)
}

// YieldPermit lets a remote handler give up its concurrency permit while it waits. A
// call with resume false releases the permit and lasts for the whole wait, until ctx is
// done. A call with resume true blocks until the run holds a permit again.
// Errors: [worker.ErrLeaseLost]; the cause of ctx.
func (s *RemoteWorkerService) YieldPermit(ctx context.Context, r *store.Run, resume bool) error {
	resumed := make(chan struct{})
	if resume {
		close(resumed)
	}
	return s.permits.yield(ctx, s.replica, r, resumed)
}

// leaderTimeout is how long a connecting worker waits for a leader: about one election.
const leaderTimeout = time.Second

// ServeWorker serves a worker's session, or relays it to the leader. It returns
// when ctx is done, the stream closes, the leader changes or shutdown begins. The
// worker then reconnects.
func (s *RemoteWorkerService) ServeWorker(ctx context.Context, conn session.Conn) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(s.link.serving, cancel) //nolint:contextcheck // merges two contexts
	defer stop()

	upstream, local, err := s.connectToLeader(ctx)
	switch {
	case err != nil:
		return conn.Send(&session.ConnectionRejectedFrame{Reason: session.RefusedNotLeading})
	case local:
		return s.link.serveStream(ctx, conn)
	}
	stopClosing := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stopClosing()
	return session.Relay(conn, upstream)
}

// connectToLeader returns a stream to the leader, or reports that this node leads. It waits
// up to leaderTimeout.
func (s *RemoteWorkerService) connectToLeader(ctx context.Context) (upstream session.Conn, local bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	for {
		if s.link.term.Load() != 0 {
			return nil, true, nil
		}
		if upstream, err = s.link.dialLeader(ctx); err == nil {
			return upstream, false, nil
		}

		if !clock.Sleep(ctx, leaderTimeout/50) {
			return nil, false, err
		}
	}
}
