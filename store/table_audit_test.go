package store_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/store"
)

func wantAuditRows(t *testing.T, s *store.State, want ...string) {
	t.Helper()
	var got []string
	for c := range s.Changes(0) {
		got = append(got, fmt.Sprint(c.Target, " ", c.Count))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("audit rows (-want +got):\n%s", diff)
	}
}

func TestAuditLog_MergesTargetsOnlyAtLevel1(t *testing.T) {
	for level, want := range map[uint16][]string{store.Level1: {"a 2", "c 3"}, store.Level2: {"a 1", "b 1", "c 2", "d 1"}} {
		m, by := newMachineAt(t, level), &store.Author{Name: "operator"}
		m.mustApply(pause("a", true, by))
		m.mustApply(pause("b", true, by))
		for _, target := range []string{"c", "c", "d"} {
			m.mustApply(store.Command{Kind: store.KindRefused, By: by, Refused: &store.Change{Action: "cancel", Target: target}})
		}
		wantAuditRows(t, m.s, want...)
	}
}

func TestAuditLog_KeepsOneRowPerInterleavedBulkOperation(t *testing.T) {
	m := newMachineAt(t, store.Level2)
	for i, operation := range []uint64{1, 2, 0, 1, 2, 1} {
		run := id(uint64(i + 1))
		m.mustApply(enqueue(mail, store.NewRun{ID: run}))
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: run}, By: &store.Author{Operation: operation}})
		if got := m.events[len(m.events)-1].Change; got.Target != run.String() || got.Count != 1 {
			t.Errorf("journal event for run %v: got %+v", run, got)
		}
	}
	wantAuditRows(t, m.s, fmt.Sprint(id(3), 1), fmt.Sprint(id(2), 2), fmt.Sprint(id(1), 3))
}

func TestLongAuditLog_RoutineCallsDoNotEvictOtherRows(t *testing.T) {
	m, app := newMachineAt(t, store.Level2), &store.Author{Name: "app"}
	m.mustApply(pause("payroll", true, app))
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	for range store.MaxChanges + 1 {
		m.mustApply(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id(1)}, By: app})
	}
	if rows := changes(m.s); len(rows) != store.MaxChanges+1 || rows[0].Target != "payroll" {
		t.Errorf("got %d rows starting with %+v", len(rows), rows[0])
	}
}

func TestLongAuditLog_RemoteClientsDoNotEvictOtherRows(t *testing.T) {
	m, client := newMachineAt(t, store.Level7), &store.Author{Name: "shop", From: "192.0.2.1", Remote: true}
	m.mustApply(pause("payroll", true, &store.Author{Name: "ann", From: "192.0.2.2"}))
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	for range store.MaxChanges + 1 {
		m.mustApply(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id(1)}, By: client})
	}
	if rows := changes(m.s); rows[0].Target != "payroll" || rows[1].Author != *client {
		t.Errorf("got rows starting with %+v", rows[:2])
	}
}

func TestAuditLog_OmitsLargeSignalValues(t *testing.T) {
	m := newMachineAt(t, store.Level2)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	for _, size := range []int{2048, 2049} {
		signal := store.Signal{Name: "go", Value: []byte(strings.Repeat("1", size))}
		m.mustApply(store.Command{Kind: store.KindSignal, Signal: &store.SendSignal{Run: id(1), Signal: signal}, By: new(store.Author)})
	}
	if rows := changes(m.s); len(rows[0].Value) != 2048 || rows[0].ValueOmitted || rows[1].Value != "" || !rows[1].ValueOmitted {
		t.Errorf("got %+v, want only the first value", rows)
	}
}

func TestLongAuditLog_DenialsDoNotEvictOtherRows(t *testing.T) {
	m, by := newMachineAt(t, store.Level2), &store.Author{Name: "ann"}
	m.mustApply(pause("payroll", true, by))
	for i := range store.MaxChanges + 1 {
		m.mustApply(store.Command{Kind: store.KindRefused, By: by, Refused: &store.Change{Action: "cancel", Target: fmt.Sprint("run ", i)}})
	}
	if rows := changes(m.s); len(rows) != store.MaxChanges+1 || rows[0].Target != "payroll" || rows[1].Target != "run 1" {
		t.Errorf("got %d rows starting with %+v", len(rows), rows[:2])
	}
}
