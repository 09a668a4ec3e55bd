package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// changeRun returns the command that applies edit to the options of the live run 1.
func (m *machine) changeRun(edit func(*store.Spec)) store.Command {
	from := m.s.LiveRun(id(1)).Spec
	to := from.Copy()
	edit(to)
	return store.Command{Kind: store.KindChangeRun, ChangeRun: &store.ChangeRun{Run: store.RunCommand{ID: id(1)}, From: from, To: to}}
}

func TestChangeRun_KeepsIdentityAndGuarantees(t *testing.T) {
	m := newMachineAt(t, store.Level9)
	spec := mail
	spec.Tenant, spec.AtMostOnce, spec.Retry.Attempts = "acme", true, 1
	m.mustApply(enqueue(spec, store.NewRun{ID: id(1), Key: "k"}))

	c := m.changeRun(func(s *store.Spec) { s.Timeout, s.Tenant, s.AtMostOnce, s.Retry.Attempts = minute, "other", false, 9 })
	m.mustApply(c)
	spec.Timeout = minute
	if r := m.s.LiveRun(id(1)); string(r.Spec.Copy().Encode()) != string(spec.Encode()) || r.Key != "k" || r.More.Overridden != 1<<4 {
		t.Errorf("spec %+v, key %q, overridden %b; want only a new timeout", r.Spec, r.Key, r.More.Overridden)
	}
	if res := m.do(c); res.Code != store.CodeOutdated {
		t.Errorf("change based on the old options: %+v, want CodeOutdated", res)
	}
}

func TestChangeRun_Refusals(t *testing.T) {
	putQueue := func(q store.Queue) store.Command { return store.Command{Kind: store.KindPutQueue, Queue: &q} }
	move := func(s *store.Spec) { s.Queue = "other" }
	other := mail
	other.Queue, other.Priority = "other", store.High

	for want, tc := range map[storebridge.Refusal]struct {
		before []store.Command
		edit   func(*store.Spec)
	}{
		storebridge.Unchanged:      {nil, func(*store.Spec) {}},
		storebridge.Running:        {[]store.Command{lease(id(1))}, move},
		storebridge.DeadlinePassed: {nil, func(s *store.Spec) { s.EndAfter = second }},
		storebridge.QueuePaused:    {[]store.Command{putQueue(store.Queue{Name: "default", Paused: true})}, move},
		storebridge.QueueOrdered:   {[]store.Command{putQueue(store.Queue{Name: "other", Ordered: true})}, move},
		storebridge.QueueFull:      {[]store.Command{putQueue(store.Queue{Name: "other", MaxWaiting: 1}), enqueue(other, store.NewRun{ID: id(2)})}, move},
	} {
		t.Run(string(want), func(t *testing.T) {
			m, spec := newMachineAt(t, store.Level9), mail
			spec.EndAfter = 60 * minute
			m.mustApply(enqueue(spec, store.NewRun{ID: id(1), Key: "k"}))
			for _, c := range tc.before {
				m.mustApply(c)
			}
			m.sleep(minute)

			before, c := m.s.LiveRun(id(1)), m.changeRun(tc.edit)
			if res := m.do(c); res.Code != store.CodeConflict || res.Text != string(want) || m.s.LiveRun(id(1)) != before {
				t.Errorf("result = %+v, want a refusal without effect", res)
			}
			if got := storeops.Table.CheckRunChange(m.s, before, c.ChangeRun.To, m.elapsed); got != want {
				t.Errorf("CheckRunChange = %q", got)
			}
		})
	}
}

func TestChangeRun_DeadlinesKeepTheirStart(t *testing.T) {
	m, spec := newMachineAt(t, store.Level9), mail
	spec.EndAfter, spec.ExpireAfter = 2*minute, 2*minute
	m.mustApply(enqueue(spec, store.NewRun{ID: id(1)}))
	start := m.elapsed
	m.sleep(minute)

	for _, step := range []struct{ limit, want int64 }{
		{10 * minute, start + 10*minute},
		{3 * minute, start + 3*minute},
		{store.Never, store.Never},
		{0, 0},
		{second, start + minute + second}, // a new deadline counts from now
	} {
		m.mustApply(m.changeRun(func(s *store.Spec) { s.EndAfter, s.ExpireAfter = step.limit, step.limit }))
		if got := m.s.LiveRun(id(1)).More; got.EndBy != step.want || got.ExpireAt != step.want {
			t.Errorf("limit %d: EndBy = %d, ExpireAt = %d, want %d", step.limit, got.EndBy, got.ExpireAt, step.want)
		}
	}
}

func TestChangeRun_RejectsLeaseForOldLabels(t *testing.T) {
	m := newMachineAt(t, store.Level9)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(m.changeRun(func(s *store.Spec) { s.Labels = []store.Pair{{Key: "zone", Value: "eu"}} }))
	m.do(lease(id(1)))
	if got := m.s.LiveRun(id(1)).State; got != store.Scheduled {
		t.Errorf("state = %v, want scheduled", got)
	}
}

func TestReschedule_RecordsChangedOptions(t *testing.T) {
	for level, want := range map[uint16]uint64{store.Level8: 0, store.Level9: 1 << 3} {
		m := newMachineAt(t, level)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1), Unique: "u"}))
		m.mustApply(store.Command{Kind: store.KindReschedule, Reschedule: &store.Reschedule{ID: id(1), Queue: mail.Queue, SetPriority: true, Priority: store.High}})
		if got := m.s.LiveRun(id(1)).More.Overridden; got != want {
			t.Errorf("level %d: Overridden = %b, want %b", level, got, want)
		}
	}
}

func TestRetryNow_DueRunKeepsItsPlace(t *testing.T) {
	for level, want := range map[uint16]int64{store.Level8: minute, store.Level9: 0} {
		m := newMachineAt(t, level)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		due := m.s.LiveRun(id(1)).Due
		m.sleep(minute)
		m.mustApply(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id(1)}})
		if got := m.s.LiveRun(id(1)).Due - due; got != want {
			t.Errorf("level %d: due time moved by %d, want %d", level, got, want)
		}
	}
}

func TestRetryNow_AuditsDueRun(t *testing.T) {
	for _, level := range []uint16{store.Level8, store.Level9} {
		m := newMachineAt(t, level)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}, store.NewRun{ID: id(2), Due: 2 * minute}))
		m.sleep(minute)
		for _, run := range []store.RunID{id(1), id(2)} {
			m.mustApply(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: run}, By: &store.Author{Name: "operator", Operation: 1}})
		}
		got := uint32(0)
		for change := range m.s.Changes(0) {
			got += change.Count
		}
		if got != 2 {
			t.Errorf("level %d: the audit log counts %d runs, want 2", level, got)
		}
	}
}
