package ai

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/stat"
	"github.com/escapement-go/scheduler/records"
)

// A Watch holds the data for checking whether a change made things worse. The
// [Advisor] runs that check after one of its suggestions (a [Proposal]) is applied.
type Watch struct {
	Since   time.Time `json:"since"`
	Version int       `json:"version,omitzero"` // resulting schedule version; 0 until applied
	Trial   bool      `json:"trial,omitzero"`   // the version is still a canary
	By      string    `json:"by"`               // the approver
	Before  Health    `json:"before"`           // baseline from the preceding week
	Looked  int       `json:"looked,omitzero"`  // sample size at the last comparison

	// Operation identifies a pause or resume by filter; see [scheduler.Scheduler.UndoSchedules].
	Operation scheduler.RunID `json:"operation,omitzero"`
}

// Health holds the failure and skip rates of a schedule or queue.
type Health struct {
	Lost   stat.Share `json:"lost"`   // runs that failed permanently or expired
	Runs   stat.Share `json:"runs"`   // runs with a failed attempt
	Ticks  stat.Share `json:"ticks"`  // skipped ticks
	Others stat.Share `json:"others"` // failures among all other runs, as a control group
}

const (
	firstComparison = 20 // runs before the first comparison
	minMonitorTime  = 24 * time.Hour
	minMonitorRuns  = 50
	maxMonitorTime  = 7 * 24 * time.Hour
)

// regressionMonitor compares applied changes with their baseline and reverts regressions.
type regressionMonitor struct {
	sched     *scheduler.Scheduler
	proposals *proposalStore
	applier   *proposalApplier
}

func (m *regressionMonitor) checkAll(ctx context.Context, now time.Time) (err error) {
	for r, opErr := range m.proposals.records.All(ctx) {
		if opErr != nil {
			return errors.Join(err, opErr)
		}
		if r.Value.State != Watched {
			continue
		}
		if opErr := m.check(ctx, r, now); opErr != nil && !errors.Is(opErr, scheduler.ErrConflict) { // a conflict is another leader's update
			err = errors.Join(err, opErr)
		}
	}
	return err
}

func (m *regressionMonitor) check(ctx context.Context, r records.Record[Proposal], now time.Time) error {
	p := &r.Value
	if p.hasFilter() && now.Sub(r.Changed) < takeoverDelay {
		return nil
	}
	if p.Watch.Version == 0 {
		_, err := m.applier.activate(ctx, r)
		return err
	}

	if p.Queue != "" {
		q, err := findQueue(ctx, m.sched, p.Queue)
		if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
			return err
		}
		if q.Limit != limitOf(p.Set) {
			_, err = m.proposals.close(ctx, r, Kept, "advisor", "monitoring stopped because the limit was changed again")
			return err
		}
		return m.compare(ctx, r, now)
	}

	sc, err := findSchedule(ctx, m.sched, p.Schedule)
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return err
	}
	if p.Watch.Trial {
		return m.checkCanary(ctx, r, &sc, now)
	}
	if sc.Version != p.Watch.Version {
		state, what := Kept, "monitoring stopped because the schedule was changed again"
		if back, err := m.applier.versionWithNote(ctx, p.Schedule, p.Watch.Version, p.revertNote()); err != nil {
			return err
		} else if back > 0 { // reverted by a process that crashed before recording it
			state, what = Reverted, fmt.Sprintf("reverted by version %d", back)
		}
		_, err := m.proposals.close(ctx, r, state, "advisor", what)
		return err
	}

	return m.compare(ctx, r, now)
}

// compare checks whether an applied proposal has made failures more frequent, and
// reverts it if so. Otherwise it marks the proposal as [Kept] when monitoring ends.
//
// Repeating a statistical test causes false positives. The test therefore runs only
// each time the run count doubles, and once at the end.
func (m *regressionMonitor) compare(ctx context.Context, r records.Record[Proposal], now time.Time) error {
	p := &r.Value
	is, err := m.health(ctx, p, p.Watch.Since, now)
	if err != nil {
		return err
	}
	n, watched := is.Runs.Of, now.Sub(p.Watch.Since)
	over := watched > maxMonitorTime || watched > minMonitorTime && n >= minMonitorRuns && !stat.Worse(p.Watch.Before.Others, is.Others)
	if !over && n < max(firstComparison, 2*p.Watch.Looked) {
		return nil
	}

	if what := is.worseThan(p.Watch.Before); what != "" {
		_, err = m.applier.revert(ctx, r, "advisor", what)
		return err
	}
	if over {
		_, err = m.proposals.close(ctx, r, Kept, "advisor", fmt.Sprintf("no regression in %s; %s had a failure", formatRuns(n), formatCount(is.Runs.Bad)))
		return err
	}
	p.Watch.Looked = n
	_, err = m.proposals.write(ctx, r, "advisor", fmt.Sprintf("no regression after %s", formatRuns(n)))
	return err
}

