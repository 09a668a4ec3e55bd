// Package workflowcheck compares the unfinished workflows of an offline node with the code of
// its handlers, by replaying one workflow for each distinct position as a dry run.
package workflowcheck

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// rule is the rule of all findings.
const rule = "workflow"

// maxTimeouts is the number of replays of a task that may time out before the rest are skipped.
const maxTimeouts = 3

type checker struct {
	node *node.Node
	pool worker.Config

	seed       maphash.Seed
	byPosition map[uint64]*breakage.Problem // nil for no problem
	timeouts   map[string]int               // by task

	listed   int64 // the millisecond whose steps are in byParent
	byParent map[store.RunID][]*store.Run
}

// Run adds the workflows that n's handlers would break to tally.
func Run(ctx context.Context, n *node.Node, tally *breakage.Tally, progress func(stage string, done, total int64)) error {
	c := &checker{node: n, pool: n.PoolConfig(), seed: maphash.MakeSeed(), byPosition: make(map[uint64]*breakage.Problem), timeouts: make(map[string]int)}
	var done int64
	for run := range node.Walk(n, (*store.State).LiveRuns) {
		if !c.replays(run) {
			continue
		}
		progress("replaying workflows", done, 0)
		done++

		problem, err := c.check(ctx, run)
		if err := cmp.Or(ctx.Err(), err); err != nil {
			return fmt.Errorf("workflow %v: %w", run.ID, err)
		}
		if problem != nil {
			tally.Add(*problem, breakage.Workflow, run.ID.String)
		}
	}
	return nil
}

// replays reports whether the application's code would be replayed for run.
func (c *checker) replays(run *store.Run) bool {
	steps := run.Steps()
	if steps == nil || steps.Added == 0 || run.Becomes().Final() || c.pool.Handlers[run.Spec.Task] == nil {
		return false
	}
	return !run.AtSite() && runspec.BroadcastPolicy(run.Spec) == ""
}

// check returns the problem of the workflows at run's position, or nil.
func (c *checker) check(ctx context.Context, run *store.Run) (*breakage.Problem, error) {
	steps, err := c.stepsOf(ctx, run.ID)
	if err != nil {
		return nil, err
	}

	position, task := c.position(run, steps), run.Spec.Task
	if problem, known := c.byPosition[position]; known {
		return problem, nil
	}
	if c.timeouts[task] >= maxTimeouts {
		return new(timedOut(task)), nil
	}
	run, err = c.node.Runs.Load(run)
	if err != nil {
		return nil, err
	}

	result, err := c.replay(ctx, run, steps)
	if err != nil || result.outcome == store.OutcomeUnreadable { // the check of inputs reports that
		return nil, err
	}
	if result.timedOut {
		c.timeouts[task]++
	}
	var problem *breakage.Problem
	if p := c.judge(task, result); p.Found() {
		problem = &p
	}
	c.byPosition[position] = problem
	return problem, nil
}

// stepsOf returns the steps of a workflow by number. Finding them reads all runs whose IDs
// have its millisecond, so it keeps the steps of the workflows that were enqueued with it.
func (c *checker) stepsOf(ctx context.Context, id store.RunID) ([]*store.Run, error) {
	if created := id.Time().UnixMilli(); c.byParent == nil || created != c.listed {
		c.listed, c.byParent = created, make(map[store.RunID][]*store.Run)
		for r, err := range c.node.Runs.List(ctx, &store.Query{From: created, To: created + 1}) {
			if err != nil {
				return nil, err
			}
			if r.Step != nil {
				c.byParent[r.Step.Parent] = append(c.byParent[r.Step.Parent], r)
			}
		}
	}
	steps := c.byParent[id]
	slices.SortFunc(steps, func(a, b *store.Run) int { return cmp.Compare(a.Step.Number, b.Step.Number) })
	return steps, nil
}

// position hashes the data that decides the path of a replay, apart from inputs and results: the steps,
// their states, and the markers, which record versions and the winners of races.
func (c *checker) position(run *store.Run, steps []*store.Run) uint64 {
	type stepPosition struct {
		name, task, marker string
		state              store.RunState
	}
	var h maphash.Hash
	h.SetSeed(c.seed)
	maphash.WriteComparable(&h, run.Spec.Task)
	for _, r := range steps {
		at := stepPosition{name: r.Step.Name, task: r.Spec.Task}
		if r.State.Final() {
			at.state = r.State
		}
		if r.Step.Marker && r.More != nil {
			at.marker = string(r.More.Result)
		}
		maphash.WriteComparable(&h, at)
	}
	return h.Sum64()
}

func timedOut(task string) breakage.Problem {
	return breakage.Problem{
		Severity: cron.Warning, Rule: rule, Task: task,
		Cause:  fmt.Sprintf("workflows of task %q were not checked, because a replay took more than %v", task, timeLimit),
		Remedy: "move slow or blocking code into steps",
	}
}
