package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A HandlerSet is one version of the handlers of a feed. It is immutable.
type HandlerSet struct {
	Registry        // only Handlers, Defaults, HandlerQueues, Queues and Tenants are used
	Prune    bool   // remove the settings of queues and tenants that no file declares
	Digest   string // of the file that declares them; empty without one
	Slots    int    // that they need; a process with fewer grows, but none shrinks
	Source   any    // the root package's configuration of these handlers

	Definitions map[string]string // by task; only compared, to find what a reload changed
}

// A HandlerFeed replaces handlers of one running node or remote worker, other than those
// registered in code. Attempts that have started keep their handler. It is safe for
// concurrent use.
type HandlerFeed struct {
	// Supplemental means that the application also defines jobs in code, so its schedule
	// files are not authoritative. Set it before the feed is used.
	Supplemental bool

	initial   *HandlerSet
	latest    atomic.Pointer[HandlerSet]
	installed atomic.Pointer[HandlerSet]
	problems  atomic.Pointer[[]health.Problem]
	failure   atomic.Pointer[error] // why the cluster does not have the installed set
	slots     atomic.Int64          // to which the pool has grown; 0 if it has not
	changed   chan struct{}

	mu        sync.Mutex
	onConfirm []func()
}

// NewHandlerFeed returns the feed of a process that starts with the given handlers.
func NewHandlerFeed(initial *HandlerSet) *HandlerFeed {
	f := &HandlerFeed{initial: initial, changed: make(chan struct{}, 1)}
	f.latest.Store(initial)
	f.installed.Store(initial)
	f.problems.Store(new([]health.Problem))
	return f
}

// Publish replaces the handlers without waiting for the change to take effect. A node
// then applies its schedule files again, since they inherit the tasks' defaults.
func (f *HandlerFeed) Publish(set *HandlerSet) {
	f.latest.Store(set)
	chansync.Notify(f.changed)
}

// Report replaces the problems of the handlers' source. A node lists them in its health,
// and a remote worker sends them to the cluster.
func (f *HandlerFeed) Report(problems []health.Problem) {
	f.problems.Store(&problems)
	chansync.Notify(f.changed)
}

// ConfirmFiles tells the readers of the node's other files that an operator has requested
// a reload, so that the files are complete as they are now.
func (f *HandlerFeed) ConfirmFiles() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, confirm := range f.onConfirm {
		confirm()
	}
}

// OnFilesConfirmed makes [HandlerFeed.ConfirmFiles] call confirm, if the node has a feed.
func (n *Node) OnFilesConfirmed(confirm func()) {
	if f := n.cfg.Feed; f != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.onConfirm = append(f.onConfirm, confirm)
	}
}

// Installed returns the set that the process executes.
func (f *HandlerFeed) Installed() *HandlerSet { return f.installed.Load() }

// Slots returns the slots of the initial set, or those to which the process has grown.
func (f *HandlerFeed) Slots() int { return max(f.initial.Slots, int(f.slots.Load())) }

func (f *HandlerFeed) describeProblems() (problems []health.Problem) {
	if err := f.failure.Load(); err != nil {
		problems = append(problems, health.CommandsPending.New("", (*err).Error()))
	}
	return append(problems, *f.problems.Load()...)
}

// FromFeed reports whether c's feed decides the handler of task. It does not for one that
// is built in or registered in code.
func (c *Config) FromFeed(task string) bool {
	return c.Feed != nil && (c.Handlers[task] == nil || c.FeedTasks[task])
}

// currentDefaults returns the defaults of a locally handled task, or nil.
func (c *Config) currentDefaults(task string) *store.TaskDefaults {
	if c.FromFeed(task) {
		return c.Feed.Installed().Defaults[task]
	}
	return c.Defaults[task]
}

