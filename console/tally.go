package console

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// fields are what runs can be counted by.
var fields = []string{"minute", "hour", "state", "task", "queue", "tenant", "cause"}

// count counts the runs that a filter chooses, by the given fields, in order of time and then the largest first.
func (a *api) count(ctx context.Context, f choice, by ...string) ([]Count, error) {
	if f.none {
		return nil, nil
	}
	if !f.plain() {
		return a.countEach(ctx, f, by...)
	}
	counts, err := a.s.Count(ctx, f.RunFilter, by...)
	if err != nil {
		return nil, err
	}

	// "scheduled" has those that try again after a failure, which are counted separately here: they have a cause.
	again := make(map[Count]int)
	if slices.Contains(by, "state") && (len(f.States) == 0 || slices.Contains(f.States, scheduler.Scheduled)) {
		f.States = []scheduler.RunState{scheduler.Scheduled}
		failed, err := a.s.Count(ctx, f.RunFilter, append(slices.Clone(by), "cause")...)
		if err != nil {
			return nil, err
		}
		for _, c := range failed {
			if c.Cause == "" {
				continue
			}
			if !slices.Contains(by, "cause") {
				c.Cause = ""
			}
			again[sameAs(&c, by)] += c.N
		}
	}

	var all []Count
	for _, c := range counts {
		row := sameAs(&c, by)
		retry := again[row]
		if retry > 0 {
			other := row
			other.State, other.N = "retrying", retry
			all = append(all, other)
		}
		if row.N = c.N - retry; row.N > 0 {
			if f.times && !c.Took.IsZero() {
				row.Took50, row.Took99 = c.Took.Quantile(0.5).String(), c.Took.Quantile(0.99).String()
			}
			all = append(all, row)
		}
	}
	return all, nil
}

// counted is count for the filter of a request. Many may ask for the same, such as for all runs.
func (a *api) counted(q *request, filter *runsFilter, f choice, by ...string) ([]Count, error) {
	if !f.plain() {
		return a.count(q.ctx(), f, by...)
	}
	return forAll(q, a.counts.of(fmt.Sprint(filter.hash(), f.times, by)), 0, func(ctx context.Context) ([]Count, error) { return a.count(ctx, f, by...) })
}

// sameAs returns what the runs of a count have in common.
func sameAs(c *scheduler.Count, by []string) Count {
	row := Count{Time: c.Time.UTC(), Task: c.Task, Queue: c.Queue, Tenant: c.Tenant, Cause: c.Cause}
	if slices.Contains(by, "state") {
		row.State = c.State.String()
	}
	return row
}

// plain reports whether the scheduler chooses the runs alone, so that it can count them too.
func (c *choice) plain() bool { return c.retrying == nil && c.took == 0 && len(c.text) == 0 }

// tallied reports whether the scheduler knows the number without looking at runs.
func (c *choice) tallied() bool {
	return c.plain() && c.Schedule == "" && c.Parent.IsZero() && len(c.Meta) == 0
}

// countEach counts runs by looking at each of them.
func (a *api) countEach(ctx context.Context, f choice, by ...string) ([]Count, error) {
	n, times := make(map[Count]int), make(map[Count][]time.Duration)
	for r, err := range a.s.Runs(ctx, f.RunFilter) {
		if err != nil {
			return nil, err
		}
		if !f.keeps(&r) {
			continue
		}
		key := keyOf(&r, by)
		if n[key]++; r.State == scheduler.Succeeded || r.State == scheduler.Failed {
			times[key] = append(times[key], took(&r))
		}
	}

	all := make([]Count, 0, len(n))
	for key, n := range n {
		c := key
		c.N, c.Took50, c.Took99 = n, median(times[key]), highest(times[key])
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b Count) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(b.N, a.N), strings.Compare(a.State+a.Task+a.Queue+a.Tenant+a.Cause, b.State+b.Task+b.Queue+b.Tenant+b.Cause))
	})
	return all, nil
}

// keyOf returns a count with the values that a run has in the given fields.
func keyOf(r *scheduler.Run, by []string) (key Count) {
	for _, field := range by {
		switch field {
		case "minute":
			key.Time = r.ID.Time().UTC().Truncate(time.Minute)
		case "hour":
			key.Time = later(key.Time, r.ID.Time().UTC().Truncate(time.Hour)) // the minute takes precedence
		case "state":
			key.State = r.State.String()
			if retrying(r) {
				key.State = "retrying"
			}
		case "task":
			key.Task = r.Task
		case "queue":
			key.Queue = r.Queue
		case "tenant":
			key.Tenant = r.Tenant
		case "cause":
			key.Cause = r.Cause()
		}
	}
	return key
}

