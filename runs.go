package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Await blocks until the run finishes or ctx is done, and returns the run.
//
// Errors: [ErrNotFound], [ErrClosed], the context's cause, or [ErrParked] if this node
// halts first, in which case another node can be queried. A call from a handler returns
// [ErrInvalid] instead of deadlocking if the awaited run
//   - is queued behind the handler's own run by [Queue].Ordered or [Debounce], or
//   - cannot start because waiting handlers use up [Queue].MaxActive or KeyMaxActive.
//     With [WithEdition], that also covers batches, cancelable contexts, and the
//     concurrency limits of handlers that still count toward them.
func (s *Scheduler) Await(ctx context.Context, id RunID) (Run, error) {
	run, _, err := s.await(ctx, id, true)
	return run, err
}

// await also returns the stored run, except on a standby.
func (s *Scheduler) await(ctx context.Context, id RunID, options bool) (Run, *store.Run, error) {
	if owner := ownerOf(ctx, s); owner != nil {
		run, err := owner.Await(ctx, id)
		return run, nil, err
	}
	ctx = callerContext(ctx, s)
	err := s.checkAndSync(ctx)
	var r *store.Run
	if err == nil {
		r, err = componentsOf(s).node.Runs.Await(ctx, store.RunID(id))
	}
	if err != nil {
		return Run{}, nil, opError(err, "wait for run %v", id)
	}
	if options {
		return withOptions(s.view(r), r), r, nil
	}
	return s.view(r), r, nil
}

// Cancel cancels a run. A pending run never starts. A running handler's context is
// canceled with [ErrCanceled] and its result is discarded. Side effects are not
// reverted, except by [Undo] steps.
//
// Some runs stay unfinished until their handler returns: those that use [Step] or
// [Debounce], or have a [Key] in an ordered queue. Cancel waits up to two seconds
// for such a run to finish. If the handler's process has [WithEdition], the handler counts
// toward limits and overlap policies until it returns, for at most ten minutes.
//
// A workflow that is paused by [PauseOnFailure] starts its cleanup and ends as [Failed].
//
// Errors: [ErrNotFound]; [ErrConflict] if the run has finished or only its [Undo]
// and [Finally] steps remain.
func (s *Scheduler) Cancel(ctx context.Context, id RunID) (err error) {
	if owner := ownerOf(ctx, s); owner != nil {
		return owner.Cancel(ctx, id)
	}
	ctx = callerContext(ctx, s)
	defer annotate(&err, "cancel run %v", id)
	if err := s.checkAsOwner(ctx); err != nil {
		return err
	}
	return workflow.Cancel(ctx, store.RunID(id), componentsOf(s).node.Runs.Cancel)
}

