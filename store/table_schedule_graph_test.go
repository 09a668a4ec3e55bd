package store_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/store"
)

func afterAll(id string, after ...string) store.Command {
	return store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{Schedule: store.Schedule{
		ID: id, Spec: &mail, Trigger: store.Trigger{Kind: store.TriggerAfterAll, After: after},
	}}}
}

func daily(id string) store.Command {
	return store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{
		Schedule: store.Schedule{ID: id, Spec: &mail, Overlap: store.OverlapAllow}, Next: epoch + 100*second,
	}}
}

// succeed starts a schedule manually and completes the run.
func (m *machine) succeed(schedule string, run store.RunID) {
	m.tb.Helper()
	m.mustApply(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: schedule, Run: run}})
	m.mustApply(lease(run))
	m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: 1, Reports: []store.Report{{Run: run, Fence: m.s.LiveRun(run).Fence, Outcome: store.OutcomeSucceeded}},
	}})
}

func TestAfterAll_ArmsWhenLastDependencySucceeds(t *testing.T) {
	m := newMachine(t)
	m.mustApply(afterAll("report", "exports", "rates")) // before its dependencies exist
	m.mustApply(daily("exports"))
	m.mustApply(daily("rates"))
	next := func() int64 { return m.s.Schedule("report").Next }

	m.succeed("exports", id(1))
	m.succeed("exports", id(2)) // counts once
	if next() != 0 {
		t.Fatal("armed before rates succeeded")
	}
	m.succeed("rates", id(3))
	tick := next()
	if tick == 0 {
		t.Fatal("not armed after all dependencies succeeded")
	}
	m.mustApply(store.Command{Kind: store.KindTick, Tick: &store.TickCommand{Schedule: "report", Version: 1, Armed: tick, Nominal: tick, Run: id(4)}})
	m.succeed("rates", id(5))
	if next() != 0 {
		t.Error("armed by a success that preceded the last tick")
	}
	m.succeed("exports", id(6))
	if next() <= tick {
		t.Errorf("next tick = %d, want after %d", next(), tick)
	}
}

// Otherwise a deploy that edits the dependencies would lose a tick.
func TestAfterAll_KeepsSuccessesWhenDependenciesChange(t *testing.T) {
	m := newMachine(t)
	for _, id := range []string{"exports", "rates", "taxes"} {
		m.mustApply(daily(id))
	}
	m.mustApply(afterAll("report", "exports", "rates"))
	m.succeed("exports", id(1))
	next := func() int64 { return m.s.Schedule("report").Next }

	m.mustApply(afterAll("report", "exports", "taxes"))
	if next() != 0 {
		t.Error("armed before taxes succeeded")
	}
	m.succeed("taxes", id(2))
	if next() == 0 {
		t.Fatal("the success of exports was lost")
	}

	m.mustApply(store.Command{Kind: store.KindTick, Tick: &store.TickCommand{Schedule: "report", Version: 2, Armed: next(), Nominal: next(), Run: id(3)}})
	m.succeed("taxes", id(4))
	m.mustApply(afterAll("report", "taxes"))
	if next() == 0 {
		t.Error("not armed although its only dependency succeeded")
	}
}

func TestAfterAll_RejectsCycle(t *testing.T) {
	m := newMachine(t)
	m.mustApply(daily("a"))
	m.mustApply(afterAll("b", "a"))
	m.mustApply(afterAll("c", "b"))

	res := m.do(afterAll("a", "c"))
	got := strings.Split(res.Text, store.PathSeparator)
	if diff := cmp.Diff([]string{"c", "a", "b", "c"}, got); res.Code != store.CodeCycle || diff != "" {
		t.Errorf("code %v, path (-want +got):\n%s", res.Code, diff)
	}
	if sc := m.s.Schedule("a"); sc.Trigger.Kind == store.TriggerAfterAll {
		t.Errorf("rejected command changed the trigger to %+v", sc.Trigger)
	}

	// Deleting b breaks the cycle.
	m.mustApply(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "b"}})
	m.mustApply(afterAll("a", "c"))
	if res := m.do(afterAll("b", "a")); res.Code != store.CodeCycle {
		t.Errorf("recreating b: code = %v, want CodeCycle", res.Code)
	}
}
