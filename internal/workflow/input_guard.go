package workflow

import (
	"bytes"
	"context"
	"crypto/sha256"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// maxUndecodedBytes limits the encoded inputs that an inputGuard retains.
var maxUndecodedBytes = threshold.New(8<<20, 64)

// An inputGuard keeps a replay from doing one task's work twice under different step names, as
// a handler would that numbers its steps and gets its items in another order. The evidence is
// that a recorded step is declared with another input, and a new step with the recorded one.
// Inputs that merely change, or trade places among recorded steps, are accepted. A [workGuard]
// covers the recorded steps that a replay does not declare at all.
//
// It compares inputs as they are before the codec, and stores and reports nothing of them.
// Recorded inputs are decoded only once the handler adds a step of the task, or succeeds
// after a step may have run early.
type inputGuard struct {
	key        comparisonKey
	comparison *replayComparison // nil until this worker has found a trade

	undecoded []redeclaredStep
	size      int // of their recorded inputs

	displaced map[inputHash]displacedInput
	added     map[inputHash]string   // names of the new steps that preceded a recorded one
	holders   map[inputHash][]string // names of the recorded steps; see repeated_inputs.go
}

type inputHash = [sha256.Size]byte

// A redeclaredStep is a recorded step whose input may have changed.
type redeclaredStep struct {
	record *store.Run
	input  inputHash // that the replay gave it
}

// A displacedInput counts the recorded steps that have an input, minus those that the replay
// gave it to.
type displacedInput struct {
	count int
	step  displacedStep // one of the former
}

// guardInputLocked passes the task step n, whose input was plain before the codec, to the
// guard of its task. It may abandon the replay if a step would repeat the work of another.
func (t *StepTracker) guardInputLocked(ctx context.Context, found stepLookupResult, n *store.NewStep, spec *store.Spec, plain []byte) error {
	if len(plain) > 0 && found.record == nil && t.probe == nil {
		t.memory().created.add(found.id, n.Run.Input)
	}
	if len(plain) == 0 || !t.mayAbandonLocked() {
		return nil
	}
	g := t.guardLocked(spec.Task)
	if g.comparison != nil {
		g.comparison.observe(stepInput{n.Step.Name, sha256.Sum256(plain)})
	}

	record := found.record
	if p := found.previous; p != nil && p.Spec.Task == spec.Task {
		// A retried step is new work only if it gets another input.
		if found.resumesInPlace(spec) || t.hadInputLocked(ctx, p, sha256.Sum256(plain)) {
			record = p
		}
	}

	t.seeksRepeats = t.seeksRepeats || t.history.generation > 0 || record != nil && t.mayHaveRunEarly(record.Step)
	unchanged := record != nil && bytes.Equal(record.Input, n.Run.Input)
	if unchanged && !t.seeksRepeats {
		return nil
	}

	if g.displaced == nil {
		g.displaced, g.added, g.holders = make(map[inputHash]displacedInput), make(map[inputHash]string), make(map[inputHash][]string)
	}
	recordedInput := func(r *store.Run) (inputHash, bool) { return t.hashRecordedInputLocked(ctx, r) }

	var trades []inputTrade
	switch {
	case unchanged:
		g.noteHolder(record, sha256.Sum256(plain))
	case record != nil:
		trades = g.redeclare(record, plain, recordedInput)
	default:
		trades = g.add(n.Step.Name, plain, t.history.last > 0, recordedInput)
	}

	for _, trade := range trades {
		var err error
		if added := trade.added.name; added == n.Step.Name || t.batch.has(t.history.id(added)) {
			err = t.resolveTradeLocked(ctx, g, trade)
		} else { // stopping would prevent nothing
			err = t.reportRepeatLocked(ctx, added, trade.recorded.name, repeatStarted)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *StepTracker) guardLocked(task string) *inputGuard {
	g := t.guards[task]
	if g == nil {
		if t.guards == nil {
			t.guards = make(map[string]*inputGuard)
		}
		key := t.comparisonKey(task)
		g = &inputGuard{key: key, comparison: t.memory().comparisons.find(key)}
		t.guards[task] = g
	}
	return g
}

// recordedInputLocked returns nil if the input of r cannot be read. That does not stop the
// workflow, which has no other use for it: its key may have been retired since the step finished.
func (t *StepTracker) recordedInputLocked(ctx context.Context, r *store.Run) []byte {
	plain, err := t.host.Input(ctx, r)
	if err == nil {
		return plain
	}
	if !t.reportedUnguarded && t.probe == nil {
		t.reportedUnguarded = true
		t.attempt.PoolLogger().WarnContext(ctx, "cannot decode the input of a recorded step to check that the replay does not repeat it", keyStep, r.Step.Name)
	}
	return nil
}

func (t *StepTracker) hashRecordedInputLocked(ctx context.Context, r *store.Run) (_ inputHash, ok bool) {
	plain := t.recordedInputLocked(ctx, r)
	return sha256.Sum256(plain), len(plain) > 0
}

func (t *StepTracker) hadInputLocked(ctx context.Context, r *store.Run, input inputHash) bool {
	recorded, ok := t.hashRecordedInputLocked(ctx, r)
	return ok && recorded == input
}

// An inputHasher returns the hash of a step's recorded input, if it can be read.
type inputHasher func(*store.Run) (_ inputHash, ok bool)

// redeclare notes the input that the replay gave to a recorded step.
func (g *inputGuard) redeclare(record *store.Run, plain []byte, recorded inputHasher) []inputTrade {
	g.undecoded = append(g.undecoded, redeclaredStep{record, sha256.Sum256(plain)})
	g.size += len(record.Input)
	if len(g.added) == 0 && g.size < maxUndecodedBytes.Get() {
		return nil
	}
	return g.decode(recorded)
}

// add checks a new step. early means that recorded steps may still follow.
func (g *inputGuard) add(name string, plain []byte, early bool, recorded inputHasher) []inputTrade {
	trades := g.decode(recorded)
	if len(g.displaced) == 0 && !early {
		return trades
	}
	input := sha256.Sum256(plain)
	if early {
		g.added[input] = name
	}
	return g.appendTrade(trades, stepInput{name, input})
}

func (g *inputGuard) decode(recorded inputHasher) (trades []inputTrade) {
	steps := g.undecoded
	g.undecoded, g.size = nil, 0
	for _, s := range steps {
		old, ok := recorded(s.record)
		if ok {
			g.noteHolder(s.record, old)
		}
		if !ok || old == s.input {
			continue
		}
		given := g.displaced[s.input]
		g.displaced[s.input] = displacedInput{given.count - 1, given.step}
		g.displaced[old] = displacedInput{g.displaced[old].count + 1, newDisplacedStep(s)}

		if name, ok := g.added[old]; ok {
			trades = g.appendTrade(trades, stepInput{name, old})
		}
	}
	return trades
}

func (g *inputGuard) noteHolder(record *store.Run, input inputHash) {
	g.holders[input] = append(g.holders[input], record.Step.Name)
}

// appendTrade adds a trade if the input of a new step was taken from a recorded one.
func (g *inputGuard) appendTrade(trades []inputTrade, added stepInput) []inputTrade {
	if d := g.displaced[added.input]; d.count > 0 {
		return append(trades, inputTrade{added, d.step})
	}
	return trades
}
