package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/store"
)

type statsHTTPHandler struct {
	sched *scheduler.Scheduler
	now   func() time.Time
	stats *statsCache

	causeCache cacheMap[string, []Cause] // by filter
	taskCounts cachedValue[[]Count]
	taskQueues cachedValue[map[string][]string]
	forecast   cachedValue[[]scheduler.Count]
}

func (h *statsHTTPHandler) countRuns(q *apiRequest, in runCountsQuery) (Tally, error) {
	f, err := in.runsFilter.matcher(q)
	if err != nil {
		return Tally{}, err
	}
	f.withDurations = true
	counts, err := h.stats.count(q, &in.runsFilter, f, in.By...)
	out := Tally{Counts: counts}
	for _, c := range counts {
		out.Total += c.N
	}
	return out, err
}

func (h *statsHTTPHandler) activity(q *apiRequest, in runActivityQuery) (Pulse, error) {
	minutes := clampOrDefault(in.Minutes, 60, 24*60)
	now := h.now().UTC()
	out := Pulse{From: now.Truncate(time.Minute).Add(time.Duration(1-minutes) * time.Minute), Minutes: make([]Minute, minutes), Soon: []Coming{}}
	f, err := in.runsFilter.matcher(q)
	if err != nil {
		return out, err
	}

	var counts []Count
	if in.runsFilter.isEmpty() && minutes <= 60 {
		counts, err = h.stats.lastHour(q, f)
	} else {
		f.From = maxTime(f.From, out.From)
		f.matchesNothing = f.matchesNothing || !f.To.IsZero() && !f.To.After(f.From)
		counts, err = countRuns(q.ctx(), h.sched, f, "minute", "state")
	}
	if err := q.allowPartial(err); err != nil {
		return out, err
	}

	for _, c := range counts {
		i := int(c.Time.Sub(out.From) / time.Minute)
		if i < 0 || i >= minutes {
			continue // outside the requested window
		}
		out.Minutes[i].N += c.N
		out.Minutes[i].FailedAttempts += c.FailedAttempts
		if c.State == "failed" || c.State == "retrying" {
			out.Minutes[i].Failed += c.N
		} else {
			out.Minutes[i].FailedEarlier += c.EverFailed
		}
	}

	if q.scope.unrestricted() {
		ticks, err := h.forecast.get(q, shortTTL, func(ctx context.Context) ([]scheduler.Count, error) {
			ticks, err := h.sched.Forecast(ctx, now, now.Add(15*time.Minute))
			if len(ticks) > 0 {
				err = nil // one unavailable trigger must not hide the rest
			}
			return ticks, err
		})
		if err != nil {
			return out, nil //nolint:nilerr // the forecast is optional
		}
		for _, t := range ticks {
			out.Soon = append(out.Soon, Coming{At: t.Time, N: t.N})
		}
	}
	return out, nil
}

// taskCountsWait replaces [maxCacheWait] for the list of tasks, which needs several scans and
// has no partial form.
const taskCountsWait = 10 * time.Second

