package browser

import (
	"context"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestSchedulePage_ExplainsEditsAndDeletion(t *testing.T) {
	bill := scheduler.NewJob[int]("billing.charge")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(bill, func(context.Context, int) error { return nil }))
	for _, edit := range []struct{ author, cron string }{{"ann", "0 9 15 * *"}, {"<b>bob</b>", "0 9 20 * *"}} {
		when := scheduler.Cron(edit.cron, scheduler.Zone("Asia/Tokyo"))
		if err := s.Schedule(scheduler.By(t.Context(), edit.author, ""), "bill-1234", when, bill.With(1234, scheduler.ForTenant("acme"))); err != nil {
			t.Fatal(err)
		}
	}

	p := open(t, address)
	lookUp := func(label, button, date, want string) {
		t.Helper()
		p.fill(label, date)
		p.press(button)
		p.waitForText(want)
	}
	p.visit("schedules/bill-1234?lang=en")
	p.waitForText("Task billing.charge · Tenant acme")
	p.waitForText("<b>bob</b> saved version 2")
	p.waitFor("document.querySelectorAll('.ledger .edit').length === 1", "the mark of the edit")
	lookUp("Look up a tick", "Look up", "2099-01-15", `An edit of the trigger removed this tick; "<b>bob</b>" saved version 2`)
	lookUp("Look up a tick", "Look up", "2099-01-16", "No tick on this day")
	lookUp("Look up a tick", "Look up", "2099-02-30", "Enter a date or time")

	if err := s.DeleteSchedule(scheduler.By(t.Context(), "cat", ""), "bill-1234"); err != nil {
		t.Fatal(err)
	}
	p.visit("schedules/bill-1234?lang=zh")
	p.waitForText("删除此计划")
	p.waitForText("任务 billing.charge · 租户 acme")
	lookUp("按日期或时间", "查询", "2099-01-20", "计划已由")

	p.visit("schedules/never?lang=en")
	p.waitForText("Page not found")
}
