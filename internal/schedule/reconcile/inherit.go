package reconcile

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// A schedule that is set at run time follows its task: it is validated like any other, and then
// reduced to its own options. These keep complete options instead:
//   - Declared schedules, which are declared again when their task changes.
//   - Those that require a site, whose options are completed by the site that executes them.
//   - Those whose task has defaults that only this node has.

// adHocConfig returns the configuration for setting the schedule id at run time.
func (r *Reconciler) adHocConfig(id string) *Config {
	cfg := r.cfg.forAdHoc()
	cfg.inCluster = r.clusterDefaults
	r.node.Replica.View(func(st *store.State) {
		cfg.follows = format.FollowingSchedules.Open(st) && !st.ScheduleDeclared(id)
		if format.VaryingPlacement.Open(st) {
			cfg.releases = r.releases
		}
	})
	return cfg
}

// clusterDefaults returns the defaults with which the state completes the options of a task's
// schedules, or nil.
func (r *Reconciler) clusterDefaults(task string) (d *store.TaskDefaults) {
	_, now := r.node.Replica.Now()
	r.node.Replica.View(func(st *store.State) { d = st.TaskDefaults(task, now) })
	return d
}

// mayFollow reports whether a schedule or step with the complete options spec can follow its
// task. toSite tells whether it requires a site of its own accord.
func (c *Config) mayFollow(spec *store.Spec, toSite bool) bool {
	if !c.follows || toSite || spec.SiteDefaults != 0 {
		return false
	}
	local := c.registered(spec.Task)
	return local == nil || local.Empty() || c.inCluster(spec.Task) != nil
}

// Set is like [Reconciler.Put] for a schedule that a Go caller sets at run time.
func (r *Reconciler) Set(ctx context.Context, d *ScheduleDefinition) error {
	cfg, old := r.adHocConfig(d.Schedule.ID), r.stored(d.Schedule.ID)
	tenant, byName := HandlerTenant(ctx), d.ByName != 0
	cfg.tenant = r.defaultTenant(tenant, old)
	d, err := r.redefine(cfg, old, func(cfg *Config) (*ScheduleDefinition, error) { return cfg.completeAdHoc(d) })
	if err != nil {
		return err
	}
	if err := r.Put(ctx, d); err != nil {
		return err
	}
	r.logTenantKept(tenant, old, d)
	r.warnOfActiveSchedule(old, d.Schedule.Paused)
	if byName {
		r.logWarnings(d.Schedule.ID, r.placementWarnings(old, &d.Schedule))
	}
	return nil
}

// completeAdHoc is like [Config.Complete], but makes d follow its task if it can.
func (c *Config) completeAdHoc(d *ScheduleDefinition) (*ScheduleDefinition, error) {
	d = c.withTenant(d)
	done, err := c.Complete(d)
	if err != nil {
		return nil, err
	}
	// An older client does not tell which options of a complete definition it has set.
	known := d.ByName != 0 || d.Origin != nil
	if !known || !c.mayFollow(done.Schedule.Spec, runspec.RequiresSite(d.Schedule.Spec.Labels)) {
		return done, nil
	}

	given, origin := templateOf(&d.Schedule), *cmp.Or(d.Origin, new(runspec.Origin))
	if d.ByName != 0 {
		origin.Flags, origin.Explicit = d.ByName, slices.Concat(origin.Explicit, given.SetOptions(d.ByName))
	}
	var own runspec.RunTemplate
	if d.ByName == 0 && c.releases != nil {
		own = c.releases(given.Task).OwnForm(given, origin)
	} else {
		own = c.place(origin.OwnForm(given, c.inCluster(given.Task)), runspec.Replacement{Previous: c.previousOptions()})
	}
	if own.Sets("attempts") {
		own.Retry.Attempts = done.Schedule.Spec.Retry.Attempts // 1 for an at-most-once task
	}

	done = new(*done)
	done.Schedule.Spec, done.Schedule.Meta = own.Spec, own.Meta
	return done, nil
}

// ownOptions returns the own form of run, which is the result of p, or run itself if the
// schedule keeps complete options. kept holds the complete options that p started from.
func (c *Config) ownOptions(p *schedulePatch, kept *runspec.RunTemplate, run runspec.RunTemplate) runspec.RunTemplate {
	if !c.follows {
		return run
	}

	own, changes := runspec.NoOptions(run.Task), p.Options
	switch {
	case p.old == nil:
	case templateOf(p.old).Follows():
		own = templateOf(p.old)
	default:
		// It is unknown which of its options were chosen, so an unrelated edit must not make
		// an outdated one its own. Repeating its value chooses it only if the edit also resets
		// an option, since the definition may just have been written back.
		task := c.taskDefaults(run.Task).template()
		var resets bool
		changes, resets = p.Options.Changes(*kept, run)
		outdated := slices.ContainsFunc(run.Drift(task), func(option string) bool {
			_, named := p.Options[option]
			return changes[option] == nil && !(resets && named)
		})
		if outdated && run.Task == p.old.Spec.Task {
			return run
		}
		own = kept.Differences(task)
	}

	own = changes.ApplyOwn(own)
	if own.Task != run.Task {
		own.Task = run.Task
		own.Assumed, own.AssumedEntries = 0, nil
	}
	if !c.mayFollow(run.Spec, runspec.RequiresSite(own.Labels)) {
		return run
	}
	own.Input = run.Input
	return c.place(own, runspec.Replacement{Previous: c.previousOptions(), Partial: p.old != nil, Options: p.Options})
}

// settled returns sc, which may be nil, as [store.State.OwnOptions] does.
func (r *Reconciler) settled(sc *store.Schedule) *store.Schedule {
	if sc != nil && sc.Spec.Assumed != 0 {
		r.node.Replica.View(func(st *store.State) { sc = st.OwnOptions(sc) })
	}
	return sc
}

// Resolved returns sc with the options and metadata that its next run would get.
func (r *Reconciler) Resolved(sc *store.Schedule) *store.Schedule {
	if !templateOf(sc).Follows() {
		return sc
	}
	resolved := *r.settled(sc)
	resolved.Spec, resolved.Meta = r.clusterDefaults(sc.Spec.Task).Complete(resolved.Spec, resolved.Meta)
	return &resolved
}

// OwnOptionNames lists the options that sc sets, for people.
func OwnOptionNames(sc *store.Schedule) string {
	if !templateOf(sc).Follows() {
		return "all"
	}
	return cmp.Or(strings.Join(templateOf(sc).OwnNames(), ", "), "none")
}

// Options describes a schedule's options and where they come from.
type Options struct {
	Own      *store.Schedule       // for [Fields]
	Defaults []*store.TaskDefaults // for [Fields]
	Resolved *store.Schedule       // see [Reconciler.Resolved]

	// Inherited holds the options that come from the task. Step options are under
	// "steps", by name.
	Inherited map[string]any
}

// OptionsOf describes the options of sc. The state must not be locked.
func (r *Reconciler) OptionsOf(sc *store.Schedule) Options {
	o := Options{Own: r.settled(sc), Defaults: r.DefaultsOf(sc)}
	o.Resolved = r.Resolved(o.Own)
	o.Inherited = templateOf(o.Own).DescribeInherited(r.node.Replica.TaskDefaults(sc.Spec.Task))
	if sc.Spec.Task != StepsTask {
		return o
	}
	if byStep := inheritedBySteps(sc.Input, r.node.Replica.TaskDefaults); len(byStep) > 0 {
		if o.Inherited == nil {
			o.Inherited = make(map[string]any)
		}
		o.Inherited["steps"] = byStep
	}
	return o
}
