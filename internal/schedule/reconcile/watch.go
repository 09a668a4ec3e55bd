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
	"github.com/escapement-go/scheduler/internal/settle"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// Under testing/synctest, schedule files are polled less often after idlePolls checks
// without a change. Otherwise each simulated day would cost 86,400 polls.
const (
	idlePolls        = 900
	idlePollInterval = time.Minute
)

// applyInitialFiles is like [Reconciler.applyFiles] at startup.
func (r *Reconciler) applyInitialFiles(ctx context.Context) (handled string) {
	files := listFiles(r.cfg.File)
	version := files.fingerprint()
	reading := r.reader.Read(files.names...)
	if !r.cfg.Authoritative {
		reading.Incomplete = nil // an application expects its schedules after Start, and may be the writer itself
	}
	return r.applyFiles(ctx, files, version, reading)
}

// watchFiles polls the schedule files and applies any changes until ctx is done.
// applied is the [fingerprint] that the files had when they were last loaded.
func (r *Reconciler) watchFiles(ctx context.Context, applied string) {
	r.node.OnFilesConfirmed(func() { r.reader.Confirm(listFiles(r.cfg.File).names...) })

	testClock := timeskip.From(ctx)
	poller := testClock.NewPoller("a schedule file or source")
	defer poller.Stop()

	previousInputs, idle := fingerprint(r.sources, r.icsPaths), 0
	lastRetry, retryDelay := testClock.Now(), minRetryDelay // for deferred definitions
	for interval := settle.PollInterval; poller.Sleep(ctx, interval); {
		if testClock.Since(r.polledAt) >= sourcePollInterval {
			r.pollSources(ctx)
		}
		if r.reload.Swap(false) || r.taskArrived() {
			applied = ""
		}
		files := listFiles(r.cfg.File)
		version, inputs := files.fingerprint(), fingerprint(r.sources, r.icsPaths)
		changed := version+inputs != applied
		idle++
		if changed || len(r.deferred) > 0 {
			idle = 0
			interval = settle.PollInterval
		} else if idle == idlePolls && clock.Virtual() {
			interval = idlePollInterval
		}

		if changed {
			reading := r.reader.Read(files.names...)
			if reading.Settled && inputs == previousInputs {
				applied = r.applyFiles(ctx, files, version, reading)
				lastRetry, retryDelay = testClock.Now(), minRetryDelay
				inputs = fingerprint(r.sources, r.icsPaths) // the files may refer to other calendars now
			}
		}
		previousInputs = inputs
		r.cancelStranded(ctx)

		if len(r.deferred) > 0 && testClock.Since(lastRetry) >= retryDelay {
			lastRetry, retryDelay = testClock.Now(), min(2*retryDelay, maxRetryDelay)
			if remaining, err := r.declareAll(ctx, r.withoutOutdated(r.deferred), &r.filesDeferred); err == nil {
				r.deferred = remaining
			} else if ctx.Err() == nil {
				r.recordDeferred(&r.filesDeferred, err)
			}
		}
	}
}

func (r *Reconciler) pollSources(ctx context.Context) {
	err := refreshSources(ctx, r.sources)
	r.polledAt = timeskip.From(ctx).Now()
	if swapError(&r.sourcesErr, err) && err != nil && ctx.Err() == nil {
		r.log.Warn("schedule source failed; keeping the schedules that it last returned", keyError, err)
	}
}

// applyFiles applies a reading of files, whose fingerprint was version before it. It returns
// the fingerprint of all that it used, or "" after a failure that should be retried even if
// nothing changes.
func (r *Reconciler) applyFiles(ctx context.Context, files fileList, version string, reading *settle.Reading) (handled string) {
	r.deferred, r.awaiting = nil, make(map[string]*ScheduleDefinition)
	handled = version + fingerprint(r.sources, nil)
	set, err := r.checkFiles(ctx, files, reading)
	r.icsPaths, handled = set.icsPaths, handled+set.icsFingerprint
	if err != nil {
		r.rejectFiles(err)
		unknown := errors.Is(err, store.ErrUnknownTask) || errors.Is(err, trigger.ErrUnknown)
		if unknown || errors.Is(err, store.ErrConflict) || errors.Is(err, settle.ErrIncomplete) {
			return "" // may be resolved without editing the files
		}
		return handled
	}

	if err := r.recordVersion(ctx, set); err != nil {
		r.rejectFiles(err)
		return ""
	}

	if err = r.declareChanged(ctx, r.withoutOutdated(set.Definitions)); err == nil && !anyUnloaded(r.sources) {
		err = r.prune(ctx, set) // safe only once every source has loaded
	}
	if err != nil {
		r.rejectFiles(err)
		if errors.Is(err, store.ErrInvalid) && !errors.Is(err, trigger.ErrUnknown) {
			return handled // retry after the next edit
		}
		return ""
	}

	for _, w := range set.Warnings[:min(len(set.Warnings), schedfile.MaxReported)] {
		r.log.Warn("possible mistake in schedule file", keyPath, w.Pos.String(), keyError, w.Text)
	}
	r.fileIDs = set.ids()
	r.fileWarnings.Store(new(set.Warnings))
	r.filesErr.Store(nil)
	r.log.Info("schedule files applied", keyPath, r.cfg.describeFileSources(), keySchedules, len(set.Definitions))
	return handled
}

