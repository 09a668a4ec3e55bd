package docs_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// The cases are the examples of "Once per period" in reference/schedules.md.
func TestOncePerMonth_MatchesReferenceExamples(t *testing.T) {
	for name, c := range map[string]struct {
		deletedOn, setOn int // days of January
		newDay           int
		want             []string
	}{
		"moved later":             {setOn: 16, newDay: 20, want: []string{"Jan 15", "Feb 20"}},
		"moved into the past":     {setOn: 10, newDay: 5, want: []string{"Jan 5", "Feb 5"}},
		"deleted after its tick":  {deletedOn: 16, setOn: 25, newDay: 28, want: []string{"Jan 15", "Feb 28"}},
		"deleted during its tick": {deletedOn: 10, setOn: 20, newDay: 15, want: []string{"Feb 15"}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			record := scheduler.WithFunc(monthlyBill, func(ctx context.Context, _ string) error {
				tick, _ := scheduler.Current(ctx).TickTime()
				got = append(got, tick.Format("Jan 2"))
				return nil
			})

			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				advanceTo := func(month time.Month, day int) {
					s.Advance(time.Date(2000, month, day, 3, 0, 0, 0, time.UTC).Sub(s.Now()))
				}
				set := func(day int) {
					when := scheduler.Cron(fmt.Sprintf("0 9 %d * *", day), scheduler.Zone("Asia/Tokyo"), scheduler.OncePerMonth())
					all := scheduler.CatchUp{Policy: scheduler.CatchUpAll}
					apitest.NoError(t, scheduler.SchedulesOf(s).Set(t.Context(), "bill", when, monthlyBill.With("1234"), all))
				}

				set(15)
				if c.deletedOn != 0 {
					advanceTo(time.January, c.deletedOn)
					apitest.NoError(t, s.DeleteSchedule(t.Context(), "bill"))
				}
				advanceTo(time.January, c.setOn)
				set(c.newDay)
				advanceTo(time.March, 1)
			}, record, scheduler.WithEdition(2027), apitest.ProductionRetention)

			if !slices.Equal(got, c.want) {
				t.Errorf("billed %q, want %q", got, c.want)
			}
		})
	}
}
