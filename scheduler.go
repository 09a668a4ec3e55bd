package scheduler

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Scheduler stores, dispatches and executes runs, alone or as a cluster node.
// Create one with [New] and start it with [Scheduler.Run] or [Scheduler.Start]. It
// is safe for concurrent use.
type Scheduler struct {
	components *atomic.Value // of *schedulerComponents; replaced by Add
}

// schedulerComponents holds a Scheduler's internal components. Scheduler stores it
// in an untyped field to keep users' builds fast. With a typed field, every
// importing package would instantiate the generic code reachable from these types,
// which takes about a second. It is immutable once the Scheduler is returned.
type schedulerComponents struct {
	cfg        *schedulerConfig
	node       *node.Node
	reconciler *reconcile.Reconciler

	member *worker.Execution // the run of a batch that calls are made for; see [Execution.Client]
}

// componentsOf returns s's internal components. Do not make it a method: like a typed
// field, that would slow users' builds; see [schedulerComponents].
func componentsOf(s *Scheduler) *schedulerComponents {
	return s.components.Load().(*schedulerComponents)
}

func newScheduler(c *schedulerComponents) *Scheduler {
	s := &Scheduler{new(atomic.Value)}
	s.components.Store(c)
	return s
}

// componentsFor returns the components of a scheduler that has the given node.
func componentsFor(cfg *schedulerConfig, n *node.Node) *schedulerComponents {
	return &schedulerComponents{cfg: cfg, node: n, reconciler: reconcile.New(cfg.declarations(), n)}
}

// New creates a scheduler without starting it. It reports all invalid options in one
// error. To register handlers that depend on the scheduler, use [Scheduler.Add].
// [WithEdition] lists the mistakes that an edition also refuses.
func New(opts ...Option) (*Scheduler, error) {
	cfg, err := newSchedulerConfig(opts)
	if storageErr := cfg.checkStorage(); storageErr != nil {
		err = errors.Join(err, storageErr)
	}
	if err != nil {
		return nil, err
	}
	if cfg.zoneUnverified {
		cfg.background = append(cfg.background, warnOfUnverifiedZone)
	}
	s := newScheduler(&schedulerComponents{cfg: cfg})
	n, err := node.New(cfg.nodeConfig(s))
	if err != nil {
		return nil, fmt.Errorf("scheduler: %w", err)
	}
	s.components.Store(componentsFor(cfg, n))
	return s, nil
}

// Run starts the scheduler, blocks until ctx is done or Shutdown is called, and
// then drains handlers for up to [WithDrainTimeout]. It returns any error from
// [Scheduler.Start] or [Scheduler.Shutdown].
//
// If the node is removed from its cluster or cannot apply a log entry, Run shuts
// down and returns [ErrParked], so that a process supervisor notices.
func (s *Scheduler) Run(ctx context.Context) error {
	if err := s.Start(ctx); err != nil {
		return err
	}
	haltErr := componentsOf(s).node.Wait(ctx)
	if haltErr != nil {
		haltErr = fmt.Errorf("scheduler: %w", nodeerr.WithRemedy(haltErr, componentsOf(s).cfg.Dir))
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), componentsOf(s).cfg.drainTimeout)
	defer cancel()
	return errors.Join(haltErr, s.Shutdown(ctx))
}

// Start opens the data directory and returns once the node accepts calls and the
// declared schedules and queues are active. Schedules blocked by an unavailable
// [Custom] trigger or a tenant quota are applied later. ctx limits only startup. A
// scheduler can be started once.
//
// If the directory is locked, Start logs a warning and waits, since the previous
// process may still be shutting down. It waits until ctx is done or for as long as a
// shutdown can take: [WithDrainTimeout] plus 18 seconds, and 5 more for each of off-site
// backups and cluster handover. With remote.WithStandby, it returns as soon as the
// directory's owner responds.
//
// While Start waits for a lost quorum, queries and [Scheduler.Backup] work on the
// node's stored state. After a crash, that state may lack the last few seconds.
//
// Errors: [ErrInUse], [ErrNewer], [ErrCorrupt]; [ErrClosed] if already started or
// shut down; file system errors; the context's error.
func (s *Scheduler) Start(ctx context.Context) (err error) {
	defer annotate(&err, "start")
	return nodeerr.WithRemedy(componentsOf(s).node.Start(ctx), componentsOf(s).cfg.Dir)
}

