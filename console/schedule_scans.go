package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
)

// manySchedules is the number above which reading them all is too slow for each request.
const manySchedules = 2000

// hasManySchedules is false if s is not readable, which the caller's next read reports.
func hasManySchedules(ctx context.Context, s *scheduler.Scheduler) bool {
	return awaitReadable(ctx, s) == nil && statsOf(s, nil, nil).Schedules > manySchedules
}

// A sharedScan caches a result that is computed from every schedule, for a minute or for
// as long as keeps it within cpuBudget.
type sharedScan[T any] struct {
	cache cachedValue[T]
	took  atomic.Int64 // ns
	read  atomic.Int64 // schedules, by the latest scan
}

func (s *sharedScan[T]) get(q *apiRequest, scan func(context.Context) (T, error)) (T, error) {
	ttl := min(max(time.Duration(float64(s.took.Load())/cpuBudget), time.Minute), time.Hour)
	return s.cache.get(q, ttl, func(ctx context.Context) (T, error) {
		started := time.Now()
		result, err := scan(reconcile.WithProgress(ctx, &s.read))
		s.took.Store(int64(time.Since(started)))
		return result, err
	})
}

// await is like get for a request that needs the result. If the request ends before the first
// scan does, the error has the progress.
func (s *sharedScan[T]) await(q *apiRequest, sched *scheduler.Scheduler, scan func(context.Context) (T, error)) (T, error) {
	if q.scan != nil {
		q.scan.read.Store(&s.read)
	}
	for {
		waiting := q.waitingAtMost(maxScanInRequest)
		result, err := s.get(waiting, scan)
		timedOut := time.Since(waiting.started) >= maxScanInRequest
		if timedOut && q.scan != nil && q.ctx().Err() == nil {
			continue // any result or error is that of an earlier scan
		}
		if errors.Is(err, errCacheLoading) {
			err = measureProgress(q, sched, &s.read).asError()
		}
		return result, err
	}
}

// lintResults holds the findings about all schedules.
type lintResults struct {
	Findings
	bySchedule []*Finding // sorted by schedule
}

func (h *scheduleReadHTTPHandler) lintAll(ctx context.Context) (lintResults, error) {
	started := time.Now().UTC()
	all, err := h.sched.Lint(ctx)
	out := lintResults{Findings{Findings: make([]Finding, len(all)), ComputedAt: started}, make([]*Finding, len(all))}
	for i, f := range all {
		out.Findings.Findings[i] = newFinding(f)
		out.bySchedule[i] = &out.Findings.Findings[i]
	}
	slices.SortStableFunc(out.bySchedule, func(a, b *Finding) int { return cmp.Compare(a.Schedule, b.Schedule) })
	return out, err
}

// findings returns the linter's results for a page that can do without them.
func (h *scheduleReadHTTPHandler) findings(q *apiRequest) (lintResults, error) {
	if hasManySchedules(q.ctx(), h.sched) {
		q = q.waitingAtMost(time.Millisecond)
	}
	return h.lintCache.get(q, h.lintAll)
}

func filterFindings(all lintResults, id string) (found []Finding) {
	i, _ := slices.BinarySearchFunc(all.bySchedule, id, func(f *Finding, id string) int { return cmp.Compare(f.Schedule, id) })
	for ; i < len(all.bySchedule) && all.bySchedule[i].Schedule == id; i++ {
		f := *all.bySchedule[i]
		f.ComputedAt = all.ComputedAt
		found = append(found, f)
	}
	return found
}

func (h *scheduleReadHTTPHandler) lint(q *apiRequest, in lintQuery) (Findings, error) {
	out, err := h.findingsInScope(q)
	if isTrue(in.Group) {
		out.Findings, _ = groupFindings(out.Findings)
	}
	return out, err
}

