package schedules_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func TestLongOncePer_DeletionOutlastsRetention(t *testing.T) {
	const day = 24 * time.Hour
	for name, tc := range map[string]struct {
		period          scheduler.TriggerOption
		first, second   string // in Kiritimati, and at the period's end in Pago Pago
		leaves, returns time.Duration
	}{
		"day":   {scheduler.OncePerDay(), "0 0 * * *", "59 23 * * *", 11 * time.Hour, 2*day + 10*time.Hour},
		"week":  {scheduler.OncePerWeek(), "0 0 * * MON", "59 23 * * SUN", day + 11*time.Hour, 9*day + 10*time.Hour},
		"month": {scheduler.OncePerMonth(), "0 0 1 * *", "59 23 L * *", 30*day + 11*time.Hour, 60*day + 10*time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var bills atomic.Int32
				opts := []scheduler.Option{
					scheduler.WithDataDir(t.TempDir()), scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour}),
					scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
						bills.Add(1)
						return "", nil
					}),
				}
				s := apitest.Start(t, opts...)
				restartBefore := func(at time.Duration) {
					apitest.Shutdown(t, s)
					time.Sleep(time.Until(apitest.Epoch.Add(at - 3*time.Hour)))
					s = apitest.Start(t, opts...)
					time.Sleep(3 * time.Hour)
				}

				for _, id := range []string{"returns", "stays-away"} {
					apitest.MustSchedule(t, s, id, scheduler.Cron(tc.first, scheduler.Zone("Pacific/Kiritimati"), tc.period))
				}
				restartBefore(tc.leaves)
				operation := inBulk(t, s.DeleteSchedules)
				time.Sleep(3 * time.Hour)
				wantTombstones(t, s, 2)
				apitest.WantEqual(t, "versions", len(apitest.Collect(t, s.ScheduleVersions(t.Context(), "returns"))), 0)
				apitest.WantErr(t, "undo", apitest.ErrOf(s.UndoSchedules(t.Context(), operation)), scheduler.ErrNotFound)

				restartBefore(tc.returns)
				wantTombstones(t, s, 2)
				apitest.MustSchedule(t, s, "returns", scheduler.Cron(tc.second, scheduler.Zone("Pacific/Pago_Pago"), tc.period))
				time.Sleep(5 * time.Hour)
				apitest.WantEqual(t, "bills", bills.Load(), 2)
				wantTombstones(t, s, 0)
			})
		})
	}
}

// wantTombstones also checks that retention visits none of them.
func wantTombstones(t *testing.T, s *scheduler.Scheduler, want int) {
	t.Helper()
	var stored, visited int
	apitest.Root.Node(s).Replica.View(func(st *store.State) {
		stored = len(st.DeletedSchedules())
		visited = len(slices.Collect(storeops.Table.Tombstones(st, st.Meta().Wall, st.Meta().Elapsed)))
	})
	apitest.WantEqual(t, "stored and visited tombstones", []int{stored, visited}, []int{want, 0})
}
