package ai

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/stat"
)

const (
	lastWeek       = 7 * 24 * time.Hour
	maxTicks       = 10_000 // per simulation
	minSkips       = 5      // per week, to report a finding
	maxLedgerReads = 50     // ledgers read per evaluation
	minRecovered   = 0.5    // fraction of skipped ticks that a fix must recover
)

// checkSkippedTicks finds schedules that miss their firing times (ticks) because an
// earlier run is still active, and suggests a fix. It also uses the run history that
// it loads to report timeouts that are too short or too long.
func (a *ruleBasedAnalyzer) checkSkippedTicks(ctx context.Context, s *scheduleAnalysisInput) (found []Finding, err error) {
	scanned := 0
	for i := range s.schedules {
		sc := &s.schedules[i]
		if scanned == maxLedgerReads || !a.hasSkipped(sc.ID) && !s.mayOverlap(sc) {
			continue
		}
		scanned++

		week, err := loadScheduleWeek(ctx, a.sched, sc, s.now)
		if err != nil {
			return found, err
		}
		a.mu.Lock()
		if delete(a.skipping, sc.ID); week.skipped > 0 {
			a.skipping[sc.ID] = true
		}
		a.mu.Unlock()

		var fix *Draft
		if week.skipped >= minSkips {
			fix = s.draftOverlapFix(sc, week)
			found = append(found, Finding{
				Rule: "skipped", Severity: "warning", Schedule: sc.ID, Task: sc.Task, draft: fix,
				Text: fmt.Sprintf("%s of %s ticks in the last week were skipped because an earlier run was still active", formatCount(week.skipped), formatCount(len(week.ticks))),
			})
		}
		if f := s.checkTimeout(sc, week.attempts); f != nil && fix == nil {
			found = append(found, *f)
		}
	}
	return found, nil
}

// hasSkipped reports whether the last check of this schedule found skipped ticks. If so,
// the schedule is checked again even if its run statistics look normal. They can mislead:
// an attempt may hang and block ticks, yet leave no trace in them once it is retried.
func (a *ruleBasedAnalyzer) hasSkipped(id string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.skipping[id]
}

// mayOverlap is a cheap test of whether sc's runs may overlap: it has an unfinished
// run, or its task recently failed or took longer than the interval between ticks.
func (s *scheduleAnalysisInput) mayOverlap(sc *scheduler.Schedule) bool {
	next, err := sc.Trigger.Next(s.now, 2)
	if err != nil || len(next) < 2 {
		return false
	}
	if len(sc.Live) > 0 {
		return true
	}
	for _, d := range s.days[max(0, len(s.days)-8):] {
		f := d.Tasks[sc.Task]
		if f.Failed > 0 || f.Longest > next[1].Sub(next[0]) { // a hung run eventually fails
			return true
		}
	}
	return false
}

// lastWeekScheduleHistory holds a schedule's ticks and attempts over the last week.
type lastWeekScheduleHistory struct {
	ticks    []stat.Start
	skipped  int
	attempts attemptStats
}

// loadScheduleWeek loads a schedule's ticks and attempts from the last week, for
// simulating changes to it. A skipped tick has no run, so its duration is estimated
// from the previous successful run. Attempts from before the last schedule change
// are ignored, because their timeout may have differed.
func loadScheduleWeek(ctx context.Context, sched *scheduler.Scheduler, sc *scheduler.Schedule, now time.Time) (w lastWeekScheduleHistory, err error) {
	id, from := sc.ID, now.Add(-lastWeek)
	runs := make(map[scheduler.RunID]stat.Start)
	for r, err := range scanRuns(ctx, sched, scheduler.RunFilter{Schedule: id, From: from, Limit: maxTicks}) {
		if err != nil {
			return w, fmt.Errorf("ai: read the runs of schedule %q: %w", id, err)
		}
		runs[r.ID] = occupancy(&r, now)
		if !r.Created.Before(sc.Changed) {
			w.attempts.add(&r)
		}
		if len(runs) == maxTicks && r.Nominal.After(from) {
			from = r.Nominal // ignore ticks older than the sampled runs
		}
	}

	baseline := 10 * time.Millisecond
	for _, r := range runs {
		if r.Good {
			baseline = r.Took
			break
		}
	}

	for t, err := range sched.Ticks(ctx, id, from, now) {
		if err != nil {
			return w, fmt.Errorf("ai: read the ticks of schedule %q: %w", id, err)
		}
		start := stat.Start{At: t.Nominal, Took: baseline, Good: true}
		switch t.Outcome {
		case scheduler.TickRan:
			if r, known := runs[t.Run]; known {
				start.Took, start.Good = r.Took, r.Good
			}
			if start.Good {
				baseline = start.Took
			}
		case scheduler.TickSkipped:
			w.skipped++
		default: // unrelated to overlap
			continue
		}

		w.ticks = append(w.ticks, start)
		if len(w.ticks) == maxTicks {
			break
		}
	}
	return w, nil
}

