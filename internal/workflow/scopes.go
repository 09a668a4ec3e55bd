package workflow

import (
	"bytes"
	"context"
	"reflect"
	"runtime"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A workflowWaitSequencer numbers a workflow's unnamed waits in call order, so that a
// replay can find their records. It also counts the waits inside each inline step: a
// replay does not call a finished step's function, so it must skip that many numbers.
type workflowWaitSequencer struct {
	active    []*inlineStepScope
	positions map[string]uint32 // by sequence
}

// An inlineStepScope represents one call of an inline step's function.
type inlineStepScope struct {
	parent    *inlineStepScope
	positions []store.Position
}

type stepScopeContextKey struct{}

func (s *workflowWaitSequencer) enter(ctx context.Context) *inlineStepScope {
	scope := &inlineStepScope{parent: s.current(ctx)}
	s.active = append(s.active, scope)
	return scope
}

func (s *workflowWaitSequencer) exit(scope *inlineStepScope) {
	s.active = slices.DeleteFunc(s.active, func(other *inlineStepScope) bool { return other == scope })
}

// current returns the scope of the inline step that the caller is running in, or nil.
func (s *workflowWaitSequencer) current(ctx context.Context) *inlineStepScope {
	if len(s.active) == 0 {
		return nil
	}
	if scope, ok := ctx.Value(stepScopeContextKey{}).(*inlineStepScope); ok {
		return scope
	}
	if calledInScope() { // the function uses the handler's context instead of its own
		return s.active[len(s.active)-1]
	}
	return nil
}

// advance adds n to a counter that numbers unnamed waits, and returns the new
// value. The increment is also recorded in every enclosing inline step.
func (s *workflowWaitSequencer) advance(scope *inlineStepScope, sequence string, n uint32) uint32 {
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

func calledInScope() bool {
	var stack [128]uintptr
	entry := reflect.ValueOf(callInScope).Pointer()
	return slices.ContainsFunc(stack[:runtime.Callers(2, stack[:])], func(pc uintptr) bool {
		fn := runtime.FuncForPC(pc)
		return fn != nil && fn.Entry() == entry
	})
}

// goroutineName returns "goroutine N" for the caller. A call costs microseconds.
func goroutineName() string {
	var buf [64]byte
	name, _, _ := bytes.Cut(buf[:runtime.Stack(buf[:], false)], []byte(" ["))
	return string(name)
}
