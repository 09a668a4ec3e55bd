package store_test

import (
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

var mailCrash = store.ProcessExit{
	Session: 1, Cause: store.ExitCrash, Summary: "panic: secret", Report: "panic: secret\n\nstack", Task: mail.Task, Queue: mail.Queue, Run: id(1), Fence: 1,
}

func withTwoLeases(t *testing.T) *machine {
	m := newMachineAt(t, store.Level5)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}, store.NewRun{ID: id(2)}))
	m.mustApply(lease(id(1), id(2)))
	return m
}

func (m *machine) reportExit(exit store.ProcessExit) {
	m.mustApply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "successor", Exit: &exit}})
}

func (m *machine) revokeLease(run uint64, shared uint32, blame store.Blame) {
	m.mustApply(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{
		Run: id(run), Fence: m.s.Run(id(run)).Fence, Reason: store.WorkerLost, Suspicion: &store.Suspicion{Shared: shared}, Blame: blame,
	}})
}

func TestExit_ChargesCulpritOnce(t *testing.T) {
	yield := store.Command{Kind: store.KindYield, Yield: &store.Yield{Run: id(1), Fence: 1}}
	for name, before := range map[string]func(*machine){
		"leased":          func(*machine) {},
		"waiting":         func(m *machine) { m.mustApply(yield) },
		"revoked":         func(m *machine) { m.revokeLease(1, 1, 0) },
		"already charged": func(m *machine) { m.revokeLease(1, 0, store.BlameRun) },
		"revoked while waiting": func(m *machine) {
			m.mustApply(yield)
			m.revokeLease(1, 0, 0)
		},
		"charged, then lost innocently": func(m *machine) {
			m.revokeLease(1, 0, 0)
			m.mustApply(lease(id(1)))
			m.revokeLease(1, 1, 0)
		},
		"running again": func(m *machine) {
			m.revokeLease(1, 1, 0)
			m.mustApply(lease(id(1)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := withTwoLeases(t)
			before(m)
			m.reportExit(mailCrash)
			m.reportExit(mailCrash)

			r := m.s.Run(id(1))
			if got := r.Crashes - r.Suspicion().Shared; got != 1 {
				t.Errorf("charged %d crashes, want 1", got)
			}
			if got := r.More.Attempts[0].Error + r.More.Lost[0].Error; !strings.HasSuffix(got, mailCrash.Report) {
				t.Errorf("error = %q, want the report", got)
			}
			if got := m.s.Meta().Crashing; len(got) != 1 || got[0].Crashes != 1 || got[0].Run != id(1) {
				t.Errorf("crashing tasks = %+v, want one crash of run 1", got)
			}
		})
	}
}

func TestExit_LateReportExhaustsBudget(t *testing.T) {
	m := withTwoLeases(t)
	for range 2 {
		m.revokeLease(1, 0, 0)
		m.mustApply(lease(id(1)))
	}
	m.revokeLease(1, 1, 0)
	exit := mailCrash
	exit.Fence = m.s.Run(id(1)).Fence
	m.reportExit(exit)
	if r := m.s.Run(id(1)); r.State != store.Failed || !r.More.Panicked {
		t.Errorf("run is %v with %q, want failed with the panic", r.State, r.More.Error)
	}
}

func TestExit_ExplainsOtherAttempts(t *testing.T) {
	for want, exit := range map[string]store.ProcessExit{
		"": {Session: 1},
		": the machine was restarted or replaced":         {Session: 1, Cause: store.ExitReboot},
		": the process ran out of memory":                 {Session: 1, Cause: store.ExitOutOfMemory},
		": the process crashed outside any run":           {Session: 1, Cause: store.ExitCrash, Report: "secret"},
		`: a run of task "mail.send" crashed the process`: mailCrash,
	} {
		m := withTwoLeases(t)
		m.reportExit(exit)
		m.revokeLease(2, 1, 0)
		if got := m.s.Run(id(2)).More.Error; got != store.WorkerLost+want {
			t.Errorf("error = %q, want the suffix %q", got, want)
		}
		if got := m.s.Meta().Crashing; exit.Task == "" && got != nil {
			t.Errorf("cause %d blamed %+v", exit.Cause, got)
		}
	}
}

func TestExit_PanicOfFinishedRunIsErasedAndExpires(t *testing.T) {
	m := withTwoLeases(t)
	m.complete(id(1))
	m.reportExit(mailCrash)
	if meta := m.s.Meta(); len(meta.Crashing) != 1 || meta.Exits[0].Summary != mailCrash.Summary {
		t.Fatalf("got %+v and %+v, want the task and its panic", meta.Crashing, meta.Exits)
	}

	m.mustApply(store.Command{Kind: store.KindPurge, Purge: new(store.Purge)})
	ses, _ := m.s.Session(1)
	for _, exit := range []store.ProcessExit{*ses.Exit, m.s.Meta().Exits[0]} {
		if exit.Summary+exit.Report != "" {
			t.Errorf("a purge left %+v", exit)
		}
	}

	m.sleep(3600 * second)
	m.complete(id(2))
	if got := m.s.Meta().Exits; got != nil {
		t.Errorf("after an hour: got %+v, want none", got)
	}
}
