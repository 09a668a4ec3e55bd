package runspec

import "github.com/escapement-go/scheduler/store"

// HasDefaultLimit reports whether the attempt limit of spec equals the default.
func HasDefaultLimit(spec *store.Spec) bool { return spec.Retry.Attempts == defaultAttempts }

// AsDeclared returns a copy of a stored run's options for a new run. It has no lifted limit,
// and no record of a chosen one; see [store.NewRun].ChosenAttempts.
func AsDeclared(spec *store.Spec) *store.Spec {
	s := spec.Copy()
	if s.LiftedAttempts {
		s.Retry.Attempts = defaultAttempts
	}
	s.ChosenAttempts, s.LiftedAttempts = false, false
	return s
}

// setLimitOrigin records the origin of the attempt limit in to, which is a modified copy of a run's
// options from. A lifted limit stays lifted if to has the default limit only implicitly, as when
// just the backoff changes.
func setLimitOrigin(to, from *store.Spec, chosen bool) {
	switch {
	case chosen:
		to.ChosenAttempts, to.LiftedAttempts = HasDefaultLimit(to), false
	case from.LiftedAttempts && HasDefaultLimit(to):
		to.Retry.Attempts = store.Unlimited
	case to.Retry.Attempts != from.Retry.Attempts:
		to.ChosenAttempts, to.LiftedAttempts = false, false
	}
}
