package workflow

import (
	"bytes"
	"context"
	"reflect"
	"runtime"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// scopeTracker numbers the waits that are identified by position, and tracks which of
// them occur inside inline steps. A replay skips the function of a finished
// inline step, so it has to skip the positions used there as well.
type scopeTracker struct {
	active    []*scope
	positions map[string]uint32 // by sequence
}

// A scope is the execution of an inline step's function.
type scope struct {
	parent    *scope
	positions []store.Position
}

type scopeKey struct{}

// enter starts a scope.
func (s *scopeTracker) enter(ctx context.Context) *scope {
	in := &scope{parent: s.of(ctx)}
	s.active = append(s.active, in)
	return in
}

func (s *scopeTracker) exit(in *scope) {
	s.active = slices.DeleteFunc(s.active, func(other *scope) bool { return other == in })
}

// of returns the caller's scope, or nil.
func (s *scopeTracker) of(ctx context.Context) *scope {
	if len(s.active) == 0 {
		return nil
	}
	if in, ok := ctx.Value(scopeKey{}).(*scope); ok {
		return in
	}
	if calledInScope() { // the function uses the handler's context instead of its own
		return s.active[len(s.active)-1]
	}
	return nil
}

// advance uses up n positions of a sequence and returns the last one.
func (s *scopeTracker) advance(in *scope, sequence string, n uint32) uint32 {
	for ; in != nil; in = in.parent {
		i := slices.IndexFunc(in.positions, func(p store.Position) bool { return p.Sequence == sequence })
		if i < 0 {
			i, in.positions = len(in.positions), append(in.positions, store.Position{Sequence: sequence})
		}
		in.positions[i].Count += n
	}
	if s.positions == nil {
		s.positions = make(map[string]uint32)
	}
	s.positions[sequence] += n
	return s.positions[sequence]
}

// callInScope calls an inline function. calledInScope looks for its frame.
//
//go:noinline
func callInScope(ctx context.Context, in *scope, fn InlineFunc) ([]byte, error) {
	return fn(context.WithValue(ctx, scopeKey{}, in))
}

func calledInScope() bool {
	var stack [128]uintptr
	entry := reflect.ValueOf(callInScope).Pointer()
	return slices.ContainsFunc(stack[:runtime.Callers(2, stack[:])], func(pc uintptr) bool {
		fn := runtime.FuncForPC(pc)
		return fn != nil && fn.Entry() == entry
	})
}

// goroutineName identifies the calling goroutine. It takes microseconds.
func goroutineName() string {
	var buf [64]byte
	name, _, _ := bytes.Cut(buf[:runtime.Stack(buf[:], false)], []byte(" ["))
	return string(name)
}
