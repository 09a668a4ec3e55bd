package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A StepTracker tracks the steps of a run during one attempt. Declared steps are
// buffered, and written in one log entry when the handler blocks or returns.
//
// A replayed handler declares the same steps under the same names. A step's ID
// derives from its name, so an existing step is found rather than created.
//
// A StepTracker is safe for concurrent use.
type StepTracker struct {
	log     StepLog
	host    PublicAPIAdapter
	attempt *worker.Execution
	run     *store.Run // as leased

	goroutines goroutineSet
	order      releaseOrder
	branches   atomic.Pointer[branchSet] // from the first call of Go until the handler ends
	misuse     atomic.Pointer[error]     // the latest; see [StepTracker.NoteMisuse]
	undeclared undeclaredSteps
	replied    atomic.Bool   // this attempt has stored the reply to an update
	logged     atomic.Uint32 // see [StepTracker.LoggedRecords]

	reportedUnordered atomic.Bool
	abandoned         atomic.Pointer[abandonment] // written under mu

	mu          chansync.Locker        // guards all below; held during calls to the log
	declared    map[store.RunID]string // step names used by this attempt
	history     stepHistory
	progress    *branchProgress // nil unless the handler has had branches
	inheritance stepInheritance
	batch       uncommittedStepBuffer
	outcomes    stepFailureTracker
	signals     signalWaiterSet
	validator   signalPoller
	scopes      workflowWaitSequencer
	level       clusterLevel
	abortErr    error // overrides the handler's result
	mismatch    bool  // aborted because the code does not match the recorded steps
	follows     bool  // a step's result will be the workflow's result

	idleTimers lazySet[store.RunID] // sleep steps to cancel when the handler returns
	canceled   lazySet[store.RunID] // by the handler
	external   lazySet[store.RunID] // other runs whose results this attempt recorded
	branchIDs  lazySet[store.RunID] // declared, but not steps
	publisher  queryableStatePublisher
	held       heldSteps
	deferred   deferredInputs
	versions   map[string]int
	copies     map[Dependency]store.RunID  // see [StepTracker.CopyDependency]
	watches    map[store.RunID]store.RunID // by independent run; see [StepTracker.Start]

	guards            map[string]*inputGuard // by task
	seeksRepeats      bool                   // a recorded step may have run early, so guards also note unchanged inputs
	reportedUnguarded bool
	reportedRepeats   lazySet[string] // step names
	work              workGuard

	addedWork        bool  // the handler has added or resumed a step, so it is no longer repeating itself
	usesInline       bool  // as stored in [store.Waits].Inline
	wroteCleanup     bool  // a cleanup step was written without buffering
	interruption     error // why the attempt ended early, once a write has failed
	exited           bool  // the handler has returned, panicked or been suspended
	withoutLease     bool  // the current flush is made after losing the lease
	finalWrite       bool  // the current flush concludes the attempt
	excessSteps      int   // declared beyond [store.MaxSteps]
	executing        int   // inline steps whose outcome is not recorded yet
	draining         bool  // the branches of a failed attempt may declare only cleanup
	holdsInlineCalls bool  // see [StepTracker.awaitVerdictLocked]
	heldFailures     int   // see [StepTracker.holdFailureLocked]
	inlineReturned   sync.Cond
	replay           *determinismCheckState // nil outside of tests
	inputs           inputCheckState
	probe            *Probe // nil unless the attempt is a dry run
}

// NewStepTracker returns the StepTracker of an attempt.
func NewStepTracker(attempt *worker.Execution, log StepLog, host PublicAPIAdapter) *StepTracker {
	t := newStepTracker(attempt, attempt.Run(), log, host)
	t.work.enabled = t.history.total > 0 && workerbridge.Follows(attempt, edition.RepeatedWorkGuard)
	return t
}

