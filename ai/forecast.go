package ai

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/stat"
)

// A Load is the forecast number of runs and their concurrency in one hour.
type Load struct {
	Time  time.Time `json:"time"`
	Ticks int       `json:"ticks"` // number of schedule ticks; exact unless Estimated

	// Runs estimates ticks plus ad hoc runs, and Low and High give its 90%
	// interval. With less than four weeks of history, only ticks are counted.
	Runs float64 `json:"runs"`
	Low  float64 `json:"low"`
	High float64 `json:"high"`

	Busy  float64 `json:"busy"`  // average concurrency
	Slots int     `json:"slots"` // available concurrency

	// Estimated means that Ticks repeats the last 24 hours, because there are too many
	// schedules to evaluate. [Advisor.Forecast] never sets it.
	Estimated bool `json:"estimated,omitzero"`

	// Incomplete means that Ticks lacks the schedules whose custom triggers are unavailable.
	Incomplete bool `json:"incomplete,omitzero"`
}

func (a *ruleBasedAnalyzer) forecast(ctx context.Context, from, to time.Time, estimate bool) ([]Load, error) {
	ctx = throttle(ctx, a.budget)
	s := &scheduleAnalysisInput{now: time.Now()}
	if !from.Before(to) || to.Sub(from) > 14*24*time.Hour || from.Before(s.now.Truncate(time.Hour)) {
		return nil, fmt.Errorf("ai: forecast from %v to %v: range must be in the future and at most two weeks: %w", from, to, scheduler.ErrInvalid)
	}
	from = from.Truncate(time.Hour)
	var err error
	if s.days, err = a.history.lastDays(ctx, s.now, int(dayRetention/(24*time.Hour))); err != nil {
		return nil, err
	}
	return a.predictLoad(ctx, s, from, to, estimate)
}

func (a *ruleBasedAnalyzer) predictLoad(ctx context.Context, s *scheduleAnalysisInput, from, to time.Time, estimate bool) ([]Load, error) {
	minutes, err := a.countTicks(ctx, s, from, to, estimate)
	incomplete := errors.Is(err, scheduler.ErrTriggerUnavailable) // the other schedules were still counted
	if err != nil && !incomplete {
		return nil, fmt.Errorf("ai: forecast: %w", err)
	}
	slots, err := totalSlots(ctx, a.sched)
	if err != nil {
		return nil, fmt.Errorf("ai: forecast: %w", err)
	}

	loads := make([]Load, (to.Sub(from)+time.Hour-1)/time.Hour)
	for i := range loads {
		loads[i] = Load{Time: from.Add(time.Duration(i) * time.Hour), Slots: slots, Estimated: estimate, Incomplete: incomplete}
	}
	for _, m := range minutes {
		if i := int(m.Time.Sub(from) / time.Hour); i >= 0 && i < len(loads) {
			loads[i].Ticks += m.N
		}
	}

	// The current hour is incomplete, so it is predicted too.
	past, last := adHocRuns(s)
	ahead := int(from.Sub(last) / time.Hour)
	free := stat.Expect(past, ahead+len(loads))
	baseline := s.days[max(len(s.days)-2, 0)].Mean // yesterday's mean durations
	for i := range loads {
		l := &loads[i]
		var e stat.Expectation
		if free != nil {
			e = free[ahead+i]
		}
		n := float64(l.Ticks)
		l.Runs, l.Low, l.High = n+e.Runs, n+e.Low, n+e.High
		l.Busy = (n*baseline[0] + e.Runs*baseline[1]) / 3600
	}
	return loads, nil
}

// countTicks counts the ticks in [from, to). An estimate reads no schedules: it repeats the
// runs of scheduled tasks in the last 24 complete hours.
func (a *ruleBasedAnalyzer) countTicks(ctx context.Context, s *scheduleAnalysisInput, from, to time.Time, estimate bool) (ticks []scheduler.Count, _ error) {
	if !estimate {
		return a.sched.Forecast(ctx, from, to)
	}
	adHoc, end := adHocRuns(s)
	hours, err := a.sched.Count(ctx, scheduler.RunFilter{From: end.Add(-24 * time.Hour), To: end}, "hour")
	for _, c := range hours {
		if i := len(adHoc) - int(end.Sub(c.Time)/time.Hour); i >= 0 && i < len(adHoc) {
			c.N = max(c.N-int(adHoc[i]), 0)
		}
		for at := c.Time.Add(24 * time.Hour); at.Before(to); at = at.Add(24 * time.Hour) {
			ticks = append(ticks, scheduler.Count{Time: at, N: c.N})
		}
	}
	return ticks, err
}

// adHocRuns counts the runs that were enqueued directly rather than by a schedule.
// It returns one count per complete hour, oldest first, and the time at which the
// last of those hours ended.
func adHocRuns(s *scheduleAnalysisInput) (hours []float64, end time.Time) {
	end = s.now.UTC().Truncate(time.Hour)
	for _, d := range s.days {
		for _, n := range d.AdHoc {
			hours = append(hours, float64(n))
		}
	}
	return hours[:len(hours)-24+end.Hour()], end
}
