package console

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/escapement-go/scheduler"
)

func (c *Config) authorize(r *http.Request, action Action, target Target) error {
	if c.ReadOnly && action.isWrite() {
		return errReadOnly
	}
	if action == Backup && !c.AllowBackup {
		return errBackupDisabled
	}
	if action == Delete && !c.AllowDelete {
		return errDeleteDisabled
	}
	if action == Resolve && !c.AllowResolve {
		return errResolveDisabled
	}
	if c.localOnly() {
		if err := checkLocal(r); err != nil {
			return fmt.Errorf("%w: %v; remote access requires Password, Token or Authorize in console.Config", errForbidden, err)
		}
	}
	if authorizeAsker, ok := r.Context().Value(askerContextKey{}).(func(Action, Target) error); ok {
		if err := authorizeAsker(action, target); err != nil {
			return err
		}
	}
	if c.Authorize == nil {
		return nil
	}
	if err := c.Authorize(r, action, target); err != nil {
		return fmt.Errorf("%w: %w", errForbidden, err)
	}
	return nil
}

func (s Scope) contains(tenant, queue string) bool {
	return matchesAny(s.Tenants, tenant) && matchesAny(s.Queues, queue)
}

func matchesAny(names []string, name string) bool {
	return len(names) == 0 || slices.Contains(names, name)
}

// canSeeRun reports whether a run's ID may be revealed to the caller.
func canSeeRun(q *apiRequest, sched *scheduler.Scheduler, id scheduler.RunID) bool {
	if q.scope.unrestricted() {
		return true
	}
	_, err := (&runPathParams{ID: id}).load(q, sched)
	return err == nil
}

func (s Scope) unrestricted() bool { return len(s.Tenants)+len(s.Queues) == 0 }

// intersectScope narrows the tenant or queue names in a request to those
// the user may access. An empty list stands for all names. It returns false
// if the two lists have nothing in common.
func intersectScope(requested, scope []string) ([]string, bool) {
	switch {
	case len(scope) == 0:
		return requested, true
	case len(requested) == 0:
		return scope, true
	}
	common := slices.DeleteFunc(slices.Clone(requested), func(v string) bool { return !slices.Contains(scope, v) })
	return common, len(common) > 0
}

// hideConflictingRun removes the run ID from a unique key error if that run is
// outside the caller's scope. Unique keys are shared across tenants.
func hideConflictingRun(q *apiRequest, sched *scheduler.Scheduler, err error) error {
	if e, ok := errors.AsType[*scheduler.UniqueError](err); !ok || canSeeRun(q, sched, e.Holder) {
		return err
	}
	return fmt.Errorf("the unique key is already in use by a run that you do not have permission to view: %w", scheduler.ErrConflict)
}

func runTarget(r *scheduler.Run) Target {
	return Target{Run: r.ID, Task: r.Task, Queue: r.Queue, Tenant: r.Tenant, Schedule: r.Schedule}
}

// runAuthorizer returns a function that reports whether r may perform action on a
// run. It caches decisions by [Target], ignoring the run ID.
func (c *Config) runAuthorizer(r *http.Request, action Action) func(*scheduler.Run) bool {
	decisions, caller := make(map[Target]bool), hubCallerOf(r)
	return func(run *scheduler.Run) bool {
		target := caller.withHubSchedule(runTarget(run))
		target.Run = scheduler.RunID{}
		allowed, ok := decisions[target]
		if !ok {
			allowed = c.authorize(r, action, target) == nil
			decisions[target] = allowed
		}
		return allowed
	}
}
