package console

import (
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
)

// objectiveList lists the objectives of tasks.
type objectiveList struct {
	Objectives []taskObjective `json:"objectives"` // sorted by task
}

// A taskObjective is a task's objective and its state.
type taskObjective struct {
	Task     string  `json:"task"`
	Within   string  `json:"within,omitempty"` // omitted without a deadline
	Tolerate float64 `json:"tolerate"`         // the share of runs that may miss
	Every    string  `json:"every,omitempty"`  // omitted if no success is expected

	// State is "met"; "missed" while too many runs miss; "silent" while the only problem is that
	// no run has succeeded; or "inactive" if the running release no longer has the task.
	State string    `json:"state"`
	Since time.Time `json:"since,omitzero"` // when the problem began

	// The remaining fields describe the runs of all tenants and queues, and require an unrestricted scope.

	Runs        int64           `json:"runs,omitempty"`        // since the problem began, or the last 200 or so without one
	Missed      int64           `json:"missed,omitempty"`      // of those
	Overdue     int64           `json:"overdue,omitempty"`     // all runs that are unfinished after their deadline
	LastSuccess time.Time       `json:"last_success,omitzero"` // omitted if there was none since the objective was declared
	Tenant      string          `json:"tenant,omitempty"`      // the tenant at fault, to which runs and missed then refer
	Run         scheduler.RunID `json:"run,omitzero"`          // a run that shows the cause; it may have been deleted
	Reason      string          `json:"reason,omitempty"`      // the text of the health problem
}

// objectives lists the objectives of the tasks whose default queue and tenant are in scope.
func (h *statsHTTPHandler) objectives(q *apiRequest, _ noContent) (objectiveList, error) {
	out := objectiveList{Objectives: []taskObjective{}}
	if err := awaitReadable(q.ctx(), h.sched); err != nil {
		return out, err
	}

	n := internals.Node(h.sched)
	for _, status := range n.Objectives.Statuses() {
		d := n.Replica.TaskDefaults(status.Task)
		if d == nil {
			continue
		}
		if spec := runspec.TemplateOf(d); q.scope.contains(spec.Tenant, spec.Queue) {
			out.Objectives = append(out.Objectives, newTaskObjective(&status, q.scope))
		}
	}
	return out, nil
}

func newTaskObjective(s *node.ObjectiveStatus, scope Scope) taskObjective {
	o := taskObjective{Task: s.Task, Tolerate: s.Target.Tolerate, State: "met", Since: s.Since}
	if s.Target.Within > 0 {
		o.Within = time.Duration(s.Target.Within).String()
	}
	if s.Target.Every > 0 {
		o.Every = time.Duration(s.Target.Every).String()
	}
	switch {
	case s.Dropped:
		o.State = "inactive"
	case s.Silent:
		o.State = "silent"
	case s.Problem.Kind != "":
		o.State = "missed"
	}

	if scope.unrestricted() {
		o.Runs, o.Missed, o.Overdue, o.LastSuccess = s.Runs, s.Missed, s.Overdue, s.LastSuccess
		o.Tenant, o.Reason = s.Tenant, alerting.MaskProblem(s.Problem.Kind, s.Problem.Reason)
		o.Run, _ = scheduler.ParseRunID(s.Problem.Run) // zero without one
	}
	return o
}