// WithBackground runs f on its own goroutine once [Scheduler.Start] completes, for
// startup work or a service such as the outbox relay. The option may be repeated,
// and f may return at any time. It runs on every node, and on a standby.
//
// At shutdown, after handlers finish, ctx is canceled with [ErrShutdown] and f can
// make its final calls. f must not wait for Shutdown, because Shutdown waits for f.
// That wait lasts until the shutdown deadline, but f always gets at least one second.
//
// If f fails or panics under [Scheduler.Run], Run shuts down and returns the error.
// If you called Start instead, the scheduler continues and [Health] reports the error.
func WithBackground(f func(ctx context.Context, s *Scheduler) error) Option {
	return optionFunc(func(c *schedulerConfig) {
		if f == nil {
			c.addError(fmt.Errorf("WithBackground: nil function: %w", ErrInvalid))
			return
		}
		c.background = append(c.background, f)
	})
}

// Ready returns a channel that is closed once Start has succeeded.
func (s *Scheduler) Ready() <-chan struct{} { return componentsOf(s).node.Ready() }

// Shutdown stops the scheduler gracefully, as described in the package
// documentation. It waits for handlers until ctx is done, then cancels them with
// [ErrShutdown] and waits 2 more seconds. It returns nil only if every result was
// persisted. A scheduler cannot be started after Shutdown.
//
// Concurrent calls share one shutdown and its result, and the earliest deadline applies.
//
// A clustered node that finds no leader for 10 seconds after its handlers return
// discards their uncommitted results, and those runs execute again.
//
// A handler that calls Shutdown must pass a ctx with a deadline, or the call does nothing
// and returns [ErrInHandler]. The call returns when ctx is done, while the shutdown
// continues. Alternatively, call it in a new goroutine with [context.WithoutCancel].
func (s *Scheduler) Shutdown(ctx context.Context) (err error) {
	defer annotate(&err, "shutdown")
	return componentsOf(s).node.Shutdown(ctx)
}

// Backup writes a consistent online backup to w, for use with [Restore]. It
// includes every write acknowledged by this node or, if ctx is [Linearizable], by
// any node. On error, discard the output. See [WithBackups] for periodic backups.
//
// The backup is staged in the data directory, and fails if it would take more than
// three quarters of the free space. With encryption.WithBackupKeys it is encrypted, and
// only package recovery can restore it.
//
// Errors: [ErrClosed], including during shutdown; errors from ctx, w or the disk.
func (s *Scheduler) Backup(ctx context.Context, w io.Writer) (err error) {
	defer annotate(&err, "backup")
	return componentsOf(s).node.Storage.Backup(ctx, w)
}

// Restore creates a data directory from the output of [Scheduler.Backup]. dir must
// be empty or absent. If Restore fails or is interrupted, the directory cannot be
// opened; run it again. Package recovery also restores off-site backups and
// recovers a surviving node's data directory.
//
// r may also be the *os.File of a backup in a [WithBackups] directory. A copy of that
// file alone is not enough.
//
// The result is a new single-node cluster. Stop all old nodes first; they can join
// it only with empty data directories. If nodeID is empty, a single node's backup
// keeps its ID and a cluster's backup gets a new one.
//
// Changes made after the backup are lost, so runs that finished since may execute
// again. New fencing tokens exceed all earlier ones, provided that this machine's
// clock is correct. Runs that were deleted or purged since come back. The
// scheduler logs that when it first starts on dir.
//
// Errors: [ErrInvalid] for an invalid nodeID or the backup of an in-memory
// scheduler; [ErrConflict] if dir is not empty; [ErrInUse] during another restore;
// [ErrCorrupt]; [ErrNewer].
func Restore(dir string, r io.Reader, nodeID string) (err error) {
	return restore(dir, backup.FileSource{Path: "BACKUP_FILE"}, nodeID, func(ctx context.Context) (*backup.RestorePlan, error) {
		return backup.StreamPlan(ctx, r)
	})
}

// RestoreAt is like [Restore], but recovers the state at time t from a
// [WithBackups] directory by replaying the archived log onto the preceding backup.
// A zero t selects the latest archived state. [BackupHealth] reports the earliest
// available time. If backups holds unrelated clusters, pass one cluster's subdirectory.
//
// Writes acknowledged after t are lost, and runs unfinished at t execute again. To
// review them first, start with WithConcurrency([NoWorkers]) and cancel those that
// must not repeat. Runs that were deleted or purged after t come back. The scheduler
// logs that, and any changes that the backups lack, when it first starts on dir.
//
// RestoreAt does not check that the old nodes have stopped. Package recovery does, returns
// the warnings to its caller, and can also create a paused copy of a running cluster.
//
// Errors: those of Restore; [ErrNotFound], listing the available ranges, if t is
// not archived.
func RestoreAt(dir, backups string, t time.Time, nodeID string) (err error) {
	source := backup.DirSource{Dir: backups}
	return restore(dir, source, nodeID, func(ctx context.Context) (*backup.RestorePlan, error) {
		return source.Open(ctx, "", t)
	})
}