func newStepTracker(attempt *worker.Execution, run *store.Run, log StepLog, host PublicAPIAdapter) *StepTracker {
	f := &StepTracker{log: log, host: host, attempt: attempt, run: run, declared: make(map[store.RunID]string), history: newHistory(run, log)}
	f.inlineReturned.L = &f.mu
	f.level.log = log
	f.inheritance = stepInheritance{run: run, log: log, host: host, level: &f.level, history: &f.history}
	waits := run.Waits()
	f.batch.written = f.history.total
	f.outcomes.handled, f.outcomes.savedCauses = waits.Handled, waits.Causes
	f.outcomes.allCauses = run.Spec.StrictRetry
	f.signals = newSignalWaiterSet(waits)
	f.usesInline = waits.Inline
	f.goroutines.concurrent.Store(waits.Concurrent)
	f.goroutines.seen = waits.Concurrent
	f.order.init(run, attempt)
	f.history.onReplaced = f.order.noteReplaced
	return f
}

// Declare declares a step unless the run already has it, and returns its ID. Steps
// with equal options should share one spec value.
//
// Errors: [store.ErrDuplicate], [store.ErrInvalid]; see also [StepTracker.AbortMismatch].
func (t *StepTracker) Declare(ctx context.Context, n store.NewStep, spec *store.Spec) (id store.RunID, err error) {
	return t.DeclareGuarded(ctx, n, spec, nil)
}

// DeclareGuarded is like Declare for a step that the application has named. plain is its input
// before the codec. If a replay has moved that input from a recorded step, the attempt may end.
func (t *StepTracker) DeclareGuarded(ctx context.Context, n store.NewStep, spec *store.Spec, plain []byte) (id store.RunID, err error) {
	if err := t.admitStep(ctx, &n.Step); err != nil {
		return id, err
	}
	if n.Step.Kind == store.StepTask && (spec.SharedTrace || t.run.Spec.SharedTrace) {
		n.Run.Trace = telemetry.CaptureTrace(ctx)
	}
	err = t.withLock(ctx, func(logCtx context.Context) error {
		setNesting(&n.Step, t.scopes.current(ctx))
		if n.Step.When != store.StepNow {
			id, err = t.declareCleanupLocked(logCtx, n, spec, plain)
			return err
		}
		found, err := t.declareLocked(logCtx, n, spec, sequential, plain)
		id = found.id
		if err == nil && n.Step.Kind == store.StepTask {
			t.noteOwnerLocked(ctx, id)
		}
		return err
	})
	return id, err
}

