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

// watchFiles is how often the files of schedules are looked at. Notices of the operating system would come sooner, but a file
// has to rest for as long anyway, so that it is not read half written; and where files change by mounts, over a network or
// under an overlay no notice comes. A look is a few calls of stat.
const watchFiles = time.Second

// In the virtual time of a test seconds are free, and looks are not: a day has 86,400. Files that have rested for so many looks, a
// quarter of an hour, are looked at once in watchResting there.
const (
	restAfter    = 900
	watchResting = time.Minute
)

// followFiles applies the changes of the files until ctx ends. applied is the footprint that is in force.
func (k *Keeper) followFiles(ctx context.Context, applied string) {
	seen, rested := applied, 0
	again, pause := time.Now(), firstAgain // of what had to wait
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
		if now == seen && now != applied { // nobody is writing any more
			applied = k.applyFiles(ctx)
			again, pause = time.Now(), firstAgain
			now = footprint(k.cfg.File, k.voices, k.names) // they may name other files now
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

// askSources asks the sources, and notes and logs, once, why some give no answer.
func (k *Keeper) askSources(ctx context.Context) {
	err := askAll(ctx, k.voices)
	k.asked = time.Now()
	if err == nil {
		k.unheard.Store(nil)
	} else if last := k.unheard.Swap(&err); ctx.Err() == nil && (last == nil || (*last).Error() != err.Error()) {
		k.log.Warn("schedule sources give no answer: the last one counts", keyError, err)
	}
}

// applyFiles applies the files as they are. It returns the footprint that is done with: none if they are to be applied again
// although they have not changed.
func (k *Keeper) applyFiles(ctx context.Context) (mark string) {
	k.names, k.later = nil, nil
	mark = footprint(k.cfg.File, k.voices, nil)
	set, err := k.readFiles(ctx)
	k.names, mark = set.names, mark+set.looks
	if err != nil {
		k.refuseFiles(err)
		if errors.Is(err, store.ErrUnknownTask) || errors.Is(err, store.ErrConflict) || errors.Is(err, trigger.ErrUnknown) {
			return "" // what they need may yet come to be
		}
		return mark
	}

	if err = k.declareNews(ctx, set.Definitions); err == nil && !silent(k.voices) {
		err = k.tidy(ctx, set) // only now: what a source that is silent declares must not be deleted
	}
	if err != nil {
		k.refuseFiles(err)
		if errors.Is(err, store.ErrInvalid) && !errors.Is(err, trigger.ErrUnknown) {
			return mark // until they change
		}
		return ""
	}

	k.fault.Store(nil)
	k.log.Info("schedule files applied", keyPath, k.cfg.places(), keySchedules, len(set.Definitions))
	return mark
}

// A stand is what this node has last declared of a schedule.
type stand struct {
	sum    uint64 // see [store.Sum]
	paused bool   // which is not in the sum
	owner  string
	gen    uint64
}

// declareNews puts those definitions of the files in force that this node has not declared last. To declare the others again would take back what
// another node has heard a moment later, and several nodes would write an entry for each schedule whenever one changes.
func (k *Keeper) declareNews(ctx context.Context, defs []*Definition) (err error) {
	var news []*Definition
	stands := make(map[string]stand, len(defs))
	for _, d := range defs {
		id, is := d.Schedule.ID, stand{store.Sum(&d.Schedule, d.Canary), d.Schedule.Paused, d.Schedule.App, d.Schedule.Gen}
		if stands[id] = is; k.stands[id] != is {
			news = append(news, d)
			delete(k.stands, id) // nobody knows what stands if an error comes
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

// refuseFiles notes and logs what is wrong with the files, once.
func (k *Keeper) refuseFiles(err error) {
	k.filesHeld.Store(nil)
	if last := k.fault.Swap(&err); last == nil || (*last).Error() != err.Error() {
		k.log.Error("schedule files are not in force", keyPath, k.cfg.places(), keyError, err)
	}
}

// readFiles reads the files and checks them against what is known, so that files with a fault change nothing. The error joins
// all that is wrong with them.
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
			if inner, ok := errors.AsType[*schedfile.Error](err); ok { // it knows better
				at, err = inner.Pos, inner.Err
			}
			faults = append(faults, &schedfile.Error{Pos: at, Err: fmt.Errorf("schedule %q: %w", p.sc.ID, err)})
		}
	}
	return set, errors.Join(faults...)
}

// onlyRuns reports whether a new definition differs from the present one only in what it runs.
func onlyRuns(is *store.Schedule, be store.Schedule) bool {
	be.Spec, be.Input, be.Meta = is.Spec, is.Input, is.Meta
	return store.SameDefinition(is, &be)
}

// mayFire returns why a new definition would never fire, or cannot be asked. It does not ask the Go trigger of one that
// keeps its tick.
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
