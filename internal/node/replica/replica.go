package replica

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/detach"
	"github.com/escapement-go/scheduler/internal/format"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/suggest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Config configures a [Replica].
type Config struct {
	ID         string // may be empty until [Replica.SetStorage]
	SingleNode bool
	App        string // default author in the audit log; may be empty
	Clock      clock.Clock
	Logger     *slog.Logger
	Lifecycle  Lifecycle
	Defaults   func(task string) *store.TaskDefaults // of this node's handler, or nil

	AwaitTakeover func(context.Context) error // blocks while the node is a standby
}

// A Lifecycle reports the phase of the replica's node.
type Lifecycle interface {
	Check() error // nil if the node accepts calls
	Starting() bool
}

// Storage persists a node's state and serves its history.
type Storage interface {
	cluster.Storage
	store.RunSource
	FinalRun(id store.RunID) (*store.Run, store.SegmentKey, error)
	Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error]
	Count(ctx context.Context, q *store.Query, by store.Field, exclude []store.Unflushed) (store.Tally, error)
	Ticks(schedule uint64, from, to int64, newestFirst bool) iter.Seq2[*store.Tick, error]
	Versions(schedule uint64) iter.Seq2[*store.ScheduleVersion, error]
	Events(fromIndex uint64) iter.Seq2[store.PackedEvents, error]
}

// A Replica is this node's copy of the state, with its Raft log and storage. All
// components share it.
type Replica struct {
	cfg        Config
	historical bool // read-only; see [Replica.Freeze]

	storage Storage
	waiting waitingAttempts // see [Replica.TrackWait]

	hubDefaults sync.Map // markedDefaults by task
	completer   Completer

	discardedFence atomic.Uint64 // of the last attempt whose discarded stream items were logged

	// id and raft are written only during startup, so only readers that can run
	// at that time need mu.
	mu   sync.Mutex
	id   string        // if not configured, empty until the data directory is open
	raft *cluster.Node // nil until the log is open
}

// New returns a replica without storage or a log. The node sets them during startup.
func New(cfg Config) *Replica { return &Replica{cfg: cfg, id: cfg.ID} }

// SetStorage sets the open storage and the node ID that it belongs to.
func (r *Replica) SetStorage(id string, storage Storage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.id, r.storage = id, storage
}

// SetRaft sets the open log, or nil if opening it failed.
func (r *Replica) SetRaft(raft *cluster.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.raft = raft
}

// Freeze makes an unused replica a read-only view of state; see [cluster.Still].
func (r *Replica) Freeze(ctx context.Context, setup cluster.Setup, state *store.State) (err error) {
	r.historical = true
	r.raft, err = cluster.Still(ctx, setup, state, nodeerr.ErrReadOnly)
	return err
}

// Historical reports whether the replica is a read-only view.
func (r *Replica) Historical() bool { return r.historical }

// Check returns an error unless the node accepts calls.
func (r *Replica) Check() error { return r.cfg.Lifecycle.Check() }

// Clock returns the node's wall clock.
func (r *Replica) Clock() clock.Clock { return r.cfg.Clock }

// Identity returns the node's ID and Raft instance. It is safe to call during startup.
func (r *Replica) Identity() (string, *cluster.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.id, r.raft
}

// ID returns the node ID, which is resolved during startup.
func (r *Replica) ID() string { return r.id }

// SingleNode reports whether the node runs without a cluster, and so never lags.
func (r *Replica) SingleNode() bool { return r.cfg.SingleNode }

// Storage returns the history store, which is readable while the node is ready.
func (r *Replica) Storage() Storage { return r.storage }

// Raft returns the underlying cluster node.
func (r *Replica) Raft() *cluster.Node { return r.raft }

// View calls read under the state lock, so it must be quick. Use [cluster.Walk] for listings.
func (r *Replica) View(read func(*store.State)) { r.raft.View(read) }

// Meta returns the metadata of the state.
func (r *Replica) Meta() (meta store.Meta) {
	r.View(func(st *store.State) { meta = st.Meta() })
	return meta
}

// CheckCaughtUp evaluates cond on the local state. If it is false, which may be due
// to replication lag, it catches up with the leader and evaluates cond again.
func (r *Replica) CheckCaughtUp(ctx context.Context, cond func(*store.State) bool) (ok bool, err error) {
	check := func(st *store.State) { ok = cond(st) }
	if r.View(check); !ok {
		if err = r.Read(Linearizable(ctx)); err == nil {
			r.View(check)
		}
	}
	return ok, err
}

// Now returns this node's wall time and the cluster's monotonic time, in ns. Before
// startup, both are the wall time.
func (r *Replica) Now() (wall, elapsed int64) {
	if r.raft == nil {
		now := r.cfg.Clock.Now().UnixNano()
		return now, now
	}
	return r.raft.Now()
}

// LeaderNow returns the timestamps that the leader would give an entry now.
func (r *Replica) LeaderNow() (wall, elapsed int64) { return r.raft.LeaderNow() }

