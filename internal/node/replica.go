package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/suggest"
	"github.com/escapement-go/scheduler/store"
)

// A replica is the state as this node has it, with the log that changes it and the storage that keeps it. All parts of a node
// share it.
type Replica struct {
	alone bool   // no other node is ever a member
	past  bool   // the state never changes, see [Node.At]
	app   string // what changes that nobody else makes are written down as; "" if the application has no name
	clock clock.Clock
	life  *life

	storage Storage

	// id and raft are written only during startup, so only readers that can run
	// at that time need mu.
	mu   sync.Mutex
	id   string        // if not configured, empty until the data directory is open
	raft *cluster.Node // nil until the log is open
}

func (r *Replica) setID(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.id = id
}

func (r *Replica) setRaft(raft *cluster.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.raft = raft
}

// identity returns id and raft. It is safe to call during startup.
func (r *Replica) identity() (string, *cluster.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.id, r.raft
}

// ID returns the node's ID, which the start settles.
func (r *Replica) ID() string { return r.id }

// Alone reports whether this node is the only one, and so has always seen everything.
func (r *Replica) Alone() bool { return r.alone }

// Storage returns what keeps the history. It may be read while the node is ready.
func (r *Replica) Storage() Storage { return r.storage }

// Raft returns the node of the log, for tests and rooms that look behind the API.
func (r *Replica) Raft() *cluster.Node { return r.raft }

// View calls look with the state, under its lock: it must be short. [Walk] is for listings.
func (r *Replica) View(look func(*store.State)) { r.raft.View(look) }

// Walk yields what a listing of the state has, as [cluster.Walk] does.
func Walk[T any](n *Node, list func(*store.State) iter.Seq[T]) iter.Seq[T] {
	return cluster.Walk(n.Replica.raft, list)
}

// Now returns the clocks of the cluster, ns. Before the start both are the time of day.
func (r *Replica) Now() (wall, elapsed int64) {
	if r.raft == nil {
		now := r.clock.Now().UnixNano()
		return now, now
	}
	return r.raft.Now()
}

// LeaderNow returns the clocks as the leader would stamp an entry with.
func (r *Replica) LeaderNow() (wall, elapsed int64) { return r.raft.LeaderNow() }

// linearizable is the key of a context that asks for all that any node has acknowledged.
type linearizable struct{}

// Linearizable returns a context with which [replica.Read] waits for all that was acknowledged by any node before.
func Linearizable(ctx context.Context) context.Context {
	return context.WithValue(ctx, linearizable{}, true)
}

// Read returns once the state may be read: it then shows everything that this node's own calls were answered for, or, with a
// [Linearizable] context, any node's.
func (r *Replica) Read(ctx context.Context) error {
	if err := r.life.Check(); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if ctx.Value(linearizable{}) != nil {
		return r.Confirmed(ctx)
	}
	return r.Promised(ctx)
}

// Promised returns once the state shows everything that this node's own calls were answered for.
func (r *Replica) Promised(ctx context.Context) error { return callError(r.raft.Promised(ctx)) }

// Confirmed returns once the state shows everything that any node has acknowledged before.
func (r *Replica) Confirmed(ctx context.Context) error {
	if r.past {
		return ctx.Err()
	}
	return callError(r.raft.Confirmed(ctx))
}

// Propose brings a command into the log, and returns what the state answered to it. The command is the application's, or of
// whom ctx names ([cluster.By]); what it changes stands in the audit log then.
func (r *Replica) Propose(ctx context.Context, c store.Command) (store.Result, error) {
	if c.By = r.author(ctx); c.By == nil && c.Kind != store.KindEnqueue && c.Kind != store.KindPutRecord {
		c.By = &store.Author{Name: r.app}
	}
	if err := c.By.Check(); err != nil {
		return store.Result{}, err
	}
	res, err := r.raft.Call(ctx, c)
	return res, callError(err)
}

// Call brings a command into the log, and returns what the state answered to it as an error.
func (r *Replica) Call(ctx context.Context, c store.Command) error {
	res, err := r.Propose(ctx, c)
	if err != nil {
		return err
	}
	if res.Code == store.CodeUnknownTask {
		return r.unknownTask(res.Text)
	}
	return ResultError(res)
}

// Declared returns an error that says what to do unless some node has declared a task. Errors: [store.ErrUnknownTask].
func (r *Replica) Declared(task string) error {
	known := false
	if r.View(func(st *store.State) { known = st.KnownTask(task) }); known {
		return nil
	}
	return r.unknownTask(task)
}

// unknownTask says which task was probably meant, or what makes one known.
func (r *Replica) unknownTask(name string) error {
	hint := "register a handler with WithHandler; if only other processes have one, name the task in WithTasks of a node"
	if meant := suggest.Nearest(name, cluster.Walk(r.raft, (*store.State).Tasks)); meant != "" {
		hint = fmt.Sprintf("did you mean %q?", meant)
	}
	return fmt.Errorf("%w %q: %s", store.ErrUnknownTask, name, hint)
}

// PutQueue changes a part of a queue. Errors: [store.ErrNotFound] for the pause of a queue that nobody has named.
func (r *Replica) PutQueue(ctx context.Context, q store.Queue, part store.QueuePart) error {
	err := r.Call(ctx, store.Command{Kind: store.KindPutQueue, Queue: &q, QueuePart: part})
	if !errors.Is(err, store.ErrNotFound) {
		return err
	}
	if _, is := q.OfTenant(); is {
		return fmt.Errorf("%w: it has no runs; SetTenant makes it known", err)
	}
	hint := "it has no runs; SetQueue makes it known"
	if meant := suggest.Nearest(q.Name, r.queueNames()); meant != "" {
		hint = fmt.Sprintf("did you mean %q?", meant)
	}
	return fmt.Errorf("%w: %s", err, hint)
}

func (r *Replica) queueNames() iter.Seq[string] {
	return func(yield func(string) bool) {
		for q := range cluster.Walk(r.raft, (*store.State).AllQueues) {
			if !yield(q.Name) {
				return
			}
		}
	}
}

// retire makes it known to the state that a session's worker is about to stop. This comes before the worker drains, for it may
// be killed at any moment from then on.
//
// The state grants the session nothing more. So when retire returns, the worker has been given all that it ever will be, and can
// hand back what it does not start.
func (r *Replica) retire(ctx context.Context, session uint64) error {
	_, err := r.raft.Repeat(ctx, store.Command{Kind: store.KindStopSession, End: &store.EndSession{ID: session}})
	return err
}

// Members returns the nodes of the cluster, by ID.
func (r *Replica) Members() []cluster.Member {
	if r.past {
		return r.pastMembers()
	}
	return r.raft.Members()
}

// otherNodes returns the IDs of the members besides this node.
func (r *Replica) otherNodes() (ids []string) {
	for _, m := range r.raft.Members() {
		if m.ID != r.id {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Remove takes a node out of the cluster for good. Errors: [store.ErrNotFound].
func (r *Replica) Remove(ctx context.Context, id string) error {
	if err := r.life.Check(); err != nil {
		return err
	}
	if r.past {
		return errPast
	}
	if cluster.AuthorOf(ctx) == nil {
		ctx = cluster.By(ctx, &store.Author{Name: r.app})
	}
	err := r.raft.Remove(ctx, id)
	if errors.Is(err, cluster.ErrNotMember) {
		return store.ErrNotFound
	}
	return callError(err)
}
