package reconcile

import (
	"bytes"
	"context"
	"errors"
	"strings"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// Up to release 0.6.0, a file entry that set one retry field lost its task's other ones.
// Such an entry now has another hash although nobody changed it. Storing it as a changed
// declaration would undo manual edits and restart canaries, so only the affected options
// are corrected.

const (
	keyChanges     = "changes"
	correctionNote = "options that the declaration omits now come from the task"
)

func (c *Config) withLegacyMerge() *Config {
	legacy := *c
	legacy.legacyMerge = true
	return &legacy
}

// putDeclared stores the declaration d, whose hash is set. If it postpones a correction,
// it replaces that hash with the stored one.
func (r *Reconciler) putDeclared(ctx context.Context, d *ScheduleDefinition) error {
	for {
		stored := r.stored(d.Schedule.ID)
		legacy := d.storedAsLegacy(stored)
		if legacy == nil {
			return r.putKeepingEdits(ctx, d)
		}

		// A new version would end a canary. An older node would take the new hash for a
		// changed declaration, and overwrite the edit.
		edited := !store.SameDefinition(stored, &legacy.Schedule)
		if stored.Canary != nil || edited && !r.node.Replica.AtLevel(format.OptionTable.Level()) {
			d.Declared = stored.Declared
			return r.Put(ctx, d)
		}

		err := r.correct(ctx, stored, legacy, d)
		if !errors.Is(err, store.ErrConflict) {
			return err
		}
		if err := r.node.Replica.AwaitAllWrites(ctx); err != nil { // another node may have corrected it
			return err
		}
		if !r.changedSince(stored.ID, stored) {
			return err
		}
	}
}

// storedAsLegacy returns d as release 0.6.0 built it, if that differs from d and is the
// last declaration of stored. Otherwise it returns nil.
func (d *ScheduleDefinition) storedAsLegacy(stored *store.Schedule) *ScheduleDefinition {
	if d.legacy == nil || stored == nil || stored.Declared == d.Declared || stored.Gen > d.Schedule.Gen {
		return nil
	}
	legacy, err := d.legacy()
	if err != nil {
		return nil
	}
	legacy.Schedule = legacy.scheduleToStore(stored)
	if declarationSum(stored, &legacy.Schedule, d.Canary) != stored.Declared {
		return nil
	}
	return legacy
}

// correct applies the differences between legacy and d to those options of stored that
// were not edited, and records the hash of d.
func (r *Reconciler) correct(ctx context.Context, stored *store.Schedule, legacy, d *ScheduleDefinition) error {
	put := *d
	put.Schedule = definitionOf(stored)
	put.Schedule.App, put.Schedule.Gen = d.Schedule.App, d.Schedule.Gen
	put.Only, put.Note = stored.Version, correctionNote
	put.Canary = nil

	var changes []string
	switch {
	case stored.Spec.Task != d.Schedule.Spec.Task:
	case d.steps == nil:
		declared := templateOf(&d.Schedule)
		run, changed := templateOf(stored).Correct(templateOf(&legacy.Schedule), declared)
		put.Schedule.Spec, changes = run.Spec, changed
	case bytes.Equal(stored.Input, legacy.Schedule.Input):
		put.Schedule.Input = d.Schedule.Input
		for i, s := range d.steps.All {
			was := legacy.steps.All[i].template()
			_, changed := was.Correct(was, s.template())
			for _, change := range changed {
				changes = append(changes, "step "+s.Name+": "+change)
			}
		}
	}

	err := r.Put(ctx, &put)
	if err == nil && len(changes) > 0 {
		r.log.Warn("schedule corrected: "+correctionNote, keyScheduleID, stored.ID, keyChanges, strings.Join(changes, ", "))
	}
	return err
}
