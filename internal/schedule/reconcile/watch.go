package reconcile

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// filePollInterval is how often schedule files are checked. Polling is cheap and,
// unlike file notifications, works on network and overlay mounts. Notifications
// would be no faster, since a file must be stable for this long before it is read.
const watchFiles = time.Second

// Under virtual time, polling slows down after idlePolls checks without a change.
// Otherwise each simulated day would cost 86,400 polls.
const (
	restAfter    = 900
	watchResting = time.Minute
)

// watchFiles applies file changes until ctx is done. applied is the fingerprint of
// the last version handled.
func (k *Keeper) followFiles(ctx context.Context, applied string) {
	seen, rested := applied, 0
	again, pause := time.Now(), firstAgain // for deferred definitions
	tick := time.NewTicker(watchFiles)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		if time.Since(k.asked) >= askAgain {
			k.askSources(ctx)
		}
		now := footprint(k.cfg.File, k.voices, k.names)
		if rested++; now != seen || now != applied || len(k.later) > 0 {
			rested = 0
			tick.Reset(watchFiles)
		} else if rested == restAfter && clock.Virtual() {
			tick.Reset(watchResting)
		}
		if now == seen && now != applied { // changed, and stable since the last poll
			applied = k.applyFiles(ctx)
			again, pause = time.Now(), firstAgain
			now = footprint(k.cfg.File, k.voices, k.names) // the referenced files may have changed
		}
		seen = now

		if len(k.later) > 0 && time.Since(again) >= pause {
			again, pause = time.Now(), min(2*pause, lastAgain)
			if still, err := k.declareAll(ctx, k.later, &k.filesHeld); err == nil {
				k.later = still
			} else if ctx.Err() == nil {
				k.hold(&k.filesHeld, err)
			}
		}
	}
}

// pollSources refreshes the sources, logging an error only if it has changed.
func (k *Keeper) askSources(ctx context.Context) {
	err := askAll(ctx, k.voices)
	k.asked = time.Now()
	if err == nil {
		k.unheard.Store(nil)
	} else if last := k.unheard.Swap(&err); ctx.Err() == nil && (last == nil || (*last).Error() != err.Error()) {
		k.log.Warn("schedule sources give no answer: the last one counts", keyError, err)
	}
}

// applyFiles applies the files and returns their fingerprint, or "" if it should be
// retried even though they have not changed.
func (k *Keeper) applyFiles(ctx context.Context) (mark string) {
	k.names, k.later = nil, nil
	mark = footprint(k.cfg.File, k.voices, nil)
	set, err := k.readFiles(ctx)
	k.names, mark = set.names, mark+set.looks
	if err != nil {
		k.refuseFiles(err)
		if errors.Is(err, store.ErrUnknownTask) || errors.Is(err, store.ErrConflict) || errors.Is(err, trigger.ErrUnknown) {
			return "" // may be resolved without editing the files
		}
		return mark
	}

	if err = k.declareNews(ctx, set.Definitions); err == nil && !silent(k.voices) {
		err = k.tidy(ctx, set) // safe only once every source has loaded
	}
	if err != nil {
		k.refuseFiles(err)
		if errors.Is(err, store.ErrInvalid) && !errors.Is(err, trigger.ErrUnknown) {
			return mark // retry after the next edit
		}
		return ""
	}

	k.fault.Store(nil)
	k.log.Info("schedule files applied", keyPath, k.cfg.places(), keySchedules, len(set.Definitions))
	return mark
}

// A declarationStamp identifies a declaration, to detect changes.
type stand struct {
	sum    uint64 // see [store.Sum]
	paused bool   // not covered by sum
	owner  string
	gen    uint64
}

// declareChanged applies the definitions that changed since this node last declared
// them. Redeclaring the rest could revert a newer version from another node, and
// would write a log entry per schedule and node on every edit.
func (k *Keeper) declareNews(ctx context.Context, defs []*Definition) (err error) {
	var news []*Definition
	stands := make(map[string]stand, len(defs))
	for _, d := range defs {
		id, is := d.Schedule.ID, stand{store.Sum(&d.Schedule, d.Canary), d.Schedule.Paused, d.Schedule.App, d.Schedule.Gen}
		if stands[id] = is; k.stands[id] != is {
			news = append(news, d)
			delete(k.stands, id) // the outcome is unknown if declaring fails
		}
	}

	if k.later, err = k.declareAll(ctx, news, &k.filesHeld); err != nil {
		return err
	}
	for _, d := range k.later {
		delete(stands, d.Schedule.ID)
	}
	k.stands = stands
	return nil
}

// rejectFiles records err, and logs it if it has changed.
func (k *Keeper) refuseFiles(err error) {
	k.filesHeld.Store(nil)
	if last := k.fault.Swap(&err); last == nil || (*last).Error() != err.Error() {
		k.log.Error("schedule files are not in force", keyPath, k.cfg.places(), keyError, err)
	}
}

// readFiles parses the files and validates them against the state up front, so that
// invalid files change nothing. It joins all errors.
func (k *Keeper) readFiles(ctx context.Context) (*Set, error) {
	set, err := k.cfg.ReadFiles(k.cfg.File, k.voices...)
	faults := []error{err}
	patience := triggereval.Patience

	for _, p := range k.prospects(ctx, k.cfg, set.Definitions, true) {
		err := k.mayFire(ctx, &p, patience)
		switch {
		case err == nil:
		case !node.IsTriggerUnavailable(err):
			p.refusals = append(p.refusals, err)
		case errors.Is(err, dispatch.ErrSlow):
			patience = triggereval.Impatient(patience)
		}

		if p.old != nil && p.def.Canary != nil && !p.again() && !onlyRuns(p.old, p.sc) {
			p.refusals = append(p.refusals, fmt.Errorf("%w: a trial changes what runs, not when", store.ErrInvalid))
		}

		for _, err := range p.refusals {
			at := p.def.At
			if inner, ok := errors.AsType[*schedfile.Error](err); ok { // use the more precise position
				at, err = inner.Pos, inner.Err
			}
			faults = append(faults, &schedfile.Error{Pos: at, Err: fmt.Errorf("schedule %q: %w", p.sc.ID, err)})
		}
	}
	return set, errors.Join(faults...)
}

// onlyRunsDiffer reports whether the definitions are equal apart from their run
// options, input and metadata.
func onlyRuns(is *store.Schedule, be store.Schedule) bool {
	be.Spec, be.Input, be.Meta = is.Spec, is.Input, is.Meta
	return store.SameDefinition(is, &be)
}

// checkFires fails if a candidate's trigger never fires or cannot be evaluated. It
// does not call a custom trigger if the schedule keeps its next tick.
func (k *Keeper) mayFire(ctx context.Context, p *prospect, patience time.Duration) error {
	if p.sc.Trigger.Kind == store.TriggerCustom {
		if p.def.Canary != nil || p.again() || p.old != nil && store.KeepsTick(p.old, &p.sc) {
			return nil
		}
		_, err := k.node.Triggers.FirstTick(ctx, &p.sc, patience)
		return err
	}
	rule, err := triggereval.Compile(&p.sc.Trigger, p.env)
	if err != nil {
		return err
	}
	return Fires(rule, &p.sc.Trigger)
}
