package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// Days excludes whole days, such as "2026-12-25", from a schedule.
func Days(days []string) (x store.Exclusion, err error) {
	for _, text := range days {
		day, err := time.Parse(time.DateOnly, text)
		if err != nil {
			return x, fmt.Errorf("day %q: %w: want a date such as 2026-12-25; use BlackoutWindow for a yearly date", text, store.ErrInvalid)
		}
		x.Days = append(x.Days, trigger.DayOf(day))
	}
	if len(days) == 0 {
		return x, fmt.Errorf("at least one day is required: %w", store.ErrInvalid)
	}
	slices.Sort(x.Days)
	x.Days = slices.Compact(x.Days)
	return x, nil
}

// Blackout excludes the times in [from, to) from a schedule.
func Blackout(from, to time.Time) (x store.Exclusion, err error) {
	if err := cmp.Or(runspec.CheckTime(from), runspec.CheckTime(to)); err != nil {
		return x, err
	}
	if !from.Before(to) {
		return x, fmt.Errorf("the start %v is not before the end %v: %w", from, to, store.ErrInvalid)
	}
	x.Spans = []store.Span{{From: from.UnixNano(), To: to.UnixNano()}}
	return x, nil
}

// Window excludes from a schedule the period of the given length that starts each
// time the cron expression expr fires.
func Window(expr string, length time.Duration) (store.Exclusion, error) {
	x := store.Exclusion{Expr: expr, Length: int64(length)}
	_, err := triggereval.Compile(&store.Trigger{Kind: store.TriggerTimes, Except: []store.Exclusion{x}}, trigger.CompileDependencies{})
	return x, err
}

// AsWorkingDays returns a copy of list in which each entry marks its days as working
// days instead of excluding them.
func AsWorkingDays(list []store.Exclusion) []store.Exclusion {
	list = slices.Clone(list)
	for i := range list {
		list[i].WorkingDays = true
	}
	return list
}

// SplitWorkingDays separates the two kinds of entry in a trigger's Except list. Despite
// its name, the list holds both times to skip (except) and extra days to fire on
// (working). Working days are always stored last, so a schedule's definition is the
// same whichever kind the user listed first.
func SplitWorkingDays(all []store.Exclusion) (except, working []store.Exclusion) {
	if i := slices.IndexFunc(all, func(x store.Exclusion) bool { return x.WorkingDays }); i >= 0 {
		return all[:i], all[i:]
	}
	return all, nil
}