func (t *StepTracker) declareLocked(ctx context.Context, n store.NewStep, spec *store.Spec, order stepNumberingMode, plain []byte) (stepLookupResult, error) {
	found, err := t.reserveStepLocked(ctx, n.Step.Name, order, retryplan.PolicyOf(&n.Step))
	if err != nil {
		return found, err
	}
	if order == sequential {
		t.noteStepLocked(ctx, found, &n.Step, spec.Task, plain)
	}
	if needs := len(n.Step.Needs); needs > store.MaxNeeds {
		return found, fmt.Errorf("a step can depend on at most %d others, got %d: wait for them with WaitAll instead: %w", store.MaxNeeds, needs, store.ErrInvalid)
	}
	if err := t.bindNeedsLocked(ctx, &n); err != nil {
		return found, err
	}
	if n.Step.When == store.StepNow {
		t.outcomes.markProgress()
		n.Step.Needs = t.history.withRepeatedNeeds(n.Step.Needs)
	}
	if n.Step.Kind == store.StepSleep {
		t.idleTimers.add(found.id)
	}

	if r := found.record; r != nil {
		if r.Spec.Task != spec.Task {
			return found, mismatchErrorf("step %q was a run of task %q, but the current code declares task %q", n.Step.Name, r.Spec.Task, spec.Task)
		}
		if r.Step.IsUpdateWait() != n.Step.IsUpdateWait() {
			return found, mismatchErrorf("step %q waits for update %q in only one of the recorded run and the current code", n.Step.Name, spec.Task)
		}
		t.history.noteRepeatedNeeds(r, n.Step.Needs, t.declared)
		t.holdRecordedLocked(r)
	}
	if n.Step.When != store.StepNow && t.callerBranches() != nil {
		if found.record, err = t.confirmCleanupLocked(ctx, found.record, &n); err != nil {
			return found, err
		}
	}
	if t.redeclareDeferredLocked(ctx, found.record, &n, plain) {
		return found, nil
	}
	if err := t.guardInputLocked(ctx, found, &n, spec, plain); err != nil || found.record != nil {
		return found, err
	}

	resume := false
	if found.resumesInPlace(spec) {
		if resume, err = t.atLevel2Locked(ctx); err != nil {
			return found, err
		}
	}
	if resume {
		found.id = found.previous.ID
		t.declared[found.id] = n.Step.Name
		t.addedWork = true
		t.batch.addResume(found.previous, n.Step.Needs)
		t.holdResumedLocked(found.previous, n.Step.Needs)
		t.continueChildDeadlineLocked(found.previous)
		t.endStreamReplayLocked()
	} else {
		n.Run.ID = found.id
		if err := t.prepareRerunLocked(ctx, &n, spec, found); err != nil {
			return found, err
		}
		if n.Step.When == store.StepNow {
			t.outcomes.listReceived(&n.Step)
			t.publisher.newStep = t.publisher.newStep || found.previous == nil && t.history.pastRecords()
		}
		t.keepCleanupOrder(&n.Step, found.previous)
		t.holdNewLocked(&n, found.previous)
		t.addLocked(n, spec)
	}
	if t.draining && t.callerBranches() != nil {
		if dropped := t.discardLocked(); !dropped[found.id] && n.Step.When != store.StepNow {
			t.progress.noteCleanup(n.Step.Name)
		}
	}
	if t.batch.full() {
		return found, t.flushLocked(ctx)
	}
	return found, nil
}

func (t *StepTracker) addLocked(n store.NewStep, spec *store.Spec) {
	if later := t.history.laterStep(); later != 0 {
		n.Step.More = n.Step.More.Clone()
		n.Step.More.Precedes = later
	}
	n.Step.Rerun |= store.RerunRecorded
	t.addedWork = t.addedWork || !n.Step.Marker && (n.Step.When == store.StepNow || !t.history.replaying())
	t.outcomes.markListed(&n.Step)
	t.batch.add(n, spec, t.run.Spec)
	t.endStreamReplayLocked()
}

// reserveNameLocked fails if this attempt has already used the step name. Otherwise it
// marks the name as used and looks up the step that an earlier attempt stored under it.
func (t *StepTracker) reserveNameLocked(ctx context.Context, name string, order stepNumberingMode) (stepLookupResult, error) {
	return t.reserveStepLocked(ctx, name, order, retryplan.Policy{})
}

// reserveStepLocked is reserveNameLocked for a step that may have a policy.
func (t *StepTracker) reserveStepLocked(ctx context.Context, name string, order stepNumberingMode, policy retryplan.Policy) (stepLookupResult, error) {
	id, err := t.claimNameLocked(name)
	if err != nil {
		return stepLookupResult{}, err
	}
	t.noteDeclaredLocked(name)
	if order == sequential && t.callerBranches() != nil {
		t.progress.noteStep(&t.history, name)
	}

	found, err := t.history.find(ctx, id, name, order, policy)
	t.inheritance.noteDeclared(id, policy, found.record)
	if found.record != nil {
		t.outcomes.markListed(found.record.Step)
	}
	if found.id != id {
		t.declared[found.id] = name
	}
	isNew := err == nil && found.record == nil && found.previous == nil && order == sequential
	workerbridge.EndStreamSegment(t.attempt, isNew && t.history.pastRecords())
	t.order.noteDeclared(found.record)
	t.inputs.noteDeclared(id, found.record)
	return found, err
}

// claimNameLocked marks a step name as used by this attempt, and returns its ID.
func (t *StepTracker) claimNameLocked(name string) (store.RunID, error) {
	id := t.history.id(name)
	if _, duplicate := t.declared[id]; duplicate {
		return id, fmt.Errorf("name is already in use: %w", store.ErrDuplicate)
	}
	if len(t.declared) >= store.MaxSteps {
		return id, t.rejectExcessStepLocked()
	}
	t.declared[id] = name
	return id, nil
}

