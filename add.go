package scheduler

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/node"
)

// Add applies options to a scheduler that has not started, as if they had been passed
// to [New] after the earlier ones. Create the scheduler first, pass it to the services
// that enqueue, and then add the handlers that depend on those services. Anything
// already built from s, such as a console, sees the additions.
//
// Add accepts the options that declare work:
//   - handlers: [WithHandler], [WithFunc], [WithBatch], [WithGraph], [WithWorkflow] and
//     those of package exec; also [WithTasks] and [WithMiddleware]
//   - schedules: [WithSchedule], [WithCron], [WithScheduleFile], [WithScheduleSource],
//     [WithCalendar] and [WithTrigger]
//   - limits: [WithQueue] and [WithTenant]
//
// Order matters only among middleware, which wraps every handler. Add reports all
// invalid options in one error, and then changes nothing. A call that is concurrent
// with [Scheduler.Start] either takes effect before it or fails.
//
// Errors: those of New, such as [ErrDuplicate]; [ErrInvalid] for any other option;
// [ErrClosed] once Start, Run or Shutdown has been called.
func (s *Scheduler) Add(opts ...Option) error {
	if s == nil {
		return opError(fmt.Errorf("the Scheduler is nil, as on a service's worker; return handlers from service.App.Build: %w", ErrInvalid), "add")
	}

	var invalid error // worded as for New
	err := componentsOf(s).node.UpdateRegistry(func() (node.Registry, error) {
		current := componentsOf(s)
		cfg := current.cfg.clone()
		if invalid = cfg.apply(onlyDeclarations(opts)); invalid != nil {
			return node.Registry{}, invalid
		}
		s.components.Store(componentsFor(cfg, current.node))
		return cfg.nodeConfig(s).Registry, nil
	})
	if err != nil && invalid == nil {
		return opError(err, "add")
	}
	return invalid
}

// onlyDeclarations returns opts with an error in place of each that is not a [declaration].
func onlyDeclarations(opts []Option) []Option {
	checked := make([]Option, len(opts))
	for i, o := range opts {
		if _, ok := o.(declaration); !ok && o != nil {
			o = errorOption(fmt.Errorf("%s must be passed to New; Add accepts only handlers, middleware, schedules and queues: %w", settingName(o, i), ErrInvalid))
		}
		checked[i] = o
	}
	return checked
}

// settingName names the option at index i of a call. It falls back to the position if
// the option changes none of the listed settings.
func settingName(o Option, i int) string {
	c := defaultConfig()
	o.applyScheduler(c)
	for _, s := range c.settings() {
		if !s.Usual {
			return s.Name
		}
	}
	return fmt.Sprintf("option %d", i+1)
}