type linearizableReadContextKey struct{}

// Linearizable returns a context that makes [Replica.Read] wait for writes
// acknowledged by any node.
func Linearizable(ctx context.Context) context.Context {
	return context.WithValue(ctx, linearizableReadContextKey{}, true)
}

// Read waits until the state includes every write acknowledged by this node or, if
// ctx is [Linearizable], by any node.
func (r *Replica) Read(ctx context.Context) error {
	if err := r.cfg.AwaitTakeover(ctx); err != nil {
		return err
	}
	if err := r.CheckReadable(); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if ctx.Value(linearizableReadContextKey{}) != nil {
		return r.AwaitAllWrites(ctx)
	}
	return r.AwaitOwnWrites(ctx)
}

// CheckReadable returns nil if the node accepts calls, or if its startup is waiting
// for a leader. In the second case, reads see the state last flushed to disk.
func (r *Replica) CheckReadable() error {
	if err := r.Check(); err != nil && !r.startingWithoutLeader() {
		return err
	}
	return nil
}

// startingWithoutLeader reports whether startup has loaded existing data and
// found, by querying the peers, that there is no leader.
func (r *Replica) startingWithoutLeader() bool {
	_, raft := r.Identity()
	if !r.cfg.Lifecycle.Starting() || raft == nil {
		return false
	}
	st := raft.Status()
	return st.Applied > 0 && st.LeaderID == "" && st.Waits != ""
}

// AwaitOwnWrites waits until the state includes every write acknowledged by this node.
func (r *Replica) AwaitOwnWrites(ctx context.Context) error {
	endWait := r.TrackWait(ctx)
	defer endWait()
	return nodeerr.CallError(r.raft.Promised(ctx))
}

// AwaitAllWrites waits until the state includes every write acknowledged by any node.
func (r *Replica) AwaitAllWrites(ctx context.Context) error {
	if r.historical {
		return ctx.Err()
	}
	endWait := r.TrackWait(ctx)
	defer endWait()
	return nodeerr.CallError(r.raft.Confirmed(ctx))
}

// Propose commits a command and returns its result. The audit log attributes it to
// ctx's author ([cluster.By]), or else to the application. c may refer to the arguments
// of a public call, since the log gets a copy.
func (r *Replica) Propose(ctx context.Context, c store.Command) (store.Result, error) {
	if c.By = r.author(ctx); c.By == nil && c.Kind != store.KindEnqueue && c.Kind != store.KindPutRecord {
		c.By = &store.Author{Name: r.cfg.App}
	}
	if err := c.By.Check(); err != nil {
		return store.Result{}, err
	}
	c, err := detach.Command(c)
	if err != nil {
		return store.Result{}, err
	}
	res, err := r.raft.Call(ctx, c)
	if err == nil && res.Code == store.OK && c.Kind != store.KindPutRecord {
		noteCommit(ctx)
	}
	return res, nodeerr.CallError(err)
}

// Call is like Propose, but returns only an error, which is nil if c succeeded.
func (r *Replica) Call(ctx context.Context, c store.Command) error {
	res, err := r.Propose(ctx, c)
	if err != nil {
		return err
	}
	return r.ResultError(res)
}

// ResultError is like [nodeerr.ResultError], but adds a hint for an unknown task.
func (r *Replica) ResultError(res store.Result) error {
	if res.Code == store.CodeUnknownTask {
		return r.unknownTask(res.Text)
	}
	return nodeerr.ResultError(res)
}

// CheckTask returns [store.ErrUnknownTask], with a hint, unless some node has
// declared the task.
func (r *Replica) CheckTask(task string) error {
	known := false
	if r.View(func(st *store.State) { known = st.KnownTask(task) }); known {
		return nil
	}
	return r.unknownTask(task)
}

func (r *Replica) unknownTask(name string) error {
	hint := "start a worker that declares the task, or list it in `escapement serve --tasks`; " +
		"in Go, register a handler with WithHandler, or list the task in WithTasks"
	if suggestion := suggest.Nearest(name, cluster.Walk(r.raft, (*store.State).Tasks)); suggestion != "" {
		hint = fmt.Sprintf("did you mean %q?", suggestion)
	}
	return fmt.Errorf("%w %q: %s", store.ErrUnknownTask, name, hint)
}

// PutQueue updates a queue's settings from q; part selects which settings change.
// Pausing an unknown queue returns [store.ErrNotFound].
func (r *Replica) PutQueue(ctx context.Context, q store.Queue, part store.QueuePart) error {
	err := r.Call(ctx, store.Command{Kind: store.KindPutQueue, Queue: &q, QueuePart: part})
	if !errors.Is(err, store.ErrNotFound) {
		return err
	}
	if _, ok := q.OfTenant(); ok {
		return fmt.Errorf("%w: the tenant is not configured and has no runs; give it settings first", err)
	}
	hint := "the queue is not configured and has no runs; give it settings first"
	if suggestion := suggest.Nearest(q.Name, r.QueueNames()); suggestion != "" {
		hint = fmt.Sprintf("did you mean %q?", suggestion)
	}
	return fmt.Errorf("%w: %s", err, hint)
}