// RetryNow retries a failed, canceled or expired run, from its last checkpoint and
// with a new retry budget. If the run is still pending, RetryNow skips its delay or
// backoff, and the backoff of its steps. It also retries the run or its child workflows
// if they are paused by [PauseOnFailure]. A run that is already due keeps its place.
//
// The run keeps its options. If it failed because of one that its task no longer has,
// RetryNow logs a warning; call [Scheduler.ChangeRuns] first.
//
// A workflow resumes, as does any failed child workflow. Only these steps repeat:
//   - Interrupted steps, and failed steps whose errors the handler never received.
//   - Steps whose errors the handler returned or wrapped.
//   - If it returned no step's error, the steps whose errors it received after
//     declaring its last step.
//   - [Finally] steps and the dependencies whose work they cleaned up, except for
//     [AtMostOnce] steps that succeeded.
//
// A failed or interrupted step keeps its checkpoint, unless its input has changed or a
// dependency was cleaned up. [StrictRetry] selects simpler rules, and [Scheduler.PlanRetry]
// shows what a retry would do.
//
// A workflow whose [Undo] steps have run cannot resume; use [Scheduler.RunAgain].
//
// [Run].FailedCleanup lists failed Undo and Finally steps. To retry one, pass its ID.
// To retry them all, pass the workflow's ID. That also resumes the workflow, if it
// can resume and no Undo step failed.
//
// A retried cleanup step keeps its idempotency key and leaves the workflow's state
// unchanged. It does not wait for newer runs of the same schedule or key.
//
// A debounced run executes its input again, even if a newer one has run since.
//
// Unless its schedule allows overlap, a retried run waits for the schedule's active run,
// even under [OverlapReplace]. Deleting the schedule cancels the waiting run.
//
// A canceled or failed run may stay unfinished while its handler stops or its cleanup runs; see
// [Scheduler.Cancel]. RetryNow then only skips the backoff of its steps, and returns [ErrConflict]
// if none is in backoff. [Scheduler.Await] the run first.
//
// Errors: [ErrNotFound]; [ErrConflict] if the run is running, succeeded or was
// compensated, or if retention may have deleted some of its steps; ErrConflict if an
// AtMostOnce step that may have had its effect would repeat, or StrictRetry refuses the
// retry (use [Scheduler.RetrySteps]).
func (s *Scheduler) RetryNow(ctx context.Context, id RunID) (err error) {
	defer annotate(&err, "retry run %v", id)
	if err := s.checkAndSyncRun(ctx, id); err != nil {
		return err
	}
	return componentsOf(s).node.Workflows.Retry(ctx, store.RunID(id))
}

// PauseRun prevents a run from starting new attempts or steps until
// [Scheduler.ResumeRun] or until it finishes or is canceled. Running handlers
// continue, as do the timers of [ExpireAfter], [TotalTimeout] and [Sleep]. It is
// idempotent.
//
// Errors: [ErrNotFound]; [ErrConflict] if the run has finished.
func (s *Scheduler) PauseRun(ctx context.Context, id RunID) (err error) {
	defer annotate(&err, "pause run %v", id)
	if err := s.checkAndSyncRun(ctx, id); err != nil {
		return err
	}
	return componentsOf(s).node.Runs.Pause(ctx, store.RunID(id), true)
}

// ResumeRun undoes [Scheduler.PauseRun]. It also releases an [AtMostOnce] run that a
// restored hub has paused because a site may have executed it.
//
// Errors: [ErrNotFound]; [ErrConflict] if the run has finished, or is paused only by
// [PauseOnFailure].
func (s *Scheduler) ResumeRun(ctx context.Context, id RunID) (err error) {
	defer annotate(&err, "resume run %v", id)
	if err := s.checkAndSyncRun(ctx, id); err != nil {
		return err
	}
	return componentsOf(s).node.Runs.Pause(ctx, store.RunID(id), false)
}