func restore(dir string, source backup.RestoreSource, nodeID string, open func(context.Context) (*backup.RestorePlan, error)) (err error) {
	defer annotate(&err, "restore %s", dir)
	if nodeID != "" {
		if err := runspec.CheckName("node ID", nodeID); err != nil {
			return err
		}
	}

	ctx := context.Background() //nolint:forbidigo // Restore and RestoreAt take no context
	plan, err := open(ctx)
	if err == nil {
		err = storageops.Restore(ctx, dir, source, plan, nodeID)
	}
	return nodeerr.WithRemedy(nodeerr.StorageError(err), source.String())
}

// At returns a read-only view of the scheduler at time t, built from the
// [WithBackups] archive. The view supports every query, returns [ErrClosed] for writes,
// and needs no Shutdown. At(ctx, event.Time) shows the state just after an [Event].
// If the wall clock was set back so that t occurred twice, the first occurrence is used.
//
// The view lacks handler progress, history that retention deleted after t, and the
// outcome of any run that was retried after t. Custom triggers use the current code.
// The view's [Scheduler.Events] go back only to the start of the archive file that
// contains t. For a run's earlier events, call At with the timestamps in its [Run].
//
// The view is held in memory. Its cost grows with the number of unfinished runs and
// of log entries to replay, and the work is throttled on machines with few CPUs.
//
// Errors: [ErrNotFound], listing the available ranges, if t is not archived;
// [ErrInvalid] if t is in the future; [ErrOverloaded] if the view needs more than 1
// GiB; [ErrCorrupt]; [ErrClosed]; the context's error.
func (s *Scheduler) At(ctx context.Context, t time.Time) (historical *Scheduler, err error) {
	defer annotate(&err, "open historical view at %s", t.UTC().Format(time.RFC3339))
	if err := s.checkAsOwner(ctx); err != nil {
		return nil, err
	}
	past, err := componentsOf(s).node.At(ctx, t)
	if err != nil {
		return nil, err
	}
	return newScheduler(componentsFor(componentsOf(s).cfg, past)), nil
}

// Export writes an anonymized recording of the scheduling decisions between from
// and to, for schedulertest.Replay. A zero to means now. Like [Scheduler.At], it is
// throttled on machines with few CPUs.
//
// The recording includes triggers and the names of tasks, schedules, queues and
// calendars. It omits inputs, results, checkpoints and calendar descriptions.
// Tenants, keys, errors, authors and [Meta] values are replaced with per-file pseudonyms.
//
// Errors: those of At and w; [ErrInvalid] if the range is empty or spans a restore.
func (s *Scheduler) Export(ctx context.Context, w io.Writer, from, to time.Time) (err error) {
	defer annotate(&err, "export")
	if err := s.checkAsOwner(ctx); err != nil {
		return err
	}
	return componentsOf(s).node.Export(ctx, w, from, to)
}

// replay replays a recording from Export. It returns a read-only view of the final
// state and the decisions that differ from the recording.
func replay(ctx context.Context, recording io.Reader, opts []Option) (historical *Scheduler, changed []node.ReplayMismatch, err error) {
	defer annotate(&err, "replay")
	defer func() {
		if nodeerr.IsCorruption(err) {
			err = &nodeerr.ErrorWithHint{Err: err, Remedy: "export the recording again"}
		}
	}()
	cfg, err := newSchedulerConfig(opts)
	if err != nil {
		return nil, nil, err
	}
	historical = newScheduler(&schedulerComponents{cfg: cfg})
	n, play, err := node.Replay(ctx, cfg.nodeConfig(historical), recording)
	if err != nil {
		return nil, nil, err
	}
	historical.components.Store(componentsFor(cfg, n))
	changed, err = play()
	return historical, changed, err
}

