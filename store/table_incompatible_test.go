package store_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// A workflow that has since resumed is not listed, even after a restart.
func TestState_ListsRunsWaitingForCompatibleCode(t *testing.T) {
	m, kept := newMachine(t), memstore.New(memstore.Options{})
	report := func(outcome store.Outcome, text string, ids ...uint64) {
		for _, n := range ids {
			m.mustApply(lease(id(n)))
			m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
				{Run: id(n), Fence: m.s.LiveRun(id(n)).Fence, Outcome: outcome, Error: text, Backoff: second},
			}}})
		}
		m.sleep(minute)
	}
	want := func(when string, misfits []store.RunID, unread ...store.Unread) {
		t.Helper()
		f := m.s.TakeFlush()
		if err := kept.Commit(f, nil); err != nil {
			t.Fatal(err)
		}
		m.s.Flushed(f)
		loaded := loadState(t, kept)

		for name, s := range map[string]*store.State{"": m.s, ", after a restart": loaded} {
			var ids []store.RunID
			for r := range s.Misfits() {
				ids = append(ids, r.ID)
			}
			if diff := cmp.Diff(misfits, ids) + cmp.Diff(unread, slices.Collect(s.Unread()), cmpopts.IgnoreFields(store.Unread{}, "Run")); diff != "" {
				t.Errorf("%s%s: -want +got\n%s", when, name, diff)
			}
		}
	}

	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}, store.NewRun{ID: id(2)}, store.NewRun{ID: id(3)}, store.NewRun{ID: id(4)}))
	report(store.OutcomeUnreadable, "no number", 1, 2, 3)
	report(store.OutcomeMisfit, "no such step", 4)
	if got := slices.Collect(m.s.Unread())[0].Run; got != id(3) {
		t.Errorf("Run = %v, want the latest, %v", got, id(3))
	}
	want("all incompatible", []store.RunID{id(4)}, store.Unread{Task: "mail.send", Runs: 3, Error: "no number"})

	for _, n := range []uint64{1, 4} {
		m.mustApply(lease(id(n)))
		m.mustApply(m.addSteps(n, step(10+n, "charge")))
		m.mustApply(m.suspend(n, 10+n))
	}
	want("workflows resumed", nil, store.Unread{Task: "mail.send", Runs: 2, Error: "no number"})

	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(2)}})
	m.mustApply(lease(id(3)))
	m.complete(id(3))
	want("others finished", nil)
}