// RetryMany calls [Scheduler.RetryNow] for the newest f.Limit matching runs, and
// returns the number retried. It skips successful and deleted runs, and running ones
// unless they are paused by [PauseOnFailure]. It is safe to repeat after an error.
// Runs with [Run].OutcomeUnknown are skipped too: check whether each one took effect before
// you retry it. A failed step is retried only through its workflow, which f must match.
//
// With [WithEdition], a filter without States or Retrying selects failed and expired runs,
// those that wait for a retry, and those paused on failure. Without the edition, it also
// retries canceled runs and starts delayed ones immediately.
//
// The finished runs of a key in an ordered queue are retried in the order in which they
// were enqueued, and f.Limit takes the oldest of them. A finished run is skipped if a
// newer run has its [Debounce] key.
//
// If some workflows cannot resume (see the errors of RetryNow), RetryMany
// retries the rest and returns [ErrConflict] with their count and one ID.
//
// Other errors: [ErrInvalid] if f has no condition besides Limit, and those of
// [Scheduler.Runs] and [Scheduler.RetryNow].
func (s *Scheduler) RetryMany(ctx context.Context, f RunFilter) (int, error) {
	f, byDefault := withRetryStates(f, editionOf(s))

	var mu sync.Mutex // guards the variables below; retries run concurrently
	unresumable, last, lastErr := 0, RunID{}, error(nil)
	retry := func(ctx context.Context, id RunID) error {
		err := retrySelected(ctx, s, &f, id)
		if errors.Is(err, nodeerr.ErrNotResumable) {
			mu.Lock()
			defer mu.Unlock()
			unresumable, last, lastErr = unresumable+1, id, errors.Unwrap(err)
		}
		return err
	}

	var steps usage.SkippedSteps
	n, err := changeMany(ctx, s, f, nil, "retry", (*node.RunService).RetryBatches, retry, func(r *Run) bool {
		if byDefault && !isRetriedByDefault(r) {
			return true
		}
		if r.State.Final() && r.Step != "" && !s.needsSeparateRetry(r, &f) { // steps are retried through their parent
			steps.Add(store.RunID(r.ID), store.RunState(r.State))
			return true
		}
		return r.OutcomeUnknown || r.State == Succeeded || r.State == Running && r.PausedUntil.IsZero()
	})
	if err == nil && n+unresumable == 0 {
		c := componentsOf(s)
		steps.Report(c.cfg.Usage, f.query(c.node.Replica.Now()), c.node.Runs.Find)
	}
	if err == nil && unresumable > 0 {
		err = fmt.Errorf("scheduler: retry runs: %d of the matching runs cannot be retried, including run %v: %w", unresumable, last, lastErr)
	}
	return n, err
}

// CancelMany calls [Scheduler.Cancel] for the newest f.Limit matching unfinished runs,
// and returns the number canceled. It is safe to repeat after an error. Runs that hold
// a key or a permit are canceled last, so that the runs behind them do not start.
//
// It skips [Undo] and [Finally] steps, which must be canceled individually. A step
// whose parent also matches is canceled with the parent and not counted.
//
// Runs that are enqueued during the call, such as the successors of running jobs, may remain.
// It then logs a warning. To stop such chains, pause their queue or tenant, and let the running
// jobs end first.
//
// Errors: [ErrInvalid] if f has no condition besides Limit, and those of
// [Scheduler.Runs] and [Scheduler.Cancel].
func (s *Scheduler) CancelMany(ctx context.Context, f RunFilter) (int, error) {
	n := componentsOf(s).node
	skipped := func(r *Run) bool {
		return r.State.Final() || r.Undo || r.Finally ||
			r.Step != "" && n.Runs.EndsWithAncestor(store.RunID(r.Parent), func(run *store.Run) bool { return f.query(n.Replica.Now()).Matches(run) })
	}

	var began int64
	selected := 0
	order := func(r *node.RunService, ctx context.Context, runs iter.Seq2[node.BulkRun, error], size node.BulkSize) iter.Seq2[[]store.RunID, error] {
		began, _ = n.Replica.Now()
		return r.CancelBatches(ctx, runs, size)
	}
	unfinished := []RunState{Scheduled, Ready, Assigned, Running, Blocked}
	done, err := changeMany(ctx, s, f, unfinished, "cancel", order, s.Cancel, func(r *Run) bool {
		if skipped(r) {
			return true
		}
		selected++
		return false
	})

	reachedLimit := f.Limit > 0 && selected >= f.Limit
	if err == nil && !reachedLimit && !f.hasEmptyList() {
		n.ReportSurvivors(ctx, *f.query(n.Replica.Now()), began, func(r *store.Run) bool { return skipped(new(s.view(r))) })
	}
	return done, err
}

