package schedulertest

import (
	"fmt"

	"github.com/escapement-go/scheduler"
)

// BeforeStart returns an option that makes [Run] call f before it starts the scheduler,
// for applications that register with [scheduler.Scheduler.Add]. [Scheduler.Outage]
// calls f again with the new scheduler. An error fails the test. Only Run and [RunAt]
// accept the option.
func BeforeStart(f func(s *scheduler.Scheduler) error) scheduler.Option {
	return beforeStart{internals.InvalidOption(fmt.Errorf("schedulertest.BeforeStart applies only to Run and RunAt: %w", scheduler.ErrInvalid)), f}
}

type beforeStart struct {
	scheduler.Option // takes effect unless RunAt removes it
	call             func(*scheduler.Scheduler) error
}
