package reconcile

import (
	"bytes"
	"slices"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// A definer builds a schedule's definition under a configuration, which it may modify.
type definer func(*Config) (*ScheduleDefinition, error)

// redefine returns the definition that replaces old, which may be nil, when a caller sets it at
// run time. All such calls use it, so that they agree on what counts as an edit.
func (r *Reconciler) redefine(cfg *Config, old *store.Schedule, define definer) (*ScheduleDefinition, error) {
	cfg.previous = r.settled(old)
	d, err := define(cfg)
	if err != nil {
		return nil, err
	}
	onlyRecords := r.keepIfUnchanged(cfg, d, old)

	switch {
	case !onlyRecords && !onlyConverts(cfg, old, d, define):
	case old.Canary != nil || d.Canary != nil: // a new version would end or start the rollout
		d.Schedule.Spec, d.Schedule.Meta, d.Schedule.Input = old.Spec, old.Meta, old.Input
	default:
		d.converts = old.Version
	}
	return d, nil
}

// onlyConverts reports whether d differs from old only in following the tasks whose current
// options old has copied. define built d from cfg.
func onlyConverts(cfg *Config, old *store.Schedule, d *ScheduleDefinition, define definer) bool {
	if old == nil || !hasCopies(old) || !templateOf(&d.Schedule).Follows() {
		return false
	}
	copying := *cfg
	copying.follows = false
	copied, err := define(&copying)
	if err != nil {
		return false
	}

	sc := copied.Schedule
	if templateOf(old).Follows() { // only its steps are copies
		sc.Spec, sc.Meta = d.Schedule.Spec, d.Schedule.Meta
	}
	return store.SameDefinition(old, &sc)
}

// hasCopies reports whether sc or its steps store complete options.
func hasCopies(sc *store.Schedule) bool {
	if sc.Spec.Task == StepsTask {
		if _, inherited := splitInherited(sc.Input); inherited == nil {
			return true
		}
	}
	return !templateOf(sc).Follows()
}

// keepIfUnchanged gives d the stored form of old, which may be nil, if both have the same own
// options. That form also records facts about the task, which a deploy may have changed.
//
// New [store.CallerOptions] must be stored. onlyRecords reports that they are the only change, and
// have no effect on the next run.
func (r *Reconciler) keepIfUnchanged(cfg *Config, d *ScheduleDefinition, old *store.Schedule) (onlyRecords bool) {
	sc := &d.Schedule
	if old == nil || !templateOf(old).Follows() || !templateOf(sc).Follows() || old.Spec.Task != sc.Spec.Task {
		return false
	}

	render := func(sc *store.Schedule) []byte {
		text, _ := runspec.RunTemplate{Spec: sc.Spec, Meta: sc.Meta}.MarshalOwn() // options are always encodable
		return text
	}
	same := *sc
	if old.Spec.Zone == sc.Spec.Zone && bytes.Equal(render(cfg.previous), render(sc)) {
		same.Spec, same.Meta = old.Spec, old.Meta
	}
	if d.steps != nil && sameOwnSteps(old.Input, sc.Input) {
		same.Input = old.Input
	}
	if !store.SameDefinition(old, &same) {
		return false
	}

	before, after := ownForms(cfg.previous), ownForms(sc)
	samePlacement := slices.EqualFunc(before, after, r.samePlacement) // a mark may override what old has recorded
	if cfg.releases == nil || samePlacement && slices.EqualFunc(before, after, runspec.RunTemplate.SameCaller) {
		*sc = same
		return false
	}
	return samePlacement
}
