package workflow

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// Buffered steps are written when they reach one of these limits, so that they fit
// in a log entry and can start while the handler declares more.
var (
	maxBatchSteps = threshold.New(1000, 1)
	maxBatchBytes = threshold.New(1<<20, 256)
)

// An uncommittedStepBuffer holds the steps that are not yet known to be committed.
type uncommittedStepBuffer struct {
	written uint32 // steps that the run has in the log
	steps   []store.NewStep
	sent    int                 // length of the prefix of steps that was sent with unknown outcome
	size    int                 // approximate bytes
	resume  []store.RunID       // child workflows to resume
	next    *store.Continuation // the continue-as-new run, if any

	resumeAfter []store.NewStep // dependencies of the resumed children

	renewDeadline, keepDeadline []store.RunID // as in [store.WaitUpdate]
	early, startEarly           []store.RunID // likewise; early lists only sent steps

	branches       branchStepChanges
	droppedCancels []store.RunID // see [StepTracker.cancelIfLastAttemptLocked]

	failedOn        lazySet[string] // goroutines whose failed inline steps are buffered
	failedOnHandler bool            // one of them is the handler's own

	dropped     lazySet[store.RunID] // by all calls of discard; nil unless the handler has branches
	keepsNested bool                 // discard spares the steps of inline steps, whose results will be stored

	specs [][]byte
	index map[*store.Spec]uint32 // into specs

	// The last encoding is cached across batches for consecutive inline steps.
	lastSpec    *store.Spec
	lastEncoded []byte
}

// add buffers a step. Its tenant and priority default to those of parent.
func (b *uncommittedStepBuffer) add(n store.NewStep, spec, parent *store.Spec) {
	specIndex, ok := b.index[spec]
	if !ok {
		if b.index == nil {
			b.index = make(map[*store.Spec]uint32)
		}
		specIndex = uint32(len(b.specs))
		b.index[spec] = specIndex
		if b.lastSpec != spec {
			b.lastSpec, b.lastEncoded = spec, inheritOptions(*spec, parent).Encode()
		}
		b.specs = append(b.specs, b.lastEncoded)
	}
	n.Run.Spec = specIndex
	b.steps = append(b.steps, n)
	b.size += variableSize(&n)
}

// addResume buffers a request to continue a child workflow from where it stopped, when
// its parent is retried. The child continues once the steps in needs have succeeded.
func (b *uncommittedStepBuffer) addResume(child *store.Run, needs []store.RunID) {
	b.resume = append(b.resume, child.ID)
	b.size += child.Msgsize()
	if len(needs) > 0 {
		n := store.NewStep{Run: store.NewRun{ID: child.ID}, Step: store.Step{Name: child.Step.Name, Needs: needs}}
		b.resumeAfter = append(b.resumeAfter, n)
		b.size += variableSize(&n)
	}
}

// clearChanges forgets the changes to steps that exist.
func (b *uncommittedStepBuffer) clearChanges() {
	b.branches = branchStepChanges{}
	b.resume, b.resumeAfter, b.renewDeadline, b.keepDeadline, b.startEarly = nil, nil, nil, nil, nil
}

func (b *uncommittedStepBuffer) full() bool {
	return len(b.steps)+len(b.resume) >= maxBatchSteps.Get() || b.size >= maxBatchBytes.Get()
}

func (b *uncommittedStepBuffer) has(id store.RunID) bool {
	return b.find(id) != nil || slices.Contains(b.resume, id)
}

func (b *uncommittedStepBuffer) find(id store.RunID) *store.NewStep {
	for i := range slices.Backward(b.steps) { // usually the last one
		if b.steps[i].Run.ID == id {
			return &b.steps[i]
		}
	}
	return nil
}

// hasRunnable reports whether any buffered step still has to execute, or to be stopped.
func (b *uncommittedStepBuffer) hasRunnable() bool {
	return len(b.resume)+len(b.startEarly) > 0 || b.branches.pending() || slices.ContainsFunc(b.steps, func(n store.NewStep) bool { return n.Step.Kind != store.StepValue })
}

func (b *uncommittedStepBuffer) hasCleanup() bool {
	return slices.ContainsFunc(b.steps, func(n store.NewStep) bool { return n.Step.When != store.StepNow })
}

// commit removes the first n steps from the buffer after they were committed.
func (b *uncommittedStepBuffer) commit(n int) {
	b.written += uint32(n)
	b.steps, b.sent, b.size, b.early = b.steps[n:], 0, 0, nil
	if len(b.steps) == 0 {
		b.steps, b.specs, b.failedOn, b.failedOnHandler = nil, nil, nil, false
		clear(b.index)
	}
}

// discard drops unsent steps after a failed attempt and returns their IDs. It keeps
// the results of steps that ran inside the handler, so that their work is not
// repeated. It also keeps cleanup steps, unless they depend on a dropped step.
func (b *uncommittedStepBuffer) discard() (dropped lazySet[store.RunID]) {
	dropped = b.dropped
	for _, id := range b.resume {
		dropped.add(id)
	}
	kept := slices.DeleteFunc(b.steps[b.sent:], func(n store.NewStep) bool {
		done := n.Step.Kind == store.StepValue && n.Error == "" && !n.Step.Marker
		done = done || n.Step.Nested && b.keepsNested
		if n.Step.When == store.StepNow && !done || slices.ContainsFunc(n.Step.Needs, func(id store.RunID) bool { return dropped[id] }) {
			dropped.add(n.Run.ID)
		}
		return dropped[n.Run.ID]
	})
	b.steps, b.next = b.steps[:b.sent+len(kept)], nil
	if b.sent == 0 { // otherwise the sent steps may need them
		b.droppedCancels = append(b.droppedCancels, b.branches.cancel...)
		b.clearChanges()
	}
	return dropped
}

// variableSize estimates the bytes in a step's variable-length fields, such as its input.
func variableSize(n *store.NewStep) int {
	size := len(n.Run.Input) + len(n.Run.Trace) + len(n.Result) + len(n.Error) + len(n.Checkpoint) + len(n.Step.Needs)*(len(store.RunID{})+2)
	for _, p := range n.Run.Meta {
		size += len(p.Key) + len(p.Value)
	}
	if n.Overrides != nil {
		size += n.Overrides.Msgsize()
	}
	if n.Answer != nil {
		size += n.Answer.Msgsize()
	}
	if n.Step.More != nil {
		size += n.Step.More.Msgsize()
	}
	return size
}

// inheritOptions returns a copy of a step's options in which an unset tenant or
// priority is taken from the parent workflow, as are StrictRetry and SharedTrace. It clears
// the concurrency key, which is stored with each step so that many steps can share one
// copy of the options.
func inheritOptions(spec store.Spec, parent *store.Spec) *store.Spec {
	spec.Key, spec.StrictRetry = "", spec.StrictRetry || parent.StrictRetry
	spec.SharedTrace = spec.SharedTrace || parent.SharedTrace
	if spec.Tenant == "" {
		spec.Tenant = parent.Tenant
	}
	if spec.Priority == store.Normal {
		spec.Priority = parent.Priority
	}
	return &spec
}
