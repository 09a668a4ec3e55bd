package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A triggerCache caches compiled triggers by schedule. Custom triggers are evaluated
// through a [TriggerEvalRequest] instead.
type triggerCache struct {
	cfg   *Config
	rules map[uint64]triggerCacheEntry // by schedule number
}

// A triggerCacheEntry is the result of compiling one version of a schedule's trigger.
type triggerCacheEntry struct {
	version uint64
	rule    CompiledTrigger
	err     error
}

// maxRules limits the number of cached triggers. Each keeps its decoded schedule in
// memory, and recompiling one is cheap, because parsed expressions are shared.
var maxRules = threshold.New(1<<16, 1)

// isCustom reports whether the schedule's trigger calls application code.
func (t *triggerCache) isCustom(sc *store.Schedule) bool {
	return t.cfg.Query != nil && sc.Trigger.Kind == store.TriggerCustom
}

func (t *triggerCache) rule(st *store.State, sc *store.Schedule) (CompiledTrigger, error) {
	c, ok := t.rules[sc.Number]
	if ok && c.version == sc.Version {
		return c.rule, c.err
	}

	rule, err := t.cfg.Compile(st, sc)
	c = triggerCacheEntry{sc.Version, rule, err}
	if len(t.rules) >= maxRules.Get() && !ok {
		for other := range t.rules { // evict an arbitrary rule
			delete(t.rules, other)
			break
		}
	}
	t.rules[sc.Number] = c
	if err != nil {
		t.cfg.Logger.Error("cannot evaluate trigger; schedule is stalled", keySchedule, sc.ID, keyError, err)
	}
	return c.rule, c.err
}

func (t *triggerCache) forget(number uint64) (failed bool) {
	failed = t.rules[number].err != nil
	delete(t.rules, number)
	return failed
}

// stamp computes a schedule's first tick using the leader's clock and time zone data.
func (t *triggerCache) stamp(e *logEntryBuilder, put *store.PutSchedule) {
	if t.isCustom(&put.Schedule) {
		return // the caller has evaluated it
	}
	rule, err := t.cfg.Compile(e.st, &put.Schedule)
	if err != nil {
		return // keep the caller's value
	}

	put.Next, put.Calendars = firstTick(e.st, &put.Schedule, rule, e.on(put.Schedule.Trigger.TickClock())), e.st.CalendarsOf(&put.Schedule)
	if put.Next != 0 && e.st.Schedule(put.Schedule.ID) == nil {
		put.Before = t.before(e.st, &put.Schedule, rule, put.Next)
	}
}

// lacksPeriodStart reports whether sc.Done, the schedule's last success, is unusable.
// Each scheduled run is given a period of time to process, which normally starts at
// sc.Done. But sc.Done can be zero after a migration, or in the future after a clock
// error. The caller then starts the period at the previous tick instead.
func (*triggerCache) lacksPeriodStart(e *logEntryBuilder, sc *store.Schedule) bool {
	return sc.Done == 0 || sc.Done > e.on(sc.Trigger.TickClock())+releaseAhead
}

// before returns the tick of schedule sc that precedes the tick argument. It returns 0
// if there is none, or if application code computes the ticks (a custom trigger).
// rule is the schedule's compiled trigger. If rule is nil, the trigger is compiled here.
func (t *triggerCache) before(st *store.State, sc *store.Schedule, rule CompiledTrigger, tick int64) int64 {
	switch trigger := &sc.Trigger; {
	case t.isCustom(sc):
		return 0
	case trigger.Every != 0:
		return tick - trigger.Every
	case rule == nil || trigger.From != 0: // it may precede the trigger's start time
		unbound := *sc
		unbound.Trigger.From = 0
		var err error
		if rule, err = t.cfg.Compile(st, &unbound); err != nil {
			return 0
		}
	}
	return rule.Last(0, tick-1)
}

// A scheduled run's default attempt timeout is at least minDefaultTimeout. It is
// fallbackTimeout if the schedule's future ticks are unknown. Both are in ns.
const (
	minDefaultTimeout = int64(time.Hour)
	fallbackTimeout   = int64(24 * time.Hour)
)

// limit returns the default attempt timeout (ns) for a run of schedule sc, or 0 for
// none. The timeout keeps a hung handler from blocking the schedule forever. It is
// normally the time until the third tick from now. tick is the run's scheduled time,
// or 0 for a manual run. A run with its own timeout needs it too, in case that is removed.
func (t *triggerCache) limit(e *logEntryBuilder, sc *store.Schedule, tick int64) int64 {
	if t.isCustom(sc) || sc.Trigger.Kind == store.TriggerAfterAll {
		return fallbackTimeout
	}
	rule, err := t.rule(e.st, sc)
	if err != nil {
		return fallbackTimeout
	}

	from := max(e.on(sc.Trigger.TickClock()), tick) // the tick may be released early
	at := from
	for range 3 {
		if at = rule.Next(at); at == 0 {
			return 0
		}
	}
	return max(at-from, minDefaultTimeout)
}

// excluded reports whether a calendar forbids the next tick of schedule sc. The tick is
// computed in advance, so its date may since have been added to a holiday calendar.
func (t *triggerCache) excluded(st *store.State, sc *store.Schedule) bool {
	if st.CalendarsOf(sc) == 0 {
		return false
	}
	asks := t.isCustom(sc)
	if !asks {
		if rule, err := t.rule(st, sc); err != nil || rule.Next(sc.Next-1) == sc.Next {
			return false
		}
	}

	// An edit must not exclude a tick that was already due, so check again without
	// the calendars that have changed since then.
	then := *sc
	then.Trigger.Except = slices.DeleteFunc(slices.Clone(sc.Trigger.Except), func(x store.Exclusion) bool {
		c := st.Calendar(x.Calendar)
		return c != nil && c.Changed >= sc.Next
	})
	if asks { // the trigger produced this tick, so only the calendars matter
		then.Trigger.Kind, then.Trigger.Times = store.TriggerTimes, []int64{sc.Next}
	}
	before, err := t.cfg.Compile(st, &then)
	return err == nil && before.Next(sc.Next-1) != sc.Next
}
