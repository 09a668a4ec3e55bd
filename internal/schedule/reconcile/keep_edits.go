package reconcile

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// A changed declaration replaces the edits that were made at run time. A declaration also contains
// the options of its tasks, but if only those have changed, the edits stay.

const keyFields = "fields"

// putKeepingEdits stores the declaration d, whose hash is set, and logs the edits that it replaces.
func (r *Reconciler) putKeepingEdits(ctx context.Context, d *ScheduleDefinition) error {
	for {
		stored, put := r.stored(d.Schedule.ID), *d
		merge, err := r.mergeEdits(r.cfg, stored, d)
		if err != nil {
			return err
		}
		put.Schedule = merge.schedule
		if merge.keeps && d.Only == 0 {
			put.Only = stored.Version
		}
		if format.DeclarationRecords.Open(r.node.Replica) {
			put.Declaration = r.cfg.describe(d, &d.Schedule)
			put.Declaration.PauseIgnored = pauseIgnored(stored, d.declaresPause) || r.cfg.ChangesPause(stored, d.withDeclaredPause())
			put.Declaration.ByWorker = r.cfg.ofWorker && format.WorkerDeclarations.Open(r.node.Replica)
		}

		err = r.Put(ctx, &put)
		if err == nil && len(merge.replaced) > 0 {
			r.log.Warn("changed declaration replaced an edit of the schedule; to keep the edit, copy it from the named version into the declaration",
				keyScheduleID, stored.ID, keyVersion, stored.Version, keyFields, strings.Join(merge.replaced, ", "))
		}
		if put.Only == d.Only || !errors.Is(err, store.ErrConflict) {
			return err
		}
		if err := r.node.Replica.AwaitAllWrites(ctx); err != nil {
			return err
		}
		if !r.changedSince(stored.ID, stored) {
			return err
		}
	}
}

// An editMerge is the result of applying a declaration to a schedule that may have been edited.
type editMerge struct {
	schedule store.Schedule // the definition to store
	keeps    bool           // it includes edits
	replaced []string       // the edited fields that it overwrites
}

// mergeEdits applies d, which c declares and whose hash is set, to stored, which may be nil.
func (r *Reconciler) mergeEdits(c *Config, stored *store.Schedule, d *ScheduleDefinition) (editMerge, error) {
	merge := editMerge{schedule: d.Schedule}
	if stored == nil || d.Again(stored) || stored.App == d.Schedule.App && stored.Gen > d.Schedule.Gen {
		return merge, nil
	}
	if unedited := stored.Declared == declarationSum(stored, stored, nil); unedited {
		if stored.Canary != nil && d.Canary == nil && !stored.Stands(&d.Schedule) { // any new version ends it
			merge.replaced = []string{fieldCanary}
		}
		return merge, nil
	}
	last, err := r.lastDeclaration(c, stored, d)
	if err != nil {
		return merge, err
	}

	current := r.Resolved(stored)
	edited := editedFields(last, valuesOf(current), valuesOf(&d.Schedule))
	switch {
	case len(edited) == 0:
		return merge, nil
	case last == nil && !r.definedManually(stored, false):
		return merge, nil
	case last != nil && last.Own == c.describe(d, &d.Schedule).Own:
		if kept, err := withEdits(&d.Schedule, current, edited); err == nil {
			return editMerge{schedule: kept, keeps: true}, nil
		}
	}
	merge.replaced = edited
	return merge, nil
}

// lastDeclaration returns the record of the declaration of stored that d follows, or nil if it is
// unknown. Earlier releases stored only its hash, by which it is found among the versions.
func (r *Reconciler) lastDeclaration(c *Config, stored *store.Schedule, d *ScheduleDefinition) (*store.Declaration, error) {
	if stored.Declaration != nil || stored.Declared == 0 {
		return stored.Declaration, nil
	}
	versions, err := r.versionsOf(stored)
	if err != nil && !errors.Is(err, store.ErrCorrupt) { // a damaged history must not prevent a start
		return nil, err
	}
	for _, v := range versions {
		if v.Schedule != nil && v.Schedule.Spec != nil && declarationSum(stored, v.Schedule, d.Canary) == stored.Declared {
			return c.describe(d, v.Schedule), nil
		}
	}
	return nil, nil
}

// editedFields returns the sorted fields whose current value is neither the declared one nor
// that of the last declaration, which may be nil.
func editedFields(last *store.Declaration, current, declared fieldValues) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(current)), maps.Keys(declared))
	if last != nil && declaredHash(last, fieldCanary) != 0 { // the others differ unless it was promoted
		names = slices.Clone(timingFields)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		return current[name] == declared[name] || last != nil && current.hash(name) == declaredHash(last, name)
	})
}

// withEdits returns declared with the edited fields of current. It fails if they conflict with
// the declared options.
func withEdits(declared, current *store.Schedule, edited []string) (store.Schedule, error) {
	sc := definitionOf(current)
	sc.App, sc.Gen, sc.Paused = declared.App, declared.Gen, declared.Paused
	if slices.Contains(edited, fieldTask) { // the declared task's options do not concern it
		return sc, nil
	}

	run, err := templateOf(declared).WithValuesOf(templateOf(current), edited)
	run.Zone = current.Spec.Zone
	sc.Spec, sc.Meta = run.Spec, run.Meta
	if !slices.Contains(edited, fieldInput) { // steps contain the options of their tasks
		sc.Input = declared.Input
	}
	return sc, err
}
