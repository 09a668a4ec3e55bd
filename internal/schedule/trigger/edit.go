package trigger

import "github.com/escapement-go/scheduler/store"

// SameTicks reports whether a and b differ at most in their jitter, so that replacing one
// with the other keeps a schedule's ticks. It predicts what [store.State.Apply] does.
func SameTicks(a, b store.Trigger) bool {
	a.Jitter = b.Jitter
	if a.Kind != store.TriggerCron { // only an expression can depend on the key
		a.HashKey = b.HashKey
	}
	return store.SameTrigger(&a, &b)
}
