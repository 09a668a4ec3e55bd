package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/escapement-go/scheduler"
)

// authorize decides whether a request may do something.
func (a *api) authorize(r *http.Request, action Action, on Target) error {
	if a.config.ReadOnly && action.changes() {
		return errReadOnly
	}
	if a.config.localOnly() {
		if err := checkLocal(r); err != nil {
			return fmt.Errorf("%w: %v; remote access requires Password, Token or Authorize in console.Config", errForbidden, err)
		}
	}
	if a.config.Authorize == nil {
		return nil
	}
	if err := a.config.Authorize(r, action, on); err != nil {
		return fmt.Errorf("%w: %w", errForbidden, err)
	}
	return nil
}

// sees reports whether something of this tenant and queue exists for the one who asks.
func (s Scope) sees(tenant, queue string) bool {
	return (len(s.Tenants) == 0 || slices.Contains(s.Tenants, tenant)) && (len(s.Queues) == 0 || slices.Contains(s.Queues, queue))
}

// all reports whether everything exists for the one who asks.
func (s Scope) all() bool { return len(s.Tenants)+len(s.Queues) == 0 }

// narrow keeps the values of a filter that are in the scope. It reports whether any can match.
func narrow(asked, scope []string) ([]string, bool) {
	switch {
	case len(scope) == 0:
		return asked, true
	case len(asked) == 0:
		return scope, true
	}
	both := slices.DeleteFunc(slices.Clone(asked), func(v string) bool { return !slices.Contains(scope, v) })
	return both, len(both) > 0
}

// withoutHolder leaves out which run is in the way if the caller does not see it. A unique key is for all runs of a task, whoever has asked for them.
func (a *api) withoutHolder(q *request, err error) error {
	e, held := errors.AsType[*scheduler.UniqueError](err)
	if !held || q.scope.all() {
		return err
	}
	if _, hidden := (&runPath{ID: e.Holder}).target(a, q); hidden == nil {
		return err
	}
	return fmt.Errorf("a run that you do not see is in the way: %w", scheduler.ErrConflict)
}

// about says what an action on a run is about.
func about(r *scheduler.Run) Target {
	return Target{Run: r.ID, Task: r.Task, Queue: r.Queue, Tenant: r.Tenant, Schedule: r.Schedule}
}

// allowed returns a function that reports whether whoever makes a request may do something to a run. Runs that are alike are asked for once.
func (a *api) allowed(r *http.Request, action Action) func(*scheduler.Run) bool {
	known := make(map[Target]bool)
	return func(run *scheduler.Run) bool {
		on := about(run)
		on.Run = scheduler.RunID{}
		may, asked := known[on]
		if !asked {
			may = a.authorize(r, action, on) == nil
			known[on] = may
		}
		return may
	}
}

// inputsFor returns a function that tells the input and the result of a run as far as whoever makes a request may see them.
func (a *api) inputsFor(r *http.Request) func(*scheduler.Run) (input, result json.RawMessage) {
	reads := a.allowed(r, ReadInput)
	authorize := func(action Action, on Target) error { return a.authorize(r, action, on) }
	return func(run *scheduler.Run) (input, result json.RawMessage) {
		if !reads(run) {
			return nil, nil
		}
		return a.shown(authorize, about(run), run.Input), a.maskJSON(run.Task, run.Result)
	}
}
