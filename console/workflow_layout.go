package console

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/dag"
)

// A graphLayout assigns each workflow step a column by dependency depth, and a lane
// (row) that keeps its edges short.
type graphLayout struct {
	steps map[string]*Step // by name
	names []string         // in creation order
	graph *dag.Graph
}

// minCollapsed is the smallest group of similar steps that is drawn as one.
const minCollapsed = 4

func layOutWorkflow(runs []scheduler.Run, summarize func(scheduler.Run) Run) Workflow {
	runs = slices.Clone(runs)
	slices.SortStableFunc(runs, func(a, b scheduler.Run) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(len(a.Needs), len(b.Needs)), cmp.Compare(a.StepNumber, b.StepNumber), strings.Compare(a.Step, b.Step))
	})
	needs := inferDependencies(runs)
	l := &graphLayout{steps: make(map[string]*Step), graph: dag.New()}
	nodeByRun := l.collapse(runs, needs, summarize)

	for _, r := range runs {
		name := nodeByRun[r.ID]
		l.graph.Add(name)
		for _, id := range needs[r.ID] {
			if before := nodeByRun[id]; before != "" && before != name && l.graph.Connect(before, name) == nil && !slices.Contains(l.steps[name].After, before) {
				l.steps[name].After = append(l.steps[name].After, before)
			}
		}
	}

	levels := l.graph.Levels()
	w := Workflow{Steps: []Step{}, Columns: len(levels), Lanes: l.assignLanes(levels)}
	for _, name := range l.names {
		w.Steps = append(w.Steps, *l.steps[name])
	}
	return w
}

// maxComparisons bounds dependency inference, which is quadratic. Larger workflows
// use only declared dependencies.
const maxComparisons = 4_000_000

// inferDependencies returns the steps that each workflow step depends on, for
// drawing the graph. A step with no declared dependencies is assumed to depend on
// the steps that finished before it was created. Redundant inferred edges are
// omitted: given a→b and b→c, it does not add a→c.
func inferDependencies(runs []scheduler.Run) map[scheduler.RunID][]scheduler.RunID {
	creationTimes := make(map[time.Time]bool) // creation times of steps without dependencies
	for i := range runs {
		if len(runs[i].Needs) == 0 {
			creationTimes[runs[i].Created] = true
		}
	}
	canInfer := len(creationTimes)*len(runs) <= maxComparisons

	needs := make(map[scheduler.RunID][]scheduler.RunID)
	finishedBefore := make(map[time.Time][]scheduler.RunID) // by creation time
	for _, r := range runs {
		if needs[r.ID] = r.Needs; len(r.Needs) > 0 || !canInfer {
			continue
		}

		before, known := finishedBefore[r.Created]
		if !known {
			indirect := make(map[scheduler.RunID]bool)
			for _, other := range runs {
				if other.Created.Before(r.Created) && !other.Finished.IsZero() && !other.Finished.After(r.Created) {
					before = append(before, other.ID)
					for _, id := range needs[other.ID] {
						indirect[id] = true
					}
				}
			}
			before = slices.DeleteFunc(before, func(id scheduler.RunID) bool { return indirect[id] })
			finishedBefore[r.Created] = before
		}

		needs[r.ID] = before
	}
	return needs
}

