package scheduler

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/worker"
)

// WithHandler registers the function that executes a task. Handlers run
// concurrently, up to [WithConcurrency], and may be called before Start returns if
// runs are already pending. They reach the scheduler through [Execution.Client].
//
// With [WithEdition], the task must have a [Timeout], [HeartbeatTimeout] or [TotalTimeout].
func WithHandler[In, Out any](task Task[In, Out], f func(ctx context.Context, in In) (Out, error)) Option {
	if f == nil {
		return errorOption(fmt.Errorf("handler of task %q is nil: %w", task.name, ErrInvalid))
	}
	return handlerOption(task.name, task.base, handler(f, anyHandler), newInputChecker[In, Out]())
}

// WithFunc registers the handler for a task without a result; see [NewJob].
func WithFunc[In any](task Task[In, None], f func(ctx context.Context, in In) error) Option {
	if f == nil {
		return WithHandler[In, None](task, nil)
	}
	return WithHandler(task, func(ctx context.Context, in In) (None, error) { return None{}, f(ctx, in) })
}

// handlerOption returns an option that registers a handler. It is separate from its
// generic callers because referring to *schedulerConfig in generic code would slow
// the build of every importing package; see [schedulerComponents].
func handlerOption(name string, base *runSettings, h worker.Handler, inputs inputChecker) Option {
	return declaration(func(c *schedulerConfig) { c.addHandler(name, base, h, inputs) })
}

func (c *schedulerConfig) addHandler(name string, base *runSettings, h worker.Handler, inputs inputChecker) {
	switch {
	case base == nil:
		c.addError(fmt.Errorf("handler for an uninitialized Task; use NewTask: %w", ErrInvalid))
	case base.err != nil:
		c.addError(fmt.Errorf("task %q: %w", name, base.err))
	case c.Handlers[name] != nil && !c.FeedTasks[name], isBuiltinTask(name):
		c.addError(fmt.Errorf("task %q: %w", name, ErrDuplicate))
	case runspec.BroadcastPolicy(&base.spec) != "":
		c.addError(fmt.Errorf("task %q: %w", name, &OptionConflictError{Option: "WithHandler", Other: "Broadcast", Reason: "register the handler for the task that was passed to Broadcast"}))
	default:
		delete(c.FeedTasks, name)
		c.Handlers[name] = withBroadcast(h)
		c.taskDefaults[name] = base
		c.inputs[name] = inputs
	}
}

// WithTasks declares tasks that this process enqueues but does not handle.
func WithTasks(names ...string) Option {
	return declaration(func(c *schedulerConfig) {
		for _, name := range names {
			c.addError(runspec.CheckName("task name", name))
		}
		c.Tasks = append(c.Tasks, names...)
	})
}

// NoWorkers, passed to [WithConcurrency], prevents a node from executing runs.
const NoWorkers = 0

// WithConcurrency sets the maximum number of concurrent handlers on this node,
// capped at 2^20. If n is at least 4, another max(1, n/8) slots are reserved for
// [Critical] runs. The default is max(32, 4*GOMAXPROCS), since most handlers are I/O-bound.
func WithConcurrency(n int) Option {
	return linkOption(func(c *schedulerConfig) {
		if n < 0 {
			c.addError(fmt.Errorf("concurrency %d must not be negative: %w", n, ErrInvalid))
		}
		c.Slots = min(n, node.MaxSlots)
	})
}

// WithDrainTimeout sets how long [Scheduler.Run] waits for handlers at shutdown.
// The default is 5 seconds. The rest of a shutdown is usually brief, but allow it 25
// more seconds before the process is killed.
func WithDrainTimeout(d time.Duration) Option {
	return optionFunc(func(c *schedulerConfig) {
		if d < 0 {
			c.addError(fmt.Errorf("drain timeout must not be negative, got %v: %w", d, ErrInvalid))
		}
		c.drainTimeout = d
	})
}

// WithCrashReports records how this process dies, and reports it at the next start. An
// unrecovered panic or fatal error in a goroutine that a run started is then charged to that
// run alone, whose attempt shows the stack. Reboots and out-of-memory kills are reported as
// such. The option needs [WithDataDir], or Config.Dir on a remote worker, and has no effect
// otherwise. It may differ between nodes.
//
// It is off by default because it changes the whole process while the scheduler runs: it
// replaces any [runtime/debug.SetCrashOutput], and adds tracebacklabels=1 to GODEBUG, so that
// stack traces include profiler labels.
func WithCrashReports() Option {
	return optionFunc(func(c *schedulerConfig) { c.CrashReports = true })
}

// WithMiddleware wraps every attempt on this node in f. If the option is repeated,
// the first function is outermost. [Current] identifies the run.
//
// next runs the handler and returns its error, or an input decoding error. Call next on
// f's goroutine, with a context derived from ctx. f's error is the attempt's outcome. If
// f returns nil although next failed or was not called, the run succeeds with no result.
// Not every error is a failure; see [IsSnooze] and the context causes [ErrShutdown] and
// [ErrCanceled]. Panics propagate through f, which may recover them.
//
// If a workflow is suspended during a long wait, next does not return and only
// deferred calls run. A deadline set by f also applies to such waits, so prefer
// [Timeout] to limit an attempt.
func WithMiddleware(f func(ctx context.Context, next func(ctx context.Context) error) error) Option {
	return declaration(func(c *schedulerConfig) {
		if f == nil {
			c.addError(fmt.Errorf("middleware is nil: %w", ErrInvalid))
			return
		}
		c.Middleware = append(c.Middleware, f)
	})
}

// WithoutOvertaking starts all of a tenant's runs in order of priority, which rises as
// they wait, and then of due time. Under a backlog, that means oldest first.
//
// By default, this order keeps at least three quarters of the tenant's slots. On the
// rest, a backlog may be overtaken by runs of a higher priority or another queue, ticks,
// started workflows and retries. The backlog can then take a third longer, or nearly stop
// while long runs hold the other slots. Work that already holds a quarter of the slots
// does not overtake another queue whose Limit is at most half of them.
//
// The leader's setting applies, so give it to every node. Remote workers reject it.
func WithoutOvertaking() Option {
	return optionFunc(func(c *schedulerConfig) { c.NoOvertaking = true })
}
