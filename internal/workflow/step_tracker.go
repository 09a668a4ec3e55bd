package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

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
	log  StepLog
	host PublicAPIAdapter
	x    *worker.Execution
	run  *store.Run // as leased

	verifier sync.WaitGroup // the goroutine that validates signal payloads

	mu       sync.Mutex             // guards all below
	declared map[store.RunID]string // step names used by this attempt
	history  stepHistory
	batch    uncommittedStepBuffer
	outcomes failureTracker
	signals  signalWaiterSet
	scopes   stepScopeTracker
	level    uint16 // the cluster's data format version; 0 until queried
	aborted  error  // overrides the handler's result
	misfit   bool   // aborted because the code does not match the recorded steps
	follows  bool   // a step's result will be the workflow's result

	idleTimers lazySet[store.RunID] // sleep steps to cancel when the handler returns
	canceled   lazySet[store.RunID] // by the handler
	external   lazySet[store.RunID] // other runs whose results this attempt recorded
	publisher  queryableStatePublisher
	versions   map[string]int

	repeatedNeeds map[store.RunID][]store.RunID // by finished step: its dependencies that have run again since
	stopVerifier  chan struct{}                 // nil until the verifier starts

	usesInline     bool  // as stored in [store.Waits].Inline
	wroteCleanup   bool  // a cleanup step was written without buffering
	interruption   error // why the attempt ended early, once a write has failed
	exited         bool  // the handler has returned, panicked or been suspended
	late           bool  // the current flush is made after losing the lease
	executing      int   // inline steps whose outcome is not recorded yet
	inlineReturned sync.Cond
	replay         *determinismCheckAttempt // nil outside of tests
}

// NewStepTracker returns the StepTracker of an attempt.
func NewStepTracker(x *worker.Execution, log StepLog, host PublicAPIAdapter) *StepTracker {
	return newStepTracker(x, x.Run(), log, host)
}

func newStepTracker(x *worker.Execution, run *store.Run, log StepLog, host PublicAPIAdapter) *StepTracker {
	f := &StepTracker{log: log, host: host, x: x, run: run, declared: make(map[store.RunID]string), history: newHistory(run, log)}
	f.inlineReturned.L = &f.mu
	waits := run.Waits()
	f.batch.written = f.history.total
	f.outcomes.handled, f.outcomes.savedCauses = waits.Handled, waits.Causes
	f.signals.withdrawn = waits.Withdrawn
	f.usesInline = waits.Inline
	return f
}

// Declare declares a step unless the run already has it, and returns its ID. Steps
// with equal options should share one spec value.
//
// Errors: [store.ErrDuplicate], [store.ErrInvalid]; see also [StepTracker.Misfit].
func (f *StepTracker) Declare(ctx context.Context, n store.NewStep, spec *store.Spec) (id store.RunID, err error) {
	err = f.locked(ctx, func(op context.Context) error {
		n.Step.Nested = n.Step.Kind != store.StepSleep && f.scopes.of(ctx) != nil
		if n.Step.When != store.StepNow {
			id, err = f.declareCleanupLocked(op, n, spec)
			return err
		}
		found, err := f.declareLocked(op, n, spec, sequential)
		id = found.id
		return err
	})
	return id, err
}

func (f *StepTracker) declareLocked(ctx context.Context, n store.NewStep, spec *store.Spec, order stepNumberingMode) (stepLookupResult, error) {
	found, err := f.claimLocked(ctx, n.Step.Name, order)
	if err != nil {
		return found, err
	}
	if needs := len(n.Step.Needs); needs > store.MaxNeeds {
		return found, fmt.Errorf("a step can depend on at most %d others, got %d: declare it after WaitAll: %w", store.MaxNeeds, needs, store.ErrInvalid)
	}
	if err := f.bindNeedsLocked(ctx, &n); err != nil {
		return found, err
	}
	if n.Step.When == store.StepNow {
		f.outcomes.act()
		n.Step.Needs = f.withRepeatedNeedsLocked(n.Step.Needs)
	}
	if n.Step.Kind == store.StepSleep {
		f.idleTimers.add(found.id)
	}

	if r := found.record; r != nil {
		if r.Spec.Task != spec.Task {
			return found, misfitf("step %q was a run of task %q, but this release declares task %q", n.Step.Name, r.Spec.Task, spec.Task)
		}
		f.noteRepeatedNeedsLocked(r, n.Step.Needs)
		return found, nil
	}

	resume := false
	if found.resumable(spec) {
		if resume, err = f.upgradedLocked(ctx); err != nil {
			return found, err
		}
	}
	if resume {
		found.id = found.previous.ID
		f.declared[found.id] = n.Step.Name
		f.batch.addResume(found.previous, n.Step.Needs)
	} else {
		n.Run.ID = found.id
		if n.Step.First, err = f.idempotencyKeyLocked(ctx, &n.Step, found); err != nil {
			return found, err
		}
		f.addLocked(n, spec)
	}
	if f.batch.full() {
		return found, f.flushLocked(ctx)
	}
	return found, nil
}

