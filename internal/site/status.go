package site

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
	"github.com/escapement-go/scheduler/store"
)

// collectStatus returns the site's status. It contains no current time, so an idle site's
// status is constant.
func collectStatus(n *node.Node, failures map[uint64]failureCount) sitestatus.Status {
	file, _ := loadRecord[fileRecord](n, fileKey) // fileApplier reports the error
	s := sitestatus.Status{Access: n.SiteCalls.Access(), File: file.Name, FileVersion: file.Version}
	for _, p := range n.Health().Problems {
		if p.Severity != health.Info && !p.Is(health.NodeShuttingDown) {
			s.Problems = append(s.Problems, describeProblem(n, p))
		}
	}

	index := n.Replica.Attention()
	reported := make(map[string]*attention.Summary)
	for sc := range index.With(attention.Declared) {
		reported[sc.ID] = new(*sc)
	}
	for number := range failures {
		if sc := index.Get(number); sc.ID != "" {
			reported[sc.ID] = &sc
		}
	}
	for sc := range n.Replica.SchedulesOf(maps.Values(reported)) {
		s.Schedules = append(s.Schedules, describeSchedule(n, sc, failures[sc.Number]))
	}
	slices.SortFunc(s.Schedules, func(a, b sitestatus.Schedule) int {
		return cmp.Or(cmp.Compare(b.LastFailure, a.LastFailure), cmp.Compare(a.ID, b.ID))
	})
	return s
}

// describeProblem shortens p, and masks the secrets of its run's command, which the hub lacks.
func describeProblem(n *node.Node, p health.Problem) health.Problem {
	if id, err := store.ParseRunID(p.Run); err == nil {
		if run, err := n.Runs.FindLatest(id); err == nil {
			p.Reason = n.Commands().MaskOutput(run.Spec.Task, p.Reason)
		}
	}
	return health.Problem{Kind: p.Kind, Subject: p.Subject, Severity: p.Severity, Reason: fmt.Sprintf("%.1000s", p.Reason)}
}

func describeSchedule(n *node.Node, sc *store.Schedule, failures failureCount) sitestatus.Schedule {
	s := sitestatus.Schedule{ID: sc.ID, Paused: sc.Paused, Runs: sc.Fired, Failed: failures.N, LastFailure: failures.Last, Alert: failures.Alert}
	if len(sc.Decided) > 0 && sc.Done > sc.Decided[0].From { // initially, Done precedes every tick
		s.LastOutcome = store.Succeeded.String()
		s.LastSuccess = sc.Done
		if meta := n.Replica.Meta(); sc.Trigger.TickClock() == store.Elapsed {
			s.LastSuccess = time.Unix(0, sc.Done+meta.Wall-meta.Elapsed).Round(time.Second).UnixNano()
		}
	}
	if sc.Failing > 0 {
		s.LastOutcome = store.Failed.String()
	}
	s.Retrying = len(sc.Live) > 0 && retriedRun(n, sc.Live[0]) != nil
	if failures.N == 0 {
		return s
	}

	s.LastError = "the run was retried or deleted"
	if run, err := n.Runs.FindLatest(failures.Run); err == nil && run.State == store.Failed && run.More != nil {
		s.LastError = describeError(n, run)
	}
	return s
}

// describeAttempts lists the copies that are being retried, oldest first.
func (c *connection) describeAttempts() (attempts []sitestatus.Attempt) {
	for key := range c.watched.Range {
		lease, _ := key.(store.HubLease)
		if run := retriedRun(c.Node, lease.Copy); run != nil {
			attempts = append(attempts, sitestatus.Attempt{Run: lease.Run, Fence: lease.Fence, Number: int(run.Attempt), Error: describeError(c.Node, run)})
		}
	}
	slices.SortFunc(attempts, func(a, b sitestatus.Attempt) int { return a.Run.Compare(b.Run) })
	return attempts
}

// describeWaits groups the copies that cannot start by reason, largest group first. It ignores
// brief waits, which would change the status of a busy site at every check.
func (c *connection) describeWaits() (waits []sitestatus.Wait) {
	const maxFences = 500 // so that truncation keeps a part of a large group
	wall, elapsed := c.Node.Replica.Now()
	byReason := make(map[string][]uint64)
	for key := range c.watched.Range {
		lease, _ := key.(store.HubLease)
		run := currentRun(c.Node, lease.Copy)
		if run == nil || run.Phase(wall-int64(statusInterval), elapsed-int64(statusInterval)) != store.Ready {
			continue
		}
		if reason := fmt.Sprintf("%.300s", c.Node.Runs.WaitReason(run)); reason != "" {
			byReason[reason] = append(byReason[reason], lease.Fence)
		}
	}

	for reason, fences := range byReason {
		slices.Sort(fences)
		for part := range slices.Chunk(fences, maxFences) {
			waits = append(waits, sitestatus.Wait{Reason: reason, Fences: part})
		}
	}
	slices.SortFunc(waits, func(a, b sitestatus.Wait) int {
		return cmp.Or(cmp.Compare(len(b.Fences), len(a.Fences)), cmp.Compare(a.Fences[0], b.Fences[0]), cmp.Compare(a.Reason, b.Reason))
	})
	return waits
}

// currentRun returns an unfinished run, or the step that it waits for, or else nil.
func currentRun(n *node.Node, id store.RunID) (found *store.Run) {
	n.Replica.View(func(st *store.State) {
		run := st.LiveRun(id)
		if run == nil {
			run = st.LiveSuccessor(id)
		}
		if run != nil {
			found = cmp.Or(st.BlockingStep(run.ID), run)
		}
	})
	return found
}

// retriedRun returns the [currentRun] if it has had a failed attempt, or else nil.
func retriedRun(n *node.Node, id store.RunID) *store.Run {
	found := currentRun(n, id)
	if found == nil || found.Failures == 0 && found.Crashes == 0 {
		return nil
	}
	found, err := n.Runs.Load(found)
	if err != nil || found.More == nil {
		return nil
	}
	return found
}

// describeError returns the start of run's error, without the secrets of its command.
func describeError(n *node.Node, run *store.Run) string {
	line := message.Display(nodeerr.FirstLine(run.More.Error))
	return fmt.Sprintf("%.300s", n.Commands().MaskOutput(run.Spec.Task, line))
}
