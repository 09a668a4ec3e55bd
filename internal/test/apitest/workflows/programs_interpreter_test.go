package workflows_test

import (
	"fmt"
	"maps"
	"slices"
)

// An outcome is how a statement or a workflow ended.
type outcome string

const (
	succeeded   outcome = "succeeded"
	failed      outcome = "failed"
	interrupted outcome = "interrupted"
)

// An interpreter is the reference semantics of programs. It has no clock, no
// crashes and no transient errors, because none of them may affect a trace.
type interpreter struct {
	trace         []string
	fuel          int // interruption points to pass before the interrupt; negative for never
	repaired      bool
	received      int
	failedCleanup []*op
}

// A frame is what a workflow retains when it is retried.
type frame struct {
	outcomes map[*op]outcome // successes and handled failures
	usedKeys map[*op]bool    // statements that have had an effect with their current idempotency key
	children map[*op]*frame
	pending  []*op // cleanup, in order of declaration
	undone   bool
}

func newFrame() *frame {
	return &frame{outcomes: map[*op]outcome{}, usedKeys: map[*op]bool{}, children: map[*op]*frame{}}
}

// cleanUp makes a retry repeat the task o with a new key, along with its dependents.
func (f *frame) cleanUp(o *op) {
	delete(f.outcomes, o)
	maps.DeleteFunc(f.outcomes, func(other *op, end outcome) bool {
		return other.needs == o && (other.repeatWithNeeds || !o.keepDependents) && end == succeeded
	})
	maps.DeleteFunc(f.usedKeys, func(other *op, _ bool) bool { return other == o || other.needs == o && other.repeatWithNeeds })
	for other, child := range f.children {
		if other.needs == o && !o.keepDependents {
			child.restart()
		}
	}
}

// restart makes a child repeat its successful statements with their original keys.
// RepeatWithNeeds also repeats a handled failure there.
func (f *frame) restart() {
	maps.DeleteFunc(f.outcomes, func(o *op, end outcome) bool { return end == succeeded || o.repeatWithNeeds })
	for _, child := range f.children {
		child.restart()
	}
}

// allowedTraces returns the uninterrupted trace of p and, if p is canceled or
// has a timeout, the trace for each point at which that can happen.
func allowedTraces(p *program) [][]string {
	traces := [][]string{interpret(p, -1).trace}
	for fuel := 0; p.cancelAfter+p.timeout > 0; fuel++ {
		in := interpret(p, fuel)
		if !slices.Contains(in.trace, string(interrupted)) {
			break
		}
		traces = append(traces, in.trace)
	}
	return traces
}

// interpret mirrors [execution.operate].
func interpret(p *program, fuel int) *interpreter {
	in, root := &interpreter{fuel: fuel}, newFrame()
	end := in.workflow(root, p.body)
	in.emit(string(end))

	in.repaired, in.fuel = true, -1
	resumable := end != succeeded && !root.undone && p.timeout == 0
	if !resumable || slices.ContainsFunc(in.failedCleanup, func(o *op) bool { return o.cleanup == undo }) {
		from := len(in.trace)
		for _, o := range in.failedCleanup {
			in.emit(o.cleanupName())
		}
		slices.Sort(in.trace[from:])
	}
	if resumable {
		in.emit(string(in.workflow(root, p.body)))
	}
	return in
}

func (in *interpreter) emit(effect string) { in.trace = append(in.trace, effect) }

// interrupt marks a point at which the program may be interrupted.
func (in *interpreter) interrupt() bool {
	in.fuel--
	return in.fuel == -1
}

// workflow runs a body and then its cleanup, last in first out.
func (in *interpreter) workflow(f *frame, body []*op) outcome {
	f.pending = nil
	end := in.block(f, body)
	for _, o := range slices.Backward(f.pending) {
		switch {
		case o.cleanup == undo && end == succeeded:
			continue
		case o.cleanup == undo:
			f.undone = true
		case o.kind == opTask:
			f.cleanUp(o)
		}
		if o.cleanupBroken && !in.repaired {
			in.failedCleanup = append(in.failedCleanup, o)
		} else {
			in.emit(o.cleanupName())
		}
	}
	return end
}

func (in *interpreter) block(f *frame, ops []*op) outcome {
	for _, o := range ops {
		if o.kind == opInline && o.cleanup != "" {
			f.pending = append(f.pending, o)
		}
		if in.interrupt() {
			return interrupted
		}

		end, recorded := f.outcomes[o]
		if !recorded {
			end = in.statement(f, o)
		}
		if end == succeeded {
			f.outcomes[o] = succeeded
			if o.kind == opTask && o.cleanup != "" {
				f.pending = append(f.pending, o)
			}
		}
		if in.interrupt() {
			return interrupted
		}

		if end == failed && o.handled {
			f.outcomes[o] = failed
			end = in.block(f, o.fallback)
		}
		if end != succeeded {
			return end
		}
	}
	return succeeded
}

func (in *interpreter) statement(f *frame, o *op) outcome {
	switch o.kind {
	case opTask, opInline, opRace, opDeadline, opConfirm, opUpdate:
		if o.broken && !in.repaired {
			return failed
		}
		if f.usedKeys[o] {
			in.emit(o.name() + sameKey)
		} else {
			in.emit(o.name())
		}
		f.usedKeys[o] = true
	case opReceive:
		in.received++
		in.emit(fmt.Sprint(o.name(), "=", in.received))
	case opChild:
		return in.child(f, o)
	case opSleep:
	}
	return succeeded
}

func (in *interpreter) child(parent *frame, o *op) outcome {
	f := parent.children[o]
	if f == nil || f.undone { // a compensated child starts over
		f = newFrame()
		parent.children[o] = f
	}
	end := in.workflow(f, o.body)
	if end == succeeded && o.undoWithParent {
		parent.pending = append(parent.pending, slices.DeleteFunc(f.pending, func(o *op) bool { return o.cleanup != undo })...)
	}
	return end
}
