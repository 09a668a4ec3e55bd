package store

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/objective"
)

// objectiveSpace is the [Record] namespace of an [objectiveTable]. A record's key is the task's
// name, and its data is an encoded [objective.Summary].
const objectiveSpace = "\x01objectives"

// An objectiveTable records the outcomes of the runs of each task that has an [Objective]. It only
// collects facts: the leader evaluates them, so the rule can change without a format level.
type objectiveTable struct {
	shared  *stateMachineContext
	byTask  map[string]*objectiveTracker
	changed map[string]struct{} // the tasks whose record the next flush writes or deletes
	scan    *objectiveScan      // nil unless a tracker is partial
}

type objectiveTracker struct {
	summary    *objective.Summary
	unfinished [2]objective.Unfinished // by [Clock]; not stored, and never read by [State.Apply]
	partial    bool                    // unfinished lacks the runs that the [objectiveScan] has not reached
}

func newObjectiveTable(shared *stateMachineContext) *objectiveTable {
	return &objectiveTable{shared: shared, byTask: make(map[string]*objectiveTracker), changed: make(map[string]struct{})}
}

func (t *objectiveTable) load(r *Record) error {
	summary, err := objective.Decode(r.Data)
	if err != nil {
		return fmt.Errorf("%w: objective of task %q: %v", ErrFormat, r.Key, err)
	}
	t.byTask[r.Key] = &objectiveTracker{summary: summary}
	return nil
}

// followObjectives applies the objectives of the tasks whose defaults have changed.
func (s *State) followObjectives() {
	defaults, t := s.taskDefaultsTable, s.runTable.objectives
	if len(defaults.edited) == 0 {
		return
	}

	needsScan := false
	for _, task := range defaults.edited {
		declared, tracker := defaults.TaskDefaults(task, 0).Objective, t.byTask[task]
		switch {
		case declared == nil && tracker == nil, declared != nil && tracker != nil && objective.Target(*declared) == tracker.summary.Target:
			continue
		case declared == nil:
			delete(t.byTask, task)
		case tracker == nil:
			tracker = &objectiveTracker{summary: objective.NewSummary(objective.Target(*declared), s.meta.Index, s.meta.Elapsed), partial: true}
			t.byTask[task], needsScan = tracker, true
		default:
			if objective.Target(*declared).NeedsFinerBuckets(tracker.summary.Target) {
				tracker.partial, needsScan = true, true
			}
			tracker.summary.SetTarget(objective.Target(*declared), s.meta.Elapsed)
		}
		t.changed[task] = struct{}{}
	}
	defaults.edited = nil
	if needsScan {
		t.startScan(s.runTable)
	}
}

// indexUnfinished counts the unfinished runs of a state that was just loaded.
func (s *State) indexUnfinished() {
	t := s.runTable.objectives
	if len(t.byTask) == 0 {
		return
	}
	for r := range s.ScanRuns() {
		if tracker := t.byTask[r.Spec.Task]; tracker != nil {
			t.add(tracker, r)
		}
	}
}

// replace is called before n replaces the record r of an unfinished run. r is nil for a run that
// is added. It may modify n, but not n.More.
func (t *objectiveTable) replace(r, n *Run) {
	tracker := t.byTask[n.Spec.Task]
	if r != nil {
		previous := tracker
		if r.Spec.Task != n.Spec.Task {
			previous = t.byTask[r.Spec.Task]
		}
		t.remove(previous, r)
	} else if t.scan != nil {
		t.scan.include(n.ID)
	}
	if tracker == nil {
		return
	}
	if r != nil && (r.State == Running || r.Started != 0) {
		t.keepFirstDue(r, n)
	}
	t.add(tracker, n)
}

// keepFirstDue records in n when r was first due, if n would no longer show that.
func (t *objectiveTable) keepFirstDue(r, n *Run) {
	if n.More != nil && n.More.FirstDue != 0 || !n.isExecuted() {
		return
	}
	clock, due := r.firstDue()
	if nextClock, next := n.firstDue(); due != Never && (nextClock != clock || next != due) {
		n.More = n.cloneMore()
		n.More.FirstDue = max(t.shared.elapsedAt(clock, due), 1)
	}
}

func (t *objectiveTable) add(tracker *objectiveTracker, r *Run) {
	if clock, due := r.firstDue(); due != Never && r.mayMiss() && t.counts(tracker, r.ID) {
		tracker.unfinished[clock].Add(r.objectiveRun(due), tracker.summary.Target.Within, t.shared.now(clock))
	}
}

// remove has no effect if tracker is nil.
func (t *objectiveTable) remove(tracker *objectiveTracker, r *Run) {
	if tracker == nil || !t.counts(tracker, r.ID) {
		return
	}
	if clock, due := r.firstDue(); due != Never && r.mayMiss() {
		tracker.unfinished[clock].Remove(r.objectiveRun(due))
	}
}

// finish is called before the finished run n replaces r. It may modify n, but not n.More.
func (t *objectiveTable) finish(r, n *Run) {
	tracker := t.byTask[r.Spec.Task]
	t.remove(tracker, r)
	if tracker == nil || !r.isExecuted() {
		return
	}

	now := t.shared.meta.Elapsed
	run := r.objectiveRun(now)
	if clock, due := r.firstDue(); due < t.shared.now(clock) {
		run.Due = t.shared.elapsedAt(clock, due)
	}
	run.Due = max(run.Due, 1)

	switch {
	case n.State == Succeeded && r.hasMissed():
		tracker.summary.Repair(run, now)
	case n.State == Succeeded:
		tracker.summary.Succeed(run, t.shared.elapsedAt(Wall, n.Finished), now)
	case (n.State == Failed || n.State == Expired) && !r.hasMissed():
		tracker.summary.Fail(run, now)
		n.More = n.cloneMore()
		n.More.FirstDue, n.More.Missed = run.Due, true
	default:
		return
	}
	t.changed[r.Spec.Task] = struct{}{}
}

