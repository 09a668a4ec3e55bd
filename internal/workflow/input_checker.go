package workflow

import (
	"bytes"
	"context"
	"fmt"
	"sync"

	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An InputChecker tests that a replayed handler passes each step the input that the
// step was created with, and repeats its replies, signals and stream items. It compares
// them before the codec, whose output may vary.
// It retains every input and is safe for concurrent use.
type InputChecker struct {
	// Report is called once for each step whose input changed, and for the first
	// invalid step of each attempt.
	Report func(error)

	mu     sync.Mutex
	inputs map[checkedCall]checkedInput
}

// A checkedCall identifies a step, or a stream item by its run and position.
type checkedCall struct {
	id   store.RunID
	item uint64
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
	if name, original, changed := t.compareInput(ctx, id, plain); changed {
		t.inputs.checker.reportf(t.run, "declared step %q with input %.200s, but the step has input %.200s", name, plain, original)
	}
}

// CheckMessage is like [StepTracker.CheckInput] for the reply or signal that the named
// step sent. describe is called only in tests.
func (t *StepTracker) CheckMessage(ctx context.Context, step string, describe func() string) {
	if t.inputs.checker == nil {
		return
	}
	message := describe()
	if _, original, changed := t.compareInput(ctx, t.history.id(step), []byte(message)); changed {
		t.inputs.checker.reportf(t.run, "sent %.300s in step %q, but the recipient got %.300s", message, step, original)
	}
}

// CheckAppend passes the item that x has just appended outside of steps to the
// [InputChecker] in ctx, if any.
func CheckAppend(ctx context.Context, x *worker.Execution, stream string, plain []byte) {
	c, ok := ctx.Value(inputCheckerContextKey{}).(*InputChecker)
	if !ok {
		return
	}
	position, skipped := workerbridge.LastAppend(x)
	item := checkedInput{plain: fmt.Appendf(nil, "%s to stream %q", plain, stream), generation: retryplan.Generation(x.Run())}
	if original, changed := c.compare(checkedCall{x.ID(), position}, item, skipped); changed {
		c.reportf(x.Run(), "appended %.300s, but it was skipped because an earlier attempt appended %.300s", item.plain, original)
	}
}

func (t *StepTracker) compareInput(ctx context.Context, id store.RunID, plain []byte) (name string, original []byte, changed bool) {
	c := t.inputs.checker
	if c == nil {
		return "", nil, false
	}
	t.mu.Lock()
	name, replayed, nested := t.declared[id], t.inputs.replayed[id], t.scopes.current(ctx) != nil
	t.mu.Unlock()
	if !nested {
		original, changed = c.compare(checkedCall{id: id}, checkedInput{plain: plain, generation: t.history.generation}, replayed)
	}
	return name, original, changed
}

func (c *InputChecker) reportf(run *store.Run, format string, args ...any) {
	c.Report(fmt.Errorf("task %q is nondeterministic: a replay of run %v %s", run.Spec.Task, run.ID, fmt.Sprintf(format, args...)))
}

// compare returns the original input of a call if the current one is the first to
// differ from it. A manual retry may change inputs, since it repeats other steps.
func (c *InputChecker) compare(id checkedCall, current checkedInput, replayed bool) (original []byte, changed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inputs == nil {
		c.inputs = make(map[checkedCall]checkedInput)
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
// id is the ID of its name in this generation.
func (s *inputCheckState) noteDeclared(id store.RunID, r *store.Run) {
	if s.checker != nil && r != nil {
		s.replayed.add(r.ID)
		s.replayed.add(id)
	}
}
