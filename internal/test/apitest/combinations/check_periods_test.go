package combinations_test

import (
	"time"

	"github.com/escapement-go/scheduler"
)

// setAndMoveTick gives a schedule one tick per period, and moves that tick while it fires.
// n selects the period. It returns the error of the creation.
func (w *world) setAndMoveTick(id string, n int, set func(scheduler.Trigger) error) error {
	period := []scheduler.TriggerOption{scheduler.OncePerDay(), scheduler.OncePerWeek(), scheduler.OncePerMonth()}[n%3]
	w.limitedSchedules = append(w.limitedSchedules, id)
	if err := set(scheduler.Times(time.Now().Add(5 * time.Millisecond)).With(period)); err != nil {
		return err
	}
	err := set(scheduler.Times(time.Now().Add(2 * time.Second)).With(period))
	w.accepted(nil, "Schedule "+id+" at a later time", err, scheduler.ErrInvalid, scheduler.ErrOverloaded)
	return nil
}

// checkPeriods checks that those schedules had at most one tick on any day.
func (w *world) checkPeriods() {
	for _, id := range w.limitedSchedules {
		ticks := make(map[string]time.Time) // by date
		for _, r := range w.order {
			if r.last.Schedule != id || r.last.Nominal.IsZero() {
				continue
			}
			date := r.last.Nominal.UTC().Format(time.DateOnly)
			if other, ok := ticks[date]; ok && !other.Equal(r.last.Nominal) {
				w.violate("periods", "%s ticked at %v and at %v", id, other, r.last.Nominal)
			}
			ticks[date] = r.last.Nominal
		}
	}
}
