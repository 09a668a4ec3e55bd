package reconcile

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

const (
	// restartGrace is how long a region's processes may be away before that is a problem.
	restartGrace = time.Minute

	// rescanRate, in schedules per second, limits the average cost of a [placementMonitor]
	// while the tasks stay the same.
	rescanRate = 100
)

// A placementMonitor finds the schedules that keep an undeclared tenant or label. It reads none
// unless a task varies by process, and more than one page only in the background.
type placementMonitor struct {
	mu       sync.Mutex
	scanning bool
	scanned  string // the [placementScan.key] of the last scan
	expires  int64  // elapsed ns
	problems []health.Problem
}

// A placementScan is one pass over the schedules of the tasks that vary.
type placementScan struct {
	byTask map[string]*taskPlacement
	cursor followerCursor
}

type taskPlacement struct {
	releases runspec.Releases
	settling bool // a process may be restarting, so no new problem is raised
	stranded driftGroup
}

// placementProblems returns the latest findings, and renews them if they are outdated.
func (r *Reconciler) placementProblems() []health.Problem {
	if !r.node.Replica.AtLevel(format.PlacementMarks.Level()) { // there is no remedy yet
		return nil
	}
	_, now := r.node.Replica.LeaderNow()
	scan, m := r.newPlacementScan(now), &r.placements
	if m.begin(scan.key(), now) {
		more := len(scan.byTask) > 0 && scan.cursor.next(scan.check)
		continues := more && r.node.TryGo(func(ctx context.Context) {
			_ = scan.cursor.rest(ctx, scan.check) // it fails only at shutdown
			m.finish(scan, now)
		})
		if !continues {
			m.finish(scan, now)
		}
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(m.problems), func(p health.Problem) bool { return scan.byTask[p.Subject] == nil })
}

// begin reports whether a scan is due. If so, the caller must call finish.
func (m *placementMonitor) begin(key string, now int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.scanning || key == m.scanned && now < m.expires {
		return false
	}
	m.scanning, m.scanned = true, key
	return true
}

func (m *placementMonitor) finish(scan *placementScan, began int64) {
	m.mu.Lock()
	defer m.mu.Unlock()

	var found []health.Problem
	for _, name := range slices.Sorted(maps.Keys(scan.byTask)) {
		task := scan.byTask[name]
		reported := slices.ContainsFunc(m.problems, func(p health.Problem) bool { return p.Subject == name })
		if task.settling && !reported {
			continue
		}
		if g := task.stranded; g.schedules > 0 {
			found = append(found, health.SchedulesStranded.New(name, name, listOptions(g.options), g.schedules, g.example, name))
		}
	}
	m.scanning, m.problems = false, found
	m.expires = began + int64(scan.cursor.read/rescanRate)*int64(time.Second)
}

func (r *Reconciler) newPlacementScan(now int64) *placementScan {
	var tasks []string
	for task := range node.Walk(r.node, (*store.State).TasksWithDefaults) {
		if d := r.clusterDefaults(task); d != nil && len(d.Varying) > 0 {
			tasks = append(tasks, task)
		}
	}

	scan := &placementScan{byTask: make(map[string]*taskPlacement), cursor: r.followersOf(tasks...)}
	for _, task := range tasks {
		releases := r.releases(task)
		marks := releases.Versions.Marks
		justLeft := marks != nil && marks.LeftAt != 0 && now < marks.LeftAt+int64(restartGrace)
		scan.byTask[task] = &taskPlacement{releases: releases, settling: justLeft || len(releases.Versions.Unconfirmed) > 0}
	}
	return scan
}

// key describes what the result depends on, other than the schedules.
func (s *placementScan) key() string {
	var key strings.Builder
	for _, name := range slices.Sorted(maps.Keys(s.byTask)) {
		task := s.byTask[name]
		fmt.Fprintln(&key, name, task.settling, task.releases.Versions.Varying, task.releases.LastMark())
		for _, v := range task.releases.Versions.All {
			fmt.Fprintln(&key, v.ID)
		}
	}
	return key.String()
}

func (s *placementScan) check(id string, own runspec.RunTemplate) {
	if task := s.byTask[own.Task]; task != nil {
		task.stranded.add(id, task.releases.Stranded(own))
	}
}
