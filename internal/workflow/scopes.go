package workflow

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A workflowWaitSequencer numbers the waits that a workflow handler does not name.
// For example, two waits for signal "x" are stored as "x" and "x 2". When the
// handler is replayed from the top, each wait must get the same number again to
// find its stored result. See [inlineStepScope] for waits inside a step's function.
type workflowWaitSequencer struct {
	active    []*inlineStepScope
	positions map[string]uint32 // by sequence
}

// An inlineStepScope represents one call of a function passed to [StepTracker.Inline].
type inlineStepScope struct {
	name   string // of the step
	parent *inlineStepScope
	exited bool
	held   []store.NewStep // see [StepTracker.holdFailureLocked]
	// positions counts the waits made during the call. A replay skips the call,
	// so it adds these counts to [workflowWaitSequencer] to number later waits.
	positions []store.Position
}

type stepScopeContextKey struct{}

func (s *workflowWaitSequencer) enter(ctx context.Context, name string) *inlineStepScope {
	return s.enterWithin(s.current(ctx), name)
}

func (s *workflowWaitSequencer) enterWithin(parent *inlineStepScope, name string) *inlineStepScope {
	scope := &inlineStepScope{name: name, parent: parent}
	s.active = append(s.active, scope)
	return scope
}

func (s *workflowWaitSequencer) exit(scope *inlineStepScope) {
	if scope.exited {
		return
	}
	scope.exited = true
	if at := slices.Index(s.active, scope); at < len(s.active)/2 { // close the gap from the nearer end
		copy(s.active[1:], s.active[:at])
		s.active = s.active[1:]
	} else {
		s.active = slices.Delete(s.active, at, at+1)
	}
}

// current returns the innermost [StepTracker.Inline] call that the caller is running
// in, or nil if there is none.
func (s *workflowWaitSequencer) current(ctx context.Context) *inlineStepScope {
	if len(s.active) == 0 {
		return nil
	}
	if scope, ok := ctx.Value(stepScopeContextKey{}).(*inlineStepScope); ok {
		return scope
	}
	if !calledInScope() {
		return nil
	}
	return s.active[len(s.active)-1] // the function uses the handler's context instead of its own
}

// othersActive reports whether a [StepTracker.Inline] call is in progress that the
// caller is not running in.
func (s *workflowWaitSequencer) othersActive(ctx context.Context) bool {
	others := len(s.active)
	for scope := s.current(ctx); scope != nil; scope = scope.parent {
		others--
	}
	return others > 0
}

// advance adds n to the wait counter named sequence and returns the new value. scope is
// the [StepTracker.Inline] call that contains the waits, or nil.
func (s *workflowWaitSequencer) advance(scope *inlineStepScope, sequence string, n uint32) uint32 {
	// A replay may skip any enclosing call, so each keeps its own count.
	for ; scope != nil; scope = scope.parent {
		i := slices.IndexFunc(scope.positions, func(p store.Position) bool { return p.Sequence == sequence })
		if i < 0 {
			i, scope.positions = len(scope.positions), append(scope.positions, store.Position{Sequence: sequence})
		}
		scope.positions[i].Count += n
	}
	if s.positions == nil {
		s.positions = make(map[string]uint32)
	}
	s.positions[sequence] += n
	return s.positions[sequence]
}

// callInScope calls fn with the scope in its context. It must not be inlined,
// because calledInScope searches the stack for it.
//
//go:noinline
func callInScope(ctx context.Context, scope *inlineStepScope, fn InlineStepFunc) ([]byte, error) {
	return fn(context.WithValue(ctx, stepScopeContextKey{}, scope))
}

func calledInScope() bool { return calledFrom(callInScope) }