// changeMany calls change for each run that matches f, and returns the number changed.
// Runs for which skip returns true are left alone and do not count toward f.Limit.
// If f selects no states, only runs in defaultStates are read; nil means all.
func changeMany(
	ctx context.Context, s *Scheduler, f RunFilter, defaultStates []RunState,
	verb string, order node.BulkOrder, change func(context.Context, RunID) error, skip func(*Run) bool,
) (int, error) {
	if !f.hasCondition() {
		return 0, fmt.Errorf("scheduler: %s runs: filter must have at least one condition: %w", verb, ErrInvalid)
	}
	err := cmp.Or(s.checkAsOwner(ctx), f.check())
	if err == nil {
		ctx, err = s.catchUp(ctx)
	}
	if err != nil {
		return 0, opError(err, "%s runs", verb)
	}
	if f.hasEmptyList() {
		return 0, nil
	}
	n := componentsOf(s).node
	ctx = n.Replica.BulkOperation(ctx, f.auditParams())

	limit := f.Limit
	f.Limit = 0
	if len(f.States) == 0 && !f.Retrying { // a run matches either field, so more states would widen Retrying
		f.States = defaultStates
	}
	selected := func(yield func(node.BulkRun, error) bool) {
		for run, err := range s.Runs(ctx, f) {
			if err == nil && skip(&run) {
				continue
			}
			compensated := run.Undone && len(run.FailedCleanup) == 0 // only reported
			if !yield(node.BulkRun{ID: store.RunID(run.ID), Keyed: run.Key != "" || run.DebounceKey != "", Uncounted: compensated}, err) {
				return
			}
		}
	}
	return node.ChangeMany(ctx, order(n.Runs, ctx, selected, node.BulkSize{Total: limit}), func(ctx context.Context, id store.RunID) error { return change(ctx, RunID(id)) })
}

// RunAgain enqueues a new run with the task, input and options of an existing run
// in any state. opts override the copied options. The new run is due immediately
// and has no unique key, debounce key or schedule. As for any unscheduled run,
// [Execution.Since] is zero, but it keeps [Execution.TickTime] and [Execution.Period].
// To resume a failed run instead, use [Scheduler.RetryNow].
//
// Errors: [ErrNotFound]; [ErrInvalid] for a step whose input depends on other
// steps; [ErrCorrupt] if the input was lost; those of [Scheduler.Enqueue].
func (s *Scheduler) RunAgain(ctx context.Context, id RunID, opts ...RunOption) (RunID, error) {
	err := s.checkAndSyncRun(ctx, id)
	if err == nil {
		ctx, err = s.catchUp(ctx)
	}
	if err != nil {
		return RunID{}, opError(err, "repeat run %v", id)
	}
	r, err := componentsOf(s).node.Runs.Resolve(ctx, store.RunID(id))
	if err == nil && r.InputLost() {
		err = nodeerr.ErrPayloadLost
	}
	var input []byte
	if err == nil {
		input, err = worker.Open(ctx, componentsOf(s).cfg.Codec, r, r.Input)
	}
	if err == nil && r.Step != nil && (bytes.HasPrefix(input, []byte(resultRefPrefix)) || len(workflow.FutureIDs(input)) > 0) {
		err = fmt.Errorf("step depends on the results of other steps; rerun its workflow %v instead: %w", RunID(r.Step.Parent), ErrInvalid)
	}
	if err != nil {
		return RunID{}, opError(err, "repeat run %v", id)
	}

	set := &runSettings{spec: *runspec.AsDeclared(r.Spec), choseLimit: r.Spec.ChosenAttempts}
	set.spec.Key = r.Key // the shared spec omits the key
	if limit, _ := r.Timeout(); limit != 0 {
		set.spec.Timeout = limit // preserve the schedule's default timeout
	}
	if r.More != nil {
		set.meta = r.More.Meta
		componentsOf(s).node.Replica.View(func(st *store.State) {
			if format.InputSchedule.Open(st) {
				set.inputSchedule = cmp.Or(r.More.Schedule, r.More.InputSchedule)
			}
			if tick, ok := r.Tick(); ok && format.InheritedTicks.Open(st) {
				if !format.InheritedPeriods.Open(st) {
					tick.Since = 0
				}
				set.tick = &tick
			}
		})
	}
	settings := set.with(opts)
	if len(runspec.Differing(&set.spec, &settings.spec)) == 0 {
		componentsOf(s).node.Runs.NoteRetry(ctx, r)
	}
	return s.Enqueue(ctx, Call{settings: settings, input: input})
}

