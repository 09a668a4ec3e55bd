package workflow

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// maxUndecodedBytes limits the encoded inputs that an inputGuard retains.
var maxUndecodedBytes = threshold.New(8<<20, 64)

// An inputGuard keeps a replay from doing one task's work twice under different step names, as
// a handler would that numbers its steps and gets its items in another order. The evidence is
// that a recorded step is declared with another input, and a new step with the recorded one.
// Inputs that merely change, or trade places among recorded steps, are accepted.
//
// It compares inputs as they are before the codec, and stores and reports nothing of them.
// Recorded inputs are decoded only once the handler adds a step of the task, or succeeds
// after a step may have run early.
type inputGuard struct {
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
	step  string // one of the former
}

// guardInputLocked passes the task step n, whose input was plain before the codec, to the
// guard of its task. It abandons the replay if a step would repeat the work of another.
func (t *StepTracker) guardInputLocked(ctx context.Context, found stepLookupResult, n *store.NewStep, spec *store.Spec, plain []byte) error {
	if len(plain) == 0 || !t.mayAbandonLocked() {
		return nil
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

	g := t.guards[spec.Task]
	if g == nil {
		if t.guards == nil {
			t.guards = make(map[string]*inputGuard)
		}
		g = &inputGuard{displaced: make(map[inputHash]displacedInput), added: make(map[inputHash]string), holders: make(map[inputHash][]string)}
		t.guards[spec.Task] = g
	}
	recordedInput := func(r *store.Run) (inputHash, bool) { return t.hashRecordedInputLocked(ctx, r) }

	var err error
	switch {
	case unchanged:
		g.noteHolder(record, sha256.Sum256(plain))
	case record != nil:
		err = g.redeclare(record, plain, recordedInput)
	default:
		err = g.add(n.Step.Name, plain, t.history.last > 0, recordedInput)
	}
	if err != nil {
		return t.abandonForLocked(ctx, err)
	}
	return nil
}

// hashRecordedInputLocked returns false if the input of r cannot be read. That does not stop the
// workflow, which has no other use for it: its key may have been retired since the step finished.
func (t *StepTracker) hashRecordedInputLocked(ctx context.Context, r *store.Run) (_ inputHash, ok bool) {
	plain, err := t.host.Input(ctx, r)
	if err != nil && !t.reportedUnguarded {
		t.reportedUnguarded = true
		t.attempt.PoolLogger().WarnContext(ctx, "cannot decode the input of a recorded step to check that the replay does not repeat it", keyStep, r.Step.Name)
	}
	return sha256.Sum256(plain), err == nil && len(plain) > 0
}

func (t *StepTracker) hadInputLocked(ctx context.Context, r *store.Run, input inputHash) bool {
	recorded, ok := t.hashRecordedInputLocked(ctx, r)
	return ok && recorded == input
}

// An inputHasher returns the hash of a step's recorded input, if it can be read.
type inputHasher func(*store.Run) (_ inputHash, ok bool)

// redeclare notes the input that the replay gave to a recorded step.
func (g *inputGuard) redeclare(record *store.Run, plain []byte, recorded inputHasher) error {
	g.undecoded = append(g.undecoded, redeclaredStep{record, sha256.Sum256(plain)})
	g.size += len(record.Input)
	if len(g.added) == 0 && g.size < maxUndecodedBytes.Get() {
		return nil
	}
	return g.decode(recorded)
}

// add checks a new step. early means that recorded steps may still follow.
func (g *inputGuard) add(name string, plain []byte, early bool, recorded inputHasher) error {
	if err := g.decode(recorded); err != nil || len(g.displaced) == 0 && !early {
		return err
	}
	input := sha256.Sum256(plain)
	if early {
		g.added[input] = name
	}
	return g.check(name, input)
}

func (g *inputGuard) decode(recorded inputHasher) error {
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
		g.displaced[old] = displacedInput{g.displaced[old].count + 1, s.record.Step.Name}

		if name, ok := g.added[old]; ok {
			if err := g.check(name, old); err != nil {
				return err
			}
		}
	}
	return nil
}

func (g *inputGuard) noteHolder(record *store.Run, input inputHash) {
	g.holders[input] = append(g.holders[input], record.Step.Name)
}

func (g *inputGuard) check(added string, input inputHash) error {
	d := g.displaced[input]
	if d.count <= 0 {
		return nil
	}
	return fmt.Errorf("the new step %q would repeat the recorded step %q: the replay gave it that step's input, and gave that step another; "+
		"the handler must pair names and inputs as it did before", added, d.step)
}
