package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// A FollowPlan describes the effect of [Reconciler.FollowTask]. Options are named as in
// "tenant" and "requires.region".
type FollowPlan struct {
	Options   []string // that stop varying
	Disputed  []string // that still vary, because processes disagree on them
	Schedules int      // that get another value
	Changes   []PlacementChange
}

// A PlacementChange counts the schedules that give up one value of an option.
type PlacementChange struct {
	Option, From, To string
	Schedules        int
	Example          string // a schedule's ID
}

// FollowTask makes the schedules of task inherit its tenant and labels again, as far as its
// processes agree on them. It returns [store.ErrConflict] if they disagree on all that varies.
// It reads each schedule of the task, and each one with steps.
func (r *Reconciler) FollowTask(ctx context.Context, task string, dryRun bool) (plan FollowPlan, err error) {
	replica := r.node.Replica
	if err := replica.Check(); err != nil {
		return plan, err
	}
	if err := replica.AwaitAllWrites(ctx); err != nil {
		return plan, err
	}
	if required := format.PlacementMarks.Level(); !replica.AtLevel(required) {
		return plan, &store.LevelError{Feature: "making schedules follow their task again", Required: required, Active: replica.Meta().Level}
	}

	var known bool
	var disputed, ended []string
	replica.View(func(st *store.State) { known, disputed = st.KnownTask(task), storeops.Table.DisputedOptions(st, task) })
	if !known {
		return plan, fmt.Errorf("task %q: %w", task, store.ErrNotFound)
	}
	releases := r.releases(task)
	for _, option := range releases.Versions.Varying {
		if slices.Contains(disputed, option) {
			plan.Disputed = append(plan.Disputed, optionName(option))
		} else {
			ended, plan.Options = append(ended, option), append(plan.Options, optionName(option))
		}
	}

	switch {
	case len(ended) == 0 && len(disputed) > 0:
		return plan, fmt.Errorf("the processes of task %q still differ in %s; set the option in each schedule, or stop the outdated processes and retry in a minute (in 11 if they were killed): %w",
			task, listOptions(disputed), store.ErrConflict)
	case len(ended) == 0:
		return plan, nil
	}

	plan.Schedules, plan.Changes, err = r.placementChanges(ctx, releases, ended)
	if err != nil || dryRun {
		return plan, err
	}
	return plan, replica.Call(ctx, store.Command{Kind: store.KindSettleVarying, Varying: &store.SettleVarying{Task: task, Ended: ended}})
}

// placementChanges counts the schedules that get other values once options stop varying.
func (r *Reconciler) placementChanges(ctx context.Context, releases runspec.Releases, options []string) (schedules int, changes []PlacementChange, _ error) {
	var all driftGroup
	groups := make(map[runspec.Move]*driftGroup)
	task := releases.InForce().Task
	cursor := r.followersOf(task)
	err := cursor.rest(ctx, func(id string, own runspec.RunTemplate) {
		if own.Task != task {
			return
		}
		for _, move := range releases.Moves(own, options) {
			if groups[move] == nil {
				groups[move] = new(driftGroup)
			}
			groups[move].add(id, options)
			all.add(id, options)
		}
	})

	for move, g := range groups {
		changes = append(changes, PlacementChange{optionName(move.Option), move.From, move.To, g.schedules, g.example})
	}
	slices.SortFunc(changes, func(a, b PlacementChange) int {
		return cmp.Or(cmp.Compare(a.Option, b.Option), cmp.Compare(a.From, b.From))
	})
	return all.schedules, changes, err
}
