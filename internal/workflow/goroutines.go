package workflow

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/store"
)

// errSuspended ends the calls of a handler's other goroutines when it is suspended.
var errSuspended = fmt.Errorf("the workflow was suspended: %w", context.Canceled)

// watchedAttempts is how many attempts of a task must end without a workflow call
// before a [Watcher] concludes that the task is not a workflow.
const watchedAttempts = 100

// A Watcher lets the workflows of one task find their goroutines. Watching has to begin
// before the handler shows whether it is a workflow, so a Watcher stops for tasks that
// never do. Its zero value is ready to use.
type Watcher struct {
	plain    atomic.Int32 // attempts that ended without a workflow call
	workflow atomic.Bool
}

// Watch is called on the goroutine of a handler for run r, before the handler. Unless
// the group is nil, the caller must close it afterward.
func (w *Watcher) Watch(ctx context.Context, r *store.Run) (context.Context, *spawn.Group) {
	if w.workflow.Load() || r.Steps() != nil || w.plain.Load() < watchedAttempts {
		return spawn.Watch(ctx)
	}
	return ctx, nil
}

// MarkPlain records that an attempt of the task ended without using workflow functions.
func (w *Watcher) MarkPlain() {
	if w.plain.Load() < watchedAttempts {
		w.plain.Add(1)
	}
}

// MarkWorkflow records that an attempt of the task used workflow functions.
func (w *Watcher) MarkWorkflow() {
	if !w.workflow.Load() {
		w.workflow.Store(true)
	}
}

// A goroutineSet tracks the waits of a handler's goroutines, so that the handler is
// suspended only while all of them wait, and resumes for any of their steps. A
// goroutine is hidden from the group while it waits, so those that a census finds
// are working. It is safe for concurrent use.
type goroutineSet struct {
	watched      atomic.Pointer[spawn.Group] // nil if the attempt is not watched
	handlerWaits atomic.Bool                 // the handler's own goroutine is blocked in a wait
	handlerLike  atomic.Int32                // goroutines that wait as if they were the handler's; see [StepTracker.maySuspend]
	concurrent   atomic.Bool                 // as stored in [store.Waits].Concurrent
	stopped      atomic.Bool                 // the handler is being suspended; written under mu
	handlerStack uintptr                     // guarded by the tracker's mu; see [StepTracker.onHandlerGoroutineLocked]

	mu      sync.Mutex
	waits   lazySet[*goroutineWait] // of the other goroutines
	seen    bool                    // another goroutine has waited or executed a step
	changes uint64                  // counts the events that outdate a census
	changed spawn.Mark              // at the last change
}

// A goroutineWait is a wait for steps on a goroutine other than the handler's.
type goroutineWait struct {
	steps  []store.RunID
	pinned bool      // it cannot be resumed, so the handler must stay in memory
	until  time.Time // until then, it may finish too soon for suspending to pay off
	cancel context.CancelCauseFunc

	dismissible bool // see [StepTracker.isDismissible]
}

// An otherWaits summarizes the waits of the other goroutines at one moment.
type otherWaits struct {
	steps   []store.RunID
	pinned  bool
	until   time.Time
	changes uint64
	changed spawn.Mark
}

func (s *goroutineSet) group() *spawn.Group { return s.watched.Load() }

// alone reports whether the handler certainly has no other goroutines.
func (s *goroutineSet) alone() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.seen && s.group().Alone()
}

// sequential reports whether only the handler's goroutine has waited or executed a step.
func (s *goroutineSet) sequential() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.seen && !s.concurrent.Load()
}

// stopIfAlone is [goroutineSet.stop] for a handler that is alone. A goroutine that it did not
// start, as of a pool, may yet make a call.
func (s *goroutineSet) stopIfAlone() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.seen && s.group().Alone() && !s.stopped.Swap(true)
}

// join records that a goroutine other than the handler's is about to wait or execute a step.
func (s *goroutineSet) join() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped.Load() {
		return errSuspended
	}
	s.seen = true
	return nil
}

// begin records that the caller waits. w is nil on the handler's goroutine.
func (s *goroutineSet) begin(w *goroutineWait) {
	s.group().Pause()
	s.group().Hide()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changes, s.changed = s.changes+1, spawn.Now()
	switch {
	case w == nil:
		s.handlerWaits.Store(true)
	case s.stopped.Load():
		w.cancel(errSuspended)
	default:
		s.seen = true
		s.waits.add(w)
	}
}

