package site

import (
	"cmp"
	"fmt"
	"slices"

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
	s := sitestatus.Status{File: file.Name, FileVersion: file.Version}
	for _, p := range n.Health().Problems {
		if p.Severity != health.Info && !p.Is(health.NodeShuttingDown) {
			s.Problems = append(s.Problems, describeProblem(n, p))
		}
	}

	reported := func(number uint64, sc *attention.Summary) bool {
		_, failed := failures[number]
		return failed || sc.Declared
	}
	for sc := range n.Replica.SchedulesWhere(reported) {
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
	switch {
	case sc.Failing > 0:
		s.LastOutcome = store.Failed.String()
	case len(sc.Decided) > 0 && sc.Done > sc.Decided[0].From: // initially, Done precedes every tick
		s.LastOutcome = store.Succeeded.String()
	}
	if failures.N == 0 {
		return s
	}

	s.LastError = "the run was retried or deleted"
	if run, err := n.Runs.FindLatest(failures.Run); err == nil && run.State == store.Failed && run.More != nil {
		line := message.Display(nodeerr.FirstLine(run.More.Error))
		s.LastError = fmt.Sprintf("%.300s", n.Commands().MaskOutput(run.Spec.Task, line))
	}
	return s
}
