package console

import (
	"bytes"
	"context"
	"io"
	"iter"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

const maxSchedulePage = 500

func (f *schedulesFilter) validate() error {
	if f.Failing != nil && !*f.Failing { // ignoring it would select the failing schedules too
		return invalid("parameter failing must be true or omitted")
	}
	return nil
}

func (f *schedulesFilter) onlyFailing() bool { return f.Failing != nil && *f.Failing }

func (f *schedulesFilter) isEmpty() bool {
	return len(f.Tenant)+len(f.Task)+len(f.Queue) == 0 && f.Prefix == "" && f.Text == "" && f.Paused == nil && !f.onlyFailing()
}

// within restricts the filter to a scope. It returns false if nothing can match.
func (f *schedulesFilter) within(scope Scope) (scheduler.ScheduleFilter, bool) {
	tenants, tenantsOverlap := intersectScope(f.Tenant, scope.Tenants)
	queues, queuesOverlap := intersectScope(f.Queue, scope.Queues)
	return scheduler.ScheduleFilter{
		Tenants: tenants, Tasks: f.Task, Queues: queues, Prefix: f.Prefix, Text: f.Text, Paused: f.Paused, Failing: f.onlyFailing(),
	}, tenantsOverlap && queuesOverlap
}

// find yields the matching schedules in scope whose IDs are greater than after.
func (f *schedulesFilter) find(ctx context.Context, sched *scheduler.Scheduler, scope Scope, after string) iter.Seq2[scheduler.Schedule, error] {
	filter, ok := f.within(scope)
	if !ok {
		return func(func(scheduler.Schedule, error) bool) {}
	}
	filter.After = after
	return sched.FindSchedules(ctx, filter)
}

func schedulesInScope(q *apiRequest, sched *scheduler.Scheduler) iter.Seq2[scheduler.Schedule, error] {
	return new(schedulesFilter).find(q.ctx(), sched, q.scope, "")
}

// list returns a page of schedules. Without a limit, a list of several pages is streamed.
func (h *scheduleReadHTTPHandler) list(q *apiRequest, in schedulesQuery) (Schedules, error) {
	out, err := h.page(q, in)
	if err != nil {
		return out, err
	}

	if in.Limit > 0 {
		out.SharedFindings = markSharedFindings(out.Schedules)
	}
	if in.Limit > 0 && in.isEmpty() && q.scope.unrestricted() {
		internals.Node(h.sched).Replica.View(func(st *store.State) { out.Total = st.NumSchedules() })
	}
	if in.Limit == 0 && out.Next != "" {
		q.stream = &streamResponse{mediaType: "application/json", write: func(w io.Writer, flush func() error) error {
			if err := h.writeAll(q, w, in, out); err != nil {
				panic(http.ErrAbortHandler) // so that a partial list does not look complete
			}
			return flush()
		}}
	}
	return out, nil
}

func (h *scheduleReadHTTPHandler) page(q *apiRequest, in schedulesQuery) (out Schedules, err error) {
	recent, upcoming := clampOrDefault(in.Last, defaultRecentTicks, 200), clampOrDefault(in.Soon, defaultUpcomingTicks, 50)
	limit := clampOrDefault(in.Limit, maxSchedulePage, maxSchedulePage)
	findings, err := h.findings(q)
	if err := q.allowPartial(err); err != nil {
		return out, err
	}

	for s, err := range in.find(q.ctx(), h.sched, q.scope, in.After) {
		if err != nil {
			return out, err
		}
		if len(out.Schedules) == limit {
			out.Next = out.Schedules[limit-1].ID
			break
		}
		row, err := h.summarize(q, s, recent, upcoming)
		if err != nil {
			return out, err
		}
		row.Findings = h.visibleFindings(q, findings, s.ID)
		out.Schedules = append(out.Schedules, row)
	}
	return out, h.markChangedSince(q, out.Schedules)
}

// writeAll writes page and all later pages as one [Schedules] document.
func (h *scheduleReadHTTPHandler) writeAll(q *apiRequest, w io.Writer, in schedulesQuery, page Schedules) (err error) {
	ctx, cancel := h.shutdown.watch(q.untimed)
	defer cancel()
	q.http = q.http.WithContext(ctx)

	var buf bytes.Buffer
	for separator := `{"schedules":[`; ; {
		for i := range page.Schedules {
			row, err := encodeJSON(&page.Schedules[i])
			if err != nil {
				return err
			}
			buf.WriteString(separator)
			buf.Write(bytes.TrimSpace(row))
			separator = ","
			if _, err := buf.WriteTo(w); err != nil {
				return err
			}
		}
		if page.Next == "" {
			_, err = io.WriteString(w, "]}\n")
			return err
		}

		in.After = page.Next
		if page, err = h.page(q, in); err != nil {
			return err
		}
	}
}
