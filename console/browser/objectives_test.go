package browser

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestOverview_ShowsObjectives(t *testing.T) {
	mail := scheduler.NewJob[int]("mail", scheduler.Expect(scheduler.Objective{Within: 10 * time.Minute, Tolerate: 0.07, Every: 2 * time.Hour}))
	refund := scheduler.NewJob[int]("refund", scheduler.Expect(scheduler.Objective{}))
	s, address := serve(t, console.Config{},
		scheduler.WithFunc(mail, func(context.Context, int) error { return nil }),
		scheduler.WithFunc(refund, func(context.Context, int) error { return scheduler.Permanent(errors.New("card expired")) }))
	await(t, s, enqueue(t, s, mail, 1))
	run := enqueue(t, s, refund, 1)

	p := open(t, address)
	p.visit("")
	p.waitForText("within 10 m · 7% may miss · a success every 2 h")
	p.waitForText("refund misses its objective")
	p.waitForText("card expired")
	p.waitFor(`document.querySelector('.need a[href$="/runs/`+run.ID().String()+`"]')`, "a link to the run")
	p.waitFor(`document.querySelector('.need a[href$="/runs?task=refund"]')`, "a link to the task's runs")
	p.waitFor(`/refund\s+Not met\s+none may miss\s+1 of 1 runs.*mail\s+Met/s.test(document.querySelector('.objectives').innerText)`, "the missed objective first")
	p.checkAccessibleOnPhone()

	eval[any](p, "document.querySelector('button[aria-label=Settings]').click()")
	p.press("中文")
	p.waitForText("refund 未达到目标")
	p.waitForText("已失败：card expired")
	p.waitForText("允许 7% 未达标")
}
