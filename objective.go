package scheduler

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// An Objective states what is normal for a task; see [Expect].
//
// A run misses the objective if it fails, expires, or is unfinished Within after it was first
// due. A canceled run does not miss. Retries, snoozes and a workflow's waits count toward
// Within, and a delay before the first attempt does not.
type Objective struct {
	// Within is the time in which a run should succeed. Zero means no deadline, and keeps the
	// task's usual alerts about runs that wait or keep retrying.
	Within time.Duration

	// Tolerate is the share of runs that may miss, overall and of each tenant, such as 0.02 for
	// 2%. It must be below 1. With zero, one miss is a problem.
	Tolerate float64

	// Every is the longest normal time between two successes. Zero means no limit.
	Every time.Duration
}

// Expect gives a task an objective. [Scheduler.Health] then reports one problem of the kind
// "objective_missed" while significantly more than o.Tolerate of the task's recent runs miss it,
// or none has succeeded for o.Every. The problem ends only when runs succeed again. It replaces the
// alerts that guess from the task's errors, ticks, backlog and waits.
//
// The objective belongs to the task, so a change also applies to its stored runs. Pass it to
// [NewTask], [NewJob] or [WithCron]; anywhere else, it is [ErrInvalid]. It takes effect once
// a process with the task's handler has started, and all nodes run release 0.11.0 or later.
//
// The details are in https://github.com/escapement-go/scheduler/blob/main/docs/reference/objectives.md.
func Expect(o Objective) RunOption {
	return &objectiveOption{Within: int64(o.Within), Tolerate: o.Tolerate, Every: int64(o.Every)}
}

type objectiveOption store.Objective

func (o *objectiveOption) applyRun(s *runSettings) {
	s.objective = (*store.Objective)(o)
	s.check(runspec.CheckObjective(s.objective))
	if !s.declaring {
		s.check(fmt.Errorf("Expect is an option of a task, not of a run, step or schedule: pass it to NewTask or NewJob: %w", ErrInvalid))
	}
}

func (o *objectiveOption) applySchedule(d *scheduleBuilder) { d.runOpts = append(d.runOpts, o) }
func (o *objectiveOption) applyStep(s *stepSettings)        { s.run = append(s.run, o) }

// configuresRuns reports whether o is a default for runs. An objective must not change which
// options they get.
func configuresRuns(o RunOption) bool {
	_, isObjective := o.(*objectiveOption)
	return !isObjective
}

// splitObjectives separates the options of [WithCron] that belong to its task.
func splitObjectives(opts []ScheduleOption) (ofTask []RunOption, ofSchedule []ScheduleOption) {
	for _, o := range opts {
		if objective, ok := o.(*objectiveOption); ok {
			ofTask = append(ofTask, objective)
		} else {
			ofSchedule = append(ofSchedule, o)
		}
	}
	return ofTask, ofSchedule
}
