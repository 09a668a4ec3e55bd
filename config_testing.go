package scheduler

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/worker"
)

// This file implements options of package schedulertest.

// A handlerStub replaces a task's handler.
type handlerStub struct {
	handler worker.Handler
	batched bool
}

// withStub returns an option that uses the handler of o in place of the one that is
// registered for the same task, whether earlier or later.
func withStub(o Option) Option {
	return declaration(func(c *schedulerConfig) {
		given := defaultConfig()
		if o != nil {
			o.applyScheduler(given)
		}
		if len(given.errs) > 0 {
			c.addError(fmt.Errorf("schedulertest.Stub: %w", errors.Join(given.errs...)))
			return
		}
		if len(given.Handlers) != 1 || len(given.schedules) > 0 {
			c.addError(fmt.Errorf("schedulertest.Stub requires an option that only registers a handler, such as WithFunc: %w", ErrInvalid))
			return
		}

		for task, h := range given.Handlers {
			c.stubs[task] = handlerStub{h, given.Batched[task]}
		}
	})
}

// applyStubs replaces handlers in r, without changing the maps that it had.
func (c *schedulerConfig) applyStubs(r *node.Registry) {
	if len(c.stubs) == 0 {
		return
	}
	r.Handlers, r.Batched = maps.Clone(r.Handlers), make(map[string]bool)
	for task := range c.Handlers {
		batched := c.Batched[task]
		if stub, ok := c.stubs[task]; ok {
			r.Handlers[task], batched = stub.handler, stub.batched
		}
		if batched {
			r.Batched[task] = true
		}
	}
}

// checkStubs rejects stubs that replace nothing, which would hide a missing handler.
func (c *schedulerConfig) checkStubs() error {
	var errs []error
	for _, task := range slices.Sorted(maps.Keys(c.stubs)) {
		if c.Handlers[task] == nil {
			errs = append(errs, fmt.Errorf("schedulertest.Stub: %w %q: there is no handler to replace", ErrUnknownTask, task))
		}
	}
	return errors.Join(errs...)
}

// enqueueOnly returns an option that discards all earlier ones, except for their effect
// on which calls are accepted. The scheduler then executes nothing and keeps every run.
func enqueueOnly() Option {
	return optionFunc(func(c *schedulerConfig) {
		kept := defaultConfig()
		kept.errs, kept.LogHandler, kept.Slots = append(c.errs, c.checkTimeouts()...), slog.DiscardHandler, NoWorkers
		kept.MaxPayload, kept.Codec, kept.codec = c.MaxPayload, c.Codec, c.codec
		kept.Queues, kept.Tenants, kept.strictValues = c.Queues, c.Tenants, c.strictValues
		kept.zone, kept.calendars, kept.Triggers = c.zone, c.calendars, c.Triggers
		kept.Edition, kept.inMemory = c.Edition, true
		kept.Tasks = slices.AppendSeq(slices.Clip(c.Tasks), maps.Keys(c.Handlers))
		WithRetention(Retention{}).applyScheduler(kept)
		*c = *kept
	})
}

// inSandbox returns opts for use in a test; see [sandbox.Policies].
func inSandbox(box *sandbox.Sandbox, opts []Option) []Option {
	enter := optionFunc(func(c *schedulerConfig) { c.sandbox = box })
	return slices.Concat([]Option{enter}, opts, []Option{optionFunc((*schedulerConfig).confine)})
}

// sandboxed returns an option that applies usual, or in a test the result of confined,
// which is nil if the option is dropped.
func sandboxed(usual Option, confined func(*sandbox.Sandbox) Option) Option {
	return optionFunc(func(c *schedulerConfig) {
		o := usual
		if c.sandbox != nil {
			o = confined(c.sandbox)
		}
		if o != nil {
			o.applyScheduler(c)
		}
	})
}

// confine redirects or drops the options of this package.
func (c *schedulerConfig) confine() {
	if c.Dir != "" {
		c.Dir = c.sandbox.Redirect("scheduler.WithDataDir", c.Dir)
	}
	if c.Cluster != nil {
		c.Cluster = nil
		c.sandbox.Drop("scheduler.WithCluster", "a test has one node")
	}

	ownsBackups := c.Backups.Dir != "" && c.sandbox.OwnsDir(c.Backups.Dir)
	if c.Backups.Dir != "" && !ownsBackups {
		c.Backups.Dir = c.sandbox.Redirect("scheduler.WithBackups", c.Backups.Dir)
	}
	if c.AutoRestore && !ownsBackups && c.Offsite == nil {
		c.AutoRestore = false
		c.sandbox.Drop("scheduler.WithAutoRestore", "the test has no backups of its own")
	}
}