func (f *StepTracker) addLocked(n store.NewStep, spec *store.Spec) {
	if later := f.history.laterStep(); later != 0 {
		n.Step.More = n.Step.More.Clone()
		n.Step.More.Precedes = later
	}
	f.batch.add(n, spec, f.run.Spec)
}

// claimLocked reserves a step name for this attempt and finds any stored step.
func (f *StepTracker) claimLocked(ctx context.Context, name string, order stepNumberingMode) (stepLookupResult, error) {
	id := f.history.id(name)
	if _, twice := f.declared[id]; twice {
		return stepLookupResult{}, fmt.Errorf("name is already in use: %w", store.ErrDuplicate)
	}
	if len(f.declared) >= store.MaxSteps {
		return stepLookupResult{}, fmt.Errorf("a run has at most %d steps: use child workflows or ContinueAsNew: %w", store.MaxSteps, store.ErrInvalid)
	}
	f.declared[id] = name
	f.noteDeclaredLocked(name)

	found, err := f.history.find(ctx, id, name, order)
	if found.id != id {
		f.declared[found.id] = name
	}
	return found, err
}

// Has reports whether this attempt has declared the step.
func (f *StepTracker) Has(id store.RunID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, ok := f.declared[id]
	return ok
}

// RequireLevel2 returns a [*store.LevelError] unless data format 2 is active.
func (f *StepTracker) RequireLevel2(ctx context.Context, feature string) error {
	return f.locked(ctx, func(op context.Context) error {
		if ok, err := f.upgradedLocked(op); ok || err != nil {
			return err
		}
		return &store.LevelError{Feature: feature, Required: store.Level2, Active: f.level}
	})
}

// upgradedLocked reports whether the cluster's data format version 2 is active. The
// result does not change during an attempt.
func (f *StepTracker) upgradedLocked(ctx context.Context) (ok bool, err error) {
	if f.level == 0 {
		f.level, err = f.log.Level(ctx)
	}
	return f.level >= store.Level2, err
}

// locked calls do with f.mu held, and passes its error through [StepTracker.Check].
func (f *StepTracker) locked(ctx context.Context, do func(op context.Context) error) error {
	return f.Check(ctx, func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.aborted != nil && !f.x.Ended() { // deferred calls may still declare cleanup
			return f.aborted
		}
		return do(f.logContext(ctx))
	}())
}

// logContext chooses the context for [StepLog] calls. It normally returns the
// attempt's context, so that a deadline on ctx cannot change the outcome of a
// replay. It returns ctx only if the attempt has ended and ctx is not done.
func (f *StepTracker) logContext(ctx context.Context) context.Context {
	if f.x.Ended() && ctx.Err() == nil {
		return ctx
	}
	return f.x.Context()
}

// Check returns err unchanged if it is nil or means that the call was invalid. Any
// other error, such as a lost leader or a failing codec, aborts the attempt, so
// that the handler cannot mistake it for a failed step.
func (f *StepTracker) Check(ctx context.Context, err error) error {
	if err == nil || isRejection(err) && !f.x.Ended() {
		return err
	}
	if misfit, ok := errors.AsType[replayMismatchError](err); ok {
		return f.Misfit(errors.New(string(misfit)))
	}
	return f.abort(ctx, err)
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
func (f *StepTracker) abort(ctx context.Context, err error) error {
	err = f.host.AttemptError(err)
	if f.x.OnOwnGoroutine() {
		_ = f.Fail(ctx) // this may be the last attempt, so cleanup steps must be written
		f.x.Leave(err)
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	err = cmp.Or(err, context.Cause(f.x.Context())) //nolint:contextcheck // the attempt's context, not the caller's
	f.aborted = cmp.Or(f.aborted, err)
	return err
}

// Misfit ends the attempt because the handler's code does not match the run's
// recorded steps. When called on the handler's goroutine, it does not return. On
// other goroutines it returns the error, which later overrides the handler's result.
func (f *StepTracker) Misfit(err error) error {
	err = worker.Misfit(err)
	if f.x.OnOwnGoroutine() {
		f.x.Leave(err)
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.aborted, f.misfit = err, true
	return err
}

// A replayMismatchError reports that the handler's code does not match the recorded
// steps. [StepTracker.Check] passes it to [StepTracker.Misfit].
type replayMismatchError string

func (e replayMismatchError) Error() string { return string(e) }

func misfitf(format string, args ...any) error {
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
