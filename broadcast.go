package scheduler

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A BroadcastPolicy specifies what a [Broadcast] does when a worker is lost before
// its shard has finished. A worker is lost when it shuts down, restarts, or stays
// disconnected for its lease timeout. The shard may have been partially executed.
// A site is lost when its shard expires, or if it is removed before it takes the shard.
type BroadcastPolicy string

const (
	// FailIfLost fails the broadcast. Once a worker of the same name is back,
	// [Scheduler.RetryNow] repeats the shard there.
	FailIfLost BroadcastPolicy = runspec.FailIfLost
	// SkipIfLost sets [ShardResult].Lost instead of failing. Use it for work on the
	// worker itself, such as clearing a cache.
	SkipIfLost BroadcastPolicy = runspec.SkipIfLost
	// ReassignIfLost starts the shard over as a new run on any matching worker,
	// after the other shards have finished. Use it for partitioned data. If the
	// loss failed the shard, as it does during a single-attempt run, or if it has
	// started an [AtMostOnce] step, the shard is not reassigned and the broadcast fails.
	ReassignIfLost BroadcastPolicy = runspec.ReassignIfLost
)

// A ShardResult is the outcome of one shard of a [Broadcast].
type ShardResult[Out any] struct {
	Worker string `json:"worker"`        // node ID, or the name of a remote worker or site
	Lost   bool   `json:"lost,omitzero"` // see [SkipIfLost]; Value is then zero
	Value  Out    `json:"value,omitzero"`
}

// Broadcast returns a form of the task that executes once on every matching worker
// and returns the results by shard index. Enqueue it, schedule it or use it as a
// step like any task. Register the handler for the original task; it can call
// [Execution.Shard].
//
// When the run starts, it selects the workers that have the handler and satisfy
// [Requires] and [Uses], and declares one step, called a shard, for each in order of
// name. Workers that join later get none. Each shard has the run's input and
// options, and is retried on its own worker. If one fails, the run fails once all
// have finished, and [Scheduler.RetryNow] repeats only the failed shards.
//
// The run itself executes briefly before and after its shards, without calling the
// handler, and waits if no matching Go worker is available. A broadcast requires
// format level 2; see [ErrFormatLevel].
//
// At a hub, a broadcast that requires the label "site" executes at every matching site, and
// a node coordinates it. The shard of an offline site waits for it, up to any
// [ExpireAfter]. This requires format level 6.
//
// Using the returned task fails with [ErrInvalid] if the policy is unknown, and with
// an [*OptionConflictError] if task is already a broadcast.
func Broadcast[In, Out any](task Task[In, Out], policy BroadcastPolicy) Task[In, []ShardResult[Out]] {
	all := Task[In, []ShardResult[Out]]{name: task.name}
	if task.base == nil {
		return all
	}
	all.base = task.base.with([]RunOption{runOption(func(s *runSettings) {
		if runspec.BroadcastPolicy(&s.spec) != "" {
			s.check(&OptionConflictError{Option: "Broadcast", Other: "Broadcast", Reason: "the task is already a broadcast"})
		}
		s.check(runspec.SetBroadcast(&s.spec, string(policy)))
	})})
	return all
}

// shardMetaKey is the [Meta] key that numbers each per-worker run of a [Broadcast]. Its
// value has the form "index/count".
const shardMetaKey = "scheduler.shard"

// Shard returns the run's zero-based index among the shards of a [Broadcast], and
// their number. A shard's steps inherit both. Other runs get 0 and 1, so a handler
// that partitions its work also works without a broadcast.
func (x *Execution) Shard() (index, count int) {
	if more := x.attempt.Run().More; more != nil {
		_, err := fmt.Sscanf(metaMap(more.Meta)[shardMetaKey], "%d/%d", &index, &count)
		if err == nil && 0 <= index && index < count {
			return index, count
		}
	}
	return 0, 1
}

// maxReconnectWaits limits how many one-second waits a [Broadcast] run makes for
// disconnected workers before it chooses the workers to execute on.
const maxReconnectWaits = 30

// withBroadcast lets a task's handler h serve broadcasts too. A run created with
// [Broadcast] executes [coordinateBroadcast], and any other run executes h.
// Coordinating through a separate built-in task would not work. Remote workers never
// execute built-in tasks, and a cluster may have only remote workers. Only a broadcast to
// sites, whose task the hub may lack, falls back on the handler of [StepsTask].
func withBroadcast(h worker.Handler) worker.Handler {
	coordinate := handler(coordinateBroadcast, anyHandler)
	return func(ctx context.Context, x *worker.Execution) ([]byte, error) {
		if runspec.BroadcastPolicy(x.Run().Spec) != "" {
			return coordinate(ctx, x)
		}
		return h(ctx, x)
	}
}

type broadcastCoordinator struct {
	flow     *workflowAttempt
	input    []byte
	policy   BroadcastPolicy
	workers  []runspec.WorkerID          // by shard index; the same on every replay
	sessions map[runspec.WorkerID]uint64 // current session of each live worker
}

func coordinateBroadcast(ctx context.Context, input json.RawMessage) ([]ShardResult[json.RawMessage], error) {
	f, err := currentWorkflow(ctx)
	if err != nil {
		return nil, err
	}
	if err := f.RequireLevel2(ctx, "Broadcast"); err != nil { // an older node does not reject the enqueue
		return nil, err
	}
	c := &broadcastCoordinator{flow: f, input: input, policy: BroadcastPolicy(runspec.BroadcastPolicy(f.attempt.Run().Spec))}
	if err := c.selectWorkers(ctx); err != nil {
		return nil, err
	}
	shards, err := c.runShards(ctx)
	if err != nil {
		return nil, err
	}
	return c.join(ctx, shards)
}

