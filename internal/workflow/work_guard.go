package workflow

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A workGuard keeps a replay from doing recorded work again under another name, as after a
// rename or a rollback. It implements edition.RepeatedWorkGuard.
//
// An unknown step is one that a replay declares without a record, while there are records that it
// has not reached. Before such a step starts, the guard searches those records for a [skipSign].
// Unchanged code can show a sign too, as when it loops over a map, but not in every replay. So the
// guard restarts the replay, and stops the run only once a [replayComparison] confirms the sign.
//
// The tracker's lock guards it.
type workGuard struct {
	enabled bool

	pending []unknownStep // not judged yet
	queued  []unknownStep // inline steps of branches, which start only when all of those wait

	// standIns holds, by input, the numbers of the steps that were declared ahead of older records.
	// Each accounts for one skipped step with the same input, which then no longer blocks new
	// steps.
	standIns map[workFingerprint][]uint32

	inlineError *store.Step // the latest failed inline step that was replayed, or nil
	departed    bool        // an unknown step has been allowed, so the records no longer predict the path

	comparison *replayComparison // nil until there is an unknown step
	skipped    *skippedSteps     // likewise
}

// An unknownStep is a new step that may be in the place of a recorded one.
type unknownStep struct {
	name   string // empty for the failure of the handler
	inline bool
	input  workFingerprint

	after       uint32      // see [StepTracker.passedLocked]
	position    uint32      // the records above it are ahead on the replay's path
	inlineError *store.Step // that it directly follows, or nil
}

// allowedNow is the placeholder in standIns for the number of a step that this attempt adds.
const allowedNow = math.MaxUint32

// noteStepLocked passes a step that the application declares to the guard or the dry run. plain
// is its input before the codec, or nil.
func (t *StepTracker) noteStepLocked(ctx context.Context, found stepLookupResult, step *store.Step, task string, plain []byte) {
	g := &t.work
	inline := step.Kind == store.StepValue && task == "" // not the start of an independent run
	switch {
	case !g.enabled && t.probe == nil, found.previous != nil:
	case found.record != nil:
		if recorded := found.record.Step; recorded.When == store.StepNow && wasInserted(recorded) {
			g.addStandIn(fingerprintWork(task, plain), recorded.Number)
		}
	case t.probe != nil:
		t.probeStepLocked(ctx, step, task, fingerprintWork(task, plain))
	case t.history.last <= t.passedLocked(len(plain) > 0), step.When != store.StepNow, isNested(step):
	case inline && t.branches.Load() != nil:
		g.queued = append(g.queued, t.newUnknownLocked(step.Name, true, 0))
	default:
		g.pending = append(g.pending, t.newUnknownLocked(step.Name, inline, fingerprintWork(task, plain)))
	}
}

func (t *StepTracker) newUnknownLocked(name string, inline bool, input workFingerprint) unknownStep {
	u := unknownStep{name: name, inline: inline, input: input, after: t.passedLocked(input != 0), position: t.history.position}
	if failed := t.work.inlineError; failed != nil && failed.Number == u.position {
		u.inlineError = failed
	}
	return u
}

func (g *workGuard) addStandIn(input workFingerprint, number uint32) {
	if input == 0 {
		return
	}
	if g.standIns == nil {
		g.standIns = make(map[workFingerprint][]uint32)
	}
	g.standIns[input] = append(g.standIns[input], number)
}

// passedLocked returns the number up to which no record can be in the place of the next step. An
// input identifies a record from further away than a position does.
func (t *StepTracker) passedLocked(hasInput bool) uint32 {
	switch unordered := t.hasGoroutinesLocked(); {
	case unordered && hasInput:
		return 0
	case unordered:
		return t.history.total
	case hasInput:
		return t.history.inOrder
	}
	return t.history.position
}

// hasGoroutinesLocked reports whether the run has had goroutines other than branches. They may
// reach their records at any time, so the position of a replay means nothing.
func (t *StepTracker) hasGoroutinesLocked() bool {
	waits := t.run.Waits()
	return waits.Concurrent && waits.Branches == nil && t.progress == nil
}

