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

// A determinismCheckAttempt tracks one attempt that a [Replayer] may restart.
type determinismCheckAttempt struct {
	past     *replayedRun
	report   func(missing []string)
	declared []string // names that a replay must declare again
}

// UseReplayer enables test restarts of the handler if ctx has a [Replayer]. It must
// be called before any other method.
func (f *StepTracker) UseReplayer(ctx context.Context) {
	r, ok := ctx.Value(replayerContextKey{}).(*Replayer)
	if !ok {
		return
	}
	past, _ := r.runs.LoadOrStore(f.run.ID, new(replayedRun))
	f.replay = &determinismCheckAttempt{past: past.(*replayedRun), report: func(missing []string) {
		r.Report(fmt.Errorf("task %q is nondeterministic: a replay of run %v did not declare steps %q", f.run.Spec.Task, f.run.ID, missing))
	}}
}

// noteDeclaredLocked records a step's name, so that a [Replayer] can check that the
// restarted handler declares the step again. Internal and nested steps are ignored.
func (f *StepTracker) noteDeclaredLocked(name string) {
	if f.replay != nil && f.executing == 0 && !strings.HasPrefix(name, "$") {
		f.replay.declared = append(f.replay.declared, name)
	}
}

// forceReplay tests a handler's determinism by restarting it after step id has
// finished, once per step. It does nothing without a [Replayer], or if a restart
// would repeat an inline step's function or reset a deadline.
func (f *StepTracker) forceReplay(ctx context.Context, id store.RunID) {
	if f.replay == nil || f.replay.past.wasForced(id) || f.x.Bounded(ctx) || !f.x.OnOwnGoroutine() || f.x.Left() {
		return
	}
	f.mu.Lock()
	restart := f.executing == 0 && f.replay.past.claim(id, f.declared)
	f.mu.Unlock()
	if restart {
		f.x.Leave(nil, id)
	}
}

func (r *replayedRun) wasForced(id store.RunID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.forced[id]
}

// claim reports whether to restart the handler after step id. A nondeterministic
// handler is not restarted, since it might declare new steps forever.
func (r *replayedRun) claim(id store.RunID, declared map[store.RunID]string) bool {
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
func (a *determinismCheckAttempt) exit(declared map[store.RunID]string, succeeded, suspended bool) {
	a.past.mu.Lock()
	defer a.past.mu.Unlock()
	if suspended {
		for _, name := range a.declared {
			a.past.expected.add(name)
		}
		return
	}
	if missing := a.past.missingLocked(declared); succeeded && len(missing) > 0 {
		a.report(missing)
	}
	a.past.expected = nil
}