// selectWorkers chooses the workers that execute a broadcast, and records the
// choice as a step so that replays use the same ones.
func (c *broadcastCoordinator) selectWorkers(ctx context.Context) error {
	targets, err := c.flow.log.BroadcastTargets(ctx)
	if err != nil {
		return err
	}

	// Just after an election, live workers cannot be told from dead ones. Wait for
	// them to reconnect. Any still disconnected may be alive, so they are selected too.
	run := c.flow.attempt.Run()
	recorded := run.Steps() != nil && run.Steps().Added > 0
	uncertain := slices.ContainsFunc(targets, func(t runspec.BroadcastTarget) bool { return !t.Connected && !t.Site })
	if !recorded && (len(targets) == 0 || uncertain && run.Snoozes < maxReconnectWaits) {
		return worker.Snooze(time.Second)
	}

	live := make([]runspec.WorkerID, len(targets))
	c.sessions = make(map[runspec.WorkerID]uint64, len(targets))
	for i, t := range targets {
		live[i], c.sessions[t.WorkerID] = t.WorkerID, t.Session
	}
	c.workers, err = Step(ctx, "select workers", func(context.Context) ([]runspec.WorkerID, error) { return live, nil })
	return err
}

// runShards executes the task once on each worker selected for a [Broadcast]. Each
// execution is a workflow step, called a shard. It returns the finished shards in order.
// The coordinating run is suspended while it waits, to free its resources for shards.
func (c *broadcastCoordinator) runShards(ctx context.Context) (shards []*store.Run, err error) {
	labels := runspec.ReplaceLabel(c.flow.attempt.Run().Spec.Labels, runspec.BroadcastLabel)
	ids := make([]store.RunID, len(c.workers))
	for i, w := range c.workers {
		// A worker that is gone has session 0, so the leader cancels its shard.
		pinned := runspec.ReplaceLabel(labels, store.SessionLabel, strconv.FormatUint(c.sessions[w], 10))
		name := fmt.Sprintf("shard %d on %.56s", i, w.Name) // 56 runes always fit in a step name
		if ids[i], err = c.declareShard(ctx, name, i, pinned); err != nil {
			return nil, err
		}
	}
	if shards, err = c.flow.SuspendUntilFinished(ctx, ids); err != nil || c.policy != ReassignIfLost {
		return shards, err
	}

	for i, shard := range shards {
		missed := c.missedSite(i, shard)
		if r := publicFinishedRun(shard); !r.lostShard() && !missed || shard.Steps() != nil && shard.Steps().AtMostOnce {
			continue
		}
		// Waiting marks the failure as handled, so that RetryNow does not repeat it.
		if _, err := c.flow.Wait(ctx, shard.ID); !errors.Is(err, ErrWorkerLost) && !errors.Is(err, ErrExpired) {
			return nil, err
		}
		if ids[i], err = c.declareShard(ctx, fmt.Sprintf("shard %d reassigned", i), i, labels); err != nil {
			return nil, err
		}
	}
	return c.flow.SuspendUntilFinished(ctx, ids)
}

// declareShard declares the workflow step that does one worker's part of a [Broadcast].
// The step has the broadcast's input and options, and needs a worker with these labels.
func (c *broadcastCoordinator) declareShard(ctx context.Context, name string, index int, labels []store.Pair) (store.RunID, error) {
	run := c.flow.attempt.Run()
	set := &runSettings{spec: *run.Spec.Copy(), meta: []store.Pair{{Key: shardMetaKey, Value: fmt.Sprintf("%d/%d", index, len(c.workers))}}}
	set.spec.Labels = labels
	set.spec.Timeout, _ = run.Timeout()
	set.spec.EndAfter, set.spec.UniqueFor, set.spec.PauseOnFailure = 0, 0, 0 // they apply to the broadcast as a whole

	// Bypass declareStep, which turns each Future in the input into a dependency.
	// Any futures here belong to an outer workflow.
	input, err := c.flow.encodeInput(ctx, name, Call{settings: set, input: c.input})
	if err != nil {
		return store.RunID{}, err
	}
	step := store.NewStep{Run: store.NewRun{Key: run.Key, Meta: set.meta, Input: input}, Step: store.Step{Name: name}}
	return c.flow.Declare(ctx, step, &set.spec)
}

// join returns the results of a broadcast's per-worker runs, or all their errors.
func (c *broadcastCoordinator) join(ctx context.Context, shards []*store.Run) ([]ShardResult[json.RawMessage], error) {
	results := make([]ShardResult[json.RawMessage], len(shards))
	errs := make([]error, len(shards))
	for i, shard := range shards {
		results[i].Worker = shard.Worker
		errs[i] = waitForStep(ctx, c.flow, RunID(shard.ID), &results[i].Value)
		lost := errors.Is(errs[i], ErrWorkerLost) || c.missedSite(i, shard)
		if c.policy == SkipIfLost && lost {
			results[i].Worker, results[i].Lost, errs[i] = c.workers[i].Name, true, nil
		}
	}
	return results, errors.Join(errs...)
}

// missedSite reports whether shard i expired while it waited for its site.
func (c *broadcastCoordinator) missedSite(i int, shard *store.Run) bool {
	return c.workers[i].Site && shard.State == store.Expired
}

func (r *Run) lostShard() bool { return r.State == Canceled && r.Error == runspec.LostShardError }
