package dispatch_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// newBurst returns a fixture with n schedules that tick in an hour, one per log entry.
func newBurst(t *testing.T, n int) *fixture {
	t.Helper()
	draws := 0
	t.Cleanup(threshold.Shrink(func(int) int { draws++; return draws % 2 })) // the least of each limit

	w := newFixture(t, 1)
	for i := range n {
		w.put(fmt.Sprint("customer-", i), time.Hour, onWall, func(sc *store.Schedule) { sc.CatchUp = store.CatchUpNone })
	}
	return w
}

func (w *fixture) countTicks(outcome store.TickOutcome) (n int) {
	for tick := range w.st.UnflushedTicks() {
		if tick.Outcome == outcome {
			n++
		}
	}
	return n
}

func TestTickBurst_DeclaredScheduleGoesFirst(t *testing.T) {
	w := newBurst(t, 10)
	customer := w.st.Schedule("customer-0")
	w.batch(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{
		Schedule: store.Schedule{ID: "payroll", Spec: spec(), Trigger: customer.Trigger}, Next: customer.Next, Declared: 1,
	}})
	w.pass(time.Hour)
	if rows := w.ticks(); len(rows) != 1 || rows[0].Schedule != w.st.Schedule("payroll").Number {
		t.Errorf("got the ticks %+v, want only payroll's", rows)
	}
}

func withPriority(p store.Priority) func(*store.Schedule) {
	return func(sc *store.Schedule) { sc.Spec.Priority = p }
}

func followTask(sc *store.Schedule) { sc.Spec.Task, sc.Spec.Own = "other", store.FollowsTask }

func (w *fixture) setTaskPriority(p store.Priority) {
	w.t.Helper()
	task := store.TaskDefaults{Task: "other", Spec: spec(func(s *store.Spec) { s.Task, s.Priority = "other", p })}
	res := w.batch(store.Command{Kind: store.KindSetDefaults, Defaults: &store.SetDefaults{Session: w.session, Tasks: []store.TaskDefaults{task}, Started: true}})
	if res[0].Code != store.OK {
		w.t.Fatalf("set defaults: got %+v, want OK", res[0])
	}
}

func (w *fixture) hasTicked(id string) bool {
	return slices.ContainsFunc(w.ticks(), func(row store.Tick) bool { return row.Schedule == w.st.Schedule(id).Number })
}

func TestTickBurst_UrgentTickIsInTheFirstEntry(t *testing.T) {
	put := func(w *fixture, change func(*store.Schedule)) { w.put("urgent", time.Hour, onWall, change) }
	for name, setUp := range map[string]func(w *fixture){
		"high":     func(w *fixture) { put(w, withPriority(store.High)) },
		"critical": func(w *fixture) { put(w, withPriority(store.Critical)) },
		"raised by an edit": func(w *fixture) {
			put(w, withPriority(store.Normal))
			put(w, withPriority(store.High))
		},
		"inherited": func(w *fixture) {
			w.setTaskPriority(store.High)
			put(w, followTask)
		},
		"raised by its task": func(w *fixture) {
			w.setTaskPriority(store.Normal)
			put(w, followTask)
			w.setTaskPriority(store.Critical)
		},
		"critical in a burst of high ones": func(w *fixture) {
			for i := range 10 {
				w.put(fmt.Sprint("customer-", i), time.Hour, onWall, withPriority(store.High))
			}
			put(w, withPriority(store.Critical))
		},
	} {
		for _, elected := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", new leader ", elected), func(t *testing.T) {
				w := newBurst(t, 10)
				w.batch(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{Level: store.FormatLevel}})
				setUp(w)
				if elected {
					w.st.Flushed(w.st.TakeFlush()) // so that the schedules are packed
					w.d.Lead(w.st, true)
				}

				w.pass(time.Hour)
				if !w.hasTicked("urgent") || w.hasTicked("customer-9") {
					t.Errorf("got the ticks %+v, want the urgent one before the rest of the burst", w.ticks())
				}
				for range 30 {
					w.pass(time.Millisecond)
				}
				if got := len(w.ticks()); got != 11 {
					t.Errorf("got %d ticks in all, want one for each of 11 schedules", got)
				}
			})
		}
	}
}

func TestTickBurst_UrgentTickDoesNotWaitForTheDisk(t *testing.T) {
	for _, burst := range []store.Priority{store.Normal, store.High} {
		t.Run(burst.String(), func(t *testing.T) {
			w := newBurst(t, 0)
			for i := range 150 {
				w.put(fmt.Sprint("customer-", i), time.Hour, onWall, withPriority(burst))
			}
			// Its first tick is at the end of its first period since 1970.
			w.put("urgent", time.Duration(noon)+time.Hour+3*time.Second, onWall, withPriority(burst+1))

			w.pass(time.Hour)
			for range 140 {
				w.pass(20 * time.Millisecond)
			}
			if got := len(w.ticks()); got != 100 {
				t.Fatalf("got %d ticks, want the burst to wait at 100", got)
			}
			w.pass(200 * time.Millisecond)
			if got := len(w.ticks()); got != 101 || !w.hasTicked("urgent") {
				t.Errorf("got %d ticks, want only the urgent one besides the 100", got)
			}
		})
	}
}

func TestTickBurst_OnlyAnOutageMissesTicks(t *testing.T) {
	for name, tt := range map[string]struct {
		before, during time.Duration
		ran            int
	}{
		"no outage":     {ran: 30},
		"outage before": {before: time.Minute},
		"outage during": {during: time.Minute, ran: 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newBurst(t, 30)
			w.pass(time.Hour + tt.before)
			w.pass(tt.during)
			for range 40 {
				w.pass(time.Second)
			}
			if ran, missed := w.countTicks(store.TickRan), w.countTicks(store.TickMissed); ran != tt.ran || missed != 30-tt.ran {
				t.Errorf("%d ticks ran and %d were missed, want %d of 30 to run", ran, missed, tt.ran)
			}
		})
	}
}

func TestTickBurst_WaitsForTheDisk(t *testing.T) {
	w := newBurst(t, 150)
	for range 300 { // these do not count
		w.enqueue(spec(), 24*time.Hour)
	}
	w.pass(time.Hour)
	ticksIn := func(d time.Duration) int {
		before := w.countTicks(store.TickRan)
		for range d / (20 * time.Millisecond) {
			w.pass(20 * time.Millisecond)
		}
		return w.countTicks(store.TickRan) - before
	}

	if got := ticksIn(3 * time.Second); got != 99 {
		t.Errorf("got %d more ticks, want 99 to reach the limit", got)
	}
	if got := ticksIn(20 * time.Second); got != 5 {
		t.Errorf("got %d ticks without a flush, want one every four seconds", got)
	}
	w.st.Flushed(w.st.TakeFlush())
	if got := ticksIn(time.Second); got != 45 {
		t.Errorf("got %d ticks after the flush, want the other 45, and none missed", got)
	}
}