// tasks lists every task that had a run in the last day, has a schedule, or has
// been registered by a worker.
func (h *statsHTTPHandler) tasks(q *apiRequest, in tasksQuery) (Tasks, error) {
	out := Tasks{Tasks: []Task{}}
	q = q.waitingAtMost(taskCountsWait)
	f := q.scopeMatcher()
	f.From = h.now().AddDate(0, 0, -1)
	queues, err := h.queuesByTask(q, f.RunFilter, in)
	if err != nil {
		return out, err
	}

	// Percentiles cannot be merged, so this count spans the queues.
	timed := f
	timed.withDurations = true
	counts, err := cachedIfUnrestricted(q, &h.taskCounts, shortTTL, func(ctx context.Context) ([]Count, error) {
		return countRuns(ctx, h.sched, timed, "task", "state")
	})
	if err != nil {
		return out, err
	}

	byName := make(map[string]*Task)
	task := func(name string) *Task {
		if byName[name] == nil {
			byName[name] = &Task{Task: name}
		}
		return byName[name]
	}

	for name, list := range queues {
		task(name).Queues = list
	}
	for _, c := range counts {
		t := task(c.Task)
		t.N += c.N
		switch c.State {
		case "failed":
			t.Failed += c.N
		case "succeeded":
			t.Took50, t.Took99 = c.Took50, c.Took99
		}
	}

	n := internals.Node(h.sched)
	for name := range node.Walk(n, (*store.State).ScheduledTasks) {
		filter := scheduler.ScheduleFilter{Tasks: []string{name}, Tenants: q.scope.Tenants, Queues: q.scope.Queues, Limit: in.Schedules}
		for s, err := range h.sched.FindSchedules(q.ctx(), filter) {
			if err != nil {
				return out, err
			}
			task(name).Schedules = append(task(name).Schedules, s.ID)
		}
	}

	if q.scope.unrestricted() {
		workers, err := h.sched.Workers(q.ctx())
		if err != nil {
			return out, err
		}
		for name := range node.Walk(n, (*store.State).TasksWithDefaults) {
			task(name)
		}
		for _, w := range workers {
			for _, name := range w.Tasks {
				task(name).Workers = append(task(name).Workers, w.Node)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(byName)) {
		t := byName[name]
		if d := n.Replica.TaskDefaults(name); d != nil {
			t.setDefaults(d, q.scope)
			t.setCommand(q, d.Command)
		}
		out.Tasks = append(out.Tasks, *t)
	}
	return out, nil
}

// queuesByTask returns the queues of the runs that match f, busiest first, unless in omits them.
// It avoids [countRuns], whose rows take several times the memory and are slow to sort.
func (h *statsHTTPHandler) queuesByTask(q *apiRequest, f scheduler.RunFilter, in tasksQuery) (map[string][]string, error) {
	if isTrue(in.OmitQueues) {
		return map[string][]string{}, nil
	}
	return cachedIfUnrestricted(q, &h.taskQueues, shortTTL, func(ctx context.Context) (map[string][]string, error) {
		if err := awaitReadable(ctx, h.sched); err != nil {
			return nil, err
		}
		groups, err := internals.Node(h.sched).Runs.Count(ctx, internals.Query(h.sched, &f), store.ByTask|store.ByQueue)
		if err != nil {
			return nil, internals.Error(err, "count runs")
		}

		type use struct {
			task, queue string
			runs        int64
		}
		uses := make([]use, 0, len(groups))
		for g, runs := range groups {
			if runs.N > 0 {
				uses = append(uses, use{g.Task, g.Queue, runs.N})
			}
		}
		slices.SortFunc(uses, func(a, b use) int { return cmp.Or(cmp.Compare(b.runs, a.runs), cmp.Compare(a.queue, b.queue)) })

		queues := make(map[string][]string)
		for _, u := range uses {
			queues[u.task] = append(queues[u.task], u.queue)
		}
		return queues, nil
	})
}

// setDefaults describes d in t, if the task's queue and tenant are in scope.
func (t *Task) setDefaults(d *store.TaskDefaults, scope Scope) {
	spec := runspec.TemplateOf(d)
	if !scope.contains(spec.Tenant, spec.Queue) {
		return
	}
	t.Queue, t.Tenant, t.Attempts, t.Defaults = spec.Queue, spec.Tenant, int(spec.Retry.Attempts), runspec.DescribeDefaults(d)
	if spec.Timeout > 0 {
		t.Timeout = time.Duration(spec.Timeout).String()
	}
}

func (t *Task) setCommand(q *apiRequest, c *store.CommandInfo) {
	if c == nil {
		return
	}
	t.Params = taskinfo.Patterns(c)
	if q.scope.unrestricted() && q.authorize(ReadInput, Target{Task: t.Task}) == nil {
		t.Description = c.Description
	}
}
