package reconcile

import (
	"crypto/sha256"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// maxMatchedWorkflows limits the results that a [Reconciler.StepMatcher] caches.
const maxMatchedWorkflows = 10_000

// StepMatcher returns a function that reports whether a schedule, version or run with the given
// options and input lists a step of the tenant. It caches its results, so use it for one scan,
// on one goroutine. The state must not be locked.
func (r *Reconciler) StepMatcher(tenant string) func(spec *store.Spec, input []byte) bool {
	belongs := func(s WorkflowStep) bool {
		current, _, _ := s.RunOptions(r.clusterDefaults(s.Spec.Task))
		return s.Spec.Tenant == tenant || current.Tenant == tenant
	}

	results := make(map[[sha256.Size]byte]bool)
	return func(spec *store.Spec, input []byte) bool {
		if spec.Task != StepsTask {
			return false
		}
		key := sha256.Sum256(input)
		if found, ok := results[key]; ok {
			return found
		}

		if len(results) >= maxMatchedWorkflows {
			clear(results)
		}
		def, err := ReadSteps(input) // an invalid input starts no step
		results[key] = err == nil && slices.ContainsFunc(def.All, belongs)
		return results[key]
	}
}
