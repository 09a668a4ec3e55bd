package scheduler

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/runspec"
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
