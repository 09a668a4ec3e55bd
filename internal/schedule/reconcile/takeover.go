package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// A Takeover predicts what [Reconciler.Start] will do to the schedules of a data directory that
// another process still owns. It never reads the node's state, and is safe for concurrent use.
type Takeover struct {
	// Schedules holds those that are declared in code or in valid files, by ID.
	Schedules map[string]*ScheduleDefinition

	cfg  *Config
	sets []*DeclaredSchedules // nil if Start will prune nothing, because the files are invalid
}

// Takeover reads the schedule files, and returns the prediction for them and the code.
func (r *Reconciler) Takeover(ctx context.Context) *Takeover {
	t := &Takeover{Schedules: make(map[string]*ScheduleDefinition), cfg: r.Declared()}
	var inFiles []*ScheduleDefinition
	if files, err := t.cfg.readAllFiles(ctx); err == nil { // Start ignores the files if any is invalid
		inFiles, t.sets = files.Definitions, []*DeclaredSchedules{t.cfg.InCode(), files}
	}
	for _, d := range slices.Concat(inFiles, r.cfg.Schedules) {
		t.Schedules[d.Schedule.ID] = d
	}
	return t
}

// An EditKind is a way to edit a schedule, even a declared one.
type EditKind int

// The kinds of a [PlannedEdit].
const (
	EditFields  EditKind = iota // of an existing schedule
	EditUpsert                  // likewise, or creates it
	EditManaged                 // like EditUpsert, but rejected for a declared schedule; see [Manager]
	EditDelete
	EditManagedDelete
	EditPause
	EditResume
	EditPromote
	EditDiscardCanary
	EditApplied // has given the schedule its stored definition
)

// EditKind returns the kind of a [Manager]'s action, or false if it edits nothing.
func (a Action) EditKind() (EditKind, bool) {
	kind, ok := map[Action]EditKind{Set: EditManaged, Delete: EditManagedDelete, Pause: EditPause, Resume: EditResume}[a]
	return kind, ok
}

// A PlannedEdit is an edit that the current owner is to execute.
type PlannedEdit struct {
	Kind EditKind
	ID   string

	// The first three kinds have one of these.
	Fields     []byte // as for [Config.Change]
	Definition *ScheduleDefinition
}

// Concerns reports whether the takeover may change or delete a schedule.
func (t *Takeover) Concerns(id string) bool {
	return t.Schedules[id] != nil || slices.ContainsFunc(t.sets, func(s *DeclaredSchedules) bool { return s.Prune })
}

// Reverts reports whether e would succeed on stored, which may be nil, and be undone by the takeover.
func (t *Takeover) Reverts(e PlannedEdit, stored *store.Schedule) bool {
	d := t.Schedules[e.ID]
	creates, managed := e.Kind == EditUpsert || e.Kind == EditManaged, e.Kind == EditManaged || e.Kind == EditManagedDelete
	if stored == nil && !creates || stored != nil && managed && stored.Declared != 0 {
		return false
	}

	switch e.Kind {
	case EditDelete, EditManagedDelete:
		return d != nil
	case EditPause, EditResume:
		return d != nil && t.revertsPause(d, stored, e.Kind == EditPause)
	case EditPromote, EditDiscardCanary:
		return stored.Canary != nil && t.revertsCanaryEnd(d, stored, e.Kind == EditPromote)
	case EditApplied:
		next := t.replacement(d, stored)
		return t.prunes(stored) || next != nil && !store.SameDefinition(stored, next)
	default:
		return t.revertsFields(d, stored, e)
	}
}

// revertsFields reports whether the takeover would undo an edit of fields. It assumes so if
// repeating the edit after the takeover would change the schedule.
func (t *Takeover) revertsFields(d *ScheduleDefinition, stored *store.Schedule, e PlannedEdit) bool {
	next := t.replacement(d, stored)
	if next == nil && !t.prunes(stored) {
		return false
	}
	if e.Kind == EditManaged { // it replaces the whole definition
		stored = nil
	}
	edited, err := t.apply(e, stored)
	switch {
	case err != nil: // the owner rejects it too
		return false
	case next == nil:
		return true
	case e.Kind != EditManaged:
		edited, err = t.apply(e, next)
	}
	return err != nil || !maps.Equal(valuesOf(edited), valuesOf(next))
}

