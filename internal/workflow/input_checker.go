package workflow

import (
	"bytes"
	"context"
	"fmt"
	"sync"

	"github.com/escapement-go/scheduler/store"
)

// An InputChecker tests that a replayed handler passes each step the input that the
// step was created with. It compares inputs before the codec, whose output may vary.
// It retains every input and is safe for concurrent use.
type InputChecker struct {
	// Report is called once for each step whose input changed, and for the first
	// invalid step of each attempt.
	Report func(error)

	mu     sync.Mutex
	inputs map[store.RunID]checkedInput // by step
}

type checkedInput struct {
	plain      []byte
	generation uint32 // manual retries of the workflow
	reported   bool
}

type inputCheckerContextKey struct{}

// Attach returns a context that makes c check the steps of workflow handlers.
func (c *InputChecker) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, inputCheckerContextKey{}, c)
}

// CheckInput passes the input of step id, which the handler has just declared, to the
// [InputChecker] of the attempt, if any. It ignores a step within an inline step, whose
// function need not be deterministic.
func (t *StepTracker) CheckInput(ctx context.Context, id store.RunID, plain []byte) {
	c := t.inputs.checker
	if c == nil {
		return
	}
	t.mu.Lock()
	name, replayed, nested := t.declared[id], t.inputs.replayed[id], t.scopes.current(ctx) != nil
	t.mu.Unlock()
	if nested {
		return
	}

	current := checkedInput{plain: plain}
	if t.run.More != nil {
		current.generation = t.run.More.Revived
	}
	if original, changed := c.compare(id, current, replayed); changed {
		c.Report(fmt.Errorf("task %q is nondeterministic: a replay of run %v declared step %q with input %.200s, but the step has input %.200s",
			t.run.Spec.Task, t.run.ID, name, plain, original))
	}
}

// compare returns the original input of step id if the current one is the first to
// differ from it. A manual retry may change inputs, since it repeats other steps.
func (c *InputChecker) compare(id store.RunID, current checkedInput, replayed bool) (original []byte, changed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inputs == nil {
		c.inputs = make(map[store.RunID]checkedInput)
	}
	first, known := c.inputs[id]
	if !known || !replayed || first.generation != current.generation {
		c.inputs[id] = current
		return nil, false
	}
	if first.reported || bytes.Equal(first.plain, current.plain) {
		return nil, false
	}
	first.reported = true
	c.inputs[id] = first
	return first.plain, true
}

// An inputCheckState is one attempt's part of an [InputChecker].
type inputCheckState struct {
	checker  *InputChecker        // nil outside of tests
	replayed lazySet[store.RunID] // declared steps that an earlier attempt stored
}

// UseInputChecker lets the [InputChecker] in ctx, if any, check the attempt's steps. It
// must be called before the handler declares any.
func (t *StepTracker) UseInputChecker(ctx context.Context) {
	t.inputs.checker, _ = ctx.Value(inputCheckerContextKey{}).(*InputChecker)
}

// noteDeclared records that the handler has declared the stored step r, if not nil.
func (s *inputCheckState) noteDeclared(r *store.Run) {
	if s.checker != nil && r != nil {
		s.replayed.add(r.ID)
	}
}