func callFromStored(spec *store.Spec, n *store.NewRun) Call {
	set := &runSettings{spec: *spec, raw: spec.Copy().Encode(), unique: n.Unique, meta: n.Meta, id: n.ID, tried: n.Tried, trace: n.Trace, debounce: n.Debounce, own: n.ByName}
	set.spec.Key, set.choseLimit = n.Key, n.ChosenAttempts
	if n.Clock == store.Wall {
		set.at = time.Unix(0, n.Due)
	} else {
		set.delay = time.Duration(n.Due)
	}
	return Call{settings: set, input: n.Input}
}

// Get returns a run's current state. It returns [ErrNotFound] for an unknown or
// deleted run and [ErrCorrupt] for an unreadable record. For a deleted run of a
// [Task.ContinueAsNew] chain, it returns the chain's last run while that is retained.
func (s *Scheduler) Get(ctx context.Context, id RunID) (Run, error) {
	if owner := ownerOf(ctx, s); owner != nil {
		return owner.Get(ctx, id)
	}
	run, _, err := getRun(ctx, s, id)
	return run, err
}

// getRun also returns the stored run.
func getRun(ctx context.Context, s *Scheduler, id RunID) (Run, *store.Run, error) {
	err := s.checkAndSyncRun(ctx, id)
	var r *store.Run
	if err == nil {
		r, err = componentsOf(s).node.Runs.Resolve(ctx, store.RunID(id))
	}
	if err != nil {
		return Run{}, nil, opError(err, "get run %v", id)
	}

	run := withOptions(s.view(r), r)
	if run.State == Running {
		handler, _ := componentsOf(s).node.Runs.Progress(ctx, r)
		run.mergeProgress(handler)
		run.mergeSiteAttempt(componentsOf(s).node.Sites.AttemptLookup(ctx)(r))
	}
	return run, r, nil
}

func (s *Scheduler) view(r *store.Run) Run {
	wall, elapsed := componentsOf(s).node.Replica.Now()
	run := publicRun(r, wall, elapsed)
	run.Worker = s.workerNameLookup()(r)
	run.FailedCleanup = s.unresolvedCleanup(r.Steps())
	return run
}

// workerNameLookup returns a function that finds the name of a run's worker. Runs in the
// older storage format hold only a session ID, so the function resolves and caches it.
func (s *Scheduler) workerNameLookup() func(*store.Run) string {
	names := make(map[uint64]string)
	return func(r *store.Run) string {
		if r.Worker != "" {
			return r.Worker
		}
		id := r.Session
		name, known := names[id]
		if !known {
			componentsOf(s).node.Replica.View(func(st *store.State) {
				session, _ := st.Session(id)
				name = session.Node
			})
			names[id] = name
		}
		return name
	}
}

// RunFilter selects runs. Zero fields match everything. In a call that changes runs, a
// list that is empty but not nil matches nothing.
type RunFilter struct {
	Tasks    []string
	Queues   []string
	Tenants  []string
	States   []RunState
	Retrying bool // runs being retried after a failure, in addition to those in States
	Schedule string
	Parent   RunID             `json:",omitzero"` // steps of this run
	Meta     map[string]string // all pairs must match
	Text     string            // case-sensitive substring of the input, error or result
	Cause    string            // failure fingerprint; see [Run.Cause]
	Took     time.Duration     // minimum duration of the last attempt
	From, To time.Time         // [From, To) range of [RunID.Time]

	// Workers selects runs whose [Run].Worker, or that of one of their Attempts, is
	// in the list. Attempts before format level 2 never match.
	Workers []string `json:",omitempty"`

	// Key and UniqueKey select runs by the value that was passed to [Key] or [Unique].
	Key       string `json:",omitempty"`
	UniqueKey string `json:",omitempty"`

	// FinishedSince selects runs that finished at or after this time. It does not
	// exclude runs selected by Retrying.
	FinishedSince time.Time

	Before RunID `json:",omitzero"` // pagination cursor: only runs with smaller IDs
	Limit  int   // maximum number of runs, newest first; 0 means no limit
}

