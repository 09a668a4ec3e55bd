package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// Requires says which workers may have the run: those whose label ([WithLabel]) is one of the values or, without values, those that have
// the label at all. Given several times, a worker needs all of the labels; the same label again takes the place of the one before, such as
// that of the task.
//
// While no worker has them the run waits, and [Scheduler.Explain] and [Scheduler.Health] say so.
func Requires(label string, anyOf ...string) RunOption {
	return runOption(func(s *settings) {
		s.check(reconcile.Own("label", label))
		wanted := slices.DeleteFunc(slices.Clone(s.spec.Labels), func(l store.Pair) bool { return l.Key == label })
		if len(anyOf) == 0 {
			wanted = append(wanted, store.Pair{Key: label})
		}
		for _, value := range anyOf {
			s.check(reconcile.Name("value of label "+label, value))
			wanted = append(wanted, store.Pair{Key: label, Value: value})
		}
		slices.SortFunc(wanted, func(a, b store.Pair) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value)) })
		s.spec.Labels = slices.Compact(wanted)
	})
}

// Uses says how much the run takes of a resource of its worker ([WithResource]): GPUs, memory, licenses. A worker gets no more runs at a time
// than it has resources for. The same resource again takes the place of the amount before, and 0 is none.
//
// Of a resource of which a worker has 64 at most, [Execution.Units] says which ones are the run's. A handler that waits for another run keeps
// what it has; one that waits so long that it leaves, and is called again later, gives it back.
func Uses(resource string, n int) RunOption {
	return runOption(func(s *settings) {
		s.check(reconcile.Name("resource", resource))
		if n < 0 || n > math.MaxInt32 {
			s.check(fmt.Errorf("use of %d %s: %w", n, resource, ErrInvalid))
			return
		}
		used := slices.DeleteFunc(slices.Clone(s.spec.Uses), func(u store.Use) bool { return u.Name == resource })
		if n > 0 {
			used = append(used, store.Use{Name: resource, N: uint32(n)})
		}
		slices.SortFunc(used, func(a, b store.Use) int { return cmp.Compare(a.Name, b.Name) })
		s.spec.Uses = used
	})
}

// Preemptible lets a [Critical] run have the slot of this one if no other is free. That is for long work that can go on from a checkpoint.
//
// The handler's context ends with [ErrPreempted], and it has ten seconds to return, in which [Execution.Checkpoint] works. The run keeps its
// place in line, and spends no attempt. If the handler does not return, it goes on, and another run is asked for its slot. No run is asked in its
// first ten seconds, nor after three interruptions.
func Preemptible() RunOption {
	return runOption(func(s *settings) { s.spec.Preemptible = true })
}

// SetCanary puts a release of a task's handler on trial: the workers of that version get a part of the task's runs, and all others the rest.
// A worker's version is its label "version" ([WithLabel]), or else the generation of its application ([WithApp]).
//
// Share is that of the tenants: each has its runs in one release, and those of Tenants are in the new one in any case. Runs without a tenant
// are drawn one by one, and their retries stay where they are. While one of the releases has no live worker, the other does its work.
//
// An attempt counts against the version if it fails, if it takes longer than MaxLatency, or if its process is lost. A lost process does not
// count if the handler was waiting for another run, or if the process was told to stop. Once more attempts than Failures have counted, the
// version gets no more runs while other workers are live, and [Scheduler.Health] says so until [Scheduler.EndCanary].
//
// The field Runs is for schedules alone.
//
// Errors: [ErrInvalid], [ErrUnknownTask], and those of every call.
func (s *Scheduler) SetCanary(ctx context.Context, task, version string, c Canary) (err error) {
	defer during(&err, "set canary of task %q", task)
	if err := s.check(); err != nil {
		return err
	}
	faults := []error{reconcile.Name("version", version)}
	if !(c.Share >= 0 && c.Share <= 1) || c.Share == 0 && len(c.Tenants) == 0 {
		faults = append(faults, fmt.Errorf("share of %v is not within 0 and 1, or it is 0 and there are no tenants: %w", c.Share, ErrInvalid))
	}
	if c.Failures < 0 || c.MaxLatency < 0 {
		faults = append(faults, fmt.Errorf("%d failures within %v: want none that is negative: %w", c.Failures, c.MaxLatency, ErrInvalid))
	}
	if c.Runs != 0 {
		faults = append(faults, fmt.Errorf("it is over after %d runs: that is for schedules, end it by EndCanary: %w", c.Runs, ErrInvalid))
	}
	for _, tenant := range c.Tenants {
		faults = append(faults, reconcile.Name("tenant", tenant))
	}
	if err := errors.Join(faults...); err != nil {
		return err
	}
	return in(s).node.PutCanary(ctx, task, &dispatch.Canary{
		Version: version, Share: c.Share, Tenants: slices.Clone(c.Tenants), Failures: c.Failures, MaxLatency: c.MaxLatency,
	})
}

