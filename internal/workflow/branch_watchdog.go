package workflow

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A turn is reported once blockedChecks checks have found it. Counting checks
// instead of time keeps a pause of the whole process from causing a report.
const (
	blockedChecks        = 10
	blockedCheckInterval = time.Second
)

// A branchWatchdog reports a branch that holds up the others, as it does when it blocks on
// a channel or lock. It never changes the order or the outcome, since the branch may
// merely be slow. It is safe for concurrent use.
type branchWatchdog struct {
	tracker   *StepTracker
	monitor   *BranchMonitor // nil outside of tests
	reporting sync.WaitGroup

	conditions *branch // stands for the handler's goroutine while it calls them

	mu      sync.Mutex
	timer   *time.Timer
	running *branch // nil between turns
	checks  int     // that have found this turn
	paused  bool
	done    bool // it has reported or stopped
}

func startBranchWatchdog(ctx context.Context, t *StepTracker) *branchWatchdog {
	w := &branchWatchdog{tracker: t, conditions: &branch{name: "a WaitUntil condition"}}
	w.monitor, _ = ctx.Value(branchMonitorKey{}).(*BranchMonitor)
	if w.monitor != nil {
		w.monitor.attempts.Store(w, nil)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(blockedCheckInterval, w.check)
	return w
}

// identify is called on the goroutine of b before its first turn.
func (w *branchWatchdog) identify(b *branch) {
	if w.monitor != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		b.goroutine = spawn.Name()
	}
}

// enter begins the turn of b. If b is nil, it only ends the previous turn.
func (w *branchWatchdog) enter(b *branch) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running, w.checks = b, 0
}

// pause stops the checks while all branches wait.
func (w *branchWatchdog) pause() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.paused = true
	w.timer.Stop()
}

func (w *branchWatchdog) resume() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.paused = false
	w.timer.Reset(blockedCheckInterval)
}

func (w *branchWatchdog) check() {
	inCall := w.tracker.order.inCall() // the cluster or a codec is slow, not the branch
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.paused || w.done {
		return
	}
	if w.running != nil && !inCall {
		w.checks++
	}
	if w.checks < blockedChecks {
		w.timer.Reset(blockedCheckInterval)
		return
	}

	w.done = true
	b := w.running
	w.reporting.Go(func() { w.report(b) })
}

func (w *branchWatchdog) report(b *branch) {
	t := w.tracker
	ctx := t.attempt.Context()
	t.attempt.Logger().ErrorContext(ctx, "workflow branch is blocking the others", keyBranch, b.name, keyError, blockedAdvice)

	t.mu.Lock()
	if format.BlockedBranches.Open(&t.level) && t.batch.sent == 0 {
		_ = t.updateWaitsLocked(ctx, store.WaitUpdate{Blocked: b.name}) // the log has it in any case
	}
	t.mu.Unlock()

	if w.monitor != nil {
		w.monitor.Report(t.attempt, w.describe(b))
	}
}

const blockedAdvice = "only one branch runs at a time: replace channels and locks with WaitUntil, and move slow work into a step"

func (w *branchWatchdog) describe(b *branch) error {
	run := w.tracker.run
	return fmt.Errorf("%s of task %q (run %v) is blocking the other branches; %s", b.name, run.Spec.Task, run.ID, blockedAdvice)
}

func (w *branchWatchdog) stop() {
	w.mu.Lock()
	w.done = true
	w.timer.Stop()
	w.mu.Unlock()

	w.reporting.Wait()
	if w.monitor != nil {
		w.monitor.attempts.Delete(w)
	}
}

// A BranchMonitor lets a test learn of blocked branches. It is safe for concurrent use.
type BranchMonitor struct {
	// Report is called at most once per attempt.
	Report func(attempt *worker.Execution, err error)

	attempts sync.Map // has a *branchWatchdog key for each
}

type branchMonitorKey struct{}

// Attach returns a context that makes m watch the branches of a handler.
func (m *BranchMonitor) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, branchMonitorKey{}, m)
}

// Blame returns the error to report if the goroutine with the given ID is blocked, or nil
// unless that is a branch in its turn. It can be called from outside a synctest bubble, whose
// timers stop while a goroutine waits for a mutex.
func (m *BranchMonitor) Blame(goroutine int64) error {
	for key := range m.attempts.Range {
		w := key.(*branchWatchdog)
		w.mu.Lock()
		b := w.running
		found := b != nil && b.goroutine == spawn.NameOf(goroutine)
		w.mu.Unlock()
		if found {
			return w.describe(b)
		}
	}
	return nil
}