// admitQueued precedes the write after which branches start their inline steps. turnsLeft means
// that other branches may still reach their records.
func (g *workGuard) admitQueued(turnsLeft bool) {
	if !turnsLeft {
		g.pending = append(g.pending, g.queued...)
	}
	g.queued = nil
}

// guardWorkLocked precedes the start of new steps. It may abandon the replay.
func (t *StepTracker) guardWorkLocked(ctx context.Context) error {
	ending := t.finalWrite || t.draining || t.interruption != nil // such a write starts no ordinary step
	if len(t.work.pending) == 0 || ending || !t.mayAbandonLocked() {
		return nil
	}
	return t.judgeUnknownLocked(ctx)
}

// guardOutcomeLocked is guardWorkLocked for a handler that has returned err. It returns
// the error to use instead, unless it abandons the replay.
func (t *StepTracker) guardOutcomeLocked(ctx context.Context, err error) error {
	g := &t.work
	if !g.enabled || !t.exited || t.abortErr != nil || t.isAbandoned() || t.attempt.Ended() {
		return err
	}
	if err != nil {
		g.pending = nil // the failure discards them
		failure := t.newUnknownLocked("", false, 0)
		if failure.inlineError != nil && t.history.last > failure.after && !worker.IsSnooze(t.host.AttemptError(err)) {
			g.pending = append(g.pending, failure)
		}
	}
	if len(g.pending) == 0 {
		return err
	}

	switch guardErr := t.judgeUnknownLocked(ctx); {
	case errors.Is(guardErr, errAbandoned):
		t.storeKeptWorkLocked(ctx)
	case guardErr != nil: // err could end the run
		return guardErr
	}
	return err
}

func (t *StepTracker) judgeUnknownLocked(ctx context.Context) error {
	g := &t.work
	g.pending = slices.DeleteFunc(g.pending, func(u unknownStep) bool { return t.history.last <= u.after }) // reached since
	if len(g.pending) == 0 {
		return nil
	}
	if err := t.loadSkippedLocked(ctx, min(g.pending[0].after, t.passedLocked(true))); err != nil {
		return err
	}

	steps := g.pending
	g.pending = nil
	inlineUnfinished := len(t.scopes.active)+len(g.queued) > 0 || slices.ContainsFunc(steps, func(u unknownStep) bool { return u.inline })
	for _, u := range steps {
		skip := t.findSkipLocked(u, inlineUnfinished)
		if skip.sign != 0 && !t.accepts(skip) {
			return t.resolveSkipLocked(ctx, skip)
		}
		g.departed = g.departed || skip.sign != 0
		g.addStandIn(u.input, allowedNow)
	}
	g.departed = true
	return nil
}

// resolveSkipLocked abandons the replay, unless it differs from the last one.
func (t *StepTracker) resolveSkipLocked(ctx context.Context, skip stepSkip) error {
	verdict, first := t.work.comparison.judgeSkip(skip, t.history.total)
	if verdict == replayContinues {
		t.work.enabled, t.work.queued = false, nil
		return nil
	}
	reason := skip.describe(t.run.Spec.Task)
	if first {
		t.logStartOver(ctx, reason)
	}
	t.dropCleanupAfterLocked(skip.added)
	return t.abandonReplayLocked(verdict, reason)
}

// dropCleanupAfterLocked keeps an abandoned replay from storing the cleanup steps that follow the
// named step. Compatible code may not have them, and they have nothing to clean up unless
// this attempt has stored other steps.
func (t *StepTracker) dropCleanupAfterLocked(name string) {
	b := &t.batch
	at := slices.IndexFunc(b.steps, func(n store.NewStep) bool { return n.Step.Name == name })
	if at < b.sent || b.written != t.history.total {
		return
	}
	for _, n := range b.steps[at:] {
		if n.Step.When != store.StepNow {
			b.dropped.add(n.Run.ID)
		}
	}
}