func (f *RunFilter) check() error {
	if f.Limit < 0 {
		return fmt.Errorf("limit must not be negative, got %d: %w", f.Limit, ErrInvalid)
	}
	_, err := store.ParseCause(f.Cause)
	return err
}

func (f *RunFilter) hasCondition() bool {
	return len(f.Tasks)+len(f.Queues)+len(f.Tenants)+len(f.States)+len(f.Meta)+len(f.Workers) > 0 ||
		f.Key != "" || f.UniqueKey != "" || f.Schedule != "" || !f.Parent.IsZero() || f.Text != "" || f.Cause != "" || f.Took > 0 || f.Retrying || !f.FinishedSince.IsZero() || !f.From.IsZero() || !f.To.IsZero() || !f.Before.IsZero()
}

// hasEmptyList reports whether f has a list that is present but names nothing.
func (f *RunFilter) hasEmptyList() bool {
	noState := isEmptyList(f.States) && !f.Retrying // a run matches either field
	return noState || isEmptyList(f.Tasks) || isEmptyList(f.Queues) || isEmptyList(f.Tenants) || isEmptyList(f.Workers)
}

func isEmptyList[T any](list []T) bool { return list != nil && len(list) == 0 }

func (f *RunFilter) query(wall, elapsed int64) *store.Query {
	q := &store.Query{
		Wall: wall, Elapsed: elapsed,
		Tasks: f.Tasks, Queues: f.Queues, Tenants: f.Tenants, Schedule: f.Schedule, Parent: store.RunID(f.Parent), Took: int64(f.Took), Retrying: f.Retrying,
		Key: f.Key, Unique: f.UniqueKey,
		Workers: f.Workers, Text: f.Text, From: ceilUnixMilli(f.From), To: ceilUnixMilli(f.To), Before: store.RunID(f.Before), FinishedSince: unixNanos(f.FinishedSince),
	}
	q.Cause, _ = store.ParseCause(f.Cause) // validated by check
	for _, state := range f.States {
		q.States |= store.StatesOf(store.RunState(state))
	}
	for key, value := range f.Meta {
		q.Meta = append(q.Meta, store.Pair{Key: key, Value: value})
	}
	if quoted, err := json.Marshal(f.Text); err == nil {
		q.Quoted = quoted[1 : len(quoted)-1]
	}
	return q
}

// ceilUnixMilli rounds t up to Unix milliseconds. Only the zero time maps to 0.
func ceilUnixMilli(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return max(t.Add(time.Millisecond-1).UnixMilli(), 1)
}

// Runs yields matching runs in descending ID order. A run that matches throughout
// the iteration is yielded exactly once; one that starts or stops matching may be missed.
//
// State, task, queue, tenant, schedule, cause, key and metadata filters are indexed.
// Text and Workers scan every run that matches the other fields.
// Results are read lazily.
func (s *Scheduler) Runs(ctx context.Context, f RunFilter) iter.Seq2[Run, error] {
	return func(yield func(Run, error) bool) {
		if owner := ownerOf(ctx, s); owner != nil {
			owner.Runs(ctx, f)(yield)
			return
		}
		if err := cmp.Or(s.checkAndSync(ctx), s.awaitReadable(ctx), f.check()); err != nil {
			yield(Run{}, opError(err, "runs"))
			return
		}

		wall, elapsed := componentsOf(s).node.Replica.Now()
		handler, worker := componentsOf(s).node.Runs.ProgressLookup(ctx), s.workerNameLookup()
		siteAttempt := componentsOf(s).node.Sites.AttemptLookup(ctx)
		count := 0
		for r, err := range componentsOf(s).node.Runs.List(ctx, f.query(wall, elapsed)) {
			if err != nil {
				yield(Run{}, opError(err, "runs"))
				return
			}
			run := withOptions(publicRun(r, wall, elapsed), r)
			run.Worker = worker(r)
			run.FailedCleanup = s.unresolvedCleanup(r.Steps())
			if run.State == Running {
				h, _ := handler(r)
				run.mergeProgress(h)
				run.mergeSiteAttempt(siteAttempt(r))
			}
			count++
			if !yield(run, nil) || count == f.Limit {
				return
			}
		}
	}
}

