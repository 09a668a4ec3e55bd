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

// endStreamReplayLocked is called for each step that executes anew. A step that a code
// change has inserted before recorded ones does not end the replay.
func (t *StepTracker) endStreamReplayLocked() {
	if t.history.generation > 0 || t.history.laterStep() == 0 {
		workerbridge.EndStreamReplay(t.attempt)
	}
}
