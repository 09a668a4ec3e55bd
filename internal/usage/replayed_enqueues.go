package usage

import (
	"hash/maphash"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// A ReplayPosition locates a workflow's handler among the steps that earlier attempts recorded.
type ReplayPosition int

// The positions of a handler.
const (
	PositionUnknown ReplayPosition = iota // past the recorded steps, or concurrent with them
	BeforeAllSteps
	BeforeSomeSteps
)

// An enqueueHistory holds hashes of recent enqueues by workflows. A new one may replace any other.
type enqueueHistory struct {
	seed  maphash.Seed
	slots [1024]pastEnqueue
}

type pastEnqueue struct {
	hash     uint64 // of an enqueueIdentity
	fence    uint64
	restarts int64
}

type enqueueIdentity struct {
	run   store.RunID
	task  string
	input uint64
}

// WorkflowEnqueue notes that an attempt of workflow enqueues task outside a step, without
// an ID or a key. It warns if an earlier attempt has done so too.
func (r *Reporter) WorkflowEnqueue(workflow *store.Run, at ReplayPosition, task string, input []byte) {
	earlier, now := r.swapEnqueue(workflow, task, input)
	seen := earlier.hash == now.hash && earlier.fence != now.fence

	var repeated bool
	switch at {
	case BeforeAllSteps:
		repeated = true
	case BeforeSomeSteps: // an attempt that failed may have reached them by another path
		repeated = seen || workflow.FailedAttempts() == 0
	case PositionUnknown: // unless that attempt was suspended, its call may have had no effect
		hasSteps := workflow.Steps() != nil && workflow.Steps().Added > 0
		repeated = seen && hasSteps && earlier.restarts == now.restarts
	}
	if repeated {
		r.warn(RuleEffect, cause{message.UsageEnqueueReplayed, workflow.Spec.Task, task}, workflow.Spec.Task, task)
	}
}

// swapEnqueue records a call, and returns the record that it replaced.
func (r *Reporter) swapEnqueue(workflow *store.Run, task string, input []byte) (earlier, now pastEnqueue) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.enqueues == nil {
		r.enqueues = &enqueueHistory{seed: maphash.MakeSeed()}
	}

	h := r.enqueues
	now = pastEnqueue{
		hash:     maphash.Comparable(h.seed, enqueueIdentity{workflow.ID, task, maphash.Bytes(h.seed, input)}),
		fence:    workflow.Fence,
		restarts: workflow.FailedAttempts() + int64(workflow.Crashes) + int64(workflow.Interrupts),
	}
	slot := &h.slots[now.hash%uint64(len(h.slots))]
	earlier, *slot = *slot, now
	return earlier, now
}