// occupancy returns r's duration, including retries, and whether r succeeded. An
// unfinished run is measured up to now.
func occupancy(r *scheduler.Run, now time.Time) stat.Start {
	started, ended := r.Started, r.Finished
	if len(r.Attempts) > 0 && !r.Attempts[0].Started.IsZero() {
		started = r.Attempts[0].Started
	}
	if ended.IsZero() {
		ended = now
	}
	if started.IsZero() {
		started = r.Due // running, but its start is not yet reported
	}
	if started.IsZero() || started.After(ended) {
		started = ended
	}
	return stat.Start{Took: ended.Sub(started), Good: r.State == scheduler.Succeeded}
}

// policyOf reads a schedule definition's overlap policy and timeout for [stat.Replay].
// An unset timeout stays zero. The simulation need not apply the default timeout,
// because it uses the durations of real runs, which were already subject to it.
func policyOf(definition json.RawMessage) (p stat.Policy) {
	var d struct{ Overlap, Timeout string }
	_ = json.Unmarshal(definition, &d) // always valid
	p.Overlap, _, _ = strings.Cut(d.Overlap, "(")
	_, _ = fmt.Sscanf(d.Overlap, "queue(%d)", &p.Queue)
	p.Timeout, _ = time.ParseDuration(d.Timeout)
	return p
}

// draftOverlapFix drafts a change that makes sc skip fewer ticks. It first
// simulates a shorter timeout, and then an overlap policy that queues one tick. It
// returns nil if neither helps enough.
func (s *scheduleAnalysisInput) draftOverlapFix(sc *scheduler.Schedule, week lastWeekScheduleHistory) *Draft {
	before := policyOf(effectiveDefinition(sc))
	if before.Overlap != "" && before.Overlap != "skip" {
		return nil
	}
	as := stat.Replay(week.ticks, before)
	d := &Draft{Schedule: sc.ID, Version: sc.Version, By: "rule:skipped"}

	if timeout, facts := s.suggestTimeout(sc.Task); timeout > 0 && (before.Timeout == 0 || timeout < before.Timeout) {
		timeout = max(timeout, before.Timeout/2) // an explicit value can at most be halved
		with := before
		with.Timeout = timeout
		if o := stat.Replay(week.ticks, with); helps(as, o) {
			d.Set, d.Evidence = scheduleOrQueuePatch{"timeout": timeout.String()}.json(), facts
			d.Why = "hung runs block later ticks, and successful runs finish well within this timeout"
			return d
		}
	}

	with := before
	with.Overlap, with.Queue = "queue", 1
	if o := stat.Replay(week.ticks, with); helps(as, o) {
		d.Set = scheduleOrQueuePatch{"overlap": "queue(1)"}.json()
		d.Why = "if the previous run has not finished, the next one can wait for it instead of being skipped"
		return d
	}
	return nil
}

// helps reports whether a simulated schedule change is worth proposing. The change must
// prevent at least half of the skipped ticks, and at least one. It also must not cut off
// additional successful runs, as a timeout that is too short would.
func helps(before, after stat.Outcome) bool {
	return after.Ended <= before.Ended && float64(before.Skipped-after.Skipped) >= max(minRecovered*float64(before.Skipped), 1)
}