func (h *scheduleReadHTTPHandler) findingsInScope(q *apiRequest) (Findings, error) {
	all, err := h.lintCache.await(q, h.sched, h.lintAll)
	if err != nil || q.scope.unrestricted() {
		return all.Findings, err
	}
	out := Findings{Findings: []Finding{}, ComputedAt: all.ComputedAt}
	for s, err := range schedulesInScope(q, h.sched) {
		if err != nil {
			return out, err
		}
		out.Findings = append(out.Findings, h.visibleFindings(q, all, s.ID)...)
	}
	return out, nil
}

func (h *tickHTTPHandler) forecast(q *apiRequest, in forecastQuery) (Forecast, error) {
	nextDay := in.From.IsZero() && in.To.IsZero() && in.Schedules == 0
	if in.From.IsZero() {
		in.From = h.now()
	}
	if in.To.IsZero() {
		in.To = in.From.Add(24 * time.Hour)
	}
	if err := runspec.CheckForecastRange(in.From, in.To); err != nil {
		return Forecast{}, fmt.Errorf("scheduler: forecast: %w", err)
	}

	count := func(ctx context.Context) (Forecast, error) { return h.countTicks(ctx, q.scope, in) }
	switch {
	case !q.scope.unrestricted() && in.Schedules == 0:
		return Forecast{Counts: []Load{}}, nil
	case !hasManySchedules(q.ctx(), h.sched):
		return count(q.ctx())
	case nextDay:
		return h.nextDay.await(q, h.sched, count)
	}

	if err := h.forecasting.Lock(q.ctx()); err != nil {
		return Forecast{}, err
	}
	defer h.forecasting.Unlock()
	return count(q.ctx())
}

func (h *tickHTTPHandler) countTicks(ctx context.Context, scope Scope, in forecastQuery) (Forecast, error) {
	out := Forecast{Counts: []Load{}, ComputedAt: time.Now().UTC()}
	if in.Schedules > 0 {
		if err := h.listFirstTicks(ctx, scope, in, &out); err != nil {
			return Forecast{}, err
		}
	}
	if !scope.unrestricted() { // the counts would include out-of-scope schedules
		return out, nil
	}

	counts, err := h.sched.Forecast(ctx, in.From, in.To)
	if errors.Is(err, scheduler.ErrTriggerUnavailable) { // the other schedules were still counted
		out.Incomplete = true
	} else if err != nil {
		return Forecast{}, err
	}

	for _, c := range counts {
		load := Load{Time: c.Time, N: c.N, Schedules: c.Schedules}
		out.Counts = append(out.Counts, load)
		if c.N > out.Most.N {
			out.Most = load
		}
	}
	return out, nil
}

// listFirstTicks adds to out the schedules in scope that tick first in the period.
func (h *tickHTTPHandler) listFirstTicks(ctx context.Context, scope Scope, in forecastQuery, out *Forecast) error {
	if err := awaitReadable(ctx, h.sched); err != nil {
		return err
	}
	plan, err := internals.Reconciler(h.sched).Plan(ctx, new(reconcile.Config), true, 0)
	if err != nil {
		return internals.Error(err, "forecast")
	}

	limit := min(in.Schedules, maxPageSize)
	byTime := func(a, b FirstTick) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Schedule, b.Schedule)) }
	for sc, at := range plan.FirstTicks(ctx, in.From, in.To) {
		if !scope.contains(sc.Spec.Tenant, sc.Spec.Queue) {
			continue
		}
		if at.IsZero() { // its trigger is unavailable
			out.Incomplete = true
			continue
		}

		tick := FirstTick{Schedule: sc.ID, Task: sc.Spec.Task, Tenant: sc.Spec.Tenant, At: at}
		i, _ := slices.BinarySearchFunc(out.Schedules, tick, byTime)
		out.Schedules = slices.Insert(out.Schedules, i, tick)
		if len(out.Schedules) > limit {
			out.Schedules, out.Omitted = out.Schedules[:limit], out.Omitted+1
		}
	}
	return context.Cause(ctx)
}