type scheduleDefinitionFingerprint struct {
	sum    uint64 // see [store.Sum]
	paused bool   // not covered by sum
	owner  string
	gen    uint64
}

// declareChanged stores only the definitions that changed since this node last stored
// them. Storing the rest could overwrite another node's newer version, and would make
// each node write one log entry per schedule on every file edit.
func (r *Reconciler) declareChanged(ctx context.Context, defs []*ScheduleDefinition) (err error) {
	var changed []*ScheduleDefinition
	fingerprints := make(map[string]scheduleDefinitionFingerprint, len(defs))
	for _, d := range defs {
		id, current := d.Schedule.ID, scheduleDefinitionFingerprint{store.Sum(&d.Schedule, d.Canary), d.Schedule.Paused, d.Schedule.App, d.Schedule.Gen}
		if fingerprints[id] = current; r.fingerprints[id] != current {
			changed = append(changed, d)
			delete(r.fingerprints, id) // the outcome is unknown if declaring fails
		}
	}

	for id := range r.fingerprints {
		if _, declared := fingerprints[id]; !declared {
			r.follower.forget(id)
		}
	}

	if r.deferred, err = r.declareAll(ctx, changed, &r.filesDeferred); err != nil {
		return err
	}
	for _, d := range r.deferred {
		delete(fingerprints, d.Schedule.ID)
	}
	r.fingerprints = fingerprints
	return nil
}

func (r *Reconciler) rejectFiles(err error) {
	r.filesDeferred.Store(nil)
	changed := swapError(&r.filesErr, err)
	if changed && errors.Is(err, settle.ErrIncomplete) {
		r.log.Warn("waiting for the schedule files; keeping the stored schedules", keyError, err)
	} else if changed {
		r.log.Error("schedule files rejected", keyPath, r.cfg.describeFileSources(), keyError, err)
	}
}

// checkFiles parses the schedule files and validates them against the stored state
// up front, so that invalid files change nothing. It joins all errors.
func (r *Reconciler) checkFiles(ctx context.Context, files fileList, reading *settle.Reading) (*DeclaredSchedules, error) {
	set, err := r.cfg.parseFiles(files, reading.File, r.sources)
	switch {
	case err != nil:
		r.reader.EndStartup()
	case reading.Incomplete != nil:
		return set, reading.Incomplete
	default:
		r.reader.Accept(reading)
	}
	return set, schedfile.Join(append([]error{err}, r.validate(ctx, set.Definitions)...)...)
}

// validate returns the reasons for which storing defs would fail.
func (r *Reconciler) validate(ctx context.Context, defs []*ScheduleDefinition) (errs []error) {
	timeout := triggereval.Timeout
	for _, p := range r.checkDefinitions(ctx, r.cfg, defs, true) {
		err := r.checkFires(ctx, &p, timeout)
		switch {
		case err == nil:
		case !node.IsTriggerUnavailable(err):
			p.errs = append(p.errs, err)
		case errors.Is(err, dispatch.ErrSlow):
			timeout = triggereval.ReduceTimeout(timeout)
		}

		if p.old != nil && p.def.Canary != nil && !p.unchanged() && !onlyRunsDiffer(p.old, p.sc) {
			p.errs = append(p.errs, fmt.Errorf("%w: a canary can change only the task, input and run options", store.ErrInvalid))
		}

		for _, err := range p.errs {
			if r.cfg.Authoritative && errors.Is(err, store.ErrUnknownTask) {
				continue // see checkTasksKnown
			}
			at := p.def.At
			if inner, ok := errors.AsType[*schedfile.Error](err); ok { // use the more precise position
				at, err = inner.Pos, inner.Err
			}
			if err = fmt.Errorf("schedule %q: %w", p.sc.ID, err); at.File != "" {
				err = &schedfile.Error{Pos: at, Err: err}
			}
			errs = append(errs, err)
		}
	}
	return errs
}

// onlyRunsDiffer reports whether two schedules are equal apart from the task, options,
// input and metadata of the runs they create.
func onlyRunsDiffer(current *store.Schedule, desired store.Schedule) bool {
	desired.Spec, desired.Input, desired.Meta = current.Spec, current.Input, current.Meta
	return store.SameDefinition(current, &desired)
}

// checkFires returns an error if the trigger of proposed schedule p never fires or
// cannot be evaluated.
func (r *Reconciler) checkFires(ctx context.Context, p *proposedSchedule, timeout time.Duration) error {
	if p.sc.Trigger.Kind == store.TriggerCustom {
		// Avoid calling application code if the stored next tick remains valid.
		if p.def.Canary != nil || p.unchanged() || p.old != nil && store.KeepsTick(p.old, &p.sc) {
			return nil
		}
		_, err := r.node.Triggers.FirstTick(ctx, &p.sc, timeout)
		return err
	}
	rule, err := triggereval.Compile(&p.sc.Trigger, p.env)
	if err != nil {
		return err
	}
	return CheckFires(rule, &p.sc.Trigger)
}
