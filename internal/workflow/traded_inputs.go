package workflow

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
)

// An inputTrade is a new step that has the stored input of a recorded step, to which the
// replay gave another.
type inputTrade struct {
	added    stepInput
	recorded displacedStep
}

// A displacedStep is a recorded step to which a replay gave another input.
type displacedStep struct {
	stepInput
	number      uint32
	fingerprint uint64 // of its record; see [recentInputs]
}

func newDisplacedStep(s redeclaredStep) displacedStep {
	r := s.record
	return displacedStep{stepInput{r.Step.Name, s.input}, r.Step.Number, inputFingerprint(r.ID, r.Input)}
}

// A stepInput is the input that a replay gave to the named step.
type stepInput struct {
	name  string
	input inputHash
}

// The reasons why a run continues with a step that repeats another.
const (
	repeatStarted = "it had already started"
	repeatAgreed  = "all replays agree, so the code or its data has changed"
)

// A workerMemory is what the guards of one worker keep between attempts.
type workerMemory struct {
	comparisons comparisonTable
	created     recentInputs
}

func (t *StepTracker) memory() *workerMemory {
	return workerbridge.SharedState(t.attempt, func() any { return new(workerMemory) }).(*workerMemory)
}

func (t *StepTracker) comparisonKey(task string) comparisonKey {
	return comparisonKey{t.run.ID, t.history.generation, task}
}

// resolveTradeLocked abandons the replay, or reports that it continues despite a trade
// whose new step is not stored yet.
func (t *StepTracker) resolveTradeLocked(ctx context.Context, g *inputGuard, trade inputTrade) error {
	added, recorded := trade.added.name, trade.recorded.name
	reason := fmt.Errorf("the new step %q would repeat the recorded step %q: the replay gave it that step's input, and gave that step another; "+
		"the handler must pair names and inputs as it did before", added, recorded)
	if g.comparison == nil {
		g.comparison = t.memory().comparisons.add(g.key)
		t.logStartOver(ctx, reason)
	}

	// Replays can agree with each other and differ from the first execution without a deploy,
	// as when a race for a lock has the same winner nearly every time.
	unordered := t.order.lostReason() != "" || trade.recorded.number <= t.run.Waits().UnorderedSteps
	if unordered || t.memory().created.has(trade.recorded.fingerprint) {
		g.comparison.markDifferent()
	}

	verdict := g.comparison.judge(trade, t.batch.written)
	if verdict == replayContinues {
		return t.reportRepeatLocked(ctx, added, recorded, repeatAgreed)
	}
	return t.abandonReplayLocked(verdict, reason)
}

// reportRepeatLocked logs that a step has the input of an earlier one. It stores the
// attempt's first such pair, so that every node can report it.
func (t *StepTracker) reportRepeatLocked(ctx context.Context, step, earlier, reason string) error {
	if t.reportedRepeats[step] {
		return nil
	}
	t.reportedRepeats.add(step)
	text := fmt.Sprintf("step %q got the input of step %q; %s", step, earlier, reason)
	t.attempt.Logger().WarnContext(ctx, "workflow step may repeat another", keyError, text)
	if len(t.reportedRepeats) > 1 {
		return nil
	}

	if ok, err := t.level.reaches(ctx, format.ReleaseOrder.Level()); !ok {
		return err
	}
	if !format.RepeatedSteps.Open(&t.level) { // the closest problem that older nodes can store
		return t.updateWaitsLocked(ctx, store.WaitUpdate{Unordered: text})
	}
	return t.updateWaitsLocked(ctx, store.WaitUpdate{Repeated: text})
}
