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
func (p *Proposal) withCanary() json.RawMessage {
	set := make(scheduleOrQueuePatch)
	if err := json.Unmarshal(p.Set, &set); err != nil {
		panic(fmt.Sprintf("ai: decode fields of proposal %s: %v", p.ID, err)) // unreachable: validated when proposed
	}
	set["canary"] = scheduleOrQueuePatch{"share": canaryShare, "runs": canaryRuns, "failures": allowedFailures(p.Watch.Before.Lost)}
	return set.json()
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
