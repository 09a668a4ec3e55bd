package console

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/escapement-go/scheduler"
)

// authorize returns nil if r may perform the action on the target.
func (c *Config) authorize(r *http.Request, action Action, on Target) error {
	if c.ReadOnly && action.isWrite() {
		return errReadOnly
	}
	if action == Backup && !c.AllowBackup {
		return errBackupDisabled
	}
	if c.localOnly() {
		if err := checkLocal(r); err != nil {
			return fmt.Errorf("%w: %v; remote access requires Password, Token or Authorize in console.Config", errForbidden, err)
		}
	}
	if c.Authorize == nil {
		return nil
	}
	if err := c.Authorize(r, action, on); err != nil {
		return fmt.Errorf("%w: %w", errForbidden, err)
	}
	return nil
}

func (s Scope) contains(tenant, queue string) bool {
	return (len(s.Tenants) == 0 || slices.Contains(s.Tenants, tenant)) && (len(s.Queues) == 0 || slices.Contains(s.Queues, queue))
}

func (s Scope) unrestricted() bool { return len(s.Tenants)+len(s.Queues) == 0 }

// intersectScope narrows the tenant or queue names in a request (asked) to those
// the user may access (scope). An empty list stands for all names. It returns false
// if the two lists have nothing in common.
func intersectScope(asked, scope []string) ([]string, bool) {
	switch {
	case len(scope) == 0:
		return asked, true
	case len(asked) == 0:
		return scope, true
	}
	both := slices.DeleteFunc(slices.Clone(asked), func(v string) bool { return !slices.Contains(scope, v) })
	return both, len(both) > 0
}

// hideConflictingRun removes the run ID from a unique key error if that run is
// outside the caller's scope. Unique keys are shared across tenants.
func hideConflictingRun(q *apiRequest, sched *scheduler.Scheduler, err error) error {
	e, held := errors.AsType[*scheduler.UniqueError](err)
	if !held || q.scope.unrestricted() {
		return err
	}
	if _, hidden := (&runPathParams{ID: e.Holder}).load(q, sched); hidden == nil {
		return err
	}
	return fmt.Errorf("a run outside your scope holds the unique key: %w", scheduler.ErrConflict)
}

func runTarget(r *scheduler.Run) Target {
	return Target{Run: r.ID, Task: r.Task, Queue: r.Queue, Tenant: r.Tenant, Schedule: r.Schedule}
}

// runAuthorizer returns a function that reports whether r may perform action on a
// run. It caches decisions by [Target], ignoring the run ID.
func (c *Config) runAuthorizer(r *http.Request, action Action) func(*scheduler.Run) bool {
	known := make(map[Target]bool)
	return func(run *scheduler.Run) bool {
		on := runTarget(run)
		on.Run = scheduler.RunID{}
		may, asked := known[on]
		if !asked {
			may = c.authorize(r, action, on) == nil
			known[on] = may
		}
		return may
	}
}

func matchesAny(names []string, name string) bool {
	_, some := intersectScope([]string{name}, names)
	return some
}
