package runs_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func auditLines(t *testing.T, s *scheduler.Scheduler) (rows []string) {
	t.Helper()
	for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"changed"}})) {
		rows = append(rows, strings.TrimSpace(e.Author+": "+e.Action+" "+e.Target+" "+e.Note))
	}
	return rows
}

func TestAudit_RecordsAuthorAndAction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := scheduler.WithDataDir(t.TempDir())
		opts := []scheduler.Option{dir, scheduler.WithApp("shop", 7), scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithQueue("mail", scheduler.Queue{Limit: 3})}
		s := apitest.NewScheduler(t, opts...)
		apitest.NoError(t, s.Start(t.Context()))

		operator := scheduler.By(t.Context(), "operator", "the bank is down")
		run := apitest.Enqueue(t, s, apitest.Echo, "later", scheduler.In(time.Hour)) // not audited
		for _, err := range []error{
			s.PauseQueue(operator, "mail"), s.PauseQueue(operator, "mail"), s.Cancel(operator, run.ID()),
			s.Schedule(operator, "nightly", scheduler.Cron("0 2 * * *"), apitest.Echo.With("")), s.DeleteSchedule(t.Context(), "nightly"),
		} {
			if err != nil {
				t.Fatal(err)
			}
		}
		apitest.WantErr(t, "second Cancel", s.Cancel(operator, run.ID()), scheduler.ErrConflict)

		want := []string{
			"shop/7: set queue mail", "operator: pause queue mail the bank is down", "operator: cancel " + run.ID().String() + " the bank is down",
			"operator: set schedule nightly the bank is down", "shop/7: delete schedule nightly",
		}
		apitest.WantLines(t, "audit log", auditLines(t, s), want...)
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		apitest.WantLines(t, "after a restart", auditLines(t, s), want...)
		apitest.Shutdown(t, s)
	})
}

func TestEvents_FiltersByKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "x"))
		got := apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"finished"}}))
		if len(got) != 1 || got[0].Kind != "finished" {
			t.Errorf("got %+v, want one finished event", got)
		}
		for _, err := range s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"finnished"}}) {
			apitest.WantErr(t, "unknown event kind", err, scheduler.ErrInvalid)
		}
		apitest.Shutdown(t, s)
	})
}
