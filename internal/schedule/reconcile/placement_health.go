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
	// while schedules are being edited.
	rescanRate = 100
)

// A placementMonitor finds the schedules that keep an undeclared tenant or label. It reads none
// unless a task varies by process, and more than one page only in the background. It reads them
// again only after a schedule, or the declared tenants and labels, have changed.
type placementMonitor struct {
	mu       sync.Mutex
	scanning bool
	last     *placementScan        // the latest finished one, or nil
	reported map[string]driftGroup // by task
}

// A placementScan is one pass over the schedules of the tasks that vary.
type placementScan struct {
	byTask map[string]*taskPlacement
	cursor followerCursor
	key    string // describes what the result depends on, other than the schedules
	edits  uint64 // [node.Node.ScheduleEdits] before it began
	began  int64  // elapsed ns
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
	if m.begin(scan) {
		more := len(scan.byTask) > 0 && scan.cursor.next(scan.check)
		continues := more && r.node.TryGo(func(ctx context.Context) {
			_ = scan.cursor.rest(ctx, scan.check) // it fails only at shutdown
			m.finish(scan)
		})
		if !continues {
			m.finish(scan)
		}
	}
	return r.describeStranded(m.stranded(scan))
}

// describeStranded returns a problem for each task. It is only a notice until a run waits for
// a worker, because a region may have scaled to zero between its ticks.
func (r *Reconciler) describeStranded(byTask map[string]driftGroup) (found []health.Problem) {
	if len(byTask) == 0 {
		return nil
	}
	waiting := r.node.UnschedulableTasks()
	for _, name := range slices.Sorted(maps.Keys(byTask)) {
		g, kind := byTask[name], health.SchedulesStrandedIdle
		if waiting[name] {
			kind = health.SchedulesStranded
		}
		found = append(found, kind.New(name, name, listOptions(g.options), g.schedules, g.example, name))
	}
	return found
}

// begin reports whether scan is due. If so, the caller must call finish.
func (m *placementMonitor) begin(scan *placementScan) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.scanning || m.last != nil && !scan.outdates(m.last) {
		return false
	}
	m.scanning = true
	return true
}

func (m *placementMonitor) finish(scan *placementScan) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.scanning, m.last = false, scan
}

// stranded returns the last findings for the tasks of current, which need not have run. The
// result must not be modified.
func (m *placementMonitor) stranded(current *placementScan) map[string]driftGroup {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last == nil {
		return nil
	}

	reported := make(map[string]driftGroup)
	for name, scanned := range m.last.byTask {
		task := current.byTask[name]
		if scanned.stranded.schedules == 0 || task == nil {
			continue
		}
		if _, ongoing := m.reported[name]; ongoing || !task.settling && current.key == m.last.key {
			reported[name] = scanned.stranded
		}
	}
	m.reported = reported
	return reported
}

func (r *Reconciler) newPlacementScan(now int64) *placementScan {
	var tasks []string
	for task := range node.Walk(r.node, (*store.State).TasksWithDefaults) {
		if d := r.clusterDefaults(task); d != nil && len(d.Varying) > 0 {
			tasks = append(tasks, task)
		}
	}

	scan := &placementScan{byTask: make(map[string]*taskPlacement), cursor: r.followersOf(tasks...), edits: r.node.ScheduleEdits(), began: now}
	var key strings.Builder
	slices.Sort(tasks)
	for _, task := range tasks {
		releases := r.releases(task)
		marks := releases.Versions.Marks
		justLeft := marks != nil && marks.LeftAt != 0 && now < marks.LeftAt+int64(restartGrace)
		scan.byTask[task] = &taskPlacement{releases: releases, settling: justLeft || len(releases.Versions.Unconfirmed) > 0}
		fmt.Fprintln(&key, task, releases.PlacementKey())
	}
	scan.key = key.String()
	return scan
}

// outdates reports whether s should replace the finished scan last.
func (s *placementScan) outdates(last *placementScan) bool {
	pause := time.Duration(last.cursor.read/rescanRate) * time.Second
	return s.key != last.key || s.edits != last.edits && s.began >= last.began+int64(pause)
}

func (s *placementScan) check(id string, own runspec.RunTemplate) {
	if task := s.byTask[own.Task]; task != nil {
		task.stranded.add(id, task.releases.Stranded(own))
	}
}
