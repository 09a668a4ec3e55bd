package node

import (
	"cmp"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// droppedTaskDelay is the time for which a task must lack a handler before its schedules are reported.
// It is longer than a deploy takes to move a task from one process to another.
const droppedTaskDelay = 10 * time.Minute

// droppedTaskProblems reports the schedules whose task, or a step's task, a release no
// longer handles.
func (n *Node) droppedTaskProblems() (problems []health.Problem) {
	_, now := n.Replica.LeaderNow()
	since := now - int64(droppedTaskDelay)
	schedules := make(map[string]int)
	for d := range Walk(n, func(st *store.State) iter.Seq[store.DroppedTask] { return st.DroppedTasks(since) }) {
		schedules[d.Task] = d.Schedules
	}

	var dropped []string
	for task := range Walk(n, (*store.State).TasksWithDefaults) {
		n.Replica.View(func(st *store.State) {
			if st.TaskDropped(task, since) {
				dropped = append(dropped, task)
			}
		})
	}
	if len(dropped) > 0 {
		inSteps := n.stepTasks.advance(n.Replica)
		for _, task := range dropped {
			schedules[task] += inSteps[task]
		}
	}

	maps.DeleteFunc(schedules, func(_ string, count int) bool { return count == 0 })
	for task, count := range schedules {
		problems = append(problems, health.ScheduledTaskDropped.New(task, task, count))
	}
	slices.SortFunc(problems, func(a, b health.Problem) int { return cmp.Compare(a.Reason, b.Reason) })
	return problems
}

// A stepTaskCounter counts the schedules that list a task among their steps, and are neither
// paused nor finished. No index has those tasks, so it reads the schedules with steps, one page
// at a time. The zero value is ready to use.
type stepTaskCounter struct {
	mu       sync.Mutex
	after    string         // the last schedule of the current pass; empty between passes
	current  map[string]int // by task
	complete map[string]int // likewise, of the last pass; immutable
}

// advance reads the next page, and returns the counts of the last complete pass.
func (c *stepTaskCounter) advance(r *replica.Replica) map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.after == "" {
		c.current = make(map[string]int)
	}

	var page []store.ScheduleRef
	q := &store.ScheduleQuery{Tasks: []string{format.StepsTask}, Paused: new(false), After: c.after}
	r.View(func(st *store.State) { page, c.after = st.SchedulePage(q) })
	for _, ref := range page {
		sc := ref.Schedule()
		if sc.Next != 0 || len(sc.Live)+len(sc.Waiting) > 0 || sc.Trigger.Kind == store.TriggerAfterAll {
			for _, task := range tasksOfSteps(sc.Input) {
				c.current[task]++
			}
		}
	}

	if c.after == "" {
		c.complete = c.current
	}
	return c.complete
}

// tasksOfSteps returns the distinct tasks in an input of [format.StepsTask].
func tasksOfSteps(input []byte) (tasks []string) {
	var in struct{ Steps []struct{ Task string } }
	_ = json.Unmarshal(input, &in) // the runs of invalid steps report the error
	for _, step := range in.Steps {
		tasks = append(tasks, step.Task)
	}
	slices.Sort(tasks)
	return slices.Compact(tasks)
}
