package console

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

type workflowHTTPHandler struct {
	sched *scheduler.Scheduler
	index workflowTaskCache
}

func (p *workflowPathParams) target(v *apiHandlers, q *apiRequest) (Target, error) {
	run := runPathParams{ID: p.ID}
	target, err := run.load(q, v.sched)
	if err == nil && run.run.Task != p.Name {
		return target, scheduler.ErrNotFound
	}
	p.run = run.run
	return target, err
}

func (h *workflowHTTPHandler) get(q *apiRequest, in workflowPathParams) (Workflow, error) {
	f := q.scopeMatcher() // steps may be in out-of-scope queues
	f.Parent = in.run.ID
	steps := make(map[string]scheduler.Run) // the latest execution of each step
	for r, err := range h.sched.Runs(q.ctx(), f.RunFilter) {
		if err != nil {
			return Workflow{}, err
		}
		if r.StepNumber > steps[r.Step].StepNumber {
			steps[r.Step] = r
		}
	}
	w := layOutWorkflow(slices.Collect(maps.Values(steps)), q.runSummary)
	w.Run = q.runDetail(in.run)

	e, err := explainRun(q, h.sched, in.ID)
	w.Reason = e.Reason
	return w, err
}

// A workflowTaskCache tracks which tasks are workflows, meaning that one of their runs
// had steps. The run history cannot be queried for that directly.
type workflowTaskCache struct {
	sched *scheduler.Scheduler
	now   func() time.Time

	mu         sync.Mutex // guards the fields below
	isWorkflow map[string]bool
	refreshed  time.Time
}

// list returns one entry per workflow, whether a task's handler or a schedule defines its
// steps. It reports whether it omitted schedules beyond maxSchedules; 0 is no limit.
func (idx *workflowTaskCache) list(q *apiRequest, maxSchedules int) (list []WorkflowTask, truncated bool, err error) {
	names, err := idx.names(q.ctx())
	for _, name := range names {
		if name != scheduler.StepsTask {
			list = append(list, WorkflowTask{Task: name})
			continue
		}
		f, first := schedulesFilter{Task: []string{name}}, len(list)
		for sc, err := range f.find(q.ctx(), idx.sched, q.scope, "") {
			if err != nil {
				return nil, false, err
			}
			if maxSchedules > 0 && len(list)-first == maxSchedules {
				truncated = true
				break
			}
			list = append(list, WorkflowTask{Task: name, Schedule: sc.ID})
		}
	}
	return list, truncated, err
}

// names returns the sorted names of the tasks known to be workflows. To discover
// new ones, it checks whether each task's latest run has steps, at most every ten seconds.
func (idx *workflowTaskCache) names(ctx context.Context) ([]string, error) {
	idx.mu.Lock()
	defer idx.mu.Unlock()
	if now := time.Now(); idx.refreshed.IsZero() || now.Sub(idx.refreshed) > 10*time.Second {
		tasks, err := idx.taskNames(ctx)
		if err != nil {
			return nil, err
		}
		for _, task := range tasks {
			for r, err := range idx.sched.Runs(ctx, scheduler.RunFilter{Tasks: []string{task}, Limit: 1}) {
				if err != nil {
					return nil, err
				}
				if r.Steps > 0 {
					idx.isWorkflow[task] = true
				}
			}
		}
		idx.refreshed = now
	}

	return slices.Sorted(maps.Keys(idx.isWorkflow)), nil
}

func (h *workflowHTTPHandler) list(q *apiRequest, in workflowsQuery) (Workflows, error) {
	list, truncated, err := h.index.list(q, in.MaxSchedules)
	out := Workflows{Workflows: []WorkflowTask{}, Truncated: truncated}
	if err != nil {
		return out, err
	}
	for _, w := range list {
		w, err := h.addRecentRuns(q, w)
		if err != nil {
			return out, err
		}
		if len(w.Runs) > 0 {
			out.Workflows = append(out.Workflows, w)
		}
	}
	return out, nil
}

func (h *workflowHTTPHandler) addRecentRuns(q *apiRequest, w WorkflowTask) (WorkflowTask, error) {
	w.Runs = []Run{}
	f := q.scopeMatcher()
	f.Tasks, f.Schedule, f.Limit = []string{w.Task}, w.Schedule, 20

	var durations []time.Duration
	for r, err := range h.sched.Runs(q.ctx(), f.RunFilter) {
		if err != nil {
			return w, err
		}
		if w.Runs = append(w.Runs, q.runSummary(r)); !r.State.Final() {
			w.Live++
		} else if r.State == scheduler.Succeeded {
			durations = append(durations, r.Finished.Sub(r.Created))
		}
	}

	if w.Took = percentile(durations, 50); len(w.Runs) == 0 || w.Runs[0].State.Final() {
		return w, nil
	}

	// Find the current step of the newest run.
	f.Tasks, f.Schedule, f.Limit, f.Parent = nil, "", 0, w.Runs[0].ID
	f.States = []scheduler.RunState{scheduler.Ready, scheduler.Assigned, scheduler.Running, scheduler.Scheduled, scheduler.Blocked}
	for r, err := range h.sched.Runs(q.ctx(), f.RunFilter) {
		if err != nil {
			return w, err
		}
		if w.At == nil || r.State != scheduler.Blocked || r.Signal != "" || r.Update != "" {
			w.At = &Step{Run: q.runSummary(r)}
		}
	}
	return w, nil
}

// taskNames lists the tasks that have a schedule or had a run in the last week.
func (idx *workflowTaskCache) taskNames(ctx context.Context) ([]string, error) {
	counts, err := countRuns(ctx, idx.sched, runMatcher{RunFilter: scheduler.RunFilter{From: idx.now().AddDate(0, 0, -7)}}, "task")
	if err != nil {
		return nil, err
	}

	names := make(map[string]bool)
	for task := range node.Walk(internals.Node(idx.sched), (*store.State).ScheduledTasks) {
		names[task] = true
	}
	for _, c := range counts {
		names[c.Task] = true
	}
	return slices.Sorted(maps.Keys(names)), nil
}