// collapse creates the workflow graph's nodes and returns each run's node name. Similar
// steps, such as "load 1" to "load 9" with the same task and dependencies, share a node.
func (l *graphLayout) collapse(runs []scheduler.Run, needs map[scheduler.RunID][]scheduler.RunID, summarize func(scheduler.Run) Run) map[scheduler.RunID]string {
	similar := make(map[string][]scheduler.Run)
	var order []string
	for _, r := range runs {
		key := fmt.Sprint(r.Task, " ", trimIndex(r.Step), slices.SortedFunc(slices.Values(needs[r.ID]), scheduler.RunID.Compare))
		if r.Signal != "" || r.Update != "" { // waits and replies are never collapsed
			key += " " + r.Step
		}
		if similar[key] == nil {
			order = append(order, key)
		}
		similar[key] = append(similar[key], r)
	}

	nodeByRun := make(map[scheduler.RunID]string)
	for _, key := range order {
		group := similar[key]
		if len(group) < minCollapsed {
			for _, r := range group {
				nodeByRun[r.ID] = l.add(r.Step, Step{Run: summarize(r)})
			}
			continue
		}
		name := l.add(trimIndex(group[0].Step), mergeSteps(group, summarize))
		for _, r := range group {
			nodeByRun[r.ID] = name
		}
	}
	return nodeByRun
}

// add adds a step to the workflow graph and returns its name, made unique.
func (l *graphLayout) add(name string, s Step) string {
	for l.steps[name] != nil {
		name += "'"
	}
	s.Step = name
	l.steps[name], l.names = &s, append(l.names, name)
	return name
}

// trimIndex strips the index from a step name: "load 17" and "load17" become "load".
func trimIndex(name string) string {
	if end := strings.LastIndexAny(name, " -_/:#."); end > 0 {
		return name[:end]
	}
	return strings.TrimRight(name, "0123456789")
}

// mergeSteps combines a group of steps into one graph node, which shows the most
// urgent of their states.
func mergeSteps(group []scheduler.Run, summarize func(scheduler.Run) Run) Step {
	byUrgency := []scheduler.RunState{
		scheduler.Failed, scheduler.Running, scheduler.Assigned, scheduler.Ready, scheduler.Scheduled, scheduler.Blocked,
		scheduler.Expired, scheduler.Canceled, scheduler.Skipped, scheduler.Succeeded,
	}

	mostUrgent, merged := group[0], Step{}
	for _, r := range group {
		if slices.Index(byUrgency, r.State) < slices.Index(byUrgency, mostUrgent.State) {
			mostUrgent = r
		}
		merged.Parts = append(merged.Parts, Part{Run: r.ID, Name: r.Step, State: r.State.String()})
	}

	merged.Run = summarize(mostUrgent)
	for _, r := range group {
		if !r.Started.IsZero() && (merged.Started.IsZero() || r.Started.Before(merged.Started)) {
			merged.Started = r.Started
		}
		if mostUrgent.State.Final() && r.Finished.After(merged.Finished) {
			merged.Finished = r.Finished
		}
	}
	return merged
}

// assignLanes gives each workflow step a row near those of its neighbors (the
// barycenter heuristic) and returns the number of rows.
func (l *graphLayout) assignLanes(levels [][]string) (lanes int) {
	for column, names := range levels {
		lanes = max(lanes, len(names))
		for lane, name := range names {
			l.steps[name].Column, l.steps[name].Lane = column, lane
		}
	}

	// Further sweeps make no visible difference.
	for range 4 {
		for _, names := range levels {
			l.sortColumn(names, l.graph.Needs)
		}
		for _, names := range slices.Backward(levels) {
			l.sortColumn(names, l.graph.NeededBy)
		}
	}
	for _, names := range levels { // center shorter columns
		for lane, name := range names {
			l.steps[name].Lane = lane + (lanes-len(names))/2
		}
	}
	return lanes
}

// sortColumn orders a column of the workflow graph by the mean row of each step's
// neighbors. Steps without neighbors keep their row.
func (l *graphLayout) sortColumn(names []string, neighbors func(string) iter.Seq[string]) {
	mean := make(map[string]float64, len(names))
	for _, name := range names {
		sum, n := 0, 0
		for other := range neighbors(name) {
			sum, n = sum+l.steps[other].Lane, n+1
		}
		mean[name] = float64(l.steps[name].Lane)
		if n > 0 {
			mean[name] = float64(sum) / float64(n)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(mean[a], mean[b]) })
	for lane, name := range names {
		l.steps[name].Lane = lane
	}
}
