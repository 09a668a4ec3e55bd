package console

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/replica"
)

// scheduleReadHTTPHandler serves schedule reads; [scheduleWriteHTTPHandler] serves writes.
type scheduleReadHTTPHandler struct {
	sched    *scheduler.Scheduler
	live     *scheduler.Scheduler // set only in a historical view
	ticks    *tickHTTPHandler
	shutdown *serverShutdownWatcher

	lintCache sharedScan[lintResults]
	stats     cacheMap[scheduleStatsKey, scheduleStats]
}

func (p *schedulePathParams) target(v *apiHandlers, q *apiRequest) (Target, error) {
	return p.load(q, v.sched)
}

// load fetches the schedule, treating one that the caller may not see as not found.
func (p *schedulePathParams) load(q *apiRequest, sched *scheduler.Scheduler) (Target, error) {
	s, err := findSchedule(q.ctx(), sched, p.ID)
	if err == nil && !q.scope.contains(s.Tenant, s.Queue) {
		s, err = scheduler.Schedule{}, scheduler.ErrNotFound
	}
	p.schedule = s
	target := scheduleTarget(&s)
	target.Schedule = p.ID
	return target, err
}

// target authorizes access to a deleted schedule by its last version.
func (p *scheduleHistoryParams) target(v *apiHandlers, q *apiRequest) (Target, error) {
	if _, err := findSchedule(q.ctx(), v.sched, p.ID); !errors.Is(err, scheduler.ErrNotFound) {
		return p.load(q, v.sched)
	}

	for version, err := range v.sched.ScheduleVersions(q.ctx(), p.ID) {
		if errors.Is(err, scheduler.ErrNotFound) {
			break
		}
		if err != nil {
			return Target{Schedule: p.ID}, err
		}
		p.schedule = scheduler.Schedule{ID: p.ID, Task: version.Task, Queue: version.Queue, Tenant: version.Tenant}
	}
	if p.schedule.ID == "" || !q.scope.contains(p.schedule.Tenant, p.schedule.Queue) {
		return Target{Schedule: p.ID}, scheduler.ErrNotFound
	}
	return scheduleTarget(&p.schedule), nil
}

func scheduleTarget(s *scheduler.Schedule) Target {
	return Target{Schedule: s.ID, Task: s.Task, Queue: s.Queue, Tenant: s.Tenant}
}

// findSchedule loads a schedule without checking access.
func findSchedule(ctx context.Context, sched *scheduler.Scheduler, id string) (scheduler.Schedule, error) {
	for s, err := range sched.Schedules(ctx, id) {
		return s, err
	}
	return scheduler.Schedule{}, scheduler.ErrNotFound
}

const (
	defaultRecentTicks   = 40
	defaultUpcomingTicks = 6
)

func (h *scheduleReadHTTPHandler) get(q *apiRequest, in schedulePathParams) (Schedule, error) {
	row, err := h.summarize(q, in.schedule, defaultRecentTicks, defaultUpcomingTicks)
	if err != nil {
		return row, err
	}
	findings, err := h.findings(q)
	if err := q.allowPartial(err); err != nil {
		return row, err
	}
	row.Findings = h.visibleFindings(q, findings, in.ID)
	q.version = strconv.Itoa(in.schedule.Version)
	row.Definition, err = q.redact.redactDefinition(q, &in.schedule)
	return row, err
}

// summarize returns the API form of s, with its recent and upcoming ticks.
func (h *scheduleReadHTTPHandler) summarize(q *apiRequest, s scheduler.Schedule, recent, upcoming int) (Schedule, error) {
	row := Schedule{Schedule: s, Says: describeTrigger(s.Trigger), Soon: upcomingTicks(h.sched, &s, upcoming)}
	if english := internals.DescribeTrigger(s.Trigger, cron.English); english != row.Says.English {
		row.SaysInFull = Words{English: english, Chinese: internals.DescribeTrigger(s.Trigger, cron.Chinese)}
	}
	row.Inherited = q.redact.redactInherited(s.Task, s.Inherited)
	if len(row.Soon) > 0 {
		row.Zone = row.Soon[0].Location().String()
	}

	restrictSchedule(q, h.sched, &row)

	stats, err := h.recentStats(q, &s, recent)
	row.Last, row.Took = stats.last, stats.duration
	return row, q.allowPartial(err)
}