// WithInstalled returns c with the handlers that its feed has installed. It returns c
// itself if there is no feed.
func (c *Config) WithInstalled() *Config {
	if c.Feed == nil {
		return c
	}
	return c.withHandlers(c.Feed.Installed())
}

func (c *Config) withHandlers(set *HandlerSet) *Config {
	next := *c
	next.Handlers = maps.Clone(set.Handlers)
	next.Defaults = maps.Clone(set.Defaults)
	next.HandlerQueues = slices.Clone(set.HandlerQueues)
	for task, h := range c.Handlers {
		if c.FromFeed(task) {
			continue
		}
		next.Handlers[task] = h
		defaults := c.Defaults[task]
		if defaults == nil { // built in
			continue
		}
		next.Defaults[task] = defaults
		if defaults.Spec != nil && slices.Contains(c.HandlerQueues, defaults.Spec.Queue) {
			next.HandlerQueues = append(next.HandlerQueues, defaults.Spec.Queue)
		}
	}
	return &next
}

// checkDistinct returns an error if set has a task that c handles in code.
func (c *Config) checkDistinct(set *HandlerSet) error {
	for _, task := range slices.Sorted(maps.Keys(set.Handlers)) {
		if !c.FromFeed(task) {
			return fmt.Errorf("task %q already has a handler in code; rename the command", task)
		}
	}
	return nil
}

// A FeedTarget connects a [HandlerFeed] to a worker pool and its session.
type FeedTarget struct {
	Remote bool
	Logger *slog.Logger

	// Install adds the handlers of a configuration to the pool.
	Install func(*Config)
	// GrowSlots raises the slots of the pool.
	GrowSlots func(n int)
	// Session returns the ID of the current session.
	Session func() uint64
	// Register commits a change to that session.
	Register func(context.Context, *store.SetDefaults) error
	// Declare, if set, stores the queues and tenants of a later set. It is called again if it fails.
	Declare func(context.Context, *HandlerSet) error
	// Review, if set, is called periodically with the set that was declared last.
	Review func(context.Context, *HandlerSet) error
	// Applied, if set, is called once for each set, after the first attempt to register it.
	// It is called again if it fails.
	Applied func(ctx context.Context, set *HandlerSet) error
}

// feedRetryInterval is how often a failed registration is retried, and how soon a new
// session is noticed.
const feedRetryInterval = time.Second

// FollowFeed applies the changes of c.Feed to t until ctx is done. The pool gets new
// handlers before the leader does, so that it has one for every run that it is assigned.
func (c *Config) FollowFeed(ctx context.Context, t FeedTarget) {
	f, ticker := c.Feed, time.NewTicker(feedRetryInterval)
	defer ticker.Stop()

	declared, audited := f.initial, f.initial
	var applied *HandlerSet
	var growth sessionRegistration // separate, because it needs a later format level
	registration := sessionRegistration{last: c.withHandlers(f.initial).sessionChange()}
	for {
		set := f.latest.Load()
		current := c.withHandlers(set)
		if set != f.Installed() {
			t.Install(current)
			f.installed.Store(set)
		}

		change := current.sessionChange()
		if t.Remote {
			change.Update.Warning = worker.CutError(strings.Join(health.Reasons(*f.problems.Load()), "; "))
		}
		err := registration.sync(ctx, &t, change)
		if err == nil && set != audited {
			if err := t.auditReload(ctx, *change, audited, set); err == nil { // a failure delays nothing else
				audited = set
			}
		}
		slots := min(max(set.Slots, f.Slots()), MaxSlots)
		if err == nil && c.hasWorker() && slots > max(c.Slots, f.initial.Slots) {
			err = growth.sync(ctx, &t, withSlots(change, slots))

			// The pool grows last, because queue limits rely on the registered number.
			if err == nil && slots > f.Slots() {
				f.slots.Store(int64(slots))
				t.GrowSlots(slots)
			}
		}
		if err == nil && set != declared && t.Declare != nil {
			if err = t.Declare(ctx, set); err == nil {
				declared = set
			}
		}
		if err == nil && t.Review != nil {
			err = t.Review(ctx, set)
		}
		if err == nil {
			err = c.checkDistinct(set)
		}
		if set != applied && t.Applied != nil && t.Applied(ctx, set) == nil {
			applied = set
		}

		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			f.failure.Store(nil)
		case f.failure.Swap(&err) == nil:
			t.Logger.Error("cannot register the changed tasks with the cluster; will retry", keyError, err)
		}

		select {
		case <-ctx.Done():
		case <-f.changed:
		case <-ticker.C:
		}
	}
}

