package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// The methods in this file predict what [Reconciler.Start] will do, for a node whose data
// another process still owns. They never read the node's state, which may be loading.

// Declared returns a shallow copy of r's configuration, without the stored task defaults.
func (r *Reconciler) Declared() *Config {
	cfg := *r.cfg
	cfg.registered = nil
	return &cfg
}

// CheckStart returns the errors with which [Reconciler.Start] would reject the declared
// schedules, given the stored tasks and all calendars.
func (r *Reconciler) CheckStart(ctx context.Context, hasTask func(string) bool, calendar func(string) *store.Calendar) error {
	cfg := r.Declared()
	defs := cfg.Schedules
	if cfg.StrictFiles { // otherwise Start only reports their errors
		files, err := cfg.readAllFiles(ctx)
		if err != nil {
			return fmt.Errorf("schedule files rejected: %w", err)
		}
		defs = slices.Concat(defs, files.Definitions)
	}
	cfg.HasTask = func(task string) bool { return cfg.Authoritative || r.cfg.HasTask(task) || hasTask(task) }

	var errs []error
	for _, p := range r.checkDefinitions(ctx, cfg, defs, false) {
		err := errors.Join(p.errs...)
		if err == nil { // checkDefinitions skips this for a node without tasks
			err = p.def.checkTasks(cfg.HasTask)
		}
		if err == nil {
			err = r.checkTriggerCompiles(&p.sc, calendar)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("schedule %q: %w", p.sc.ID, err))
		}
	}
	return errors.Join(errs...)
}

func (r *Reconciler) checkTriggerCompiles(sc *store.Schedule, calendar func(string) *store.Calendar) error {
	if sc.Trigger.Kind == store.TriggerCustom { // Start defers it if it is unavailable
		return nil
	}
	rule, err := triggereval.Compile(&sc.Trigger, r.node.Triggers.Env(calendar, sc, nil))
	if err != nil {
		return err
	}
	return CheckFires(rule, &sc.Trigger)
}

// readAllFiles returns what c's files and sources declare.
func (c *Config) readAllFiles(ctx context.Context) (*DeclaredSchedules, error) {
	if c.File == "" && len(c.Sources) == 0 {
		return new(DeclaredSchedules), nil
	}
	sources := newCachedSources(c.Sources)
	if err := refreshSources(ctx, sources); err != nil {
		return nil, err
	}
	return c.ReadFiles(c.File, sources...)
}

// MayPruneQueue reports whether Start may remove the settings of a queue or tenant.
func (r *Reconciler) MayPruneQueue(stored *store.Queue) bool {
	return len(r.prunableQueues([]store.Queue{*stored})) > 0
}

// MayChange reports whether Start may redefine or prune a stored schedule. d is its
// declaration, or nil.
func (r *Reconciler) MayChange(d *ScheduleDefinition, stored *store.Schedule) bool {
	if d == nil {
		hasFiles := r.cfg.File != "" || len(r.cfg.Sources) > 0 // they can name any owner, and prune
		return stored.Declared != 0 && (hasFiles || r.cfg.Prune && stored.App == r.cfg.App)
	}

	d, err := r.Declared().Complete(d)
	if err != nil {
		return true
	}
	return stored.Declared != declarationSum(stored, new(d.scheduleToStore(stored)), d.Canary)
}
