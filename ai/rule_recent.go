package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/stat"
)

type retryGroupKey struct{ schedule, task string }

// checkRecentRuns samples the newest runs of the last week to detect two problems:
// retry backoffs that are too short, and slow workers.
func (a *ruleBasedAnalyzer) checkRecentRuns(ctx context.Context, s *scheduleAnalysisInput) (found []Finding, err error) {
	retries := make(map[retryGroupKey][]stat.Retry)
	took := make(map[string]map[string][]time.Duration) // by worker and task
	for r, err := range scanRuns(ctx, a.sched, scheduler.RunFilter{From: s.now.Add(-lastWeek), Limit: maxSampledRuns}) {
		if err != nil {
			return nil, err
		}
		if len(r.Attempts) > 0 {
			by := retryGroupKey{r.Schedule, r.Task}
			retries[by] = append(retries[by], retriesOf(&r)...)
		}
		if r.State == scheduler.Succeeded && r.Worker != "" {
			if took[r.Worker] == nil {
				took[r.Worker] = make(map[string][]time.Duration)
			}
			took[r.Worker][r.Task] = append(took[r.Worker][r.Task], r.Finished.Sub(r.Started))
		}
	}

	for _, by := range slices.SortedFunc(maps.Keys(retries), func(x, y retryGroupKey) int {
		return cmp.Or(cmp.Compare(x.schedule, y.schedule), cmp.Compare(x.task, y.task))
	}) {
		sc, err := findSchedule(ctx, a.sched, by.schedule)
		if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
			return found, err
		}
		if sc.ID != by.schedule { // the schedule was deleted
			continue
		}
		if f := checkBackoff(by, &sc, retries[by]); f != nil {
			found = append(found, *f)
		}
	}
	return append(found, slowWorkers(took)...), nil
}

// retriesOf returns the delay and outcome of each retry of a run.
func retriesOf(r *scheduler.Run) (list []stat.Retry) {
	for i, failed := range r.Attempts {
		next, good := r.Started, r.State == scheduler.Succeeded // r.Attempts holds only unsuccessful attempts
		if i+1 < len(r.Attempts) {
			next, good = r.Attempts[i+1].Started, false
		} else if !good {
			break
		}
		if wait := next.Sub(failed.Finished); failed.Outcome == "failed" && wait >= 0 {
			list = append(list, stat.Retry{Wait: wait, Good: good})
		}
	}
	return list
}

// checkBackoff proposes a longer backoff if early retries fail more often than late ones.
func checkBackoff(by retryGroupKey, sc *scheduler.Schedule, retries []stat.Retry) *Finding {
	wait, sooner, later := stat.Patience(retries)
	if wait == 0 {
		return nil
	}
	why := fmt.Sprintf("%s of retries within %v failed, compared with %s of later ones", formatPercent(sooner.Bad, sooner.Of), wait, formatPercent(later.Bad, later.Of))
	f := &Finding{Rule: "hasty", Severity: "note", Schedule: by.schedule, Task: by.task, Text: why}

	backoff := 2 * wait // jitter halves the average delay
	if by.schedule == "" {
		f.Text += fmt.Sprintf(": set scheduler.Backoff{Initial: %s}", goDuration(backoff))
		return f
	}
	var is struct {
		Backoff string
		Max     string `json:"max_backoff"`
	}
	_ = json.Unmarshal(effectiveDefinition(sc), &is) // always valid
	if now, _ := time.ParseDuration(is.Backoff); now >= backoff {
		return nil // already fixed
	}

	set := scheduleOrQueuePatch{"backoff": backoff.String()}
	if limit, _ := time.ParseDuration(is.Max); limit > 0 && limit < backoff {
		set["max_backoff"] = backoff.String()
	}
	f.draft = &Draft{Schedule: by.schedule, Version: sc.Version, Set: set.json(), Why: why, By: "rule:hasty"}
	return f
}

// slowWorkers finds workers that run the same tasks more slowly than the others.
func slowWorkers(took map[string]map[string][]time.Duration) (found []Finding) {
	const tooSlow = 0.8
	for _, worker := range slices.Sorted(maps.Keys(took)) {
		others := make(map[string][]time.Duration)
		for name, tasks := range took {
			for task, list := range tasks {
				if name != worker {
					others[task] = append(others[task], list...)
				}
			}
		}
		if pace := stat.Pace(took[worker], others); pace < tooSlow {
			found = append(found, Finding{
				Rule: "slow-worker", Severity: "warning",
				Text: fmt.Sprintf("the same tasks take %.2g times as long on worker %s as on the others", 1/pace, worker),
			})
		}
	}
	return found
}

// spreadHotMinute proposes moving cron schedules out of the overloaded minute starting
// at hot, those with the longest runs first, until workers can handle the rest.
func (a *ruleBasedAnalyzer) spreadHotMinute(ctx context.Context, s *scheduleAnalysisInput, hot time.Time) (found []Finding, err error) {
	const limit = 10 // each needs a review
	slots, err := totalSlots(ctx, a.sched)
	if err != nil || slots == 0 || s.partial { // a part of the schedules would understate the load
		return nil, err
	}

	type scheduleBusyTime struct {
		sc   *scheduler.Schedule
		busy time.Duration // slot time used within the minute
		cron string        // replacement expression; "" if the minute is not fixed
	}
	var starts []scheduleBusyTime
	var busy time.Duration
	yesterday := s.days[max(len(s.days)-2, 0)].Tasks
	for i := range s.schedules {
		sc := &s.schedules[i]
		next, err := sc.Trigger.Next(hot.Add(-1), 1) // fails for custom triggers
		if sc.Paused || err != nil || len(next) == 0 || next[0].Sub(hot) >= time.Minute {
			continue
		}
		b := scheduleBusyTime{sc, min(yesterday[sc.Task].Median, time.Minute), hashMinute(sc.Definition())}
		busy += b.busy
		starts = append(starts, b)
	}

	capacity := time.Duration(slots) * time.Minute * 4 / 5
	why := fmt.Sprintf("%d schedules start at %s and need %s of the worker slots in that minute; write H in the cron minute field to spread them out",
		len(starts), hot.UTC().Format("15:04 MST"), formatPercent(int(busy/time.Millisecond), slots*60_000))
	slices.SortStableFunc(starts, func(x, y scheduleBusyTime) int { return cmp.Compare(y.busy, x.busy) })
	for _, b := range starts {
		if busy <= capacity || len(found) == limit {
			break
		}
		if b.cron == "" || b.busy == 0 { // cannot be moved, or would not help
			continue
		}
		busy -= b.busy
		found = append(found, Finding{
			Rule: string(scheduler.RuleHotMinute), Severity: "warning", Schedule: b.sc.ID, Task: b.sc.Task, Text: why, lint: true,
			draft: &Draft{Schedule: b.sc.ID, Version: b.sc.Version, Set: scheduleOrQueuePatch{"cron": b.cron}.json(), Why: why, By: "rule:" + string(scheduler.RuleHotMinute)},
		})
	}
	return found, nil
}

// hashMinute returns a schedule's cron expression with the minute field replaced by
// "H", which picks a minute by hashing to spread load. It returns "" unless the
// minute field is a single number.
func hashMinute(definition json.RawMessage) string {
	var d struct{ Cron string }
	_ = json.Unmarshal(definition, &d) // always valid
	parts := strings.Fields(d.Cron)
	minute := len(parts) - 5 // skip the optional seconds field
	if minute < 0 || minute > 1 || strings.Trim(parts[minute], "0123456789") != "" {
		return ""
	}
	parts[minute] = "H"
	return strings.Join(parts, " ")
}
