package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

const (
	objectiveInterval = 10 * time.Second
	describeInterval  = time.Minute // between updates of an open problem's text
)

// An objectiveMonitor judges the objectives during one term of leadership, and stores its
// verdicts. It is not safe for concurrent use.
type objectiveMonitor struct {
	*ObjectiveService
	runs *RunService
	log  *slog.Logger

	reported  []string         // the tasks that may have a stored report
	described map[string]int64 // by task: ns elapsed at which its problem's text was written
}

// leadObjectives checks the objectives until ctx is done.
func (n *Node) leadObjectives(ctx context.Context) {
	m := &objectiveMonitor{ObjectiveService: n.Objectives, runs: n.Runs, log: n.log, described: make(map[string]int64)}
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		clear(m.unsaved)
	}()

	for record := range cluster.Walk(m.replica.Raft(), (*store.State).Records) {
		if record.Space == objectiveSpace {
			m.reported = append(m.reported, record.Key)
		}
	}
	for ctx.Err() == nil {
		if len(m.reported)+len(m.tasks()) > 0 {
			m.poll(ctx)
		}
		select {
		case <-m.applied:
		case <-ctx.Done():
		}
	}
}

// poll checks the objectives until ctx is done or no task has one. It also sleeps before the first
// check, so that workers can deliver the results that a failover has delayed.
func (m *objectiveMonitor) poll(ctx context.Context) {
	poller := timeskip.From(ctx).NewPoller("the check of objectives")
	defer poller.Stop()

	// A virtual clock may pass years, so skip the checks that cannot find anything new.
	mayIdle := clock.Steady(m.replica.Clock()) && m.replica.SingleNode()
	changed := time.Now()
	for poller.Sleep(ctx, objectiveInterval) {
		m.checkAll(ctx)
		if len(m.reported) == 0 {
			return
		}

		select {
		case <-m.applied:
			changed = time.Now()
		default:
			if mayIdle && time.Since(changed) > droppedTaskDelay+objectiveInterval {
				m.idle(ctx)
				changed = time.Now()
			}
		}
	}
}

// idle waits for a log entry, or until a task can have been silent for too long. It returns at
// once if a run could become overdue.
func (m *objectiveMonitor) idle(ctx context.Context) {
	_, now := m.replica.LeaderNow()
	wait := int64(math.MaxInt64)
	m.replica.View(func(st *store.State) {
		for _, task := range m.reported {
			l := storeops.Table.Objectives(st).Summary(task)
			if l == nil {
				continue
			}
			if left := l.Target.Every - (now - l.QuietSince); l.Target.Every > 0 && left > -int64(objectiveInterval) {
				wait = min(wait, left)
			}
		}
		if st.Live() > 0 {
			wait = 0
		}
	})

	var silent <-chan time.Time
	if wait < math.MaxInt64 {
		timer := time.NewTimer(time.Duration(wait) - objectiveInterval)
		defer timer.Stop()
		silent = timer.C
	}
	select {
	case <-silent:
	case <-m.applied:
	case <-ctx.Done():
	}
}

func (m *objectiveMonitor) checkAll(ctx context.Context) {
	tasks := m.tasks()
	for _, task := range tasks {
		m.check(ctx, task)
	}

	for _, task := range m.reported {
		if _, kept := slices.BinarySearch(tasks, task); !kept {
			m.save(ctx, task, nil)
			delete(m.described, task)
		}
	}
	m.reported = tasks
}

func (m *objectiveMonitor) check(ctx context.Context, task string) {
	old, facts := m.report(task), m.facts(task)
	if facts.Summary == nil {
		return
	}

	report := old
	if !facts.Partial { // the overdue runs would seem to have finished
		report = m.judge(ctx, task, &old, facts)
	}
	if ctx.Err() != nil { // the cause may be incomplete
		return
	}

	m.save(ctx, task, &report)
	switch was, is := old.Violation, report.Violation; {
	case was == nil && is != nil:
		m.log.Warn("task misses its objective", keyProblem, is.Problem.Kind, keySubject, task, keyReason, is.Problem.Reason)
	case was != nil && is == nil && !report.Dropped:
		m.log.Info("task meets its objective again", keyProblem, was.Problem.Kind, keySubject, task)
	}
}

// judge returns the report that follows old.
//
// A task that a release has dropped may be moving to another process, or be retired. Its silence is
// therefore no problem, but its runs still miss. The objective becomes inactive after droppedTaskDelay,
// unless that would resolve a problem whose runs are still overdue. It stays inactive until a process
// has the task again.
func (m *objectiveMonitor) judge(ctx context.Context, task string, old *objectiveReport, facts objective.Facts) objectiveReport {
	report, delayAgo := *old, facts.Now-int64(droppedTaskDelay)
	if old.Dropped {
		if !m.isHandled(task, delayAgo) {
			return report
		}
		report.Dropped, report.Returned = false, facts.Now
	}
	facts.Summary.QuietSince = max(facts.Summary.QuietSince, report.Returned)

	var finding objective.Finding
	report.Verdict, finding = objective.Judge(old.Verdict, facts)
	if old.Violation == nil && m.isDropped(task, facts.Now) {
		finding.Silent = false
	}

	overdue := finding.Missing && finding.Overdue > 0
	if !overdue && m.isDropped(task, delayAgo) {
		report.Verdict, report.Dropped, report.Violation = objective.Dismiss(report.Verdict, facts), true, nil
	} else {
		report.Violation = m.violation(ctx, task, old.Violation, &facts, &finding)
	}
	return report
}

func (m *objectiveMonitor) isDropped(task string, since int64) (dropped bool) {
	m.replica.View(func(st *store.State) { dropped = storeops.Table.Objectives(st).Dropped(task, since) })
	return dropped
}

func (m *objectiveMonitor) isHandled(task string, since int64) (handled bool) {
	m.replica.View(func(st *store.State) { handled = storeops.Table.Objectives(st).Handled(task, since) })
	return handled
}

// save stores a task's report unless it is unchanged, or deletes it if report is nil. A report
// that cannot be stored, as on a full disk, is still served by this node.
func (m *objectiveMonitor) save(ctx context.Context, task string, report *objectiveReport) {
	ctx, cancel := context.WithTimeout(ctx, objectiveInterval)
	defer cancel()
	err := m.replica.UpdateRecord(ctx, objectiveSpace, task, func([]byte) ([]byte, error) {
		if report == nil {
			return nil, nil
		}
		return json.Marshal(report)
	})

	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil && report != nil {
		m.unsaved[task] = *report
	} else {
		delete(m.unsaved, task)
	}
}