// worseThan returns a message if h's failure or skip rate is significantly above the
// baseline, and "" otherwise. It also returns "" if unrelated runs fail more often
// too, because the monitored change is then unlikely to be the cause.
func (h Health) worseThan(before Health) string {
	if stat.Worse(before.Others, h.Others) {
		return ""
	}
	if stat.Worse(before.Lost, h.Lost) {
		return fmt.Sprintf("%s of %s did not succeed, compared with %s the week before", formatCount(h.Lost.Bad), formatRuns(h.Lost.Of), formatPercent(before.Lost.Bad, before.Lost.Of))
	}
	if stat.Worse(before.Runs, h.Runs) {
		return fmt.Sprintf("%s of %s had a failed attempt, compared with %s the week before", formatCount(h.Runs.Bad), formatRuns(h.Runs.Of), formatPercent(before.Runs.Bad, before.Runs.Of))
	}
	if stat.Worse(before.Ticks, h.Ticks) {
		return fmt.Sprintf("%s of %s ticks were skipped, compared with %s the week before", formatCount(h.Ticks.Bad), formatCount(h.Ticks.Of), formatPercent(before.Ticks.Bad, before.Ticks.Of))
	}
	return ""
}

// health returns the failure and skip rates of p's schedule or queue in a time range.
func (m *regressionMonitor) health(ctx context.Context, p *Proposal, from, to time.Time) (h Health, err error) {
	all := scheduler.RunFilter{From: from, To: to}
	if p.Queue != "" {
		all = scheduler.RunFilter{FinishedSince: from} // backlogged runs may have been enqueued much earlier
	}
	filter := all
	filter.Schedule, filter.Limit = p.Schedule, maxTicks
	if p.Queue != "" {
		filter.Queues = []string{p.Queue}
	} else if _, err := findSchedule(ctx, m.sched, p.Schedule); errors.Is(err, scheduler.ErrNotFound) {
		return h, nil // the schedule is new
	}
	failed, scanned := 0, 0
	for r, err := range scanRuns(ctx, m.sched, filter) {
		if err != nil {
			return h, err
		}
		if h.add(&r); r.State == scheduler.Failed {
			failed++
		}
		if scanned++; scanned == maxTicks {
			all.From = r.ID.Time() // keep older, unsampled runs out of the control group
		}
	}

	if p.Schedule != "" {
		if h.Ticks, err = m.skipRate(ctx, p.Schedule, all.From, to); err != nil {
			return h, err
		}
	}

	counts, err := m.sched.Count(ctx, all, "state")
	for _, c := range counts {
		h.Others.Of += c.N
		if c.State == scheduler.Failed {
			h.Others.Bad += c.N
		}
	}
	h.Others.Of -= h.Runs.Of
	h.Others.Bad -= failed
	return h, err
}

func (m *regressionMonitor) skipRate(ctx context.Context, id string, from, to time.Time) (ticks stat.Share, err error) {
	for t, err := range m.sched.Ticks(ctx, id, from, to) {
		if err != nil {
			return ticks, err
		}
		if ticks.Of++; t.Outcome == scheduler.TickSkipped {
			ticks.Bad++
		}
		if ticks.Of == maxTicks {
			break
		}
	}
	return ticks, nil
}

func (h *Health) add(r *scheduler.Run) {
	if bad := lastError(r) != ""; bad || r.State.Final() {
		h.Runs.Of++
		if bad {
			h.Runs.Bad++
		}
	}

	switch r.State {
	case scheduler.Succeeded:
		h.Lost.Of++
	case scheduler.Failed, scheduler.Expired:
		h.Lost.Of++
		h.Lost.Bad++
	default: // unfinished, canceled or skipped
	}
}
