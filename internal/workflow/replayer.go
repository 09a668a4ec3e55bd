package workflow

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler/store"
)

// A Replayer tests that workflow handlers are deterministic. It restarts a handler after
// each wait and after each step that runs inside the handler, and reports replays that
// take a different path. It retains a record of every run and is safe for concurrent use.
type Replayer struct {
	// Report is called for each nondeterministic run.
	Report func(error)

	runs sync.Map // store.RunID to *replayedRun
}

type replayerContextKey struct{}

// Attach returns a context that makes r check workflow handlers for determinism.
func (r *Replayer) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, replayerContextKey{}, r)
}

type replayedRun struct {
	mu       sync.Mutex           // an attempt that lost its lease may overlap the next
	forced   lazySet[store.RunID] // steps after which the handler was restarted
	expected lazySet[string]      // names declared by suspended attempts
}

// A determinismCheckState records the steps that one workflow attempt declares, so that
// a [Replayer] can restart the handler in a test and check that it declares them again.
type determinismCheckState struct {
	run      *replayedRun
	report   func(missing []string)
	declared []string // names that a replay must declare again
}

// UseReplayer lets the [Replayer] in ctx, if any, restart the handler to test that it
// is deterministic. UseReplayer must be called before any other method.
func (t *StepTracker) UseReplayer(ctx context.Context) {
	r, ok := ctx.Value(replayerContextKey{}).(*Replayer)
	if !ok {
		return
	}
	run, _ := r.runs.LoadOrStore(t.run.ID, new(replayedRun))
	t.replay = &determinismCheckState{run: run.(*replayedRun), report: func(missing []string) {
		r.Report(fmt.Errorf("task %q is nondeterministic: a replay of run %v did not declare steps %q", t.run.Spec.Task, t.run.ID, missing))
	}}
}

// noteDeclaredLocked records a step's name, so that a [Replayer] can check that the
// restarted handler declares the step again. Internal and nested steps are ignored.
func (t *StepTracker) noteDeclaredLocked(name string) {
	if t.replay != nil && t.executing == 0 && !strings.HasPrefix(name, "$") {
		t.replay.declared = append(t.replay.declared, name)
	}
}

// forceReplay tests a workflow handler's determinism by restarting the handler after
// step id finishes, once per step. It does nothing without a [Replayer], or if a restart
// would reset a deadline or repeat a step that is executing inside the handler.
func (t *StepTracker) forceReplay(ctx context.Context, id store.RunID) {
	if t.replay == nil || t.replay.run.wasForced(id) || t.attempt.Bounded(ctx) || !t.attempt.OnOwnGoroutine() || t.attempt.Left() {
		return
	}
	t.mu.Lock()
	restart := t.executing == 0 && t.replay.run.claimRestart(id, t.declared)
	if restart {
		t.goroutines.stop(nil)
	}
	t.mu.Unlock()
	if restart {
		t.attempt.Leave(nil, id)
	}
}

func (r *replayedRun) wasForced(id store.RunID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.forced[id]
}

// claimRestart reports whether a [Replayer] may restart the handler after step id, and
// if so records the restart. declared holds the current attempt's step names by ID.
func (r *replayedRun) claimRestart(id store.RunID, declared map[store.RunID]string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	// Restarting a handler that left out earlier steps could loop forever.
	if len(r.missingLocked(declared)) > 0 {
		return false
	}
	r.forced.add(id)
	return true
}

func (r *replayedRun) missingLocked(declared map[store.RunID]string) []string {
	missing := maps.Clone(r.expected)
	for _, name := range declared {
		delete(missing, name)
	}
	return slices.Sorted(maps.Keys(missing))
}

// exit checks that a workflow's attempts declare the same steps. When an attempt
// suspends, exit remembers its steps. When one succeeds, exit reports the remembered
// steps that it did not declare. Both success and failure clear the remembered steps.
func (a *determinismCheckState) exit(declared map[store.RunID]string, succeeded, suspended bool) {
	a.run.mu.Lock()
	defer a.run.mu.Unlock()
	if suspended {
		for _, name := range a.declared {
			a.run.expected.add(name)
		}
		return
	}
	if missing := a.run.missingLocked(declared); succeeded && len(missing) > 0 {
		a.report(missing)
	}
	a.run.expected = nil
}
