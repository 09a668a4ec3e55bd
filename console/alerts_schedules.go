package console

import (
	"cmp"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/node/failing"
)

const (
	lapsesPerRequest = 2000 // see [failing.VerifyLapses]
	overviewTicks    = 10   // length of [Overview].Next

	// groupSample is how many schedules are read if their task has too many to report
	// one by one.
	groupSample = 10
)

// loadSchedules sets the fields of in that describe schedules. It reads the ticks only of
// those that need attention or are overdue, as they are while their trigger fails.
func (h *overviewHTTPHandler) loadSchedules(q *apiRequest, in *alertRuleInput) error {
	r := internals.Node(h.sched).Replica
	in.TicksIncomplete = !failing.VerifyLapses(q.ctx(), r, lapsesPerRequest)
	q.partial = q.partial || in.TicksIncomplete
	groups, soonest, err := h.selectSchedules(q)
	if err != nil {
		return err
	}

	var ids []string
	in.Groups = make(map[string]alerting.ScheduleGroup)
	for task, g := range groups {
		if g.Count > failing.MaxPerTask {
			failed, few := fewFailedSchedules(r.Attention(), task, q.scope)
			in.Groups[task] = alerting.ScheduleGroup{Count: g.Count, ManyFailed: !few}
			g.IDs = slices.Concat(failed, g.IDs[:groupSample])
		}
		ids = append(ids, g.IDs...)
	}
	for _, n := range alerting.HealthAlerts(&in.Input) { // a group covers these only through their own alerts
		if n.Values.Schedule != "" {
			ids = append(ids, n.Values.Schedule)
		}
	}
	for _, tick := range soonest {
		if !tick.At.After(in.Now) {
			ids = append(ids, tick.Schedule)
		}
	}
	in.next = soonest[:min(len(soonest), overviewTicks)]
	in.Verdicts = failing.Judge(r, ids...)
	if len(ids) == 0 {
		return nil
	}

	for s, err := range h.sched.Schedules(q.ctx(), ids...) {
		if err != nil {
			return err
		}
		if !r.Attention().Has(s.Task, s.ID) && len(upcomingTicks(h.sched, &s, 2)) == 2 {
			continue // its trigger works
		}
		row, err := h.schedules.summarize(q, s, failing.RecentTicks, 0)
		if err != nil {
			return err
		}
		in.Schedules = append(in.Schedules, row.finding())
	}
	return nil
}

// fewFailedSchedules returns the schedules of task that have a failure streak. It returns
// false if there are too many, or if some may be outside the scope.
func fewFailedSchedules(index *attention.Index, task string, scope Scope) (ids []string, ok bool) {
	if !scope.unrestricted() {
		return nil, false
	}
	for s := range index.With(attention.Active) {
		if s.Failing == 0 || !index.Has(task, s.ID) {
			continue
		}
		if len(ids) == failing.MaxPerTask {
			return nil, false
		}
		ids = append(ids, s.ID)
	}
	return ids, true
}

// selectSchedules returns the caller's schedules that need attention, by task, and the
// next ticks of those due soonest. For a restricted scope, it reads the schedules in it.
func (h *overviewHTTPHandler) selectSchedules(q *apiRequest) (groups map[string]attention.Group, soonest []NextTick, _ error) {
	r := internals.Node(h.sched).Replica
	index, soonest := r.Attention(), []NextTick{}
	if q.scope.unrestricted() {
		wall, elapsed := r.Now()
		for _, id := range index.Soonest(failing.MaxPerTask, wall-elapsed) {
			s, err := findSchedule(q.ctx(), h.sched, id)
			if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
				return nil, nil, err
			}
			soonest = addNextTick(soonest, &s)
		}
		return index.Groups(failing.MaxPerTask), soonest, nil
	}

	groups = make(map[string]attention.Group)
	for s, err := range schedulesInScope(q, h.sched) {
		if err != nil {
			return nil, nil, err
		}
		soonest = addNextTick(soonest, &s)
		if index.Has(s.Task, s.ID) {
			g := groups[s.Task]
			g.Count++
			if g.Count <= failing.MaxPerTask {
				g.IDs = append(g.IDs, s.ID)
			}
			groups[s.Task] = g
		}
	}
	return groups, soonest, nil
}

// addNextTick adds the next tick of s to a sorted list of limited length.
func addNextTick(ticks []NextTick, s *scheduler.Schedule) []NextTick {
	if s.Next.IsZero() {
		return ticks
	}
	tick := NextTick{Schedule: s.ID, Task: s.Task, At: s.Next}
	i, _ := slices.BinarySearchFunc(ticks, tick, func(a, b NextTick) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Schedule, b.Schedule)) })
	ticks = slices.Insert(ticks, i, tick)
	return ticks[:min(len(ticks), failing.MaxPerTask)]
}