// Expose internals to sibling packages without adding them to the public API.
var _ = bridge.Register(bridge.PublicTypeConverters[*Scheduler, Option, Call, RunFilter, Run]{
	Node:      func(s *Scheduler) *node.Node { return componentsOf(s).node },
	Calls:     newReviewedEnqueue,
	Call:      callFromStored,
	RunOption: func(values map[string]any) any { return parsedOptions(values) },
	Reschedule: func(id store.RunID, opts any) (*store.Reschedule, error) {
		return newReschedule(RunID(id), opts.([]RunOption))
	},
	SendRequest: func(ctx context.Context, s *Scheduler, req any) (store.RunID, error) {
		id, err := s.sendRequest(ctx, req.(SignalRequest))
		return store.RunID(id), err
	},
	DeliverEach: func(ctx context.Context, client any, calls []Call) (any, bool, error) {
		return deliverEach(ctx, client.(duplicateSkipper), calls)
	},
	DeliverStart: func(ctx context.Context, calls []Call) (store.RunID, bool, error) {
		id, handled, err := deliverStart(ctx, calls)
		return store.RunID(id), handled, err
	},
	SendUpdate: func(ctx context.Context, s *Scheduler, req any) (store.RunID, Run, error) {
		id, reply, err := sendUpdate(ctx, s, req.(SignalRequest), extensionsOf(s).SendRequest)
		return store.RunID(id), reply, err
	},
	Get: func(ctx context.Context, s *Scheduler, id store.RunID) (Run, *store.Run, error) {
		return getRun(ctx, s, RunID(id))
	},
	Await: func(ctx context.Context, s *Scheduler, id store.RunID) (Run, *store.Run, error) {
		return s.await(ctx, RunID(id), true)
	},
	WithHandlerTenant: withHandlerTenant,
	RetriedByDefault:  isRetriedByDefault,
	DefaultRetention:  func() Option { return WithRetention(defaultRetention) },

	WithRawInput: withRawInput,
	Task:         func(name string, d *store.TaskDefaults) any { return taskWithDefaults(name, d) },
	Defaults:     func(name string, opts any) (*store.TaskDefaults, error) { return defaultsOf(name, opts.([]RunOption)) },
	Reconciler:   func(s *Scheduler) *reconcile.Reconciler { return componentsOf(s).reconciler },

	DescribeTrigger: describeWithExclusions,

	EncodeQueue: encodeQueue,
	DecodeQueue: decodeQueue,
	OutlineSchedules: func(ctx context.Context, s *Scheduler, f any) iter.Seq2[reconcile.Outline, error] {
		return outlineSchedules(ctx, s, f.(ScheduleFilter))
	},
	DescribeInput: func(s *Scheduler, task string, input []byte) (string, bool) {
		return componentsOf(s).reconciler.DescribeInput(task, input)
	},
	Codec:         func(o Option) worker.Codec { cfg, _ := newSchedulerConfig([]Option{o}); return cfg.Codec }, // New reports the error
	Worker:        newWorkerConfig,
	Standby:       withStandby,
	Site:          withSite,
	HandlerSet:    newHandlerSet,
	HandlerFeed:   withHandlerFeed,
	Override:      withOverrides,
	Commands:      withCommands,
	CommandInfo:   describeCommand,
	InvalidOption: errorOption,
	Stub:          withStub,
	InSandbox:     inSandbox,
	Sandboxed:     sandboxed,
	EnqueueOnly:   enqueueOnly,
	ScrapedMeters: withScrapedMeters,
	Offsite: func(create func() backup.OffsiteUploader) Option {
		return optionFunc(func(c *schedulerConfig) {
			uploader := create()
			c.noteReplaced("offsite.WithBackups", c.Offsite != nil && c.Offsite.String() != uploader.String())
			c.Offsite = uploader
		})
	},
	Inspect: func(opts ...Option) (node.Config, any) {
		c, _ := newSchedulerConfig(opts) // New reports the error
		return c.nodeConfig(nil), c.codec
	},
	AfterDrain: func(f func()) Option {
		return optionFunc(func(c *schedulerConfig) { c.AfterDrain = f })
	},
	BackupKeys: func(keys crypt.Keys) Option {
		return optionFunc(func(c *schedulerConfig) {
			c.noteReplaced("encryption.WithBackupKeys", c.BackupKeys.ID() != "" && c.BackupKeys.ID() != keys.ID())
			c.BackupKeys = keys
		})
	},

	StepResult: acceptStepResult,
	Usage:      (*Scheduler).reporter,

	Query: func(s *Scheduler, f *RunFilter) *store.Query { return f.query(componentsOf(s).node.Replica.Now()) },
	Run:   (*Scheduler).view,
	Stats: func(s *Scheduler, queues, tenants []string) any { return statsOf(s, queues, tenants) },
	Error: func(err error, format string, args ...any) error {
		annotate(&err, format, args...)
		return err
	},
	Workers: func(ctx context.Context, s *Scheduler, w []node.WorkerInfo) (any, error) {
		return s.describeWorkers(ctx, w)
	},
	Lookup:   func(s *Scheduler) bridge.RunLookup[Run] { return localLookup{s} },
	Tick:     func(row *store.Tick, zone *time.Location) any { return explainedTick(row, zone) },
	Replay:   replay,
	Settings: func(s *Scheduler) []bridge.Setting { return componentsOf(s).cfg.settings() },
})

