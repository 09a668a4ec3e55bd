package reconcile

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/internal/settle"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// A Reconciler stores schedule definitions and keeps declared schedules up to date.
//
// Every node declares its schedules at startup. Some cannot be applied right away:
// the node with their custom trigger is down, their tenant is at its limit, or a
// file is invalid. These block neither startup nor unrelated schedules. They are
// retried in the background and reported by [Reconciler.Problems].
//
// Before [Reconciler.Start], only declarations can be inspected.
type Reconciler struct {
	cfg  *Config
	node *node.Node
	log  *slog.Logger

	reader *settle.Reader // of the schedule files

	filesErr      atomic.Pointer[error]               // why the files were rejected
	fileWarnings  atomic.Pointer[[]schedfile.Warning] // of the files that were last applied
	filesDeferred atomic.Pointer[error]               // why declarations in files are deferred
	codeDeferred  atomic.Pointer[error]               // why declarations in code are deferred
	undeclared    atomic.Pointer[[]string]            // IDs of stored schedules that are no longer declared

	sourcesErr atomic.Pointer[error] // why sources are failing

	loaded  atomic.Pointer[DeclaredSchedules] // the last valid files, if they are authoritative
	entries sync.Map                          // a cache of *entryHistory by schedule ID
	reload  atomic.Bool                       // see Reload
	deleted sync.Map                          // of pruned *store.Schedule by ID; see cancelStranded

	calendarsSet sync.Map // of names; see NoteCalendarSet

	follower defaultsFollower
	pruned   atomic.Pointer[prunedRecord] // a cache
	crons    cronChecks

	placements placementMonitor

	// Owned by Start, and then by watchFiles.
	sources      []*cachedScheduleFile
	polledAt     time.Time                                // when the sources were last polled
	icsPaths     []string                                 // referenced iCalendar files
	fingerprints map[string]scheduleDefinitionFingerprint // last declared from files, by schedule ID
	deferred     []*ScheduleDefinition                    // file declarations to retry
	awaiting     map[string]*ScheduleDefinition           // those of them whose task is unknown, by ID
	fileIDs      map[string]bool                          // of the schedules in the files that were last applied
	cancelPrune  context.CancelFunc                       // cancels background pruning
}

// New returns a Reconciler for the schedules and calendars declared in cfg.
func New(cfg *Config, n *node.Node) *Reconciler {
	cfg.registered = n.Replica.TaskDefaults
	return &Reconciler{cfg: cfg, node: n, log: n.Logger(), sources: newCachedSources(cfg.Sources), reader: &settle.Reader{ReadFile: schedfile.ReadFile, TestClock: timeskip.Of(n.Replica.Clock())}}
}

const (
	keyScheduleID = "schedule_id"
	keyVersion    = "version"
	keyError      = "error"
	keyWorker     = "worker"
	keyPeer       = "peer"
	keyPath       = "path"
	keySchedules  = "schedules" // a count
)

// Start stores the configured calendars, then the schedules. Until the node stops, it
// watches the schedule files and retries schedules that could not be stored yet.
func (r *Reconciler) Start(ctx context.Context) error {
	if err := r.declareCalendars(ctx); err != nil {
		return err
	}
	deferred, err := r.declareAll(ctx, r.cfg.Schedules, &r.codeDeferred)
	if err != nil {
		return err
	}
	if err := r.pruneQueues(ctx); err != nil {
		return err
	}

	if r.cfg.File == "" && len(r.sources) == 0 {
		err = r.prune(ctx, new(DeclaredSchedules)) // the empty owner covers declarations from before the application was named
	} else {
		r.node.Telemetry().ObserveScheduleFiles(func() bool { return r.filesErr.Load() != nil })
		r.pollSources(ctx)
		applied := r.applyInitialFiles(ctx)
		if cause := r.filesErr.Load(); cause != nil && r.cfg.StrictFiles {
			return fmt.Errorf("schedule files rejected: %w", *cause)
		}
		r.node.Go(func(ctx context.Context) { r.watchFiles(ctx, applied) })
	}
	if err == nil && len(deferred) > 0 { // after an error Start may be called again
		r.node.Go(func(ctx context.Context) { r.retryDeferred(ctx, deferred) })
	}
	return err
}

// Problems describes the declared schedules that could not be applied, those that an older
// generation has recreated, and the findings of the [placementMonitor].
func (r *Reconciler) Problems() (problems []health.Problem) {
	if cause := r.filesErr.Load(); cause != nil {
		problems = append(problems, health.ScheduleFilesRejected.New("", (*cause).Error()))
	}
	if cause := r.sourcesErr.Load(); cause != nil {
		problems = append(problems, health.SchedulesUnchanged.New("", (*cause).Error()))
	}
	for _, status := range []*atomic.Pointer[error]{&r.codeDeferred, &r.filesDeferred} {
		if cause := status.Load(); cause != nil {
			problems = append(problems, health.DeclarationPending.New("", (*cause).Error()))
		}
	}
	return slices.Concat(problems, r.describeOutdated(), r.describeUndeclared(), r.recreatedProblems(), r.placementProblems())
}

// isRetryable reports whether a rejected definition may succeed unchanged: its
// custom trigger is unavailable, its tenant or the cluster is at capacity, a newer
// release has dropped or renamed it, or it waits for its task.
func isRetryable(err error) bool {
	_, busy := errors.AsType[*nodeerr.OverloadedError](err)
	return node.IsTriggerUnavailable(err) || busy || errors.Is(err, errNewerRelease) || errors.Is(err, errAwaitsTask)
}

