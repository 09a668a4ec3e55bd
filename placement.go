package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/quota"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// Requires restricts a run to workers whose label ([WithLabel]) has one of the
// given values, or any value if none is given. A worker must match every required
// label. Repeating a label replaces the earlier requirement.
//
// If no worker matches, the run waits, and [Scheduler.Explain] and
// [Scheduler.Health] report why.
func Requires(label string, anyOf ...string) RunOption {
	return runOption(func(s *runSettings) { s.check(runspec.SetRequires(&s.spec, label, anyOf)) })
}

// Uses reserves n units of a worker resource ([WithResource]), such as GPUs or
// memory, while the run executes. Repeating a resource replaces the earlier amount,
// and 0 removes it. See also [Execution.Units].
//
// A handler keeps its resources while it is blocked waiting for another run. During
// a long wait, a workflow's handler is suspended: its goroutine exits, and the handler
// is called again later. A suspended handler holds no resources, so it is suspended
// early if the step that it awaits needs one of them and does not start.
func Uses(resource string, n int) RunOption {
	return runOption(func(s *runSettings) {
		s.check(runspec.SetUses(&s.spec, resource, n))
		if n == 0 {
			s.own |= store.OwnUses
			s.removed = append(slices.Clip(s.removed), runspec.Entry("uses", resource))
		}
	})
}

// Preemptible allows a [Critical] run to take this run's worker slot and resources,
// and its part of a queue's or tenant's Limit or MaxUses, when it lacks them. Use it for
// long tasks that can resume from a checkpoint.
//
// The handler's context is canceled with [ErrPreempted]. The handler has 10 seconds to
// checkpoint and return. If it takes longer, it is left running and a different run is
// preempted. A preempted run keeps its queue position and retry budget.
// Runs are not preempted in their first 10 seconds or after three interruptions.
//
// In the same way, the run may be moved once from a worker whose [Worker].Health has been
// poor for a minute to a healthy one that has room for it.
func Preemptible() RunOption {
	return runOption(func(s *runSettings) { s.spec.Preemptible = true })
}

