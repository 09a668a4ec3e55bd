package workflow

import (
	"context"

	"github.com/escapement-go/scheduler/internal/workerbridge"
)

// InlineStepName returns the name of the innermost inline step that the caller is running
// in, or "".
func (t *StepTracker) InlineStepName(ctx context.Context) string {
	scope, ok := ctx.Value(stepScopeContextKey{}).(*inlineStepScope)
	if !ok && calledInScope() {
		t.mu.Lock()
		scope = t.scopes.current(ctx)
		t.mu.Unlock()
	}
	if scope == nil {
		return ""
	}
	return scope.name
}

// endStreamReplayLocked is called for each step that executes anew.
func (t *StepTracker) endStreamReplayLocked() {
	if t.history.pastRecords() {
		workerbridge.EndStreamReplay(t.attempt)
	}
}
