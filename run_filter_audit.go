package scheduler

import (
	"fmt"
	"time"
)

// auditParams describes f for the audit log, with the parameter names of the HTTP API.
func (f *RunFilter) auditParams() map[string][]string {
	params := map[string][]string{
		"task": f.Tasks, "queue": f.Queues, "tenant": f.Tenants, "worker": f.Workers, "schedule": {f.Schedule}, "text": {f.Text}, "cause": {f.Cause},
		"key": {f.Key}, "unique_key": {f.UniqueKey},
	}
	add := func(name string, set bool, value any) {
		if set {
			params[name] = append(params[name], fmt.Sprint(value))
		}
	}

	for _, state := range f.States {
		add("state", true, state)
	}
	for key, value := range f.Meta {
		add("meta."+key, true, value)
	}
	for name, t := range map[string]time.Time{"from": f.From, "to": f.To, "finished_since": f.FinishedSince} {
		add(name, !t.IsZero(), t.Format(time.RFC3339Nano))
	}
	add("state", f.Retrying, "retrying")
	add("parent", !f.Parent.IsZero(), f.Parent)
	add("before", !f.Before.IsZero(), f.Before)
	add("took", f.Took != 0, f.Took)
	add("limit", f.Limit != 0, f.Limit)
	return params
}
