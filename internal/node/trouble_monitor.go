package node

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node/failing"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

const (
	// The pause between checks is troubleDuty times their duration, within these limits.
	troubleInterval    = 10 * time.Second
	maxTroubleInterval = time.Minute
	troubleDuty        = 20

	lapsesPerCheck = 50_000 // see [failing.VerifyLapses]
)

// A troubleMonitor keeps the verdicts of the leader's [troubleDetector] on every node.
// Health, Explain and the log read them here, and alerts follow from Health. The checks
// run in the background, so neither a reader nor a run pays for them.
type troubleMonitor struct {
	replica *replica.Replica
	peers   *PeerClient
	sites   *SiteMonitor
	log     *slog.Logger
	applied chan struct{} // signaled for each log entry

	latest atomic.Pointer[[]health.Problem]
	losses atomic.Pointer[[]health.Problem] // a follower's copy; see [Node.lossProblems]
}

// problems returns the latest verdicts, which the caller must not modify.
func (m *troubleMonitor) problems() []health.Problem {
	if latest := m.latest.Load(); latest != nil {
		return *latest
	}
	return nil
}

// run refreshes the verdicts until ctx is done.
func (m *troubleMonitor) run(ctx context.Context, detector *troubleDetector) {
	testClock := timeskip.From(ctx)
	poller := testClock.NewPoller("the check for failing tasks")
	defer poller.Stop()

	// A virtual clock may pass years, so skip the checks that cannot find anything new.
	mayIdle := clock.Steady(m.replica.Clock()) && m.replica.SingleNode()
	changed := time.Now()
	for {
		failing.VerifyLapses(ctx, m.replica, lapsesPerCheck)
		started, pause := testClock.Now(), troubleInterval
		m.refresh(ctx, detector)
		if m.replica.Raft().Leading() {
			pause = min(max(troubleDuty*testClock.Since(started), pause), maxTroubleInterval)
		}

		select {
		case <-m.applied:
			changed = time.Now()
		default:
			if mayIdle && (time.Since(changed) > detector.horizon()+troubleInterval || !m.hasLiveRuns() && !detector.awaitsRecovery) {
				select {
				case <-m.applied:
					changed = time.Now()
				case <-ctx.Done():
				}
			}
		}
		if !poller.Sleep(ctx, pause) {
			return
		}
	}
}

func (m *troubleMonitor) hasLiveRuns() (ok bool) {
	m.replica.View(func(st *store.State) { ok = st.Live() > 0 })
	return ok
}

// refresh applies the rules on the leader, and copies its verdicts on a follower. The
// previous verdicts stand while no leader responds.
func (m *troubleMonitor) refresh(ctx context.Context, detector *troubleDetector) {
	if m.replica.Raft().Leading() {
		m.losses.Store(nil)
		if found := detector.find(ctx); ctx.Err() == nil {
			m.logChanges(m.problems(), found)
			m.latest.Store(&found)
		}
		return
	}

	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	if response, err := m.peers.request(ctx, "", peerRequest{Trouble: true}); err == nil {
		m.latest.Store(&response.Trouble)
		m.losses.Store(&response.LossProblems)
		m.sites.ofLeader.Store(&response.SiteProblems)
	}
}

// logChanges logs each warning once when it begins and once when it ends.
func (m *troubleMonitor) logChanges(before, after []health.Problem) {
	absent := func(p health.Problem, from []health.Problem) bool {
		return p.Severity != health.Info && !slices.ContainsFunc(from, func(other health.Problem) bool {
			return other.Kind == p.Kind && other.Subject == p.Subject && other.Severity == p.Severity
		})
	}
	for _, p := range after {
		if absent(p, before) {
			m.log.Warn("schedule or task needs attention", keyProblem, p.Kind, keySubject, p.Subject, keyReason, p.Reason)
		}
	}
	for _, p := range before {
		if absent(p, after) {
			m.log.Info("schedule or task recovered", keyProblem, p.Kind, keySubject, p.Subject)
		}
	}
}

// notes returns text to append to the explanation of an unfinished run that is part of
// a reported problem. It has no details, since those may concern other tenants' runs.
func (m *troubleMonitor) notes(run *store.Run) (notes string) {
	if run.State.Final() {
		return ""
	}
	for _, p := range m.problems() {
		ofTask, ofRun := p.Subject == run.Spec.Task, p.Run == run.ID.String()
		switch {
		case p.Is(health.ScheduleRetrying) && ofRun:
			notes += "; " + message.ScheduleKeepsFailing
		case p.Is(health.TaskFailing) && ofTask && run.Failures > 0:
			notes += "; " + message.TaskKeepsFailing
		case p.Is(health.SlotsHeld) && ofTask:
			notes += "; " + message.TaskMayHang
		case p.Is(health.WorkflowOversized) && ofRun:
			notes += "; " + message.WorkflowKeepsGrowing
		}
	}
	return notes
}
