package dispatch_test

import (
	"fmt"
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
