package runspec

import "github.com/escapement-go/scheduler/store"

// ErrAtMostOnceWorkflow rejects the use of steps by an at-most-once run.
var ErrAtMostOnceWorkflow error = &OptionConflictError{"AtMostOnce", "Step", "workflow handlers are replayed, so set the option on a step instead"}

// resolveAtMostOnce limits an at-most-once run to one attempt, and rejects options
// that would repeat it. attempts is the explicitly requested number, or 0.
func resolveAtMostOnce(spec *store.Spec, attempts uint32) error {
	switch {
	case !spec.AtMostOnce:
		return nil
	case attempts > 1:
		return &OptionConflictError{"AtMostOnce", "Retry", "an at-most-once run has only one attempt"}
	case BroadcastPolicy(spec) != "":
		return &OptionConflictError{"AtMostOnce", "Broadcast", "a broadcast run must execute more than once to coordinate its workers"}
	case spec.Preemptible:
		return &OptionConflictError{"AtMostOnce", "Preemptible", "preempting a run would make it execute again"}
	}
	spec.Retry.Attempts = 1
	return nil
}

// atMostOnceCodec returns the codec for the "at_most_once" option. The option
// cannot be set to false for a task that is declared as at-most-once.
func atMostOnceCodec() runOptionCodec {
	c := boolCodec(func(t *RunTemplate) *bool { return &t.AtMostOnce })
	c.off = nil
	c.apply = func(t, defaults *RunTemplate, value any) error {
		if value == false && defaults.AtMostOnce {
			return &OptionConflictError{"at_most_once: false", "AtMostOnce", "the task is declared as at-most-once"}
		}
		was := t.AtMostOnce
		if t.AtMostOnce = value == true || defaults.AtMostOnce; was && !t.AtMostOnce && t.Retry.Attempts == 1 {
			t.Retry.Attempts = defaults.Retry.Attempts
		}
		return nil
	}
	return withRule(c, resolveAtMostOnce)
}
