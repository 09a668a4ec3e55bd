package store

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/format"
)

// taskDefaultsTable selects each task's defaults among those that sessions register.
//
// During a deploy, a task has several versions. They are ranked by generation within an
// application, and otherwise by which one a starting process introduced last. The first
// applies. It outlives its sessions, until another version has had sessions in its
// absence for takeoverDelay, as after a rollback. A reconnect or a restart therefore
// changes nothing.
type taskDefaultsTable struct {
	*stateMachineContext
	byTask  map[string][]TaskVersion // immutable slices; see [TaskVersions]
	earlier map[string][]TaskVersion // likewise
	taskOf  map[uint64]string        // by version ID
	holders map[uint64]int           // number of sessions, by version ID
	first   map[string]*TaskVersion  // by task; see [TaskVersions]
	recent  map[string][]TaskVersion // likewise
	varying map[string][]string      // likewise

	unconfirmed map[string][]string        // likewise
	marks       map[string]*PlacementMarks // likewise; never nil

	contested map[string]struct{}      // the tasks whose first version awaits a takeover
	replaced  map[string]*TaskDefaults // by task, before the current command; empty between commands
	edited    []string                 // the tasks whose objective may have changed; see [State.followObjectives]

	rescoped []string // the tasks that gained UniquePerTenant in the last entry

	completed map[string]completedSpec // a cache, by [completionKey]
}

// takeoverDelay, in ns, is longer than it takes to restart a process or to reconnect.
const takeoverDelay = int64(time.Minute)

func newTaskDefaultsTable(shared *stateMachineContext) *taskDefaultsTable {
	return &taskDefaultsTable{
		stateMachineContext: shared,
		byTask:              make(map[string][]TaskVersion), taskOf: make(map[uint64]string), holders: make(map[uint64]int),
		first: make(map[string]*TaskVersion), marks: make(map[string]*PlacementMarks),
		earlier: make(map[string][]TaskVersion), recent: make(map[string][]TaskVersion), varying: make(map[string][]string),
		contested: make(map[string]struct{}), replaced: make(map[string]*TaskDefaults), unconfirmed: make(map[string][]string),
	}
}

func (t *taskDefaultsTable) load(r *Record) error {
	var versions TaskVersions
	if _, err := versions.UnmarshalMsg(r.Data); err != nil || len(versions.All) == 0 {
		return fmt.Errorf("%w: defaults of task %q: %v", ErrFormat, r.Key, err)
	}
	t.recent[r.Key], t.varying[r.Key], t.unconfirmed[r.Key] = versions.Recent, versions.Varying, versions.Unconfirmed
	if versions.Marks != nil {
		t.marks[r.Key] = versions.Marks
	}
	t.index(r.Key, versions.All)
	t.edited = append(t.edited, r.Key) // a redacted recording has no summaries
	if versions.First != nil {
		t.first[r.Key] = versions.First
	}
	t.earlier[r.Key] = versions.Earlier
	return nil
}

// register replaces the versions that ses holds.
func (t *taskDefaultsTable) register(ses *Session, c *SetDefaults) {
	ids := make([]uint64, len(c.Tasks))
	for i, d := range c.Tasks {
		d.ChosenAttempts = d.ChosenAttempts && format.LiftedAttempts.Open(t) // older nodes skip the field
		if !format.Objectives.Open(t) {
			d.Objective = nil
		}
		encoded := msgp.AppendUint64(msgp.AppendString(mustEncode(d.MarshalMsg(nil)), ses.App), ses.Gen)
		ids[i] = xxhash.Sum64(encoded)
		if t.holders[ids[i]]++; t.holders[ids[i]] == 1 {
			t.add(TaskVersion{ID: ids[i], Defaults: d, App: ses.App, Gen: ses.Gen, Since: t.meta.Elapsed}, c.Started && t.mayReplace(ses, d.Task))
		}
		t.noteRole(ses, d.Task, ids[i])
	}
	t.release(ses)
	slices.Sort(ids)
	ses.Defaults = ids
}

// mayReplace reports whether a new version from ses can replace the one in force at once.
// Sites differ on purpose, so a site's edit waits until no other session has that one.
func (t *taskDefaultsTable) mayReplace(ses *Session, task string) bool {
	all := afterTakeover(t.byTask[task], t.meta.Elapsed)
	if ses.Site == nil || !format.SiteDefaults.Open(t) || len(all) == 0 {
		return true
	}
	others := t.holders[all[0].ID]
	if slices.Contains(ses.Defaults, all[0].ID) {
		others--
	}
	return others == 0
}

// add ranks a version that has gained its first session.
func (t *taskDefaultsTable) add(v TaskVersion, started bool) {
	task := v.Defaults.Task
	all := slices.Clone(afterTakeover(t.byTask[task], t.meta.Elapsed))
	if len(all) == 0 && format.TaskHistory.Open(t) {
		t.first[task] = &TaskVersion{Defaults: TaskDefaults{Task: task, Spec: v.Defaults.Spec, Meta: v.Defaults.Meta}, Gen: v.Gen}
	}
	if len(all) > 0 && all[0].ID == v.ID {
		v.OnNode, v.OnWorker = all[0].OnNode, all[0].OnWorker
		all[0] = v
		t.store(task, all)
		return
	}

	at := len(all)
	if started {
		at = 0
	}
	for i, other := range all {
		if other.App == v.App && other.Gen > v.Gen {
			at = max(at, i+1)
		}
	}
	if older := slices.IndexFunc(all, func(other TaskVersion) bool { return other.App == v.App && other.Gen < v.Gen }); older >= 0 {
		at = min(at, older)
	}
	if at == 0 && len(all) > 0 && all[0].Unused {
		all = all[1:]
	}
	t.store(task, slices.Insert(all, at, v))
}

