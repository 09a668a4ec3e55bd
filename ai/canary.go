package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/stat"
	"github.com/escapement-go/scheduler/records"
)

const (
	canaryRuns  = 20
	canaryShare = 0.5 // fraction of ticks
)

// withCanary returns the proposed schedule fields plus a "canary" field, which
// makes the scheduler try them on some runs and then promote or discard them.
func (ca *proposalApplier) withCanary(ctx context.Context, p *Proposal) (json.RawMessage, error) {
	set := make(scheduleOrQueuePatch)
	if err := json.Unmarshal(p.Set, &set); err != nil {
		panic(fmt.Sprintf("ai: decode fields of proposal %s: %v", p.ID, err)) // unreachable: validated when proposed
	}

	// The failed attempts of an unfinished run count too, so allow those that were normal.
	retries, err := ca.neededRetries(ctx, p)
	if err != nil {
		return nil, fmt.Errorf("ai: read the runs of schedule %q: %w", p.Schedule, err)
	}
	if attempts, ok := set["attempts"].(float64); ok && attempts >= 1 {
		retries = min(retries, int(attempts)-1)
	}
	set["canary"] = scheduleOrQueuePatch{"share": canaryShare, "runs": canaryRuns, "failures": allowedFailures(p.Watch.Before.Lost) + retries}
	return set.json(), nil
}

// neededRetries returns the most retries that a successful run of p's schedule needed
// in the week before p was approved.
func (ca *proposalApplier) neededRetries(ctx context.Context, p *Proposal) (n int, err error) {
	approved := p.Watch.Since
	for r, err := range scanRuns(ctx, ca.sched, scheduler.RunFilter{
		Schedule: p.Schedule, States: []scheduler.RunState{scheduler.Succeeded},
		From: approved.Add(-lastWeek), To: approved, Limit: maxSampledRuns,
	}) {
		if err != nil {
			return 0, err
		}
		if r.Finished.Before(approved) { // so that every node gets the same result
			n = max(n, r.Attempt-1)
		}
	}
	return n, nil
}

// allowedFailures returns how many of a canary's runs may fail before its failure
// rate is significantly worse than the schedule's rate before the change.
func allowedFailures(before stat.Share) (n int) {
	if before.Of < canaryRuns {
		return 0 // too few earlier runs to compare with
	}
	for n < canaryRuns && !stat.Worse(before, stat.Share{Bad: n + 1, Of: canaryRuns}) {
		n++
	}
	return n
}

// checkCanary updates a proposal once its canary has ended. A canary tests a proposed
// schedule change on a share of the runs. If the scheduler adopted the change,
// monitoring for regressions begins. If not, the proposal is closed as [Reverted].
func (m *regressionMonitor) checkCanary(ctx context.Context, r records.Record[Proposal], sc *scheduler.Schedule, now time.Time) error {
	p := &r.Value
	if sc.Trial == p.Watch.Version {
		return nil
	}

	how := ""
	for v, err := range m.sched.ScheduleVersions(ctx, p.Schedule) {
		if err != nil {
			return err
		}
		if v.Version == p.Watch.Version {
			how = v.Trial
		}
	}
	if !strings.HasPrefix(how, "promoted") {
		_, err := m.proposals.close(ctx, r, Reverted, "advisor", "canary: "+cmp.Or(how, "superseded by another change"))
		return err
	}
	p.Watch.Trial, p.Watch.Since = false, now.UTC().Round(0)
	_, err := m.proposals.write(ctx, r, "advisor", "canary: "+how)
	return err
}
