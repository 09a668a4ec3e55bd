package browser

import (
	"context"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestSignal_ThatIsNoApprovalGetsNeutralForm(t *testing.T) {
	type payment struct{ Cents int }
	order, paid := scheduler.NewTask[int, payment]("order"), scheduler.NewSignal[payment]("paid")
	s, address := serve(t, console.Config{}, scheduler.WithHandler(order, func(ctx context.Context, _ int) (payment, error) { return paid.Next(ctx).Wait(ctx) }))
	run := enqueue(t, s, order, 1)

	p := open(t, address)
	p.visit("workflows/order/" + run.ID().String())
	p.waitForText("Waiting for signal: paid.")
	if text := p.text(); strings.Contains(text, "Reject") || strings.Contains(text, "approval") {
		t.Errorf("the page presents the wait as an approval:\n%s", text)
	}
	p.press("Send signal …")
	p.fill("Value", `{"cents":1999}`)
	p.waitForText(`"cents": 1999`)
	p.checkAccessibleOnPhone()
	p.press("Send")
	if got, err := run.Wait(t.Context()); err != nil || got.Cents != 1999 {
		t.Errorf("got %+v, %v, want the typed value", got, err)
	}
}

func TestSchedules_UndoPauseOfNameWithComma(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithTasks("remind"))
	for id, tenant := range map[string]string{"other": "Elm", "daily": "Elm, Ltd.", "weekly": "Elm, Ltd.", "opted-out": "Elm, Ltd."} {
		if err := s.Schedule(t.Context(), id, scheduler.Cron("@yearly"), scheduler.NewJob[int]("remind").With(1, scheduler.ForTenant(tenant))); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.PauseSchedule(scheduler.By(t.Context(), "customer", ""), "opted-out"); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("schedules")
	p.waitForText("4 schedules")
	eval[any](p, `document.querySelector('[aria-label=Tenant]').focus()`)
	p.typeKeys("Elm, Ltd.")
	p.waitForText("3 schedules")
	p.press("Pause all …")
	p.press("Pause 2 schedules")
	p.waitForText("2 schedules paused")

	p.press("Resume all …")
	p.waitForText("1 · customer")
	p.press("Undo …")
	p.press("Restore 2 schedules")
	p.waitForText("2 schedules restored")
	for sc, err := range s.Schedules(t.Context()) {
		if err != nil || sc.Paused != (sc.ID == "opted-out") {
			t.Errorf("%s: got paused %v, %v, want only opted-out paused", sc.ID, sc.Paused, err)
		}
	}
}

func TestRuns_LinkToTenantWithComma(t *testing.T) {
	job := scheduler.NewJob[int]("remind")
	s, address := serve(t, console.Config{}, scheduler.WithTasks("remind"))
	enqueueMany(t, s, job, []int{1, 2, 3}, scheduler.ForTenant("elm"))
	run := enqueueMany(t, s, job, []int{4, 5}, scheduler.ForTenant("elm,oak"))[0]

	p := open(t, address)
	p.visit("runs/" + run.ID().String())
	p.press("elm,oak")
	p.waitForText("“elm,oak”")
	p.waitForText("2 runs")
}
