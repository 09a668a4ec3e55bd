// Package runchange gives stored runs new options, for Scheduler.ChangeRuns and the HTTP API.
//
// The node that takes the call computes each run's new options, and proposes them together with
// the old ones. The state machine applies them only if the run still has the old ones, and alone
// decides whether the change is safe. A dry run asks it the same question without proposing.
package runchange

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// The reasons for skipping a run, besides those of the state machine.
const (
	NotAllowed   storebridge.Refusal = "not allowed"
	noDefinition storebridge.Refusal = "no definition"  // no process has registered its task's options
	regional     storebridge.Refusal = "regional label" // it differs from its task only in such a label
	atMostOnce   storebridge.Refusal = "at most once"   // it cannot have several attempts
	deleted      storebridge.Refusal = "deleted"
)

// DefaultStates selects the runs to change if a filter names no state.
var DefaultStates = store.StatesOf(store.Scheduled, store.Ready, store.Assigned, store.Running, store.Blocked, store.Failed, store.Expired)

const (
	// Some runs of a failing task are always in an attempt. They are checked again at this
	// interval, this many times.
	revisitInterval = 100 * time.Millisecond
	revisits        = 50

	maxDifferences = 50
	maxWarnings    = 10
	maxCachedPlans = 1024
)

// Counts is the outcome of an [Operation] so far. Each run is counted once.
type Counts struct {
	Changed     int
	Skipped     map[string]int // by reason
	Differences map[string]int // changed runs, by a text such as "timeout: 1s -> 5m0s"
	Warnings    []string       // distinct and sorted
}

// An Operation applies one change to any number of runs. It is safe for concurrent use.
type Operation struct {
	node    *node.Node
	change  *runspec.Change
	allowed Authorizer

	mu      sync.Mutex
	counts  Counts
	running []store.RunID                  // skipped so far, and not in counts
	tasks   map[string]*store.TaskDefaults // read once, so that a deploy does not split the operation
	plans   map[string]*plan               // by the encoding of the old options
}

// An Authorizer reports whether the caller may give run the options to. Calls do not overlap.
type Authorizer func(run *store.Run, to *store.Spec) bool

// A plan is the effect of the change on the runs with one set of options.
type plan struct {
	to          *store.Spec
	differences []string
	ifUnchanged storebridge.Refusal // the reason to report if no option differs
}

// New returns an operation on n, which must have caught up with the leader. allowed may be nil.
// Errors: [store.LevelError].
func New(ctx context.Context, n *node.Node, change *runspec.Change, allowed Authorizer) (*Operation, error) {
	if err := n.Replica.RequireLevel(ctx, format.RunChanges.Level(), "ChangeRuns"); err != nil {
		return nil, err
	}
	return &Operation{
		node: n, change: change, allowed: allowed,
		counts: Counts{Skipped: make(map[string]int), Differences: make(map[string]int)},
		tasks:  make(map[string]*store.TaskDefaults), plans: make(map[string]*plan),
	}, nil
}

// Preview counts run as if it had been changed or skipped, and reports whether it would change.
func (o *Operation) Preview(run *store.Run) bool {
	_, refusal := o.preview(run)
	return refusal == ""
}

// PreviewByID is the dry run of [Operation.Change]. It returns the names of the options that would
// differ, or the reason for skipping the run.
func (o *Operation) PreviewByID(id store.RunID) (options []string, _ storebridge.Refusal, _ error) {
	run, err := o.find(id)
	if err != nil {
		return nil, "", err
	}
	p, refusal := o.preview(run)
	if refusal != "" {
		return nil, refusal, nil
	}
	return runspec.Differing(run.Spec, p.to), "", nil
}

func (o *Operation) preview(run *store.Run) (*plan, storebridge.Refusal) {
	p, refusal := o.check(run)
	o.count(run.ID, p, refusal)
	if refusal == "" && o.leavesActiveKey(run, p.to) {
		o.addWarning(run.Spec, p.to)
	}
	return p, refusal
}