// Recorded reports whether declaring the named step would find an existing one.
func (t *StepTracker) Recorded(ctx context.Context, name string, policy retryplan.Policy) (ok bool, err error) {
	err = t.withLock(ctx, func(logCtx context.Context) error {
		found, err := t.history.find(logCtx, t.history.id(name), name, inserted, policy)
		ok = found.record != nil
		return err
	})
	return ok, err
}

// Latest returns the last stored execution of the named step, or nil. repeats tells whether
// declaring the step would execute it again.
func (t *StepTracker) Latest(ctx context.Context, name string, policy retryplan.Policy) (r *store.Run, repeats bool, err error) {
	err = t.withLock(ctx, func(logCtx context.Context) error {
		found, err := t.history.find(logCtx, t.history.id(name), name, inserted, policy)
		if r, repeats = found.record, found.previous != nil; repeats {
			r = found.previous
		}
		return err
	})
	return r, repeats, err
}

// Has reports whether this attempt has declared the step.
func (t *StepTracker) Has(id store.RunID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, ok := t.declared[id]
	return ok
}

// RequireLevel2 returns a [*store.LevelError] that names feature, unless the cluster
// uses data format version 2 or later.
func (t *StepTracker) RequireLevel2(ctx context.Context, feature string) error {
	return t.RequireLevel(ctx, store.Level2, feature)
}

// RequireLevel is like [StepTracker.RequireLevel2] for any format level.
func (t *StepTracker) RequireLevel(ctx context.Context, level uint16, feature string) error {
	return t.withLock(ctx, func(logCtx context.Context) error {
		if ok, err := t.level.reaches(logCtx, level); ok || err != nil {
			return err
		}
		return &store.LevelError{Feature: feature, Required: level, Active: t.level.active}
	})
}

// atLevel2Locked reports whether the cluster has been upgraded to data format level 2
// or later.
func (t *StepTracker) atLevel2Locked(ctx context.Context) (ok bool, err error) {
	return t.level.reaches(ctx, store.Level2)
}

// A clusterLevel caches the cluster's data format level, so that it does not change
// during an attempt.
type clusterLevel struct {
	log    StepLog
	active uint16 // 0 until queried
}

func (l *clusterLevel) reaches(ctx context.Context, level uint16) (ok bool, err error) {
	if l.active == 0 {
		l.active, err = l.log.Level(ctx)
	}
	return l.AtLevel(level), err
}

// AtLevel implements [format.Cluster]. It is false until reaches has been called.
func (l *clusterLevel) AtLevel(level uint16) bool { return l.active >= level }

// withLock runs the given function with t.mu held. If the function fails for any reason
// but an invalid request, the attempt is aborted; see [StepTracker.Check].
func (t *StepTracker) withLock(ctx context.Context, do func(logCtx context.Context) error) error {
	return t.locked(ctx, func(logCtx context.Context) error {
		if err := do(logCtx); err != nil {
			return err
		}
		return t.flushForOthersLocked(logCtx)
	})
}

// locked is withLock for a function whose success must not be followed by a write that
// may fail.
func (t *StepTracker) locked(ctx context.Context, do func(logCtx context.Context) error) error {
	return t.Check(ctx, func() error {
		t.order.beginCall()
		defer t.order.endCall()
		defer workerbridge.PauseHeartbeat(t.attempt)()
		group := t.goroutines.group()
		group.Pause()
		defer group.Resume()
		t.mu.Lock()
		defer t.mu.Unlock()
		t.awaitVerdictLocked(ctx)
		if t.isAbandoned() && t.callerBranches() != nil { // it exits, like the handler
			return errAbandoned
		}
		if t.goroutines.stopped.Load() && !t.attempt.OnOwnGoroutine() {
			return errSuspended
		}
		if t.abortErr != nil && !t.attempt.Ended() { // deferred calls may still declare cleanup
			return t.abortErr
		}
		if t.isAbandoned() {
			return errAbandoned
		}
		if t.heldFailures > 0 {
			t.releaseFailuresLocked(t.scopes.current(ctx))
		}
		return do(t.logContext(ctx))
	}())
}