// SetCanary tests a new release by routing a share of a task's runs to workers of
// the given version, and the rest to other workers. A worker's version is its
// "version" label ([WithLabel]) or else the release number passed to [WithApp].
//
// The new version gets all runs of c.Tenants, and of the fraction c.Share of other
// tenants. It also gets that fraction of the runs that have no tenant; a retry stays
// on the same side of the split. If one side has no live workers, the other takes
// its runs. c.Runs applies only to schedules and must be zero.
//
// An attempt counts against the canary if it returns an error, including [RetryAfter],
// cannot decode its input or runs for longer than c.MaxLatency. The loss of its worker
// counts if the process is known to have crashed, or only that version's workers keep being
// lost. After more than c.Failures such attempts, the version gets no runs while other
// workers are live, and [Scheduler.Health] reports this until [Scheduler.EndCanary].
//
// Errors: [ErrInvalid], [ErrUnknownTask] and the common write errors.
func (s *Scheduler) SetCanary(ctx context.Context, task, version string, c Canary) (err error) {
	defer annotate(&err, "set canary of task %q", task)
	if err := s.checkAsOwner(ctx); err != nil {
		return err
	}
	errs := []error{runspec.CheckName("version", version)}
	if !(c.Share >= 0 && c.Share <= 1) || c.Share == 0 && len(c.Tenants) == 0 {
		errs = append(errs, fmt.Errorf("Canary.Share must be between 0 and 1, and positive unless Tenants is set, got %v: %w", c.Share, ErrInvalid))
	}
	if c.Failures < 0 || c.MaxLatency < 0 {
		errs = append(errs, fmt.Errorf("Canary.Failures and MaxLatency must not be negative, got %d and %v: %w", c.Failures, c.MaxLatency, ErrInvalid))
	}
	if c.Runs != 0 {
		errs = append(errs, fmt.Errorf("Canary.Runs applies only to schedules and must be 0 for a task, got %d; to end a task's canary, call EndCanary: %w", c.Runs, ErrInvalid))
	}
	for _, tenant := range c.Tenants {
		errs = append(errs, runspec.CheckName("tenant", tenant))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return componentsOf(s).node.Replica.PutCanary(ctx, task, &dispatch.CanaryRollout{
		Version: version, Share: c.Share, Tenants: slices.Clone(c.Tenants), Failures: c.Failures, MaxLatency: c.MaxLatency,
	})
}

// EndCanary ends the trial of a new release that [Scheduler.SetCanary] started
// for task, if any. Workers of every version then receive the task's runs.
func (s *Scheduler) EndCanary(ctx context.Context, task string) (err error) {
	defer annotate(&err, "end canary of task %q", task)
	if err := s.checkAsOwner(ctx); err != nil {
		return err
	}
	return componentsOf(s).node.Replica.PutCanary(ctx, task, nil)
}

// WithLabel sets a worker label, such as a zone or GPU model; see [Requires].
func WithLabel(label, value string) Option {
	return linkOption(func(c *schedulerConfig) {
		c.addError(cmp.Or(runspec.CheckLabel(label), runspec.CheckName("value of label "+label, value)))
		at, exists := slices.BinarySearchFunc(c.Labels, label, func(l store.Pair, key string) int { return cmp.Compare(l.Key, key) })
		if exists {
			c.addError(fmt.Errorf("label %q: %w", label, ErrDuplicate))
			return
		}
		c.Labels = slices.Insert(slices.Clip(c.Labels), at, store.Pair{Key: label, Value: value})
	})
}

// WithResource declares that the worker has n units of a resource; see [Uses].
func WithResource(resource string, n int) Option {
	return optionFunc(func(c *schedulerConfig) {
		c.addError(runspec.CheckName("resource", resource))
		if n < 1 || n > math.MaxInt32 {
			c.addError(fmt.Errorf("amount %d of resource %q must be between 1 and 2147483647: %w", n, resource, ErrInvalid))
			return
		}
		at, exists := slices.BinarySearchFunc(c.Resources, resource, func(u store.Use, name string) int { return cmp.Compare(u.Name, name) })
		if exists {
			c.addError(fmt.Errorf("resource %q: %w", resource, ErrDuplicate))
			return
		}
		c.Resources = slices.Insert(slices.Clip(c.Resources), at, store.Use{Name: resource, N: uint32(n)})
	})
}

// Units returns the zero-based indexes of the resource units reserved for the run,
// such as [4 5] for Uses("gpu", 2). It returns nil if the run does not use the
// resource or the worker has more than 64 units.
func (x *Execution) Units(resource string) []int { return x.attempt.Units(resource) }

// Lock blocks until it acquires the named cluster-wide lock. Callers acquire it in
// FIFO order. ctx limits only the wait.
//
//	lock, err := s.Lock(ctx, "reindex")
//	if err != nil {
//		return err
//	}
//	defer lock.Unlock()
//	return reindex(lock.Context())
//
// Each lock request is a run, so [Scheduler.Runs], [Scheduler.Explain] and the
// console show holders and waiters. [Scheduler.Cancel] aborts a wait, or cancels a
// holder's context with [ErrCanceled]; the holder must still call Unlock.
//
// If ctx is a handler's, the lock does not outlast an attempt that hangs. Its context is
// canceled at the [HeartbeatTimeout], or once the handler has ignored another cancellation
// for 10 seconds. It is released when the worker abandons the handler, or when the handler
// still has not returned 10 minutes after its run was canceled or timed out for good.
//
// Errors: [ErrInvalid] for an invalid name or on a node with [NoWorkers];
// [ErrCanceled]; the context's cause; the common write errors.
func (s *Scheduler) Lock(ctx context.Context, name string) (_ *Lock, err error) {
	defer annotate(&err, "lock %q", name)
	if err := cmp.Or(s.checkAsOwner(ctx), s.checkAndSync(ctx), runspec.CheckName("lock", name)); err != nil {
		return nil, err
	}
	held, err := componentsOf(s).node.Locks.Lock(ctx, name)
	if err != nil {
		return nil, err
	}
	return &Lock{held}, nil
}

// A Lock is a held cluster-wide lock; see [Scheduler.Lock].
type Lock struct{ held *node.DistributedLock }

// Context returns a context that is canceled before another caller can acquire the
// lock. It carries the values of the context passed to [Scheduler.Lock].
//
// If the node loses contact with the cluster, the context is canceled with
// [ErrLeaseLost] after 7 seconds, and the lock can be reassigned 3 seconds later.
// At shutdown the cause is [ErrShutdown], and the lock is held until Unlock or
// until the node exits.
func (l *Lock) Context() context.Context { return l.held.Ctx }

// Fence returns a fencing token greater than that of every earlier holder. An
// external store can use it to reject writes from a stale holder.
func (l *Lock) Fence() uint64 { return l.held.Fence }

// Unlock releases the lock. It is idempotent, and must be called even if the lock's
// context is done.
func (l *Lock) Unlock() { l.held.Unlock() }

// Resources holds an amount for each of some worker resources ([WithResource]). Unlike
// a map, it is comparable. Create it with [NewResources]; the zero value is empty. Its
// text and its JSON form are an object such as {"gpu":2}.
type Resources string

// NewResources returns the given amounts, by resource name.
func NewResources(amounts map[string]int) Resources {
	if len(amounts) == 0 {
		return ""
	}
	text, _ := json.Marshal(amounts) // it cannot fail, and sorts the names
	return Resources(text)
}

// Map returns the amounts by resource name, or nil if r is malformed.
func (r Resources) Map() map[string]int {
	amounts, _ := r.parse() // SetTenant and WithTenant report the error
	return amounts
}

// MarshalJSON implements [json.Marshaler].
func (r Resources) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(r, "{}")), nil }

