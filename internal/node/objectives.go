package node

import (
	"encoding/json"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// objectiveSpace is the record namespace of [objectiveReport], by task.
const objectiveSpace = "scheduler.objectives"

// An objectiveReport is the leader's latest verdict on a task. It is replicated, so every node
// reports the same problem, also right after a restart or failover.
type objectiveReport struct {
	Verdict objective.Verdict `json:"verdict"`

	Dropped  bool  `json:"dropped,omitempty"`  // the running release lacks the task
	Returned int64 `json:"returned,omitempty"` // ns elapsed at which Dropped last ended

	Violation *objectiveViolation `json:"violation,omitempty"`
}

// An objectiveViolation describes an open problem.
type objectiveViolation struct {
	Problem  health.Problem     `json:"problem"`
	Since    time.Time          `json:"since"`
	Silent   bool               `json:"silent,omitempty"` // its only cause is that no run has succeeded
	TenantID objective.TenantID `json:"tenant_id,omitempty"`
	Tenant   string             `json:"tenant,omitempty"`
	Cause    health.Text        `json:"cause"`
}

// An ObjectiveService reads the objectives of tasks and their states, on any node. It is safe
// for concurrent use.
type ObjectiveService struct {
	replica *replica.Replica
	applied chan struct{} // signaled for each log entry while a task has an objective

	mu      sync.Mutex
	unsaved map[string]objectiveReport // on the leader, by task: the reports that it could not store
}

func newObjectiveService(r *replica.Replica) *ObjectiveService {
	return &ObjectiveService{replica: r, applied: make(chan struct{}, 1), unsaved: make(map[string]objectiveReport)}
}

// An ObjectiveStatus describes a task's objective and its state.
type ObjectiveStatus struct {
	Task   string
	Target objective.Target

	Dropped     bool      // the running release lacks the task, so the objective does not apply
	LastSuccess time.Time // zero if there was none since the objective was declared

	Missed, Runs, Overdue int64 // as in [objective.Finding]

	Evidence objective.Evidence // that the objective is met

	// These are zero unless the objective is violated.
	Problem health.Problem
	Since   time.Time
	Silent  bool   // the only cause is that no run has succeeded for Target.Every
	Tenant  string // the tenant at fault, if any
}

// Statuses returns the state of each objective, by task. Its cost does not depend on the number of runs.
func (s *ObjectiveService) Statuses() (all []ObjectiveStatus) {
	for _, task := range s.tasks() {
		facts := s.facts(task)
		if facts.Summary == nil {
			continue
		}
		report := s.report(task)
		_, f := objective.Judge(report.Verdict, facts)

		status := ObjectiveStatus{Task: task, Target: facts.Summary.Target, Dropped: report.Dropped, Missed: f.Missed, Runs: f.Runs, Overdue: f.Overdue, Evidence: f.Evidence}
		if at := facts.Summary.LastSuccess; at != 0 {
			wall, elapsed := s.replica.LeaderNow()
			status.LastSuccess = time.Unix(0, wall-elapsed+at).UTC().Truncate(time.Second)
		}
		if v := report.Violation; v != nil {
			status.Problem, status.Since, status.Silent, status.Tenant = v.Problem, v.Since, v.Silent, v.Tenant
		}
		all = append(all, status)
	}
	return all
}

// Active returns the objectives that apply, by task, or nil if no objective applies.
func (s *ObjectiveService) Active() (active objective.Targets) {
	for _, task := range s.tasks() {
		if report := s.report(task); report.Verdict.Declared != 0 && !report.Dropped {
			if active == nil {
				active = make(objective.Targets)
			}
			active[task] = report.Verdict.Target
		}
	}
	return active
}

// problems returns one problem for each task that violates its objective.
func (s *ObjectiveService) problems() (problems []health.Problem) {
	for _, task := range s.tasks() {
		if v := s.report(task).Violation; v != nil {
			problems = append(problems, v.Problem)
		}
	}
	return problems
}

// gauges returns the metrics of the objectives that apply, or nil on a follower.
func (s *ObjectiveService) gauges() (gauges []telemetry.ObjectiveGauge) {
	if !s.replica.Raft().Leading() {
		return nil
	}
	for _, task := range s.tasks() {
		if report := s.report(task); !report.Dropped {
			gauges = append(gauges, telemetry.ObjectiveGauge{Task: task, Missed: report.Violation != nil})
		}
	}
	return gauges
}

// noteApplied is called under the state lock after each log entry.
func (s *ObjectiveService) noteApplied(st *store.State) {
	if storeops.Table.Objectives(st).Len() > 0 {
		chansync.Notify(s.applied)
	}
}

// tasks returns the sorted names of the tasks with an objective.
func (s *ObjectiveService) tasks() []string {
	all := func(st *store.State) iter.Seq[string] { return storeops.Table.Objectives(st).Tasks() }
	return slices.Compact(slices.Sorted(cluster.Walk(s.replica.Raft(), all)))
}

// facts returns no summary if the task has no objective.
func (s *ObjectiveService) facts(task string) (f objective.Facts) {
	wall, elapsed := s.replica.LeaderNow()
	s.replica.View(func(st *store.State) {
		ahead := max(st.Meta().Elapsed-elapsed, 0) // an entry may have been applied since LeaderNow
		f = storeops.Table.Objectives(st).Facts(task, wall+ahead, elapsed+ahead)
	})
	return f
}

// report returns the latest report on a task's objective, or an initial one before the first
// check. The result is zero if the task has no objective.
func (s *ObjectiveService) report(task string) objectiveReport {
	var initial objectiveReport
	var data []byte
	s.replica.View(func(st *store.State) {
		if l := storeops.Table.Objectives(st).Summary(task); l != nil {
			initial.Verdict = objective.Verdict{Declared: l.Declared, Target: l.Target}
		}
		if record := st.Record(objectiveSpace, task); record != nil {
			data = record.Data
		}
	})

	s.mu.Lock()
	report, isUnsaved := s.unsaved[task]
	s.mu.Unlock()
	if !isUnsaved && json.Unmarshal(data, &report) != nil || report.Verdict.Declared != initial.Verdict.Declared {
		return initial
	}
	return report
}