// resolve records that an operator has made the finished run r succeed.
func (t *objectiveTable) resolve(r *Run) {
	tracker := t.byTask[r.Spec.Task]
	switch {
	case tracker == nil:
		return
	case r.hasMissed():
		tracker.summary.Repair(r.objectiveRun(r.More.FirstDue), t.shared.meta.Elapsed)
	default:
		tracker.summary.NoteSuccess(t.shared.meta.Elapsed)
	}
	t.changed[r.Spec.Task] = struct{}{}
}

// forget records that an operator has deleted runs. Retention does not call it.
func (t *objectiveTable) forget(runs []DeletedRun) {
	if len(t.byTask) == 0 {
		return
	}
	deleted := make(map[objective.RunID]bool, len(runs))
	for i := range runs {
		deleted[runs[i].ID] = true
	}
	for task, tracker := range t.byTask { // order does not matter
		found := tracker.summary.Forget(deleted)
		if found {
			t.changed[task] = struct{}{}
		}
	}
}

func (t *objectiveTable) correctLeap(c *clockJumpAdjuster) {
	for task, tracker := range t.byTask { // order does not matter
		tracker.summary.QuietSince = c.shiftPast(tracker.summary.QuietSince)
		t.changed[task] = struct{}{}
	}
}

func (t *objectiveTable) addToFlush(f *Flush) {
	for task := range t.changed {
		f.Records[(&Record{Space: objectiveSpace, Key: task}).ID()] = t.record(task)
	}
	clear(t.changed)
}

// record returns nil if the task has no objective.
func (t *objectiveTable) record(task string) *Record {
	if tracker := t.byTask[task]; tracker != nil {
		return &Record{Space: objectiveSpace, Key: task, Data: tracker.summary.Encode()}
	}
	return nil
}

func (t *objectiveTable) records() (all []*Record) {
	for task := range t.byTask {
		all = append(all, t.record(task))
	}
	return all
}

// An objectiveReader implements [storebridge.Objectives].
type objectiveReader struct{ state *State }

func (o objectiveReader) Len() int { return len(o.state.runTable.objectives.byTask) }

func (o objectiveReader) Scanning() bool { return o.state.runTable.objectives.scan != nil }

func (o objectiveReader) Tasks() iter.Seq[string] {
	return maps.Keys(o.state.runTable.objectives.byTask)
}

func (o objectiveReader) Summary(task string) *objective.Summary {
	if tracker := o.state.runTable.objectives.byTask[task]; tracker != nil {
		return tracker.summary
	}
	return nil
}

func (o objectiveReader) Facts(task string, wall, elapsed int64) objective.Facts {
	tracker := o.state.runTable.objectives.byTask[task]
	if tracker == nil {
		return objective.Facts{}
	}
	due := tracker.unfinished[Elapsed].AppendDue(nil, elapsed, 0)
	due = tracker.unfinished[Wall].AppendDue(due, wall, elapsed-wall)
	return objective.Facts{Summary: tracker.summary.Clone(), Unfinished: due, Partial: tracker.partial, Now: elapsed}
}

func (o objectiveReader) Dropped(task string, since int64) bool {
	s := o.state
	if !s.TaskDropped(task, since) {
		return false
	}
	last := s.taskDefaultsTable.byTask[task][0].Last
	if _, isMember := findNode(s.meta.Nodes, last.Node); last.Remote || !isMember {
		return true
	}
	for _, ses := range s.sessionTable.byID { // the other nodes may never have had the task
		if ses.mayExecute() && !ses.Worker && ses.Node == last.Node {
			return true
		}
	}
	return false
}

func (o objectiveReader) Handled(task string, since int64) bool {
	return !o.state.unhandledSince(task, since)
}

// firstDue returns when r first became due, or will. That is [Never] while it is blocked before
// its first attempt. If r started before its task had an objective, the result may be too late.
func (r *Run) firstDue() (Clock, int64) {
	switch {
	case r.More != nil && r.More.FirstDue != 0:
		return Elapsed, r.More.FirstDue
	case r.Started != 0 && (r.More == nil || r.More.Revived == 0):
		return Wall, r.Started
	case r.Clock == Wall: // a run that is enqueued for a past time is not late yet
		return Wall, max(r.Due, r.Created)
	}
	return Elapsed, r.Due
}

// isExecuted is false for the steps that no handler of their task executes, such as signal waits.
func (r *Run) isExecuted() bool {
	return r.Step == nil || r.Step.Kind == StepTask && !r.Step.skipsExecution()
}

func (r *Run) hasMissed() bool { return r.More != nil && r.More.Missed }

// mayMiss reports whether the unfinished run r can still miss its task's objective.
func (r *Run) mayMiss() bool { return r.isExecuted() && !r.hasMissed() && r.Becomes() != Canceled }

func (r *Run) objectiveRun(due int64) objective.Run {
	return objective.Run{ID: r.ID, Tenant: objective.TenantOf(r.Spec.Tenant), Due: due}
}

// declaresObjectives reports whether c, which may be nil, has an [Objective].
func (c *SetDefaults) declaresObjectives() bool {
	return c != nil && slices.ContainsFunc(c.Tasks, func(d TaskDefaults) bool { return d.Objective != nil })
}
