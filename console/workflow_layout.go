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

func layOutWorkflow(runs []scheduler.Run, row func(scheduler.Run) Run) Workflow {
	runs = slices.Clone(runs)
	slices.SortStableFunc(runs, func(a, b scheduler.Run) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(len(a.Needs), len(b.Needs)), cmp.Compare(a.StepNumber, b.StepNumber), strings.Compare(a.Step, b.Step))
	})
	needs := inferDependencies(runs)
	d := &graphLayout{steps: make(map[string]*Step), graph: dag.New()}
	of := d.collapse(runs, needs, row)

	for _, r := range runs {
		name := of[r.ID]
		d.graph.Add(name)
		for _, id := range needs[r.ID] {
			if before := of[id]; before != "" && before != name && d.graph.Connect(before, name) == nil && !slices.Contains(d.steps[name].After, before) {
				d.steps[name].After = append(d.steps[name].After, before)
			}
		}
	}

	levels := d.graph.Levels()
	w := Workflow{Steps: []Step{}, Columns: len(levels), Lanes: d.assignLanes(levels)}
	for _, name := range d.names {
		w.Steps = append(w.Steps, *d.steps[name])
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
	asked := make(map[time.Time]bool) // creation times of steps without dependencies
	for i := range runs {
		if len(runs[i].Needs) == 0 {
			asked[runs[i].Created] = true
		}
	}
	few := len(asked)*len(runs) <= maxComparisons

	needs := make(map[scheduler.RunID][]scheduler.RunID)
	ended := make(map[time.Time][]scheduler.RunID) // by creation time
	for _, r := range runs {
		if needs[r.ID] = r.Needs; len(r.Needs) > 0 || !few {
			continue
		}

		before, known := ended[r.Created]
		if !known {
			inner := make(map[scheduler.RunID]bool)
			for _, o := range runs {
				if o.Created.Before(r.Created) && !o.Finished.IsZero() && !o.Finished.After(r.Created) {
					before = append(before, o.ID)
					for _, id := range needs[o.ID] {
						inner[id] = true
					}
				}
			}
			before = slices.DeleteFunc(before, func(id scheduler.RunID) bool { return inner[id] })
			ended[r.Created] = before
		}

		needs[r.ID] = before
	}
	return needs
}

// collapse creates the workflow graph's nodes and maps each run to its node. Steps
// with the same task, name stem and dependencies share a node.
func (d *graphLayout) collapse(runs []scheduler.Run, needs map[scheduler.RunID][]scheduler.RunID, row func(scheduler.Run) Run) map[scheduler.RunID]string {
	similar := make(map[string][]scheduler.Run)
	var order []string
	for _, r := range runs {
		key := fmt.Sprint(r.Task, " ", stem(r.Step), slices.SortedFunc(slices.Values(needs[r.ID]), scheduler.RunID.Compare))
		if r.Signal != "" { // signal waits are never collapsed
			key += " " + r.Step
		}
		if similar[key] == nil {
			order = append(order, key)
		}
		similar[key] = append(similar[key], r)
	}

	of := make(map[scheduler.RunID]string)
	for _, key := range order {
		group := similar[key]
		if len(group) < minCollapsed {
			for _, r := range group {
				of[r.ID] = d.add(r.Step, Step{Run: row(r)})
			}
			continue
		}
		name := d.add(stem(group[0].Step), mergeSteps(group, row))
		for _, r := range group {
			of[r.ID] = name
		}
	}
	return of
}

// add adds a step to the workflow graph and returns its name, made unique.
func (d *graphLayout) add(name string, s Step) string {
	for d.steps[name] != nil {
		name += "'"
	}
	s.Step = name
	d.steps[name], d.names = &s, append(d.names, name)
	return name
}

// stem strips the index from a step name: "load 17" and "load17" become "load".
func stem(name string) string {
	if end := strings.LastIndexAny(name, " -_/:#."); end > 0 {
		return name[:end]
	}
	return strings.TrimRight(name, "0123456789")
}

// mergeSteps combines a group of steps into one graph node, which shows the most
// urgent of their states.
func mergeSteps(group []scheduler.Run, row func(scheduler.Run) Run) Step {
	worst := []scheduler.RunState{
		scheduler.Failed, scheduler.Running, scheduler.Assigned, scheduler.Ready, scheduler.Scheduled, scheduler.Blocked,
		scheduler.Expired, scheduler.Canceled, scheduler.Skipped, scheduler.Succeeded,
	}

	one, all := group[0], Step{}
	for _, r := range group {
		if slices.Index(worst, r.State) < slices.Index(worst, one.State) {
			one = r
		}
		all.Parts = append(all.Parts, Part{Run: r.ID, Name: r.Step, State: r.State.String()})
	}

	all.Run = row(one)
	for _, r := range group {
		if !r.Started.IsZero() && (all.Started.IsZero() || r.Started.Before(all.Started)) {
			all.Started = r.Started
		}
		if one.State.Final() && r.Finished.After(all.Finished) {
			all.Finished = r.Finished
		}
	}
	return all
}

// assignLanes orders each column of the workflow graph with the barycenter
// heuristic and returns the number of rows.
func (d *graphLayout) assignLanes(levels [][]string) (lanes int) {
	for column, names := range levels {
		lanes = max(lanes, len(names))
		for lane, name := range names {
			d.steps[name].Column, d.steps[name].Lane = column, lane
		}
	}

	// Further sweeps make no visible difference.
	for range 4 {
		for _, names := range levels {
			d.sort(names, d.graph.Needs)
		}
		for _, names := range slices.Backward(levels) {
			d.sort(names, d.graph.NeededBy)
		}
	}
	for _, names := range levels { // center shorter columns
		for lane, name := range names {
			d.steps[name].Lane = lane + (lanes-len(names))/2
		}
	}
	return lanes
}

// sort orders a column of the workflow graph by the mean row of each step's
// neighbors. Steps without neighbors keep their row.
func (d *graphLayout) sort(names []string, neighbors func(string) iter.Seq[string]) {
	mean := make(map[string]float64, len(names))
	for _, name := range names {
		sum, n := 0, 0
		for other := range neighbors(name) {
			sum, n = sum+d.steps[other].Lane, n+1
		}
		mean[name] = float64(d.steps[name].Lane)
		if n > 0 {
			mean[name] = float64(sum) / float64(n)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(mean[a], mean[b]) })
	for lane, name := range names {
		d.steps[name].Lane = lane
	}
}
