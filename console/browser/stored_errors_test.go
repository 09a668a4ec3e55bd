package browser

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/message"
)

// waitForError waits until an error panel displays exactly text.
func (p *page) waitForError(text string) {
	p.t.Helper()
	p.waitFor(fmt.Sprintf("[...document.querySelectorAll('pre .e')].some(x => x.textContent === %q)", text), fmt.Sprintf("the error %q", text))
}

func TestStoredErrors_RewordedOnWorkflowPage(t *testing.T) {
	p, id, _ := serveCanceledPayroll(t, console.Config{}, 0)
	p.visit("workflows/payroll/" + id + "?lang=en")
	p.waitForError("canceled: " + message.ParentFinished)
	p.visit("workflows/payroll/" + id + "?lang=zh")
	p.waitForError("已取消：所属运行已结束")
}

func TestStoredErrors_RewordedInListsAndCleanupSteps(t *testing.T) {
	order, refund := scheduler.NewJob[int]("order"), scheduler.NewJob[int]("refund")
	s, address := serve(t, console.Config{},
		scheduler.WithFunc(refund, func(context.Context, int) error {
			return scheduler.Permanent(errors.New("the time for all its attempts and steps is over"))
		}),
		scheduler.WithFunc(order, func(ctx context.Context, _ int) error {
			refund.Step(ctx, "refund", 0, scheduler.Undo())
			return scheduler.Permanent(errors.New("out of stock"))
		}))
	workflow := enqueue(t, s, order, 0)
	_, _ = workflow.Wait(t.Context())
	var failed scheduler.Run
	for range 20 { // enough for an alert on the overview
		run := enqueue(t, s, refund, 0)
		var err error
		if failed, err = s.Await(t.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
	}

	p := open(t, address)
	check := func(where, want string) {
		t.Helper()
		p.waitForText(want)
		// The markup includes tooltips and collapsed sections.
		if strings.Contains(eval[string](p, "document.body.innerHTML"), failed.Error) {
			t.Errorf("%s shows the stored wording:\n%s", where, p.text())
		}
	}
	for _, tc := range []struct{ lang, want string }{{"zh", "已超过总超时"}, {"en", message.TotalTimeout}} {
		for _, path := range []string{"?", "runs?task=refund&", "runs?task=refund&cause=" + failed.Cause() + "&"} {
			p.visit(path + "lang=" + tc.lang)
			check(path, tc.want)
		}
		p.visit("runs/" + workflow.ID().String() + "?lang=" + tc.lang)
		p.waitFor(fmt.Sprintf("document.querySelector('.entries')?.innerText.includes(%q)", tc.want), "the cleanup step's error")
	}

	p.visit("runs?task=refund&state=failed&lang=en")
	p.press("Retry all …")
	p.press("Retry 20 runs")
	p.waitFor(fmt.Sprintf("document.querySelector('.operations').innerText.includes(%q)", message.TotalTimeout), "the reason for stopping")
}

func TestStoredErrors_MatchDisplayOnRunPage(t *testing.T) {
	fail := scheduler.NewJob[string]("fail")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(fail, func(_ context.Context, text string) error {
		return scheduler.Permanent(errors.New(text))
	}))
	p := open(t, address)

	// An empty zh means that the text is the application's and must not change.
	for _, tc := range []struct{ stored, zh string }{
		{`skipped: step "ok" canceled: canceled: its run has ended`, `已跳过：步骤 "ok" 已取消：已取消：所属运行已结束`},
		{"the time for all its attempts and steps is over: use $& {b} %s; then\nretry", "已超过总超时：use $& {b} %s; then\nretry"},
		{"canceled: by the customer; queue is full", ""},
		{"the lease of its run has ended", ""},
		{message.TotalTimeout, ""},
		{strings.Repeat("canceled: ", 4) + "its run has ended", ""}, // beyond the nesting limit
	} {
		run := enqueue(t, s, fail, tc.stored)
		p.visit("runs/" + run.ID().String() + "?lang=en")
		p.waitForError(message.Display(tc.stored))
		p.visit("runs/" + run.ID().String() + "?lang=zh")
		p.waitForError(cmp.Or(tc.zh, tc.stored))
	}
}
