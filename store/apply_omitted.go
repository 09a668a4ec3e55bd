package store

import (
	"slices"
	"strings"
	"time"
)

// Limits on [Meta].Omitted, which every flush writes.
const (
	omittedStepLifetime  = 24 * time.Hour
	maxOmittedSteps      = 20
	maxOmittedErrorBytes = 300
)

// recordOmittedStep replaces the [OmittedStep] of r's task that has the same value of
// Unordered, unless cause is empty.
func (s *stateMachineContext) recordOmittedStep(r *Run, cause string, unordered bool) {
	if cause == "" {
		return
	}
	list := slices.DeleteFunc(slices.Clone(s.meta.Omitted), func(o OmittedStep) bool { return o.Task == r.Spec.Task && o.Unordered == unordered })
	list = append(list, OmittedStep{
		Task: r.Spec.Task, Run: r.ID, Until: s.after(int64(omittedStepLifetime)), Unordered: unordered,
		Error: strings.Clone(strings.ToValidUTF8(cause[:min(len(cause), maxOmittedErrorBytes)], "")),
	})
	s.meta.Omitted = list[max(len(list)-maxOmittedSteps, 0):]
}

func (s *stateMachineContext) expireOmittedSteps() {
	for len(s.meta.Omitted) > 0 && s.meta.Omitted[0].Until <= s.meta.Elapsed {
		if s.meta.Omitted = s.meta.Omitted[1:]; len(s.meta.Omitted) == 0 {
			s.meta.Omitted = nil // as after loading
		}
	}
}