// logContext returns the context for reading and writing steps, normally the attempt's.
// The handler may have put a deadline on ctx, which could make a write fail in one
// execution but succeed in a replay. ctx is used only as a fallback, when the attempt
// has ended and ctx is still live.
func (t *StepTracker) logContext(ctx context.Context) context.Context {
	if t.attempt.Ended() && ctx.Err() == nil {
		return ctx
	}
	return t.attempt.Context()
}

// Check keeps a handler from mistaking an infrastructure error for a failed step. It
// returns err unchanged if err is nil or reports an invalid request, such as a duplicate
// step name. Any other error, such as a lost leader or a failing codec, aborts the
// attempt. On the handler's goroutine, Check then never returns. On other goroutines it
// returns an error that later overrides the handler's result.
func (t *StepTracker) Check(ctx context.Context, err error) error {
	if err == nil || errors.Is(err, errSuspended) || isRejection(err) && !t.attempt.Ended() {
		return t.NoteMisuse(err)
	}
	if errors.Is(err, errAbandoned) {
		return t.leaveAbandoned(ctx)
	}
	if mismatch, ok := errors.AsType[replayMismatchError](err); ok {
		return t.AbortMismatch(errors.New(string(mismatch)))
	}
	return t.abort(ctx, err)
}

// isRejection reports whether a call was invalid and had no effect.
func isRejection(err error) bool {
	for _, target := range [...]error{
		store.ErrInvalid, store.ErrDuplicate, store.ErrUnknownTask, store.ErrConflict,
		store.ErrPayloadTooLarge, store.ErrNotFound, store.ErrFormatLevel,
	} {
		if errors.Is(err, target) {
			return true
		}
	}
	return false
}

// abort ends the attempt as if the handler had returned err. A nil err stands for
// the cancellation cause of the attempt's context.
//
// When called on the handler's goroutine, abort does not return. On other
// goroutines it returns the error, which later overrides the handler's result.
func (t *StepTracker) abort(ctx context.Context, err error) error {
	if s := t.callerBranches(); s != nil {
		s.abort(err)
	}
	err = t.host.AttemptError(err)
	if t.attempt.OnOwnGoroutine() {
		_ = t.Fail(ctx) // this may be the last attempt, so cleanup steps must be written
		t.attempt.Leave(err)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	err = cmp.Or(err, context.Cause(t.attempt.Context())) //nolint:contextcheck // the attempt's context, not the caller's
	t.abortErr = cmp.Or(t.abortErr, err)
	return err
}

// AbortMismatch ends the attempt because the handler's code does not match the run's
// recorded steps. If called on the handler's goroutine, it exits that goroutine. If
// called on another, it returns the error, which later overrides the handler's result.
func (t *StepTracker) AbortMismatch(err error) error {
	if s := t.callerBranches(); s != nil {
		s.abort(replayMismatchError(err.Error()))
	}
	err = worker.Misfit(err)
	if t.attempt.OnOwnGoroutine() {
		t.attempt.Leave(err)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.abortErr, t.mismatch = err, true
	return err
}

// A replayMismatchError reports that the handler's code does not match the recorded
// steps. [StepTracker.Check] passes it to [StepTracker.AbortMismatch].
type replayMismatchError string

func (e replayMismatchError) Error() string { return string(e) }

func mismatchErrorf(format string, args ...any) error {
	return replayMismatchError(fmt.Sprintf(format, args...))
}

// A lazySet is a map that allocates on the first add, because most attempts never use it.
type lazySet[T comparable] map[T]bool

func (s *lazySet[T]) add(v T) {
	if *s == nil {
		*s = make(lazySet[T])
	}
	(*s)[v] = true
}