// tally answers with counts of the runs that match.
func (a *api) tally(q *request, in tallyQuery) (Tally, error) {
	f, err := in.runsFilter.choice(q)
	if err != nil {
		return Tally{}, err
	}
	f.times = true
	counts, err := a.counted(q, &in.runsFilter, f, in.By...)
	out := Tally{Counts: counts}
	for _, c := range counts {
		out.Total += c.N
	}
	return out, err
}

// pulse answers with the last minutes one by one, and the ticks to come.
func (a *api) pulse(q *request, in pulseQuery) (Pulse, error) {
	minutes := between(in.Minutes, 60, 24*60)
	now := a.now().UTC()
	out := Pulse{From: now.Truncate(time.Minute).Add(time.Duration(1-minutes) * time.Minute), Minutes: make([]Minute, minutes), Soon: []Coming{}}
	f, err := in.runsFilter.choice(q)
	if err != nil {
		return out, err
	}

	var counts []Count
	if in.runsFilter.empty() && minutes <= 60 {
		counts, err = a.lastHour(q, f)
	} else {
		f.From = later(f.From, out.From)
		f.none = f.none || !f.To.IsZero() && !f.To.After(f.From)
		counts, err = a.count(q.ctx(), f, "minute", "state")
	}
	if err := q.without(err); err != nil {
		return out, err
	}

	for _, c := range counts {
		i := int(c.Time.Sub(out.From) / time.Minute)
		if i < 0 || i >= minutes {
			continue // a run with an ID of the future
		}
		out.Minutes[i].N += c.N
		if c.State == "failed" || c.State == "retrying" {
			out.Minutes[i].Failed += c.N
		}
	}

	if q.scope.all() {
		ticks, err := a.soon.get(q, recent, func(ctx context.Context) ([]scheduler.Count, error) {
			ticks, err := a.s.Forecast(ctx, now, now.Add(15*time.Minute))
			if len(ticks) > 0 {
				err = nil // of one trigger among many, which does not answer
			}
			return ticks, err
		})
		if err != nil {
			return out, nil //nolint:nilerr // what came is there
		}
		for _, t := range ticks {
			out.Soon = append(out.Soon, Coming{At: t.Time, N: t.N})
		}
	}
	return out, nil
}

// taskNames returns the tasks of schedules and of the last week's runs.
func (a *api) taskNames(ctx context.Context) ([]string, error) {
	names := make(map[string]bool)
	for s, err := range a.s.Schedules(ctx) {
		if err != nil {
			return nil, err
		}
		names[s.Task] = true
	}
	counts, err := a.count(ctx, choice{RunFilter: scheduler.RunFilter{From: a.now().AddDate(0, 0, -7)}}, "task")
	for _, c := range counts {
		names[c.Task] = true
	}
	return slices.Sorted(maps.Keys(names)), err
}

// tasks answers with the tasks that are known: from runs of the last day, schedules and workers.
func (a *api) tasks(q *request, _ none) (Tasks, error) {
	out := Tasks{Tasks: []Task{}}
	f, err := runsFilter{From: a.now().AddDate(0, 0, -1)}.choice(q)
	if err != nil {
		return out, err
	}
	f.times = true
	counts, err := forAll(q, a.counts.of("tasks"), recent, func(ctx context.Context) ([]Count, error) { return a.count(ctx, f, "task", "queue", "state") })
	if err != nil {
		return out, err
	}

	all := make(map[string]*Task)
	task := func(name string) *Task {
		if all[name] == nil {
			all[name] = &Task{Task: name}
		}
		return all[name]
	}

	for _, c := range counts {
		t := task(c.Task)
		if t.N += c.N; !slices.Contains(t.Queues, c.Queue) {
			t.Queues = append(t.Queues, c.Queue)
		}
		switch c.State {
		case "failed":
			t.Failed += c.N
		case "succeeded":
			t.Took50, t.Took99 = c.Took50, c.Took99
		}
	}

	for s, err := range a.seen(q) {
		if err != nil {
			return out, err
		}
		task(s.Task).Schedules = append(task(s.Task).Schedules, s.ID)
	}

	if q.scope.all() {
		workers, err := a.s.Workers(q.ctx())
		if err != nil {
			return out, err
		}
		for _, w := range workers {
			for _, name := range w.Tasks {
				task(name).Workers = append(task(name).Workers, w.Node)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(all)) {
		t := all[name]
		if _, runs := behind.Task(a.s, name); runs != nil && q.scope.sees(runs.Tenant, first(runs.Queue, scheduler.DefaultQueue)) {
			t.Queue, t.Tenant, t.Attempts = runs.Queue, runs.Tenant, int(runs.Retry.Attempts)
			if runs.Timeout > 0 {
				t.Timeout = time.Duration(runs.Timeout).String()
			}
		}
		out.Tasks = append(out.Tasks, *t)
	}
	return out, nil
}
