package browser

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestAudit_ShowsDetailsAndFiltersByTarget(t *testing.T) {
	deploy, review := scheduler.NewJob[int]("deploy"), scheduler.NewSignal[scheduler.Approval]("review")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(deploy, func(context.Context, int) error { return nil }),
		scheduler.WithQueue("mail", scheduler.Queue{}), scheduler.WithQueue("media", scheduler.Queue{}))
	runs := enqueueMany(t, s, deploy, []int{1, 2}, scheduler.In(time.Hour))
	ctx := scheduler.By(t.Context(), "operator", "maintenance")
	if err := errors.Join(
		s.PauseQueue(ctx, "mail"),
		s.PauseQueue(ctx, "media"),
		review.Send(ctx, s, runs[0].ID(), scheduler.Approval{Note: "tests are failing"}),
	); err != nil {
		t.Fatal(err)
	}
	if _, err := s.CancelMany(ctx, scheduler.RunFilter{Tasks: []string{"deploy"}}); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("audit")
	p.waitForText("Rejected · “tests are failing”")
	p.waitForText("task=deploy")
	p.checkAccessibleOnPhone()

	p.press("Show changes to mail")
	p.waitFor(`(rows => rows?.includes('pause queue mail') && !rows.includes('media'))(document.querySelector('.audit')?.innerText)`, "only the changes to mail")
	p.fill("Filter by target", "unknown")
	p.press("Filter")
	p.waitForText("No matches")
	p.press("Clear filters")
	p.waitForText("pause queue media")
}