// release removes ses from the holders of its versions.
func (t *taskDefaultsTable) release(ses *Session) {
	for _, id := range ses.Defaults {
		if t.holders[id]--; t.holders[id] > 0 {
			continue
		}
		delete(t.holders, id)

		task := t.taskOf[id]
		all := slices.Clone(afterTakeover(t.byTask[task], t.meta.Elapsed))
		switch i := slices.IndexFunc(all, func(v TaskVersion) bool { return v.ID == id }); {
		case i == 0:
			all[0].Unused, all[0].Since = true, t.meta.Elapsed
			if format.TaskHistory.Open(t) {
				all[0].Last = newLastHandler(ses, task)
			}
			t.store(task, all)
		case i > 0:
			t.store(task, slices.Delete(all, i, i+1))
		}
	}
}

// afterTakeover returns all without its first version, if the second has replaced it by now.
func afterTakeover(all []TaskVersion, now int64) []TaskVersion {
	if len(all) > 1 && all[0].Unused && now >= takeoverTime(all) {
		return all[1:]
	}
	return all
}

// takeoverTime returns when the second version replaces the first, if that stays unused.
func takeoverTime(all []TaskVersion) int64 { return max(all[0].Since, all[1].Since) + takeoverDelay }

// store replaces the versions of task with all, which must not be shared yet.
func (t *taskDefaultsTable) store(task string, all []TaskVersion) {
	if old := t.byTask[task]; len(old) > 0 && !old[0].Defaults.options().UniquePerTenant && all[0].Defaults.options().UniquePerTenant {
		t.rescoped = append(t.rescoped, task)
	}
	t.noteChange(task)
	t.edited = append(t.edited, task)
	t.retire(task, all)
	t.index(task, all)
	row := t.taskDefaultsRecord(task, all)
	t.dirty.Records[row.ID()] = row
}

func (t *taskDefaultsTable) index(task string, all []TaskVersion) {
	for _, v := range t.byTask[task] {
		delete(t.taskOf, v.ID)
	}
	for i := range all {
		t.taskOf[all[i].ID] = task
		all[i].Defaults.Varying, all[i].Defaults.Marks = t.varying[task], t.marks[task]
	}
	t.byTask[task] = all

	if len(all) > 1 && all[0].Unused {
		t.contested[task] = struct{}{}
	} else {
		delete(t.contested, task)
	}
}

func (t *taskDefaultsTable) taskDefaultsRecord(task string, all []TaskVersion) *Record {
	versions := TaskVersions{All: all, First: t.first[task], Earlier: t.earlier[task], Marks: t.marks[task]}
	versions.Recent, versions.Varying, versions.Unconfirmed = t.recent[task], t.varying[task], t.unconfirmed[task]
	return &Record{Space: TaskDefaultsSpace, Key: task, Data: mustEncode(versions.MarshalMsg(nil))}
}

func (t *taskDefaultsTable) taskDefaultsRecords() (records []*Record) {
	for task, all := range t.byTask { // order does not matter
		records = append(records, t.taskDefaultsRecord(task, all))
	}
	return records
}

// specFor returns the options with which ses executes a run that has spec. A handler
// that was declared as at-most-once is never repeated, even for a run that predates the
// declaration or was created from another definition of the task.
func (t *taskDefaultsTable) specFor(ses *Session, spec *Spec) *Spec {
	if spec.AtMostOnce || len(ses.Defaults) == 0 {
		return spec
	}
	all := t.byTask[spec.Task]
	for i := range all {
		declared := all[i].Defaults.Spec
		if declared == nil || !declared.AtMostOnce {
			continue
		}
		// A broadcast's coordinator does not call the handler.
		if _, holds := slices.BinarySearch(ses.Defaults, all[i].ID); holds && !spec.broadcasts() {
			spec = spec.Copy()
			spec.AtMostOnce, spec.Preemptible = true, false
			spec.setLimit(attemptLimit{attempts: 1})
			return t.specs.internSpec(spec)
		}
	}
	return spec
}

// TaskDefaults returns a task's registered defaults at the elapsed time now, or nil.
func (t *taskDefaultsTable) TaskDefaults(task string, now int64) *TaskDefaults {
	_, d := t.inForce(task, now)
	return d
}

// inForce is like TaskDefaults, and also returns the ID of their version, or 0.
func (t *taskDefaultsTable) inForce(task string, now int64) (version uint64, _ *TaskDefaults) {
	all := afterTakeover(t.byTask[task], max(now, t.meta.Elapsed))
	if len(all) == 0 {
		return 0, nil
	}
	return all[0].ID, &all[0].Defaults
}

// SessionDefaults returns the defaults that ses has registered for a task, or nil.
func (t *taskDefaultsTable) SessionDefaults(ses *Session, task string) *TaskDefaults {
	all := t.byTask[task]
	for i := range all {
		if _, holds := slices.BinarySearch(ses.Defaults, all[i].ID); holds {
			return &all[i].Defaults
		}
	}
	return nil
}

// TasksWithDefaults yields the tasks that have registered defaults, in no order.
func (t *taskDefaultsTable) TasksWithDefaults() iter.Seq[string] { return maps.Keys(t.byTask) }