// declareAll stores the declared schedules. It returns those that failed with a
// retryable error, and records their errors in status.
func (r *Reconciler) declareAll(ctx context.Context, defs []*ScheduleDefinition, status *atomic.Pointer[error]) (deferred []*ScheduleDefinition, err error) {
	if r.cfg.AppliesChanges && len(defs) > 0 && !r.node.Replica.SingleNode() {
		if err := r.node.Replica.AwaitAllWrites(ctx); err != nil { // a stale declaration would look changed
			return nil, err
		}
	}
	withheld, err := r.findWithheld(ctx, defs)
	if err != nil {
		return nil, err
	}

	defer r.warnOfRecreated(r.findRecreated())

	r.protectOutdated(ctx, defs)
	renamed := r.findRenamedBack(ctx, defs)
	timeout := triggereval.Timeout
	var errs []error
	for _, d := range r.inOrderOfMissedTicks(defs) {
		attempt := *d
		attempt.Timeout = timeout
		attempt.SkipGap = renamed[d.Schedule.ID]
		if err = withheld[d.Schedule.ID]; err == nil {
			err = r.declare(ctx, &attempt)
		}
		if err == nil {
			continue
		}
		if err = fmt.Errorf("schedule %q: %w", d.Schedule.ID, err); d.At.File != "" {
			err = &schedfile.Error{Pos: d.At, Err: err}
		}
		if !isRetryable(err) {
			return nil, err
		}

		// Bound the total delay when many schedules share a hung trigger.
		if errors.Is(err, dispatch.ErrSlow) {
			timeout = triggereval.ReduceTimeout(timeout)
		}
		deferred, errs = append(deferred, d), append(errs, err)
	}
	r.recordDeferred(status, errors.Join(errs...))
	return deferred, nil
}

// declare stores a schedule, unless it is unchanged since it was last declared.
func (r *Reconciler) declare(ctx context.Context, d *ScheduleDefinition) error {
	if err := r.checkTasksKnown(d); err != nil {
		return err
	}
	d, err := r.cfg.Complete(d)
	if err != nil {
		return err
	}
	attempt := *d
	stored := r.stored(d.Schedule.ID)
	attempt.Schedule, attempt.ICSFiles = d.scheduleToStore(stored), nil
	attempt.Declared = declarationSum(stored, &attempt.Schedule, d.Canary)
	recorded := r.recordedPause(d.Schedule.ID)
	attempt.Schedule.Paused, attempt.declaresPause = r.startsPaused(&d.Schedule), d.Schedule.Paused
	err = r.putDeclared(ctx, &attempt)
	if attempt.Canary != nil && errors.Is(err, store.ErrNotFound) { // a new schedule has no baseline for a canary
		attempt.Canary = nil
		err = r.putKeepingEdits(ctx, &attempt)
	}
	if err != nil {
		return err
	}

	if attempt.Schedule.Paused && !d.Schedule.Paused {
		r.log.Warn("schedule stays paused, as it was when it was deleted", keyScheduleID, d.Schedule.ID)
	}
	if recorded.Paused || recorded.PauseEdited {
		recorded.Paused, recorded.PauseEdited = false, false // the schedule holds the pause again
		r.recordPruned(ctx, []prunedSchedule{recorded})
	}
	r.follow(d, attempt.Declared)

	current := r.stored(d.Schedule.ID)
	switch {
	case current == nil || current.Stands(&attempt.Schedule):
	case current.App == d.Schedule.App && current.Gen > d.Schedule.Gen:
		r.log.Warn("schedule declaration ignored because a newer release of the app owns the schedule; to override it, raise the generation number",
			keyScheduleID, d.Schedule.ID, keyVersion, current.Version)
	case current.Declared == attempt.Declared:
		r.log.Warn("schedule was edited after it was declared; keeping the edit instead of the declared definition",
			keyScheduleID, d.Schedule.ID, keyVersion, current.Version)
	}
	return r.settlePause(ctx, stored, d)
}

// recordDeferred records the outcome of applying the schedules defined in code or
// files. err is the reason that they must be retried, or nil on success. It saves err
// in *status, and logs only if err differs from the error saved before.
func (r *Reconciler) recordDeferred(status *atomic.Pointer[error], err error) {
	switch {
	case !swapError(status, err):
	case err == nil:
		r.log.Info("schedules defined in code or files were applied after a retry")
	default:
		r.log.Error("cannot apply the declared schedules yet; will retry", keyError, err)
	}
}

// swapError stores err, which may be nil, and reports whether the message changed.
func swapError(status *atomic.Pointer[error], err error) (changed bool) {
	if err == nil {
		return status.Swap(nil) != nil
	}
	last := status.Swap(&err)
	return last == nil || (*last).Error() != err.Error()
}

// Retries to store a schedule back off exponentially, as each may write to the Raft log.
const (
	minRetryDelay = time.Second
	maxRetryDelay = 30 * time.Second
)

// retryDeferred keeps trying to store the schedules declared in code that failed
// with a retryable error, until all are stored or ctx is done.
func (r *Reconciler) retryDeferred(ctx context.Context, deferred []*ScheduleDefinition) {
	for delay, next := minRetryDelay, minRetryDelay; clock.Sleep(ctx, delay); delay, next = next, min(2*next, maxRetryDelay) {
		remaining, err := r.declareAll(ctx, deferred, &r.codeDeferred)
		switch {
		case err != nil && ctx.Err() == nil:
			r.recordDeferred(&r.codeDeferred, err)
		case err == nil && len(remaining) == 0:
			return
		case err == nil:
			deferred = remaining
		}
	}
}
