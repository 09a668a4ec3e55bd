package trigger

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/schedule/icalendar"
	"github.com/escapement-go/scheduler/store"
)

var errNoWeekdays = errors.New("WorkingDays requires a cron expression that restricts the day of the week, such as 0 9 * * MON-FRI")

// addWorkingDays marks the days in x as extra working days. On those days the cron
// expression fires regardless of its day-of-week field.
func (ct *CompiledTrigger) addWorkingDays(x *store.Exclusion, env *CompileDependencies) (err error) {
	if ct.cron == nil {
		return errNoWeekdays
	}
	ast := ct.cron.AST()
	if _, everyDay := ast.DayOfWeek.(cron.Wildcard); everyDay || ast.Macro != "" || ast.Every > 0 {
		return errNoWeekdays
	}

	// Use a range rather than *, which would change how the two day fields combine.
	fields := strings.Fields(ct.cron.String())
	weekday := len(fields) - 1
	if ast.Year != nil {
		weekday--
	}
	if fields[weekday] = "SUN-SAT"; ast.Both {
		fields[weekday] = "+SUN-SAT"
	}
	if ct.anyWeekday, err = ct.cron.Options().Parse(strings.Join(fields, " ")); err != nil {
		return err
	}
	return ct.appendTimeSets(&ct.workingDays, x, env)
}

// nextCron returns the cron expression's next match. A date in ct.workingDays, such as
// a Saturday declared a working day, matches regardless of the day-of-week field.
func (ct *CompiledTrigger) nextCron(after time.Time) time.Time {
	var regular time.Time
	if ct.shared != nil {
		regular = ct.shared.next(after)
	} else {
		regular = ct.cron.Next(after)
	}

	for len(ct.workingDays) > 0 {
		extra := ct.anyWeekday.Next(after)
		if extra.IsZero() || !regular.IsZero() && !extra.Before(regular) {
			break
		}
		from, to := icalendar.DayBounds(extra)
		if slices.ContainsFunc(ct.workingDays, func(set timeSet) bool { return set.Overlaps(from, to) }) {
			return extra
		}
		if after = to.Add(-1); after.Before(extra) { // the clocks went back across midnight
			after = extra
		}
	}
	return regular
}
