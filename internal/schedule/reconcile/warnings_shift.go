package reconcile

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A cadence is the longest calendar period in which a cron expression fires at most once.
type cadence uint8

const (
	subdaily cadence = iota
	daily
	weekly
	monthly
	yearly
)

// cadenceOf estimates the cadence of expr from its firings after now.
func cadenceOf(expr *cron.Expr, now time.Time) cadence {
	const samples = 14
	c, at := yearly, expr.Next(now)
	for range samples {
		next := expr.Next(at)
		if at.IsZero() || next.IsZero() {
			break
		}
		for c > subdaily && c.period(at.UnixNano(), expr.Location()).Equal(c.period(next.UnixNano(), expr.Location())) {
			c--
		}
		if c == subdaily {
			break
		}
		at = next
	}
	return c
}

// period returns the first day of the local period that contains the time at. The result is a
// date in UTC, so that the periods of different zones can be compared. Weeks start on Monday.
func (c cadence) period(at int64, zone *time.Location) time.Time {
	local := time.Unix(0, at).In(zone)
	year, month, day := local.Date()
	switch c {
	case yearly:
		month, day = time.January, 1
	case monthly:
		day = 1
	case weekly:
		day -= (int(local.Weekday()) + 6) % 7
	case daily, subdaily:
	}
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

// shiftWarnings returns a warning if replacing old with sc at the time now gives a period a
// second tick, or takes its only one. Both need a daily or rarer cron trigger. old may be nil.
func (r *Reconciler) shiftWarnings(old, sc *store.Schedule, rule *trigger.CompiledTrigger, now int64) []Warning {
	if old == nil || old.Trigger.Kind != store.TriggerCron || sc.Trigger.OncePer != 0 || sc.MaxRuns > 0 && old.Fired >= sc.MaxRuns {
		return nil
	}
	c := min(r.checkCron(old).cadence, r.checkCron(sc).cadence)
	if c == subdaily {
		return nil
	}
	oldZone, err := trigger.Location(&old.Trigger, old.ID)
	if err != nil {
		return nil
	}

	zone, last, next := rule.Location(), lastTick(old, now), rule.Next(now)
	if last != 0 && !c.period(next, zone).After(c.period(last, oldZone)) {
		return []Warning{{warnTickRepeated, fmt.Sprintf(message.ScheduleTickRepeated, formatTick(last, oldZone), formatTick(next, zone))}}
	}

	// The armed tick is lost if its period had no other, and has one under the new trigger that
	// has passed. A period that the new trigger omits, such as a weekend, is omitted on purpose.
	period := c.period(old.Next, oldZone)
	if old.Next == 0 || old.Paused || last != 0 && !period.After(c.period(last, oldZone)) {
		return nil
	}
	start := time.Date(period.Year(), period.Month(), period.Day(), 0, 0, 0, 0, zone)
	if moved := rule.Next(start.UnixNano() - 1); moved <= now {
		return []Warning{{warnTickDropped, fmt.Sprintf(message.ScheduleTickDropped, formatTick(old.Next, oldZone), formatTick(next, zone))}}
	}
	return nil
}

// lastTick returns the latest tick that sc has processed, under any wall-clock trigger, or 0.
func lastTick(sc *store.Schedule, now int64) (last int64) {
	if sc.Fired == 0 {
		return 0
	}
	for _, span := range sc.Decided {
		// An empty span only marks the start of a trigger. A tick is processed just before its
		// time, so a later end comes from a closed period or a wrong clock.
		if span.To > span.From && span.To <= now+int64(time.Minute) {
			last = max(last, span.To)
		}
	}
	return last
}