// EndCanary ends the trial of a handler: all workers get the task's runs again. It is no error if there is none.
func (s *Scheduler) EndCanary(ctx context.Context, task string) (err error) {
	defer during(&err, "end canary of task %q", task)
	if err := s.check(); err != nil {
		return err
	}
	return in(s).node.PutCanary(ctx, task, nil)
}

// WithLabel says what kind of machine this node's worker is on, for runs with [Requires]: the kind of its GPU, its zone, its operating system.
func WithLabel(label, value string) Option {
	return option(func(c *config) {
		c.fault(cmp.Or(reconcile.Own("label", label), reconcile.Name("value of label "+label, value)))
		at, twice := slices.BinarySearchFunc(c.Labels, label, func(l store.Pair, key string) int { return cmp.Compare(l.Key, key) })
		if twice {
			c.fault(fmt.Errorf("label %q: %w", label, ErrDuplicate))
			return
		}
		c.Labels = slices.Insert(slices.Clip(c.Labels), at, store.Pair{Key: label, Value: value})
	})
}

// WithResource says how much of something this node's worker has, for runs with [Uses].
func WithResource(resource string, n int) Option {
	return option(func(c *config) {
		c.fault(reconcile.Name("resource", resource))
		if n < 1 || n > math.MaxInt32 {
			c.fault(fmt.Errorf("%d of resource %q: %w", n, resource, ErrInvalid))
			return
		}
		at, twice := slices.BinarySearchFunc(c.Resources, resource, func(u store.Use, name string) int { return cmp.Compare(u.Name, name) })
		if twice {
			c.fault(fmt.Errorf("resource %q: %w", resource, ErrDuplicate))
			return
		}
		c.Resources = slices.Insert(slices.Clip(c.Resources), at, store.Use{Name: resource, N: uint32(n)})
	})
}

// Units returns which units of a resource the run has, from 0: with Uses("gpu", 2) for example 4 and 5. No other run of the worker has them
// meanwhile. It is nil if the run does not use the resource, or if the worker has more than 64 of it.
func (x *Execution) Units(resource string) []int { return x.attempt.Units(resource) }

// Lock waits until nobody else in the whole cluster has the lock of this name. Callers get it in the order in which they have asked. ctx
// bounds the waiting alone.
//
//	lock, err := s.Lock(ctx, "reindex")
//	if err != nil {
//		return err
//	}
//	defer lock.Unlock()
//	return reindex(lock.Context())
//
// A lock is a run that the caller executes himself. So [Scheduler.Runs] and the console list who has one and who waits, and [Scheduler.Explain]
// says for whom. [Scheduler.Cancel] ends the waiting. If the caller has the lock already, it ends the lock's context with [ErrCanceled], and the
// next caller gets the lock after Unlock.
//
// Errors: [ErrInvalid] for a name that is not possible, and on a node with [NoWorkers]; [ErrCanceled] if somebody has ended the waiting; the
// cause of ctx; those of every call.
func (s *Scheduler) Lock(ctx context.Context, name string) (_ *Lock, err error) {
	defer during(&err, "lock %q", name)
	if err := cmp.Or(s.check(), reconcile.Name("lock", name)); err != nil {
		return nil, err
	}
	held, err := in(s).node.Lock(ctx, name)
	if err != nil {
		return nil, err
	}
	return &Lock{held}, nil
}

// A Lock is one that the caller has, see [Scheduler.Lock].
type Lock struct{ held *node.Lock }

// Context returns a context for what is done under the lock. It has the values of the one that Lock was called with, and ends with the lock:
// by Unlock, and before anybody else can have it. So it ends with [ErrLeaseLost] seven seconds after this node has lost contact with the
// others, who may have the lock three seconds later. When the scheduler stops it ends with [ErrShutdown], and the next one has
// the lock after Unlock, or once this node is gone.
func (l *Lock) Context() context.Context { return l.held.Ctx }

// Fence returns a number that is higher than that of any holder before. A store that refuses writes with a lower fence than it has seen is
// safe from a holder that goes on too long.
func (l *Lock) Fence() uint64 { return l.held.Fence }

// Unlock lets the next one have the lock. It must be called also after the lock's context has ended. A second call does nothing.
func (l *Lock) Unlock() { l.held.Unlock() }