// Members returns the cluster's nodes, sorted by ID.
func (r *Replica) Members() []cluster.Member {
	if r.historical {
		return r.historicalMembers()
	}
	return r.raft.Members()
}

// OtherNodes returns the IDs of the other members.
func (r *Replica) OtherNodes() (ids []string) {
	for _, m := range r.raft.Members() {
		if m.ID != r.id {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Remove permanently removes a node from the cluster. Errors: [store.ErrNotFound].
func (r *Replica) Remove(ctx context.Context, id string) error {
	if err := r.Check(); err != nil {
		return err
	}
	if r.historical {
		return nodeerr.ErrReadOnly
	}
	if cluster.AuthorOf(ctx) == nil {
		ctx = cluster.By(ctx, &store.Author{Name: r.cfg.App})
	}
	id = strings.Clone(id) // Raft may use it after a canceled call
	err := r.raft.Remove(ctx, id)
	if errors.Is(err, cluster.ErrNotMember) { // the answer may have come from a deposed leader
		if _, err := r.CatchUp(ctx); err != nil {
			return err
		}
		err = r.raft.Remove(ctx, id)
	}
	if errors.Is(err, cluster.ErrNotMember) {
		return store.ErrNotFound
	}
	return nodeerr.CallError(err)
}

// Report commits the results of a worker session's attempts. late[i] is true if
// reports[i] was rejected because its lease had ended. The slice is nil if all were
// accepted.
func (r *Replica) Report(ctx context.Context, session uint64, reports []store.Report) (late []bool, err error) {
	complete := &store.Complete{Session: session, Reports: reports}
	if err := r.gateTypedErrors(ctx, complete); err != nil {
		return nil, nodeerr.CallError(err)
	}
	res, err := r.raft.Repeat(ctx, store.Command{Kind: store.KindComplete, Complete: complete})
	if err != nil || res.Each == nil {
		return nil, nodeerr.CallError(err)
	}
	late = make([]bool, len(reports))
	for i, code := range res.Each {
		late[i] = code != store.OK
	}
	return late, nil
}

// gateTypedErrors replaces the typed errors in c with a note in the message, if the cluster
// cannot store them yet. Rejecting the reports would keep their runs leased.
func (r *Replica) gateTypedErrors(ctx context.Context, c *store.Complete) error {
	if !c.HasTypedErrors() {
		return nil
	}
	err := r.raft.RequireLevel(ctx, format.TypedErrors.Level(), "storing a typed error")
	if !errors.Is(err, store.ErrFormatLevel) {
		return err
	}
	c.Reports = slices.Clone(c.Reports) // the caller may send them again
	for i := range c.Reports {
		if rep := &c.Reports[i]; rep.Typed != nil {
			rep.Typed, rep.Error = nil, worker.CutError(fmt.Sprintf("%s (%v)", rep.Error, err))
		}
	}
	return nil
}

// Checkpoint commits a checkpoint for later attempts. Errors include [worker.ErrLeaseLost].
func (r *Replica) Checkpoint(ctx context.Context, c store.Checkpoint) error {
	res, err := r.raft.Call(ctx, store.Command{Kind: store.KindCheckpoint, Checkpoint: &c})
	if err != nil {
		return nodeerr.CallError(err)
	}
	if res.Code != store.OK {
		return worker.ErrLeaseLost
	}
	return nil
}

// AtLevel reports whether the given data format version is active on this node. It
// must not be called while holding the state's lock.
func (r *Replica) AtLevel(level uint16) bool { return r.raft.AtLevel(level) }

// RequireLevel returns a *store.LevelError naming the feature unless the given data
// format version is active in the cluster.
func (r *Replica) RequireLevel(ctx context.Context, level uint16, feature string) error {
	endWait := r.TrackWait(ctx)
	defer endWait()
	return nodeerr.CallError(r.raft.RequireLevel(ctx, level, feature))
}

func (r *Replica) historicalMembers() (list []cluster.Member) {
	for _, m := range r.Meta().Nodes {
		list = append(list, cluster.Member{ID: m.ID, Address: m.Address, Voter: !m.Observer, Observer: m.Observer, Contact: -1})
	}
	if len(list) == 0 {
		list = []cluster.Member{{ID: r.id, Voter: true, Leader: true}}
	}
	return list
}

// AwaitStored waits until Storage has reached a log index.
func (r *Replica) AwaitStored(ctx context.Context, index uint64) error {
	for {
		if err := r.raft.Flush(ctx); err != nil || r.raft.Status().Flushed >= index {
			return err
		}
		if !clock.Sleep(ctx, 50*time.Millisecond) {
			return ctx.Err()
		}
	}
}