// A LogLine is one line of a run's log.
type LogLine struct {
	Attempt int        `json:"attempt"`
	Number  int64      `json:"number"` // position within the attempt, starting at 1
	Time    time.Time  `json:"time"`
	Source  string     `json:"source"` // log (Logger), output (Output), stdout, stderr or gap
	Level   slog.Level `json:"level"`  // Info unless written through Logger
	Text    string     `json:"text"`
}

// LogFilter selects lines of a run's log. Zero fields match everything.
type LogFilter struct {
	Attempt int  // only this attempt
	Last    int  // only the last lines, up to 1 MiB
	Follow  bool // stream new lines until the run finishes
}

// Logs yields a run's log: [Execution.Logger] records at Info and above, and lines
// written to [Execution.Output].
//
// Logs are stored on the executing node and can be read from any node. A node
// retains the first 1 MiB and last 3 MiB of each attempt, up to 1 GiB in total,
// while the run is in the history. Dropped or unreachable lines are replaced by one
// line with Source "gap", whose Number is the last missing line and whose Text
// gives the reason.
//
// Errors: [ErrNotFound], [ErrInvalid] for negative filter values, or the context's error.
func (s *Scheduler) Logs(ctx context.Context, id RunID, f LogFilter) iter.Seq2[LogLine, error] {
	return func(yield func(LogLine, error) bool) {
		if owner := ownerOf(ctx, s); owner != nil {
			owner.Logs(ctx, id, f)(yield)
			return
		}
		err := s.checkAndSync(ctx)
		if err == nil && (f.Attempt < 0 || f.Last < 0) {
			err = fmt.Errorf("LogFilter.Attempt and Last must not be negative, got %d and %d: %w", f.Attempt, f.Last, ErrInvalid)
		}
		if err != nil {
			yield(LogLine{}, opError(err, "read log of run %v", id))
			return
		}

		for l, err := range componentsOf(s).node.Logs(ctx, store.RunID(id), node.LogFilter{Attempt: f.Attempt, Last: f.Last, Follow: f.Follow}) {
			if err != nil {
				yield(LogLine{}, opError(err, "read log of run %v", id))
				return
			}
			line := LogLine{Attempt: l.Attempt, Number: l.Number, Time: timeFromNanos(l.Time), Source: l.Source, Level: l.Level, Text: l.Text}
			if !yield(line, nil) {
				return
			}
		}
	}
}

// auditParams describes f for the audit log, with the parameter names of the HTTP API.
func (f *RunFilter) auditParams() map[string][]string {
	params := map[string][]string{
		"task": f.Tasks, "queue": f.Queues, "tenant": f.Tenants, "worker": f.Workers, "schedule": {f.Schedule}, "text": {f.Text}, "cause": {f.Cause},
		"key": {f.Key}, "unique_key": {f.UniqueKey},
	}
	add := func(name string, set bool, value any) {
		if set {
			params[name] = append(params[name], fmt.Sprint(value))
		}
	}

	for _, state := range f.States {
		add("state", true, state)
	}
	for key, value := range f.Meta {
		add("meta."+key, true, value)
	}
	for name, t := range map[string]time.Time{"from": f.From, "to": f.To, "finished_since": f.FinishedSince} {
		add(name, !t.IsZero(), t.Format(time.RFC3339Nano))
	}
	add("state", f.Retrying, "retrying")
	add("parent", !f.Parent.IsZero(), f.Parent)
	add("before", !f.Before.IsZero(), f.Before)
	add("took", f.Took != 0, f.Took)
	add("limit", f.Limit != 0, f.Limit)
	return params
}
