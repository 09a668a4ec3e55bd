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

// A Replayer restarts handlers after each wait and inline step, and detects
// replays that take a different path. It is for tests, and retains a record of
// every run. It is safe for concurrent use.
type Replayer struct {
	// Report is called for each nondeterministic run.
	Report func(error)

	runs sync.Map // store.RunID to *replayedRun
}

type replayerContextKey struct{}

// Attach returns a context under which a handler is restarted to test its replay.
func (r *Replayer) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, replayerContextKey{}, r)
}

type replayedRun struct {
	mu       sync.Mutex           // an attempt that lost its lease may overlap the next
	forced   lazySet[store.RunID] // steps after which the handler was restarted
	expected lazySet[string]      // names declared by suspended attempts
}

// A determinismCheckState tracks one attempt that a [Replayer] may restart.
type determinismCheckState struct {
	run      *replayedRun
	report   func(missing []string)
	declared []string // names that a replay must declare again
}

// UseReplayer enables test restarts of the handler if ctx has a [Replayer]. It must
// be called before any other method.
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

// forceReplay tests a handler's determinism by restarting it after step id has
// finished, once per step. It does nothing without a [Replayer], or if a restart
// would repeat an inline step's function or reset a deadline.
func (t *StepTracker) forceReplay(ctx context.Context, id store.RunID) {
	if t.replay == nil || t.replay.run.wasForced(id) || t.attempt.Bounded(ctx) || !t.attempt.OnOwnGoroutine() || t.attempt.Left() {
		return
	}
	t.mu.Lock()
	restart := t.executing == 0 && t.replay.run.claimRestart(id, t.declared)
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

// claimRestart reports whether a determinism test may restart the handler after
// step id. It may not once a replay has diverged, since that could loop forever.
func (r *replayedRun) claimRestart(id store.RunID, declared map[store.RunID]string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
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

// exit updates the determinism check when an attempt ends. If the attempt was
// suspended, later attempts are expected to declare the same steps. If it
// succeeded, missing steps are reported. If it failed, the expected steps are cleared.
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
