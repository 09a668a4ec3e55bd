package console

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/chansync"
)

type tickHTTPHandler struct {
	sched *scheduler.Scheduler
	now   func() time.Time

	nextDay     sharedScan[Forecast]
	forecasting chansync.Mutex // held while counting the ticks of many schedules in another period
}

// maxTicks is the most ticks in one response. For schedules that fire often, clients
// request daily counts instead.
const maxTicks = 2000

// history is like [scheduler.Scheduler.Ticks], but yields only the ticks in scope, and ends
// without an error when the schedule's trigger cannot be evaluated.
func (h *tickHTTPHandler) history(ctx context.Context, scope Scope, id string, from, to time.Time) iter.Seq2[scheduler.Tick, error] {
	return func(yield func(scheduler.Tick, error) bool) {
		for t, err := range visibleTicks(ctx, h.sched, scope, id, h.sched.Ticks(ctx, id, from, to)) {
			if errors.Is(err, scheduler.ErrTriggerUnavailable) || !yield(t, err) {
				return
			}
		}
	}
}

func (in *tickRangeQuery) timeRange(now time.Time, defaultDays int) (from, to time.Time) {
	if to = in.To; to.IsZero() {
		to = now
	}
	if from = in.From; from.IsZero() {
		from = to.AddDate(0, 0, -defaultDays)
	}
	return from, to
}

// lastTicks returns a schedule's last n recorded ticks, oldest first. The history
// cannot be read backward. lastTicks therefore guesses a start time from how often
// the schedule fires, and retries from an earlier time until it has n ticks.
func (h *tickHTTPHandler) lastTicks(ctx context.Context, scope Scope, s *scheduler.Schedule, n int) ([]scheduler.Tick, error) {
	interval := 24 * time.Hour
	if upcoming := upcomingTicks(h.sched, s, 3); len(upcoming) == 3 {
		interval = upcoming[2].Sub(upcoming[0]) / 2
	}

	now := h.now()
	for lookback := time.Duration(n) * interval * 3 / 2; ; lookback *= 8 {
		from := now.Add(-lookback)
		fullHistory := lookback > 10*365*24*time.Hour || lookback <= 0 || from.Before(s.Created.Add(-24*time.Hour))
		if fullHistory {
			from = time.Time{}
		}

		var last []scheduler.Tick
		for t, err := range h.history(ctx, scope, s.ID, from, time.Time{}) {
			if err != nil {
				return nil, err
			}
			if last = append(last, t); len(last) > 2*n {
				last = slices.Delete(last, 0, len(last)-n)
			}
		}
		if len(last) >= n || fullHistory {
			return last[max(0, len(last)-n):], nil
		}
	}
}

// describeTick returns the API form of a tick, including its run's state, and the run's
// duration if it has finished.
func (h *tickHTTPHandler) describeTick(ctx context.Context, s *scheduler.Schedule, t scheduler.Tick) (Tick, time.Duration, error) {
	out := Tick{
		Mark:  Mark{At: t.Nominal, Outcome: t.Outcome, Run: t.Run, Trial: t.Version != 0 && t.Version == s.Trial},
		Until: t.Until, Reason: maskText(t.Reason), Version: t.Version, Decided: t.Decided, Backfilled: t.Backfilled,
	}
	if t.Late > 0 {
		out.Late = t.Late.String()
	}
	if t.Run.IsZero() || t.Outcome != scheduler.TickRan {
		return out, 0, nil
	}

	r, err := h.sched.Get(ctx, t.Run)
	if errors.Is(err, scheduler.ErrNotFound) {
		return out, 0, nil // ticks are retained longer than runs
	}
	if err != nil {
		return out, 0, err
	}
	if out.State = r.State.String(); r.State == scheduler.Failed {
		out.failure = errorLine(&r)
		out.failedAt, _ = failureTimes(&r)
	}
	if !r.State.Final() {
		return out, 0, nil
	}

	d := attemptDuration(&r)
	if d > 0 {
		out.Took = d.String()
	}
	return out, d, nil
}

func (h *tickHTTPHandler) list(q *apiRequest, in tickRangeQuery) (Ticks, error) {
	now := h.now()
	from, to := in.timeRange(now, 14)
	zone := in.owner.Zone
	out := Ticks{Zone: zone.String(), Ticks: []Tick{}, Deleted: in.owner.Deleted, DeletedBy: in.owner.DeletedBy}

	for t, err := range h.history(q.ctx(), q.scope, in.ID, from, to) {
		if err != nil {
			return out, err
		}
		if len(out.Ticks) == maxTicks {
			out.More = t.Nominal
			break
		}
		tick, _, err := h.describeTick(q.ctx(), &in.schedule, t)
		if err != nil {
			return out, err
		}
		out.Ticks = append(out.Ticks, tick)
	}

	today := now.In(zone)
	tomorrow := time.Date(today.Year(), today.Month(), today.Day()+1, 0, 0, 0, 0, zone)
	for _, at := range upcomingTicks(h.sched, &in.schedule, 1500) {
		if at.Before(tomorrow) {
			out.Soon = append(out.Soon, at)
		}
	}
	return out, nil
}

func (h *tickHTTPHandler) days(q *apiRequest, in tickRangeQuery) (Days, error) {
	out := Days{Zone: in.owner.Zone.String(), Days: []Day{}}
	from, to := in.timeRange(h.now(), 30)

	var durations []time.Duration
	finishDay := func() {
		if n := len(out.Days); n > 0 {
			out.Days[n-1].Took50, out.Days[n-1].Took99 = percentile(durations, 50), percentile(durations, 99)
		}
		durations = nil
	}

	for t, err := range h.history(q.ctx(), q.scope, in.ID, from, to) {
		if err != nil {
			return out, err
		}

		at := t.Nominal
		day := time.Date(at.Year(), at.Month(), at.Day(), 0, 0, 0, 0, at.Location())
		if n := len(out.Days); n == 0 || !out.Days[n-1].Day.Equal(day) {
			finishDay()
			out.Zone = at.Location().String()
			out.Days = append(out.Days, Day{Day: day, Outcomes: make(map[string]int)})
		}

		tick, duration, err := h.describeTick(q.ctx(), &in.schedule, t)
		if err != nil {
			return out, err
		}
		if duration > 0 {
			durations = append(durations, duration)
		}
		out.Days[len(out.Days)-1].add(&tick, t.Late)
	}
	finishDay()
	return out, nil
}

func (d *Day) add(t *Tick, late time.Duration) {
	outcome := t.Outcome.String()
	if t.State == scheduler.Failed.String() {
		outcome = t.State
	}
	d.Outcomes[outcome]++
	if late > time.Second {
		d.Late++
	}
}

type scheduleStats struct {
	last     []Mark
	duration string
}

func (h *tickHTTPHandler) recentStats(ctx context.Context, scope Scope, s *scheduler.Schedule, n int) (stats scheduleStats, err error) {
	ticks, err := h.lastTicks(ctx, scope, s, n)
	if err != nil {
		return stats, err
	}
	var durations []time.Duration
	for _, t := range ticks {
		tick, d, err := h.describeTick(ctx, s, t)
		if err != nil {
			return stats, err
		}
		if d > 0 {
			durations = append(durations, d)
		}
		stats.last = append(stats.last, tick.Mark)
	}
	stats.duration = percentile(durations, 50)
	return stats, nil
}