func (s *Scheduler) check() error {
	if s == nil {
		return errNoClient
	}
	return componentsOf(s).node.Check()
}

// checkReadable returns an error if the scheduler is nil or cannot serve queries.
// Queries are allowed earlier than writes: while Start is still waiting for a leader,
// they see the state last flushed to disk. On a standby, it waits for the takeover.
func (s *Scheduler) checkReadable(ctx context.Context) error {
	if s == nil {
		return errNoClient
	}
	if err := componentsOf(s).node.AwaitTakeover(ctx); err != nil {
		return err
	}
	return componentsOf(s).node.Replica.CheckReadable()
}

// catchUp prepares for a write that is built from local reads; see [replica.Replica.CatchUp].
func (s *Scheduler) catchUp(ctx context.Context) (context.Context, error) {
	if s == nil {
		return ctx, errNoClient
	}
	return componentsOf(s).node.Replica.CatchUp(ctx)
}

// awaitReadable waits until the state can be read at the consistency that ctx requires.
func (s *Scheduler) awaitReadable(ctx context.Context) error {
	if s == nil {
		return errNoClient
	}
	return componentsOf(s).node.Replica.Read(ctx)
}

// Add applies options to a scheduler that has not started, as if they had been passed
// to [New] after the earlier ones. Create the scheduler first, pass it to the services
// that enqueue, and then add the handlers that depend on those services. Anything
// already built from s, such as a console, sees the additions.
//
// Add accepts the options that declare work:
//   - handlers: [WithHandler], [WithFunc], [WithBatch], [WithGraph], [WithWorkflow] and
//     those of package exec; also [WithTasks] and [WithMiddleware]
//   - schedules: [WithSchedule], [WithCron], [WithScheduleFile], [WithScheduleSource],
//     [WithCalendar] and [WithTrigger]
//   - limits: [WithQueue] and [WithTenant]
//
// Order matters only among middleware, which wraps every handler. Add reports all
// invalid options in one error, and then changes nothing. A call that is concurrent
// with [Scheduler.Start] either takes effect before it or fails.
//
// Errors: those of New, such as [ErrDuplicate]; [ErrInvalid] for any other option;
// [ErrClosed] once Start, Run or Shutdown has been called.
func (s *Scheduler) Add(opts ...Option) error {
	if s == nil {
		return opError(fmt.Errorf("the Scheduler is nil, as on a service's worker; return handlers from service.App.Build: %w", ErrInvalid), "add")
	}

	var invalid error // worded as for New
	err := componentsOf(s).node.UpdateRegistry(func() (node.Registry, error) {
		current := componentsOf(s)
		cfg := current.cfg.clone()
		if invalid = cfg.apply(onlyDeclarations(opts)); invalid != nil {
			return node.Registry{}, invalid
		}
		s.components.Store(componentsFor(cfg, current.node))
		return cfg.nodeConfig(s).Registry, nil
	})
	if err != nil && invalid == nil {
		return opError(err, "add")
	}
	return invalid
}

// onlyDeclarations returns opts with an error in place of each that is not a [declaration].
func onlyDeclarations(opts []Option) []Option {
	checked := make([]Option, len(opts))
	for i, o := range opts {
		if _, ok := o.(declaration); !ok && o != nil {
			o = errorOption(fmt.Errorf("%s must be passed to New; Add accepts only handlers, middleware, schedules and queues: %w", settingName(o, i), ErrInvalid))
		}
		checked[i] = o
	}
	return checked
}

// settingName names the option at index i of a call. It falls back to the position if
// the option changes none of the listed settings.
func settingName(o Option, i int) string {
	c := defaultConfig()
	o.applyScheduler(c)
	for _, s := range c.settings() {
		if !s.Usual {
			return s.Name
		}
	}
	return fmt.Sprintf("option %d", i+1)
}
