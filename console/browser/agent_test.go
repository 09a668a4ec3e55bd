package browser

import (
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/escapement-go/scheduler/internal/test/prereq"
)

// visitAgent starts the program in ai/examples/agent, and loads its page.
func (p *page) visitAgent(program string, args ...string) {
	t := p.t
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, append(args, "-addr", "127.0.0.1:0", "-data", t.TempDir())...)
	cmd.Stderr = t.Output()
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // killed when the test's context ends
	if _, err := fmt.Fscanf(out, "Open %s\n", &p.base); err != nil {
		t.Fatalf("read the page's address: %v", err)
	}
	perform(p, "visit the agent", chromedp.Navigate(p.base))
	p.waitForText("Ready.")
}

func TestAgentExample_HoldsConversation(t *testing.T) {
	t.Parallel()
	if browser == nil {
		prereq.Missing(t, "a browser; looked for chromium and chrome")
	}
	program := filepath.Join(t.TempDir(), "agent.exe")
	if out, err := exec.CommandContext(t.Context(), "go", "-C", "../../ai", "build", "-o", program, "./examples/agent").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}

	t.Run("approves, reloads and denies", func(t *testing.T) {
		p := open(t, "")
		p.visitAgent(program)
		p.press("Send")
		p.waitForText("The agent asks to refund order 1002.")
		for _, problem := range p.axeViolations() {
			t.Error(problem)
		}
		perform(p, "reload", chromedp.Reload())
		p.waitForText("Order 1002 is a teapot")
		p.press("Approve")
		p.waitForText("was: Refunded $48")

		p.fill("Message", " ")
		p.press("Send")
		p.waitForText("a message must have")
		p.fill("Message", "Again.")
		p.press("Send")
		p.press("Deny")
		p.waitForText("was: Error: the operator denied")
	})

	t.Run("streams markup as text, retries and cancels", func(t *testing.T) {
		const markup = `<img src=x onerror=alert(1)><b>bold</b>`
		var requests atomic.Int32
		interrupt, dropped := make(chan struct{}), make(chan struct{})
		model := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body) // only then does the server notice a disconnect
			send := func(delta, finishReason string) {
				w.Header().Set("Content-Type", "text/event-stream")
				fmt.Fprintf(w, "data: {\"choices\":[{\"delta\":%s,\"finish_reason\":%q}]}\n\n", delta, finishReason)
				_ = http.NewResponseController(w).Flush()
			}
			switch requests.Add(1) {
			case 1:
				send(fmt.Sprintf(`{"content":%[1]q,"tool_calls":[{"function":{"name":%[1]q,"arguments":%[1]q}}]}`, markup), "tool_calls")
			case 2:
				send(`{"content":"First try"}`, "")
				select {
				case <-interrupt:
				case <-r.Context().Done():
				}
			default:
				send(fmt.Sprintf(`{"content":%q}`, markup), "")
				<-r.Context().Done()
				close(dropped)
			}
		}))

		p := open(t, "")
		p.visitAgent(program, "-url", model.URL)
		p.fill("Message", markup)
		p.press("Send")
		p.waitForText("First try")
		close(interrupt)
		p.waitFor(fmt.Sprintf("document.getElementById('draft').textContent === %q", markup), "only the second attempt's text")
		if n := eval[int](p, "document.querySelectorAll('img, b').length"); n != 0 {
			t.Errorf("text became %d elements:\n%s", n, p.text())
		}

		p.press("Cancel chat")
		p.waitForText("The chat has ended: canceled.")
		<-dropped
	})
}
