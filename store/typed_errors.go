package store

import "slices"

// HeartbeatTimeoutType is the name under which [TypedErrors] records that an attempt failed
// by its [Spec].HeartbeatTimeout. It has no payload.
const HeartbeatTimeoutType = "$heartbeat_timeout"

// TypedErrors returns the typed errors that belong to the run's error, or nil.
func (r *Run) TypedErrors() *TypedErrors {
	if r.More == nil {
		return nil
	}
	return r.More.Typed
}

// Size approximates the bytes that t takes when stored. t may be nil.
func (t *TypedErrors) Size() int {
	if t == nil {
		return 0
	}
	n := len(t.Payloads)
	for _, name := range t.Names {
		n += len(name)
	}
	return n
}

// HasTypedErrors reports whether any of the reports has typed errors.
func (c *Complete) HasTypedErrors() bool {
	return slices.ContainsFunc(c.Reports, func(r Report) bool { return r.Typed != nil })
}

// HasTypedErrors reports whether any of the steps takes typed errors from a finished run.
func (a *AddSteps) HasTypedErrors() bool {
	has := func(n NewStep) bool {
		return n.Typed != nil || n.Step.Inherited() != nil && n.Step.Inherited().Typed != nil
	}
	return slices.ContainsFunc(a.Steps, has) || a.Waits != nil && slices.ContainsFunc(a.Waits.ResumeAfter, has)
}

func usesTypedErrors(c *Command) bool {
	return c.Complete != nil && c.Complete.HasTypedErrors() || c.Steps != nil && c.Steps.HasTypedErrors()
}
