package dispatch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A shortage is a leader that is short of memory, with 30 schedules that tick in an hour.
// Their runs wait in the paused queue "mail". At the lowered limits, ticks may add 2 pending runs
// for a tenant, and 10 for a queue.
type shortage struct {
	*fixture
	used  float64 // fraction of limit
	limit float64 // bytes
}

func newShortage(t *testing.T, tenants int) *shortage {
	t.Helper()
	draws := 0
	t.Cleanup(threshold.Shrink(func(int) int { draws++; return draws % 2 })) // the least of each limit

	s := &shortage{used: 0.85, limit: 200_000}
	s.fixture = newFixture(t, 1, func(c *dispatch.Config) {
		c.MemoryUsage = func(growth uint64) float64 { return s.used + float64(growth)/s.limit }
	})
	s.pauseMail(true)
	for i := range 30 {
		s.put(fmt.Sprint("customer-", i), time.Hour, onWall, func(sc *store.Schedule) {
			sc.CatchUp, sc.Spec.Queue, sc.Spec.Tenant = store.CatchUpNone, "mail", fmt.Sprint("t", i%tenants)
		})
	}
	return s
}

func (s *shortage) pauseMail(paused bool) { s.setQueue(store.Queue{Name: "mail", Paused: paused}) }

// runFor wakes the dispatcher only when it asks for that, and completes the runs that it grants.
func (s *shortage) runFor(d time.Duration) {
	for end := s.elapsed + int64(d); s.elapsed < end; {
		s.pass(max(s.d.Next(), time.Millisecond))
		for _, g := range s.take() {
			s.complete(g, store.OutcomeSucceeded)
		}
	}
}

// tick passes the ticks, and more time than it takes to miss one.
func (s *shortage) tick() {
	s.pass(time.Hour)
	s.runFor(15 * time.Second)
}

func (s *shortage) want(ran, postponed int) {
	s.t.Helper()
	got := [...]int{s.countTicks(store.TickRan), s.d.PostponedTicks()["work"], s.countTicks(store.TickMissed), s.d.Repairs().Count}
	if want := [...]int{ran, postponed, 0, 0}; got != want {
		s.t.Fatalf("ticks that ran, are postponed and were missed, and repairs: got %v, want %v", got, want)
	}
}

func TestTickThrottle_PostponesTicksWithoutMissingAny(t *testing.T) {
	for name, relieve := range map[string]func(*shortage){
		"the runs start":      func(s *shortage) { s.pauseMail(false) },
		"memory is available": func(s *shortage) { s.used = 0 },
	} {
		t.Run(name, func(t *testing.T) {
			s := newShortage(t, 30)
			s.tick()
			s.want(10, 20)

			s.d.Lead(s.st, true)
			s.runFor(time.Second)
			s.want(10, 20)

			relieve(s)
			s.runFor(30 * time.Second)
			s.want(30, 0)
		})
	}
}

func TestTickThrottle_DelaysNoOtherWork(t *testing.T) {
	for name, tc := range map[string]struct {
		tenants, admitted int
		change            func(*store.Spec)
	}{
		"tenant":   {1, 2, func(s *store.Spec) { s.Tenant = "acme" }},
		"queue":    {30, 10, func(s *store.Spec) { s.Queue = "default" }},
		"task":     {30, 10, func(s *store.Spec) { s.Task = "other" }},
		"priority": {30, 10, func(s *store.Spec) { s.Priority = store.High }},
	} {
		t.Run("another "+name, func(t *testing.T) {
			s := newShortage(t, tc.tenants)
			s.put("payroll", time.Hour, onWall, func(sc *store.Schedule) {
				sc.Spec.Queue, sc.Spec.Tenant = "mail", "t0"
				tc.change(sc.Spec)
			})
			s.tick()
			s.want(tc.admitted+1, 30-tc.admitted)
			if !s.hasTicked("payroll") {
				t.Error("its tick was postponed")
			}
		})
	}
}

func TestTickThrottle_IsOffUnlessTicksExhaustMemory(t *testing.T) {
	for name, tc := range map[string]struct{ used, limit float64 }{
		"memory is available":         {0.5, 200_000},
		"the due ticks fit":           {0.81, 500_000},
		"something else fills memory": {0.99, 1_000_000},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShortage(t, 30)
			s.used, s.limit = tc.used, tc.limit
			s.tick()
			s.want(30, 0)
		})
	}
}

func TestTickThrottle_ExemptsDeclaredSchedules(t *testing.T) {
	s := newShortage(t, 30)
	customer := s.st.Schedule("customer-0")
	s.batch(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{
		Schedule: store.Schedule{ID: "payroll", Spec: customer.Spec.Copy(), Trigger: customer.Trigger},
		Next:     customer.Next + int64(5*time.Second), Declared: 1,
	}})
	s.tick()
	s.want(11, 20)
}

func TestTickThrottle_DropsTheTimerOfAnEditedSchedule(t *testing.T) {
	s := newShortage(t, 30)
	s.tick()
	s.put("customer-29", 24*time.Hour, onWall)
	s.used = 0
	s.runFor(time.Second)
	if ran, missed := s.countTicks(store.TickRan), s.countTicks(store.TickMissed); ran != 29 || missed != 1 {
		t.Errorf("%d ticks ran and %d were missed, want 29 and the one of the replaced trigger", ran, missed)
	}
}