// Batches yields, for [Operation.Apply], the runs that would change, and counts the others as skipped.
// It then waits a few seconds for those that were running, and yields the ones whose attempt ends.
func (o *Operation) Batches(ctx context.Context, runs iter.Seq2[*store.Run, error], size node.BulkSize) iter.Seq2[[]store.RunID, error] {
	return func(yield func([]store.RunID, error) bool) {
		remaining := size
		for round := 0; ; round++ {
			for batch, err := range node.Batches(o.changeable(runs), remaining) {
				if !yield(batch, err) || err != nil {
					return
				}
			}

			counts := o.Counts()
			limitReached := size.Total > 0 && counts.Changed >= size.Total
			if limitReached || round == revisits || counts.Skipped[string(storebridge.Running)] == 0 {
				return
			}
			if !clock.Sleep(ctx, revisitInterval) {
				yield(nil, context.Cause(ctx))
				return
			}
			runs, remaining.Total = o.takeRunning, max(size.Total-counts.Changed, 0)
		}
	}
}

func (o *Operation) changeable(runs iter.Seq2[*store.Run, error]) iter.Seq2[store.RunID, error] {
	return func(yield func(store.RunID, error) bool) {
		for run, err := range runs {
			if err != nil {
				yield(store.RunID{}, err)
				return
			}
			_, refusal := o.check(run)
			if refusal != "" {
				o.count(run.ID, nil, refusal)
			} else if !yield(run.ID, nil) {
				return
			}
		}
	}
}

// takeRunning yields the current records of the runs that were running, to be counted again.
func (o *Operation) takeRunning(yield func(*store.Run, error) bool) {
	for range o.Counts().Skipped[string(storebridge.Running)] {
		o.mu.Lock()
		id := o.running[0]
		o.running = o.running[1:]
		o.mu.Unlock()

		run, err := o.find(id)
		if errors.Is(err, store.ErrNotFound) {
			o.count(id, nil, deleted)
		} else if !yield(run, err) {
			return
		}
	}
}

// Apply changes and counts one run, for [node.ChangeBatch]. It returns [store.ErrConflict] if the
// run is skipped.
func (o *Operation) Apply(ctx context.Context, id store.RunID) error {
	refusal, err := o.Change(ctx, id)
	if refusal != "" {
		return store.ErrConflict
	}
	return err
}

// Change changes and counts one run, or the run that has continued it. It returns the reason if
// the run is skipped. After an error, the run is not counted.
func (o *Operation) Change(ctx context.Context, id store.RunID) (storebridge.Refusal, error) {
	for {
		p, refusal, err := o.propose(ctx, id)
		switch {
		case errors.Is(err, nodeerr.ErrOutdated):
			if err := o.node.Replica.AwaitAllWrites(ctx); err != nil {
				return "", err
			}
			continue
		case errors.Is(err, store.ErrNotFound):
			refusal = deleted
		case err != nil:
			return "", err
		}
		o.count(id, p, refusal)
		return refusal, nil
	}
}

func (o *Operation) propose(ctx context.Context, id store.RunID) (*plan, storebridge.Refusal, error) {
	run, err := o.find(id)
	if err != nil {
		return nil, "", err
	}
	target := store.RunCommand{ID: run.ID}
	if run.Resolvable() {
		target, err = o.node.Workflows.FinishedRunCommand(ctx, run.ID)
		if errors.Is(err, store.ErrNotFound) { // it was retried or deleted after the read
			err = nodeerr.ErrOutdated
		}
		if err != nil {
			return nil, "", err
		}
		run = target.Row
	}

	p, refusal := o.check(run)
	if refusal != "" {
		return nil, refusal, nil
	}
	c := &store.ChangeRun{Run: target, From: run.Spec, To: p.to, Detail: o.change.String()}
	overlaps := o.leavesActiveKey(run, p.to)
	res, err := o.node.Replica.Propose(ctx, store.Command{Kind: store.KindChangeRun, ChangeRun: c})
	switch {
	case err != nil:
		return nil, "", err
	case res.Code == store.CodeConflict:
		return nil, storebridge.Refusal(res.Text), nil
	case res.Code == store.OK && overlaps:
		o.addWarning(run.Spec, p.to)
		o.node.Usage().Effect(run.Spec.Task, message.UsageKeyMoved, run.Spec.Task, run.Spec.Queue, p.to.Queue)
	}
	return p, "", nodeerr.ResultError(res)
}

// leavesActiveKey reports whether run, with the options to, escapes the limit that it shares with
// an active run of its key.
func (o *Operation) leavesActiveKey(run *store.Run, to *store.Spec) (leaves bool) {
	if run.Key == "" || to.Queue == run.Spec.Queue {
		return false
	}
	o.node.Replica.View(func(st *store.State) {
		q, others := st.Queue(run.Spec.Queue), st.KeyActive(run.KeyID())
		if !run.State.Final() && run.Step == nil && !run.NeedsAdmission() { // it is one of them
			others--
		}
		leaves = q.KeyLimit > 0 && st.KeyAtWork(run.KeyID()) > 0 || q.KeyMaxActive > 0 && run.Step == nil && others > 0
	})
	return leaves
}

