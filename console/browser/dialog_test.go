package browser

import (
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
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

	for _, limit := range []string{"many", "7"} {
		p.fill("Concurrency limit", limit)
		perform(p, "press Enter", chromedp.KeyEvent(kb.Enter, textWithKeyDown))
	}
	p.waitForText("/ 7")
	if eval[bool](p, "!!document.querySelector('dialog[open]')") {
		t.Error("the dialog is still open")
	}
}

// textWithKeyDown sends a key's text with its keydown event, as a keyboard does. A separate
// character event would ignore preventDefault, and press the button that regains focus.
func textWithKeyDown(k *input.DispatchKeyEventParams) {
	if k.Type == kb.KeyDown {
		k.Text = kb.Enter
	} else {
		k.Type, k.Text, k.UnmodifiedText = kb.KeyUp, "", ""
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
