package scheduler

import (
	"fmt"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/runspec"
)

// WithEdition selects the safer defaults of an [edition]. The only one is 2027, and any other
// year is an error. An edition never changes once it is released, and explicit options
// override it. Without this option, a program keeps the defaults of earlier releases.
//
// With edition 2027, [New] returns [ErrInvalid] for these [mistakes]:
//   - neither [WithDataDir] nor [WithoutDataDir], except in package schedulertest
//   - a handler whose task has no [Timeout], [HeartbeatTimeout] or [TotalTimeout], except
//     that of [WithCron]; [NoTimeout] counts
//   - a second codec, hook, backup destination or key, or a [Retention] that omits a limit
//
// A call is refused if JSON would change its input, or if its [Backoff] raises the attempts
// without setting them. In a workflow's step, the run then waits for a fixed release.
//
// The edition governs what this node or remote worker accepts, declares and executes, even if
// the leader has another. It may differ between processes, but [Scheduler.Lint] reports a
// mixture that outlasts a deploy.
//
// [edition]: https://github.com/escapement-go/scheduler/blob/main/docs/editions.md
// [mistakes]: https://github.com/escapement-go/scheduler/blob/main/docs/reference/refusals.md
func WithEdition(year int) Option {
	e, err := edition.Parse(year)
	payload.Follow(e)
	return optionFunc(func(c *schedulerConfig) {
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

// clientEdition returns the edition that governs the calls of c, which may be nil.
func clientEdition(c Client) edition.Edition {
	if get := extensionsOf(c).Edition; get != nil {
		return get()
	}
	return edition.None
}

// checkStorage returns an error if the edition requires an explicit choice of storage, and the
// options make none.
func (c *schedulerConfig) checkStorage() error {
	chosen := c.Dir != "" || c.Storage != nil || c.inMemory || c.sandbox != nil
	if chosen || !c.Edition.Has(edition.ExplicitStorage) {
		return nil
	}
	return fmt.Errorf("scheduler: edition %v requires a data directory: pass WithDataDir(dir), or WithoutDataDir() to lose all runs when the process exits: %w", c.Edition, ErrInvalid)
}

// checkTimeouts returns an error for each handler without a timeout, if the edition requires one. A
// schedule's timeout does not count, since the task can also be enqueued directly.
func (c *schedulerConfig) checkTimeouts() (errs []error) {
	if !c.Edition.Has(edition.RequiredTimeouts) {
		return nil
	}
	for _, task := range slices.Sorted(maps.Keys(c.taskDefaults)) {
		if !runspec.HasTimeout(&c.taskDefaults[task].spec) && !c.cronTasks[task] {
			errs = append(errs, fmt.Errorf("task %q has no timeout, so hung attempts could fill every slot: declare the task with Timeout(d), "+
				"HeartbeatTimeout(d) or TotalTimeout(d), or with Timeout(NoTimeout) for no limit: %w", task, ErrInvalid))
		}
	}
	return errs
}
