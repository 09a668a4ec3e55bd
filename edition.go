package scheduler

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/edition"
)

// WithEdition selects the safer defaults of an [edition]. The only one is 2027, and any other
// year is an error. An edition never changes once it is released, and explicit options
// override it. Without this option, a program keeps the defaults of earlier releases.
//
// The edition governs what this node or remote worker accepts, declares and executes, even if
// the leader has another. It may differ between processes, but [Scheduler.Lint] reports a
// mixture that outlasts a deploy.
//
// [edition]: https://github.com/escapement-go/scheduler/blob/main/docs/editions.md
func WithEdition(year int) Option {
	return optionFunc(func(c *schedulerConfig) {
		e, err := edition.Parse(year)
		if err != nil {
			c.addError(fmt.Errorf("WithEdition: %w: %w", err, ErrInvalid))
		}
		c.Edition = e
	})
}

// editionOf returns the edition of s, which may be nil or zero.
func editionOf(s *Scheduler) edition.Edition {
	if s == nil || s.components == nil {
		return edition.None
	}
	return componentsOf(s).cfg.Edition
}
