// Package workflowcheck compares the unfinished workflows of an offline node with the code of
// its handlers. It replays one workflow for each distinct position as a dry run, and compares the
// results and typed errors of all with the types that would read them.
package workflowcheck

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"reflect"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/breakage"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// rule is the rule of all findings.
const rule = "workflow"

// maxTimeouts is the number of replays of a task that may time out before the rest are skipped.
const maxTimeouts = 3

// maxCachedSteps limits the total length of the positions whose verdicts are kept.
const maxCachedSteps = 1 << 20

// Config describes the build.
type Config struct {
	Replay     bool                           // its handlers may be called
	ResultType func(task string) reflect.Type // nil if it has no Go handler for the task
}

type checker struct {
	Config
	node  *node.Node
	pool  worker.Config
	tally *breakage.Tally

	seed        maphash.Seed
	byPosition  map[uint64]*verdict
	cachedSteps int
	tasks       map[string]*taskState

	listed   int64 // the millisecond whose steps are in byParent
	byParent map[store.RunID][]*store.Run
}

// A taskState holds what the replays of one task have shown and cost.
type taskState struct {
	timeouts  int
	repeating time.Duration // spent in [checker.confirm]
	varies    bool          // its steps have no fixed order
}

// A verdict is the result of replaying one of the workflows at a position.
type verdict struct {
	problems []breakage.Problem
	complete bool // the replay reached the last recorded step
	read     workflow.ReadTypes
	values   []breakage.Problem // of the replayed workflow
}

// Run adds the workflows that n's handlers would break to tally.
func Run(ctx context.Context, n *node.Node, cfg Config, tally *breakage.Tally, progress func(stage string, done, total int64)) error {
	c := &checker{
		Config: cfg, node: n, pool: n.PoolConfig(), tally: tally,
		seed: maphash.MakeSeed(), byPosition: make(map[uint64]*verdict), tasks: make(map[string]*taskState),
	}
	var done int64
	for run := range node.Walk(n, (*store.State).LiveRuns) {
		if steps := run.Steps(); steps == nil || steps.Added == 0 {
			continue
		}
		if c.pool.Handlers[run.Spec.Task] == nil || run.AtSite() || runspec.BroadcastPolicy(run.Spec) != "" {
			tally.Cover(breakage.Workflows, false)
			continue
		}
		progress("checking workflows", done, 0)
		done++

		err := c.check(ctx, run)
		if err := cmp.Or(ctx.Err(), err); err != nil {
			return fmt.Errorf("workflow %v: %w", run.ID, err)
		}
	}
	return nil
}

func (c *checker) stateOf(task string) *taskState {
	if c.tasks[task] == nil {
		c.tasks[task] = new(taskState)
	}
	return c.tasks[task]
}

// check adds the problems of one workflow to the tally.
func (c *checker) check(ctx context.Context, run *store.Run) error {
	steps, err := c.stepsOf(ctx, run.ID)
	if err != nil {
		return err
	}

	var values *valueCheck
	v := &verdict{complete: run.Becomes().Final()} // its handler has returned, but its steps may read results
	if v.complete || !c.Replay {
		values = c.checkValues(ctx, run.Spec.Task, steps, v.read)
	} else if v, values, err = c.checkPosition(ctx, run, steps); err != nil {
		return err
	}

	for _, p := range slices.Concat(v.problems, values.problems) {
		c.tally.Add(p, breakage.Workflow, run.ID.String)
	}
	c.tally.Cover(breakage.Workflows, v.complete)
	for what, n := range values.coverage.Examined {
		c.tally.Examined.Add(what, n)
	}
	for what, n := range values.coverage.Skipped {
		c.tally.Skipped.Add(what, n)
	}
	return nil
}

// checkPosition replays run, unless another workflow at its position can stand for it. That one
// cannot if run's values have other problems, since its input may select other types.
func (c *checker) checkPosition(ctx context.Context, run *store.Run, steps []*store.Run) (*verdict, *valueCheck, error) {
	position, task := c.position(run, steps), run.Spec.Task
	if v := c.byPosition[position]; v != nil {
		values := c.checkValues(ctx, task, steps, v.read)
		if slices.Equal(values.problems, v.values) || len(values.problems) == 0 && !v.read.Undecodable {
			return v, values, nil
		}
	}

	v, shared, err := c.replayAndJudge(ctx, run, steps)
	if err != nil {
		return nil, nil, err
	}
	values := c.checkValues(ctx, task, steps, v.read)
	if !shared {
		return v, values, nil
	}
	c.cachedSteps += len(steps)
	if c.cachedSteps > maxCachedSteps {
		clear(c.byPosition)
		c.cachedSteps = 0
	}
	v.values, c.byPosition[position] = values.problems, v
	return v, values, nil
}

// replayAndJudge returns the verdict on run, and whether it applies to others at its position.
func (c *checker) replayAndJudge(ctx context.Context, run *store.Run, steps []*store.Run) (_ *verdict, shared bool, err error) {
	task := run.Spec.Task
	if c.stateOf(task).timeouts >= maxTimeouts {
		return &verdict{problems: []breakage.Problem{timedOut(task)}}, false, nil
	}
	run, err = c.node.Runs.Load(run)
	if err != nil {
		return nil, false, err
	}

	result, err := c.replay(ctx, run, steps)
	if err != nil || result.outcome == store.OutcomeUnreadable { // the check of inputs reports that
		return new(verdict), false, err
	}
	if result.timedOut {
		c.stateOf(task).timeouts++
	}
	diverged, err := c.confirm(ctx, run, steps, result.probe)
	return &verdict{problems: judge(task, result, diverged), complete: result.probe.Complete(), read: result.probe.ReadTypes()}, true, err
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
// their states, the markers, which record versions and the winners of races, and a failure since.
func (c *checker) position(run *store.Run, steps []*store.Run) uint64 {
	type stepPosition struct {
		name, task, marker string
		state              store.RunState
	}
	var h maphash.Hash
	h.SetSeed(c.seed)
	maphash.WriteComparable(&h, run.Spec.Task)
	maphash.WriteComparable(&h, workflow.FailedAfterLastStep(run))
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
		Name: breakage.Name("replay-timeout", task), Severity: cron.Warning, Rule: rule, Task: task,
		Cause:  fmt.Sprintf("workflows of task %q were not checked, because a replay took more than %v", task, timeLimit),
		Remedy: "move slow or blocking code into steps",
	}
}