func (t *Takeover) apply(e PlannedEdit, old *store.Schedule) (_ *store.Schedule, err error) {
	d := e.Definition
	if d == nil {
		if d, err = t.cfg.Change(e.ID, old, e.Fields); err != nil {
			return nil, err
		}
	}
	if d, err = t.cfg.Complete(d); err != nil {
		return nil, err
	}
	return &d.Schedule, nil
}

func (t *Takeover) revertsPause(d *ScheduleDefinition, stored *store.Schedule, paused bool) bool {
	edited := *stored
	if edited.Paused != paused {
		if edited.Declaration == nil { // only its record could outrank the edit
			return false
		}
		edited.Paused, edited.Declaration = paused, new(*stored.Declaration)
		edited.Declaration.PauseIgnored = false
	}
	return t.cfg.ChangesPause(&edited, &d.Schedule)
}

func (t *Takeover) revertsCanaryEnd(d *ScheduleDefinition, stored *store.Schedule, promotes bool) bool {
	next := t.replacement(d, stored)
	if next == nil {
		return promotes && t.prunes(stored)
	}
	declaresCanary := stored.Stands(next) && !store.SameDefinition(stored, next)
	return promotes != declaresCanary
}

// replacement returns the definition with which the declaration d overwrites stored and its edits,
// or nil if they stay; see [Reconciler.mergeEdits]. Either argument may be nil.
func (t *Takeover) replacement(d *ScheduleDefinition, stored *store.Schedule) *store.Schedule {
	if d == nil {
		return nil
	}
	d, err := t.cfg.Complete(d)
	if err != nil { // Start does not store it
		return nil
	}

	next := new(d.scheduleToStore(stored))
	switch {
	case stored == nil:
	case stored.Declared == declarationSum(stored, next, d.Canary), isOlderDeclaration(next, stored):
		return nil
	case stored.Declaration != nil && stored.Declaration.Own == t.cfg.describe(d, next).Own: // only its task has changed
		return nil
	}
	return next
}

func (t *Takeover) prunes(stored *store.Schedule) bool {
	if stored == nil || t.cfg.unprunable[stored.ID] {
		return false
	}
	orphans := findUndeclared(slices.Values([]*store.Schedule{stored}), t.sets...)
	return len(orphans) > 0 && orphans[0].owner.Prune
}

// CheckDependencies returns the error with which Start will reject the schedules in code if they
// close a cycle of AfterAll triggers. read returns a stored schedule, or nil.
func (t *Takeover) CheckDependencies(read func(id string) *store.Schedule) error {
	inCode := make(map[string]*ScheduleDefinition)
	for _, d := range t.cfg.Schedules {
		inCode[d.Schedule.ID] = d
	}
	after := func(id string) []string {
		stored := read(id)
		if sc := cmp.Or(t.replacement(inCode[id], stored), stored); sc != nil {
			return sc.Trigger.After
		}
		return nil
	}

	visited := make(map[string]bool)
	var findCycle func(path []string, id string) []string
	findCycle = func(path []string, id string) []string {
		if at := slices.Index(path, id); at >= 0 {
			return append(path[at:], id)
		}
		if visited[id] {
			return nil
		}
		visited[id] = true
		for _, next := range after(id) {
			if cycle := findCycle(append(path, id), next); cycle != nil {
				return cycle
			}
		}
		return nil
	}

	for _, d := range t.cfg.Schedules {
		if len(d.Schedule.Trigger.After) == 0 {
			continue
		}
		if cycle := findCycle(nil, d.Schedule.ID); cycle != nil {
			return fmt.Errorf("schedules depend on each other: %s: %w", strings.Join(cycle, " after "), store.ErrInvalid)
		}
	}
	return nil
}
