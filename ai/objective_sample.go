package ai

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// A taskSample is the history from which an objective is suggested. Its counts cover
// all runs, and its times at most maxSampledRuns of them.
type taskSample struct {
	succeeded, failed int         // the latter includes expired runs
	successHours      []time.Time // the hours in which successful runs were enqueued, ascending

	complete   bool            // every run was read
	latencies  []time.Duration // from first due to success
	successes  []time.Time
	ages       []time.Duration // of the unfinished runs that are due
	longestLag time.Duration   // from enqueue to success
	fromCreate int             // latencies that start at the enqueue, for lack of a due time
}

// sampledHours is the number of hours that are read of a task with too many runs.
const sampledHours = 40

func sampleTask(ctx context.Context, sched *scheduler.Scheduler, task string, from, now time.Time) (*taskSample, error) {
	counts, err := sched.Count(ctx, scheduler.RunFilter{Tasks: []string{task}, From: from.Truncate(time.Hour)}, "hour", "state")
	if err != nil {
		return nil, err
	}

	// Retention may keep failures for longer than successes, which would inflate their share.
	first := slices.IndexFunc(counts, func(c scheduler.Count) bool { return c.State == scheduler.Succeeded })
	s := new(taskSample)
	if first < 0 {
		return s, nil
	}
	from = counts[first].Time
	total, runsByHour := 0, make(map[int64]int)
	for _, c := range counts {
		if c.Time.Before(from) {
			continue
		}
		total += c.N
		runsByHour[c.Time.Unix()] += c.N
		switch c.State {
		case scheduler.Succeeded:
			s.succeeded += c.N
			s.successHours = append(s.successHours, c.Time)
		case scheduler.Failed, scheduler.Expired:
			s.failed += c.N
		default: // unfinished, or neither a success nor a miss
		}
	}

	s.complete = total <= maxSampledRuns
	if s.complete {
		return s, s.read(ctx, sched, scheduler.RunFilter{Tasks: []string{task}, From: from, Limit: maxSampledRuns}, now)
	}
	hours := pickHours(s.successHours, runsByHour)
	for _, hour := range hours {
		filter := scheduler.RunFilter{Tasks: []string{task}, From: hour, To: hour.Add(time.Hour), Limit: maxSampledRuns / len(hours)}
		if err := s.read(ctx, sched, filter, now); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// pickHours returns up to sampledHours of the given ones. A quarter are the busiest, whose
// last runs wait longest, and the rest are spread evenly.
func pickHours(hours []time.Time, runsByHour map[int64]int) []time.Time {
	if len(hours) <= sampledHours {
		return hours
	}
	const busy, spread = sampledHours / 4, sampledHours - sampledHours/4
	byRuns := slices.SortedStableFunc(slices.Values(hours), func(x, y time.Time) int { return cmp.Compare(runsByHour[y.Unix()], runsByHour[x.Unix()]) })
	picked, rest := slices.Clone(byRuns[:busy]), byRuns[busy:]
	slices.SortFunc(rest, time.Time.Compare)
	for i := range spread {
		picked = append(picked, rest[i*len(rest)/spread])
	}
	return picked
}

func (s *taskSample) read(ctx context.Context, sched *scheduler.Scheduler, filter scheduler.RunFilter, now time.Time) error {
	for r, err := range scanRuns(ctx, sched, filter) {
		if err != nil {
			return err
		}
		due, known := firstDue(&r)
		switch {
		case r.StepKind != "", r.Resolution != nil, r.Canceled: // its time is not the handler's
		case r.State == scheduler.Succeeded:
			s.latencies = append(s.latencies, max(r.Finished.Sub(due), 0))
			s.successes = append(s.successes, r.Finished)
			s.longestLag = max(s.longestLag, r.Finished.Sub(r.Created))
			if !known {
				s.fromCreate++
			}
		case !r.State.Final() && r.State != scheduler.Blocked && due.Before(now):
			s.ages = append(s.ages, now.Sub(due))
		}
	}
	return nil
}

// firstDue estimates when r was first due. A wait or a retry replaces Run.Due, so it
// falls back to the start of the first attempt, or else to the enqueue.
func firstDue(r *scheduler.Run) (due time.Time, known bool) {
	waited := r.Steps > 0 || r.Snoozes > 0
	switch {
	case !waited && len(r.Attempts) > 0 && r.Attempts[0].Number == 1 && !r.Attempts[0].Started.IsZero():
		return r.Attempts[0].Started, true
	case waited, r.Attempt > 1, r.Due.IsZero():
		return r.Created, false
	case r.Due.Before(r.Created):
		return r.Created, true
	case !r.Started.IsZero() && r.Started.Before(r.Due): // Due is an estimate
		return r.Started, true
	}
	return r.Due, true
}

// span returns the time between the first and the last success.
func (s *taskSample) span() time.Duration {
	if len(s.successHours) == 0 {
		return 0
	}
	return s.successHours[len(s.successHours)-1].Sub(s.successHours[0])
}

// longestGap returns the longest time between two successes, or an upper bound
// if not all were read.
func (s *taskSample) longestGap() (gap time.Duration) {
	times, margin := slices.SortedFunc(slices.Values(s.successes), time.Time.Compare), time.Duration(0)
	if !s.complete {
		times, margin = s.successHours, time.Hour+s.longestLag
	}
	for i := 1; i < len(times); i++ {
		gap = max(gap, times[i].Sub(times[i-1]))
	}
	return gap + margin
}