// end records that the wait passed to begin is over.
func (s *goroutineSet) end(ctx context.Context, w *goroutineWait) {
	s.group().Show(ctx)
	s.group().Resume()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changes, s.changed = s.changes+1, spawn.Now()
	if delete(s.waits, w); w == nil {
		s.handlerWaits.Store(false)
	}
}

// show makes the caller visible again after it was hidden other than in a wait. Censuses
// are shared, and those that were taken meanwhile have missed it.
func (s *goroutineSet) show(ctx context.Context) {
	s.group().Show(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changes, s.changed = s.changes+1, spawn.Now()
}

// census counts the goroutines other than the caller; see [census].
func (s *goroutineSet) census(ctx context.Context, after spawn.Mark) (_ spawn.Count, ok bool) {
	s.group().Hide()
	defer s.show(ctx)
	count, _ := s.group().Count(spawn.Query{After: after, Urgent: true}) //nolint:contextcheck // the group's context only holds labels
	return count, s.group() != nil
}

func (s *goroutineSet) others() otherWaits {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := otherWaits{changes: s.changes, changed: s.changed}
	for w := range s.waits {
		all.steps, all.pinned = append(all.steps, w.steps...), all.pinned || w.pinned
		if w.until.After(all.until) {
			all.until = w.until
		}
	}
	return all
}

// stop ends the waits of the other goroutines and fails their later calls, so that a
// deferred call of the handler can wait for them. If asOf is not nil and is outdated,
// stop does nothing and returns false.
func (s *goroutineSet) stop(asOf *otherWaits) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if asOf != nil && asOf.changes != s.changes {
		return false
	}
	s.stopped.Store(true)
	for w := range s.waits {
		w.cancel(errSuspended)
	}
	return true
}

// dismiss ends the dismissible waits.
func (s *goroutineSet) dismiss() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for w := range s.waits {
		if w.dismissible {
			w.cancel(errDismissed)
		}
	}
}

// WatchGoroutines connects the tracker to the group that [Watcher.Watch] put in ctx.
func (t *StepTracker) WatchGoroutines(ctx context.Context) {
	if g := spawn.From(ctx); g != nil {
		t.goroutines.watched.Store(g)
	}
}

// markConcurrentLocked is called before a wait or an inline step. If the caller is not
// on the handler's goroutine, it records that the goroutines must take turns.
func (t *StepTracker) markConcurrentLocked(ctx context.Context) error {
	if t.goroutines.concurrent.Load() {
		_, err := t.level.reaches(ctx, format.ReleaseOrder.Level()) // for recordsOrderLocked
		return err
	}
	// A handler that has started no goroutine may still use those of a pool.
	if t.attempt.Ended() || t.onHandlerGoroutineLocked() {
		return nil
	}
	if err := t.goroutines.join(); err != nil {
		return err
	}
	if ok, err := t.level.reaches(ctx, format.ConcurrentWorkflows.Level()); !ok {
		return err
	}
	t.order.enable()
	err := t.updateWaitsLocked(ctx, store.WaitUpdate{Concurrent: true})
	t.goroutines.concurrent.Store(err == nil)
	return err
}

// handlerRoot is the outermost call site of the goroutines on which handlers run.
var handlerRoot atomic.Uintptr

// onHandlerGoroutineLocked is like OnOwnGoroutine, which formats a stack trace, but is
// cheap enough for every inline step. A call at the same stack address as the last one
// on the handler's goroutine needs no walk of the stack. Another goroutine could have that
// address only after the handler's stack has moved, and at exactly the same depth.
func (t *StepTracker) onHandlerGoroutineLocked() bool {
	var local byte
	address := uintptr(unsafe.Pointer(&local)) // only compared
	if address != t.goroutines.handlerStack && !t.isHandlerRoot(stackRoot()) {
		return false
	}
	t.goroutines.handlerStack = address
	return true
}

// isHandlerRoot reports whether root, the caller's [stackRoot], is that of a handler. It
// does not tell one handler from another.
func (t *StepTracker) isHandlerRoot(root uintptr) bool {
	if root != handlerRoot.Load() {
		if !t.attempt.OnOwnGoroutine() {
			return false
		}
		handlerRoot.Store(root)
	}
	return true
}

// flushForOthersLocked commits the steps that other goroutines have declared while the
// handler waits. They would otherwise not start before that wait has ended.
func (t *StepTracker) flushForOthersLocked(ctx context.Context) error {
	if !t.goroutines.handlerWaits.Load() || !t.batch.hasRunnable() || t.attempt.Ended() {
		return nil
	}
	return t.flushLocked(ctx)
}
