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

// recordOmittedStep completes step, and replaces the [OmittedStep] of r's task that is of
// the same kind. It does nothing if step has no Error.
func (s *stateMachineContext) recordOmittedStep(r *Run, step OmittedStep) {
	if step.Error == "" {
		return
	}
	step.Task, step.Run, step.Until = r.Spec.Task, r.ID, s.after(int64(omittedStepLifetime))
	step.Error = cutNoticeText(step.Error)

	list := slices.DeleteFunc(slices.Clone(s.meta.Omitted), func(o OmittedStep) bool {
		return o.Task == step.Task && o.Unordered == step.Unordered && o.Repeated == step.Repeated && o.Blocked == step.Blocked
	})
	list = append(list, step)
	s.meta.Omitted = list[max(len(list)-maxOmittedSteps, 0):]
}

func cutNoticeText(text string) string {
	return strings.Clone(strings.ToValidUTF8(text[:min(len(text), maxOmittedErrorBytes)], ""))
}

func (s *stateMachineContext) expireOmittedSteps() {
	for len(s.meta.Omitted) > 0 && s.meta.Omitted[0].Until <= s.meta.Elapsed {
		if s.meta.Omitted = s.meta.Omitted[1:]; len(s.meta.Omitted) == 0 {
			s.meta.Omitted = nil // as after loading
		}
	}
}
