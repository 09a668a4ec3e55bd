package browser

import (
	"testing"

	"github.com/chromedp/chromedp/kb"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestDialog_EnterSubmitsValidInput(t *testing.T) {
	_, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}))
	p := open(t, address)
	p.keys = true
	p.visit("queues")
	p.press("0\n/ 4")

	p.fill("Concurrency limit", "many"+kb.Enter)
	p.fill("Concurrency limit", "7"+kb.Enter)
	p.waitForText("/ 7")
	if eval[bool](p, "!!document.querySelector('dialog[open]')") {
		t.Error("the dialog is still open")
	}
}

func TestDialog_ClosesOnHistoryNavigation(t *testing.T) {
	_, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}))
	p := open(t, address)
	p.visit("cluster")
	p.press("Queues")
	p.press("0\n/ 4")
	p.waitFor("document.querySelector('dialog[open]')", "the dialog")

	eval[any](p, "history.back()")
	p.waitFor("location.pathname.endsWith('/cluster') && !document.querySelector('dialog')", "the previous page without the dialog")
}