// UnmarshalJSON implements [json.Unmarshaler].
func (r *Resources) UnmarshalJSON(data []byte) error {
	amounts, err := Resources(data).parse()
	if err == nil {
		*r = NewResources(amounts)
	}
	return err
}

func (r Resources) parse() (map[string]int, error) {
	var decoded map[string]*int // null must not become a quota of 0
	err := json.Unmarshal([]byte(cmp.Or(r, "{}")), &decoded)
	if err != nil || slices.Contains(slices.Collect(maps.Values(decoded)), nil) {
		return nil, fmt.Errorf(`resources must be whole numbers by name, such as {"gpu": 2}, got %.80q: %w`, string(r), ErrInvalid)
	}

	amounts := make(map[string]int, len(decoded))
	for resource, n := range decoded {
		amounts[resource] = *n
	}
	return amounts, nil
}

// maxQuotaResources limits the size of a quota, which is searched for every lease.
const maxQuotaResources = 64

func (r Resources) toStored(field string) (string, error) {
	amounts, err := r.parse()
	if err != nil {
		return "", fmt.Errorf("%s: %w", field, err)
	}
	if len(amounts) > maxQuotaResources {
		return "", fmt.Errorf("%s must have at most %d resources, got %d: %w", field, maxQuotaResources, len(amounts), ErrInvalid)
	}
	for _, resource := range slices.Sorted(maps.Keys(amounts)) {
		if err := runspec.CheckName("resource", resource); err != nil {
			return "", fmt.Errorf("%s: %w", field, err)
		}
		if n := amounts[resource]; n < 0 || n > Unlimited {
			return "", fmt.Errorf("%s of resource %q must be between 0 and Unlimited, got %d: %w", field, resource, n, ErrInvalid)
		}
	}
	return quota.Encode(amounts), nil
}

func publicQuota(stored string) Resources { return NewResources(quota.Effective(stored)) }

// A Router scores the workers that can execute a task; see [WithRouter]. It returns
// one score per candidate, in the same order, and higher is better. Returning no
// scores selects [LeastLoaded] routing for the task.
type Router func(ctx context.Context, task string, candidates []RouteCandidate) ([]float64, error)

// A RouteCandidate is a connected worker that has a handler for the task being scored.
type RouteCandidate struct {
	Worker Worker // its maps and slices are read-only

	// The remaining fields cover the task's attempts that the worker has reported
	// since the [Router] was last called.
	Succeeded, Failed int
	MeanDuration      time.Duration // of the successful attempts; 0 if there are none
}

// WithRouter lets function r choose workers for runs by giving each worker a score.
// It applies to queues that use the default routing strategy, [LeastLoaded]. A run
// goes to the highest-scoring worker that has a free slot. If scores are equal or all
// workers are busy, it goes to the least-loaded one. Scores never delay a run, and do
// not override [Requires], [Uses], [Scheduler.SetCanary] or poor [Worker].Health.
//
// Once a second, the leader calls r for each task with more than one worker. The
// calls are sequential and hold no locks, so r may query the scheduler. If r returns
// an error or invalid scores, or panics, that task falls back to LeastLoaded until
// the next round. If a round exceeds one second, its context is canceled and all
// tasks fall back. The log and [Scheduler.Explain] report failures.
//
// Only the leader's router is used, so set it on every node. A leader without one
// uses LeastLoaded. Repeating the option is an [*OptionConflictError].
func WithRouter(r Router) Option {
	return optionFunc(func(c *schedulerConfig) {
		switch {
		case r == nil:
			c.addError(fmt.Errorf("WithRouter: nil function: %w", ErrInvalid))
		case c.router != nil:
			c.addError(&OptionConflictError{Option: "WithRouter", Other: "WithRouter", Reason: "a node has only one router"})
		default:
			c.router = r
		}
	})
}

// forNode converts r to a [node.WorkerScoreFunc]. The result caches worker details across
// tasks, so create a new one each time the leader rescores the workers.
func (r Router) forNode(s *Scheduler) node.WorkerScoreFunc {
	views := make(map[*node.WorkerInfo]Worker)
	return func(ctx context.Context, task string, workers []node.CandidateWorker) ([]float64, error) {
		if isBuiltinTask(task) {
			return nil, nil
		}
		candidates := make([]RouteCandidate, len(workers))
		for i, w := range workers {
			if _, ok := views[w.WorkerInfo]; !ok {
				views[w.WorkerInfo] = s.publicWorker(w.WorkerInfo)
			}
			candidates[i] = RouteCandidate{
				Worker: views[w.WorkerInfo], Succeeded: w.Succeeded, Failed: w.Failed,
				MeanDuration: w.Duration / time.Duration(max(w.Succeeded, 1)),
			}
		}
		return r(ctx, task, candidates)
	}
}
