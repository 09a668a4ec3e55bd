package reconcile

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// A Warning points out a likely mistake in a definition that was stored.
type Warning struct {
	Kind string // part of the API
	Text string // a single line
}

// The kinds of warning, apart from those of [Reconciler.checkCron].
const (
	warnNoTicks       = "no_future_ticks"
	warnTimePassed    = "time_passed"
	warnTickRepeated  = "tick_repeated"
	warnTickDropped   = "tick_dropped"
	warnTenantKept    = "tenant_kept"
	warnTenantIgnored = "tenant_ignored"
	warnOlderRun      = "older_run"
	warnTaskVaries    = "task_varies"
	warnStillActive   = "still_active"
)

// WatchEdit is called before schedule id is edited other than by a [Manager]. Once the edit is
// visible on this node, the result returns its warnings.
func (r *Reconciler) WatchEdit(id string) (warnings func() []Warning) {
	old := r.stored(id)
	return func() []Warning {
		sc := r.stored(id)
		if sc == nil {
			return nil
		}
		return slices.Concat(r.placementWarnings(old, sc), r.tickWarnings(old, sc, nil), r.checkCron(sc).warnings, r.olderRunWarnings(id))
	}
}

// warnOfActiveSchedule logs and returns a warning if a definition with Paused has replaced old,
// which may be nil, at run time. That pauses only a new schedule.
func (r *Reconciler) warnOfActiveSchedule(old *store.Schedule, paused bool) []Warning {
	if !paused || old == nil || old.Paused {
		return nil
	}
	r.node.Usage().Effect(old.ID, message.UsageStillActive, old.ID)
	return []Warning{{warnStillActive, fmt.Sprintf(message.UsageStillActive, old.ID)}}
}

// olderRunWarnings names the run that blocks the edited schedule id, unless the next tick corrects it.
func (r *Reconciler) olderRunWarnings(id string) (warnings []Warning) {
	wall, elapsed := r.node.Replica.Now()
	r.node.Replica.View(func(st *store.State) {
		sc := st.Schedule(id)
		if sc == nil {
			return
		}
		if run, lasting := node.StuckOlderRun(st, sc, wall, elapsed); lasting {
			warnings = []Warning{{warnOlderRun, fmt.Sprintf(message.ScheduleHasOlderRun, id, run.ID)}}
		}
	})
	return warnings
}

// warnOfOlderRun logs and returns the [Reconciler.olderRunWarnings] for an edit of old, which may
// be nil, that this node has just made.
func (r *Reconciler) warnOfOlderRun(ctx context.Context, old *store.Schedule) []Warning {
	if old == nil || len(old.Live) == 0 {
		return nil
	}
	if err := r.node.Replica.AwaitOwnWrites(ctx); err != nil {
		return nil // the edit has succeeded, and Health names the run too
	}
	warnings := r.olderRunWarnings(old.ID)
	r.logWarnings(old.ID, warnings)
	return warnings
}

// PreviewTicks returns the warnings about ticks that replacing old with sc would cause now,
// except the one that lint also reports. old may be nil.
func (r *Reconciler) PreviewTicks(old, sc *store.Schedule) []Warning {
	return slices.DeleteFunc(r.tickWarnings(old, sc, nil), func(w Warning) bool { return w.Kind == warnNoTicks })
}

// tickWarnings returns the warnings about the ticks of sc, which has just replaced old. old may
// be nil, and so may rule, the compiled trigger of sc. Custom triggers are not evaluated.
func (r *Reconciler) tickWarnings(old, sc *store.Schedule, rule *trigger.CompiledTrigger) []Warning {
	kind := sc.Trigger.Kind
	if kind == store.TriggerCustom || kind == store.TriggerAfterAll {
		return nil
	}
	if old != nil && trigger.SameTicks(old.Trigger, sc.Trigger) {
		if kind == store.TriggerTimes && old.Fired == 0 && old.Next == 0 { // so that a repeated call is warned too
			return passedTimes(nil, sc, r.timesCutoff(old.ChangedAt))
		}
		return nil
	}

	if rule == nil {
		if rule = r.compile(sc); rule == nil {
			return nil
		}
	}
	wall, elapsed := r.node.Replica.Now()
	from := selectClock(sc.Trigger.TickClock(), wall, elapsed)
	if kind == store.TriggerTimes {
		from = r.timesCutoff(wall)
		if overdue := r.overdueTick(old, sc, rule, store.Moment{Wall: wall, Elapsed: elapsed}); overdue != 0 {
			from = min(from, overdue-1)
		}
		if warnings := passedTimes(old, sc, from); warnings != nil {
			return warnings
		}
	}
	if rule.Next(from) == 0 { // not an error: code may declare a finished schedule
		return []Warning{{warnNoTicks, message.LintNoTicks}}
	}
	return r.shiftWarnings(old, sc, rule, wall)
}

// passedTimes returns a warning if sc has times that are too old to run, as are those up to
// cutoff. It ignores the times that old, which may be nil, already listed.
func passedTimes(old, sc *store.Schedule, cutoff int64) []Warning {
	count, latest := 0, int64(0)
	for _, at := range sc.Trigger.Times {
		var listed, decided bool
		if old != nil && old.Trigger.TickClock() == store.Wall {
			_, listed = slices.BinarySearch(old.Trigger.Times, at)
			_, decided = old.DecidedAt(at) // a later tick has run
		}
		if !listed && (at <= cutoff || decided) {
			count, latest = count+1, at
		}
	}

	switch count {
	case 0:
		return nil
	case 1:
		return []Warning{{warnTimePassed, fmt.Sprintf(message.ScheduleTimePassed, formatTick(latest, time.UTC))}}
	}
	return []Warning{{warnTimePassed, fmt.Sprintf(message.ScheduleTimesPassed, count, formatTick(latest, time.UTC))}}
}

func (r *Reconciler) timesCutoff(now int64) (cutoff int64) {
	r.node.Replica.View(func(st *store.State) { cutoff = dispatch.TimesCutoff(st, now) })
	return cutoff
}

// compile returns the trigger of sc, which must not be custom, or nil if it is unusable here.
func (r *Reconciler) compile(sc *store.Schedule) *trigger.CompiledTrigger {
	var env trigger.CompileDependencies
	r.node.Replica.View(func(st *store.State) { env = r.node.Triggers.Env(st.Calendar, sc, nil) })
	rule, err := triggereval.Compile(&sc.Trigger, env)
	if err != nil {
		return nil
	}
	return rule
}

// logWarnings logs the warnings about schedule id, for the callers that get no result.
func (r *Reconciler) logWarnings(id string, warnings []Warning) {
	logWarnings(r.log, id, warnings...)
}

func logWarnings(log *slog.Logger, id string, warnings ...Warning) {
	const keyKind, keyWarning = "kind", "warning"
	for _, w := range warnings {
		log.Warn("schedule was set with a likely mistake", keyScheduleID, id, keyKind, w.Kind, keyWarning, w.Text)
	}
}

func formatTick(at int64, zone *time.Location) string {
	return time.Unix(0, at).In(zone).Format(time.RFC3339)
}
