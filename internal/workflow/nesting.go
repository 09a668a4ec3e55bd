package workflow

import (
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// A replay skips the function of a finished inline step, and an unfinished one has no record. So
// the steps inside an inline step are no evidence of the path that a replay takes.

const nestingFlags = store.RerunTopLevel | store.RerunNested

// setNesting records in a new step whether it is declared inside scope, which may be nil.
//
// Values and timers use flags instead of [store.Step].Nested, which would also keep them when
// an attempt fails, and exempt a timer from being canceled when the handler returns.
func setNesting(step *store.Step, scope *inlineStepScope) {
	switch {
	case step.Kind != store.StepValue && step.Kind != store.StepSleep:
		step.Nested = scope != nil
	case scope != nil:
		step.Rerun |= store.RerunNested
	default:
		step.Rerun |= store.RerunTopLevel
	}
}

// dropNesting removes the flags that a cluster below the level of format.StepNesting rejects.
func dropNesting(steps []store.NewStep) {
	for i := range steps {
		if step := &steps[i].Step; step.Rerun&nestingFlags != 0 { // an earlier write may still read the others
			step.Rerun &^= nestingFlags
		}
	}
}

func isNested(step *store.Step) bool { return step.Nested || step.Rerun&store.RerunNested != 0 }

// hasUnknownNesting reports whether step is a value or timer that does not record its nesting.
func hasUnknownNesting(step *store.Step) bool {
	return (step.Kind == store.StepValue || step.Kind == store.StepSleep) && step.Rerun&nestingFlags == 0
}

// isDeclared reports whether a replay of unchanged code declares the recorded step r.
func isDeclared(r *store.Run) bool {
	return !r.Step.Marker && !isNested(r.Step) && !strings.HasPrefix(r.Step.Name, "$")
}
