package migration

import (
	"time"

	"github.com/escapement-go/scheduler"
)

const retention = 30 * 24 * time.Hour // your namespace's retention period

// TemporalActivity returns the options for an activity's task.
func TemporalActivity(queue string, startToClose time.Duration) []scheduler.RunOption {
	return []scheduler.RunOption{
		scheduler.InQueue(queue),
		scheduler.Timeout(startToClose),
		scheduler.HeartbeatTimeout(startToClose), // retry even if the handler ignores its context
		scheduler.Retry(scheduler.Backoff{Max: 100 * time.Second, Jitter: scheduler.NoJitter, Attempts: scheduler.Unlimited}),
	}
}

// TemporalWorkflow returns the options for a workflow's task. Set rejectDuplicate
// if its WorkflowIDReusePolicy is REJECT_DUPLICATE.
func TemporalWorkflow(queue string, rejectDuplicate bool) []scheduler.RunOption {
	opts := []scheduler.RunOption{scheduler.InQueue(queue), scheduler.Timeout(scheduler.NoTimeout), scheduler.Retain(retention)}
	if rejectDuplicate {
		opts = append(opts, scheduler.UniqueFor(retention))
	}
	return opts
}

// TemporalOptions returns the options for scheduler.New, given all task queues.
func TemporalOptions(queues ...string) []scheduler.Option {
	const slots = 1000 // MaxConcurrentActivityExecutionSize
	opts := []scheduler.Option{scheduler.WithConcurrency(slots * max(len(queues), 1))}
	for _, queue := range queues {
		opts = append(opts, scheduler.WithQueue(queue, scheduler.Queue{Limit: slots}))
	}
	return opts
}