func (h *scheduleReadHTTPHandler) recentStats(q *apiRequest, s *scheduler.Schedule, n int) (scheduleStats, error) {
	scope := q.scope
	load := func(ctx context.Context) (scheduleStats, error) { return h.ticks.recentStats(ctx, scope, s, n) }
	if q.stream != nil { // it would flood the cache with refreshes that outlive the request
		return load(replica.SkipCorrupt(scheduler.Relaxed(q.ctx()), nil))
	}
	key := scheduleStatsKey{id: s.ID, canaryVersion: s.Trial, n: n}
	if !scope.unrestricted() {
		key.scope = fmt.Sprintf("%q %q", scope.Tenants, scope.Queues)
	}
	return h.stats.entry(key).get(q, shortTTL, load)
}

type scheduleStatsKey struct {
	id, scope        string
	canaryVersion, n int
}

// upcomingTicks returns the next n times at which s fires. It returns only s.Next
// for a custom trigger.
func upcomingTicks(sched *scheduler.Scheduler, s *scheduler.Schedule, n int) []time.Time {
	if s.Next.IsZero() || n == 0 {
		return nil
	}
	ticks := internals.Reconciler(sched).NextTicks(s.ID, n)
	if len(ticks) == 0 || ticks[0].Sub(s.Next).Abs() < time.Millisecond { // an interval's times are converted at each read
		return append([]time.Time{s.Next}, ticks[min(len(ticks), 1):]...)
	}
	return ticks
}

func describeTrigger(t scheduler.Trigger) Words {
	return Words{English: t.DescribeIn(cron.English), Chinese: t.DescribeIn(cron.Chinese)}
}

// versions returns the schedule versions that the caller may see, newest first.
func (h *scheduleReadHTTPHandler) versions(q *apiRequest, in scheduleHistoryParams) (Versions, error) {
	out := Versions{Versions: []Version{}}
	before := Target{Schedule: in.ID} // target of the previous version
	for v, err := range h.sched.ScheduleVersions(q.ctx(), in.ID) {
		if err != nil {
			return out, err
		}

		prev, target := before, Target{Schedule: in.ID, Task: v.Task, Queue: v.Queue, Tenant: v.Tenant}
		before = target
		if !q.scope.contains(v.Tenant, v.Queue) {
			continue
		}
		row := Version{
			Version: v.Version, At: v.At, Author: v.Author, Note: v.Note, Trial: message.Display(v.Trial), Task: v.Task, Tenant: v.Tenant,
			Trigger: v.Trigger, Says: describeTrigger(v.Trigger),
			Current: v.Version == in.schedule.Version, OnTrial: v.Version == in.schedule.Trial,
		}

		if q.authorize(ReadInput, target) == nil {
			row.Input = q.redact.redactInput(q.authorize, target, v.Input)
		}
		for _, c := range v.Changes {
			if q.scope.contains(prev.Tenant, prev.Queue) {
				row.Changes = append(row.Changes, q.redact.redactChange(q, prev, target, c))
			}
		}

		out.Versions = append(out.Versions, row)
	}
	slices.Reverse(out.Versions)
	return out, nil
}

// markChangedSince compares rows, the schedules as of a past time, with the current
// ones. It marks each row whose schedule was later changed or deleted.
func (h *scheduleReadHTTPHandler) markChangedSince(q *apiRequest, rows []Schedule) error {
	if h.live == nil {
		return nil
	}
	for i := range rows {
		prev := &rows[i].Schedule
		current, err := findSchedule(q.ctx(), h.live, prev.ID)
		if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
			return err
		}
		exists := err == nil && q.scope.contains(current.Tenant, current.Queue)
		same := current.Version == prev.Version && current.Created.Equal(prev.Created)
		switch {
		case !exists:
			rows[i].Since = "deleted"
		case !same && !maps.EqualFunc(comparableDefinition(&current), comparableDefinition(prev), func(x, y json.RawMessage) bool { return bytes.Equal(x, y) }):
			rows[i].Since = "changed"
		}
	}
	return nil
}

func comparableDefinition(s *scheduler.Schedule) (f Fields) {
	_ = json.Unmarshal(s.Definition(), &f) // always valid
	delete(f, "paused")
	return f
}