// sessionChange returns the command that gives a session the tasks and defaults of c.
func (c *Config) sessionChange() *store.SetDefaults {
	change := c.SetDefaults()
	if change == nil {
		change = &store.SetDefaults{Started: true}
	}
	change.Update = c.sessionTasks()
	return change
}

// withSlots returns a copy of change that also sets the session's slots.
func withSlots(change *store.SetDefaults, slots int) *store.SetDefaults {
	next := *change
	next.Update = new(*change.Update)
	next.Update.Slots = uint32(slots)
	return &next
}

// A sessionRegistration tracks what the cluster has stored for a process's session.
type sessionRegistration struct {
	last    *store.SetDefaults // nil if unknown
	session uint64             // that last was sent to; 0 if nothing has changed since startup
}

// sync registers change unless the session already has it.
func (r *sessionRegistration) sync(ctx context.Context, t *FeedTarget, change *store.SetDefaults) error {
	session := t.Session()
	if reflect.DeepEqual(change, r.last) && (r.session == 0 || r.session == session) {
		return nil
	}

	command := *change
	command.Session = session
	err := t.Register(ctx, &command)
	if err == nil {
		r.last, r.session = change, session
	} else if !errors.Is(err, store.ErrFormatLevel) || t.Remote { // it may have been applied, now or with a new session
		r.last = nil
	}
	return err
}

// followFeed applies the changes of the node's feed until ctx is done.
func (n *Node) followFeed(ctx context.Context) {
	w := n.worker
	n.cfg.FollowFeed(ctx, FeedTarget{
		Logger:    n.log,
		Session:   func() uint64 { return w.session },
		Register:  n.Replica.SetDefaults,
		GrowSlots: func(slots int) { workerbridge.GrowSlots(w.pool, slots) },
		Install: func(c *Config) {
			if w.pool != nil {
				workerbridge.SetHandlers(w.pool, w.poolConfig(c).Handlers)
			}
		},
		Declare: n.fileLimits.declare,
		Review:  n.fileLimits.review,
		Applied: func(ctx context.Context, set *HandlerSet) error {
			if set != n.cfg.Feed.initial {
				n.cfg.Redeclare()
			}
			if set.Digest == "" {
				return nil
			}
			_, err := n.Files.Record(ctx, commandsFile, set.Digest)
			return err
		},
	})
}

// commandsFile is not shared: each node may have commands of its own.
var commandsFile = TrackedFile{Name: "commands"}

// describeFeed returns the problems of the node's feed, and those that remote workers
// report about theirs.
func (n *Node) describeFeed() (problems []health.Problem) {
	for _, ses := range n.Replica.SessionsWhere(func(ses store.Session) bool { return ses.Warning != "" && !ses.Ended }) {
		problems = append(problems, health.WorkerWarning.New(ses.Node, ses.Node, ses.Warning))
	}
	problems = health.Summarize(problems, health.MoreWorkerWarnings)

	f := n.cfg.Feed
	if f == nil {
		return problems
	}
	if newer := n.Files.NewerOn(commandsFile, f.Installed().Digest); newer != "" {
		problems = append(problems, health.CommandsOutdated.New("commands", newer))
	}
	return slices.Concat(problems, f.describeProblems(), n.fileLimits.problems())
}