func (o *Operation) addWarning(from, to *store.Spec) {
	text := fmt.Sprintf(message.UsageKeyMoved, from.Task, from.Queue, to.Queue)
	o.mu.Lock()
	defer o.mu.Unlock()
	if at, found := slices.BinarySearch(o.counts.Warnings, text); !found && len(o.counts.Warnings) < maxWarnings {
		o.counts.Warnings = slices.Insert(o.counts.Warnings, at, text)
	}
}

// find returns a run, or the last one of its chain. That of an unfinished run may lack its payloads.
func (o *Operation) find(id store.RunID) (*store.Run, error) {
	if run := o.node.Runs.InMemory(id); run != nil && !run.State.Final() {
		return run, nil
	}
	run, err := o.node.Runs.Find(id)
	if err == nil && !run.Waits().ContinuedAs.IsZero() {
		return o.node.Runs.FindLatest(id)
	}
	return run, err
}

// check returns the plan for run, and the reason if run is to be skipped.
func (o *Operation) check(run *store.Run) (p *plan, refusal storebridge.Refusal) {
	o.mu.Lock()
	p = o.planLocked(run.Spec)
	allowed := o.allowed == nil || o.allowed(run, p.to)
	o.mu.Unlock()
	if !allowed {
		return p, NotAllowed
	}

	_, now := o.node.Replica.Now()
	o.node.Replica.View(func(st *store.State) { refusal = storeops.Table.CheckRunChange(st, run, p.to, now) })
	if refusal == storebridge.Unchanged {
		refusal = p.ifUnchanged
	}
	return p, refusal
}

func (o *Operation) planLocked(from *store.Spec) *plan {
	key, _ := from.MarshalMsg(nil) // it cannot fail
	if p := o.plans[string(key)]; p != nil {
		return p
	}
	task, known := o.tasks[from.Task]
	if !known {
		task = o.node.Runs.Definition(from.Task)
		o.tasks[from.Task] = task
	}

	if len(o.plans) == maxCachedPlans {
		clear(o.plans)
	}
	p := newPlan(o.change, from, task)
	if p.to.ChosenAttempts && from.Retry.Attempts == p.to.Retry.Attempts && !o.node.Follows(edition.UnlimitedWorkflowAttempts) {
		p.to = p.to.Copy()
		p.to.ChosenAttempts = from.ChosenAttempts // without the rule, choosing the default changes nothing
	}
	o.plans[string(key)] = p
	return p
}

func newPlan(change *runspec.Change, from *store.Spec, task *store.TaskDefaults) *plan {
	switch {
	case task == nil && len(change.FromTask()) > 0:
		return &plan{to: from, ifUnchanged: noDefinition}
	case from.AtMostOnce && change.Repeats():
		return &plan{to: from, ifUnchanged: atMostOnce}
	}

	p := &plan{to: change.Apply(from, task), ifUnchanged: storebridge.Unchanged}
	if change.KeepsRegion(p.to, task) {
		p.ifUnchanged = regional
	}
	for _, name := range runspec.Differing(from, p.to) {
		p.differences = append(p.differences, fmt.Sprintf("%s: %.200s -> %.200s", name, runspec.FormatOption(from, name), runspec.FormatOption(p.to, name)))
	}
	return p
}

func (o *Operation) count(id store.RunID, p *plan, refusal storebridge.Refusal) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch refusal {
	case "":
		o.counts.Changed++
		for _, text := range p.differences {
			if o.counts.Differences[text] > 0 || len(o.counts.Differences) < maxDifferences {
				o.counts.Differences[text]++
			}
		}
	case storebridge.Running:
		o.running = append(o.running, id)
	default:
		o.counts.Skipped[string(refusal)]++
	}
}

// Counts returns a copy of the counts.
func (o *Operation) Counts() Counts {
	o.mu.Lock()
	defer o.mu.Unlock()
	c := Counts{o.counts.Changed, maps.Clone(o.counts.Skipped), maps.Clone(o.counts.Differences), slices.Clone(o.counts.Warnings)}
	if len(o.running) > 0 {
		c.Skipped[string(storebridge.Running)] = len(o.running)
	}
	return c
}
