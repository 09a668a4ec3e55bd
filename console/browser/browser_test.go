package browser

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/prereq"
)

// pageTimeout bounds each wait. It is generous so that tests pass on a busy machine.
const pageTimeout = 60 * time.Second

var browser context.Context // nil if no browser is installed

func TestMain(m *testing.M) {
	os.Exit(func() int {
		path := ""
		for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome", "headless-shell"} {
			if found, err := exec.LookPath(name); err == nil && path == "" {
				path = found
			}
		}
		if path == "" {
			return m.Run()
		}

		options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.DisableGPU)
		if os.Geteuid() == 0 { // the sandbox does not work as root
			options = append(options, chromedp.NoSandbox)
		}
		allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
		defer stop()
		ctx, end := chromedp.NewContext(allocator)
		defer end()
		if _, err := chromedp.Run(ctx, chromedp.Evaluate[int]("1")); err != nil {
			fmt.Fprintln(os.Stderr, "start", path, err)
			return 1
		}
		browser = ctx //nolint:fatcontext // assigned once, not in a loop
		return m.Run()
	}())
}

// serve marks the test as parallel, starts a scheduler with a console, and returns
// the console's URL.
func serve(t *testing.T, config console.Config, options ...scheduler.Option) (*scheduler.Scheduler, string) {
	t.Helper()
	t.Parallel()
	s := start(t, options...)
	mux := http.NewServeMux()
	mux.Handle("/admin/jobs/", console.New(s, config))
	return s, listen(t, mux).URL + "/admin/jobs/"
}

// start starts a scheduler that shuts down with the test.
func start(t *testing.T, options ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	s, err := scheduler.New(append([]scheduler.Option{scheduler.WithLogger(slog.New(slog.DiscardHandler))}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Shutdown(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	return s
}

// listen serves h until the test ends.
func listen(t *testing.T, h http.Handler) *httptest.Server {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	return server
}

func enqueue[In, Out any](t *testing.T, s *scheduler.Scheduler, task scheduler.Task[In, Out], in In, opts ...scheduler.RunOption) scheduler.Future[Out] {
	t.Helper()
	run, err := task.Enqueue(t.Context(), s, in, opts...)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func enqueueMany[In, Out any](t *testing.T, s *scheduler.Scheduler, task scheduler.Task[In, Out], inputs []In, opts ...scheduler.RunOption) []scheduler.Future[Out] {
	t.Helper()
	runs, err := task.EnqueueMany(t.Context(), s, inputs, opts...)
	if err != nil {
		t.Fatal(err)
	}
	return runs
}

// await waits until the runs have finished, whatever their outcome.
func await[Out any](t *testing.T, s *scheduler.Scheduler, runs ...scheduler.Future[Out]) {
	t.Helper()
	for _, run := range runs {
		if _, err := s.Await(t.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
	}
}

// A page is a browser tab. Any script error in it fails the test.
type page struct {
	t    *testing.T
	ctx  context.Context
	base string
	keys bool // interact by keyboard only

	mu           sync.Mutex // guards scriptErrors
	scriptErrors []string
}

// withMouseAndKeyboard runs flow once with the mouse and once by keyboard only.
func withMouseAndKeyboard(t *testing.T, flow func(t *testing.T, keys bool)) {
	t.Helper()
	t.Run("mouse", func(t *testing.T) { flow(t, false) })
	t.Run("keyboard", func(t *testing.T) { flow(t, true) })
}

func open(t *testing.T, base string) *page {
	t.Helper()
	if browser == nil {
		prereq.Missing(t, "a browser; looked for chromium and chrome")
	}
	p := &page{t: t, base: base}
	// A context of its own gives the page an empty cache and local storage.
	ctx, end := chromedp.NewContext(browser, chromedp.WithNewBrowserContext(), chromedp.WithListener(p.recordError))
	t.Cleanup(end)
	p.ctx = ctx
	// The tab lives as long as the context of the first call, so that call has no timeout.
	if _, err := chromedp.Run(ctx, chromedp.EmulateViewport(1440, 900)); err != nil {
		t.Fatal(err)
	}
	inFront := chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error { // background tabs ignore key events
		_, err := cdp.Call(ctx, tab, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
		return err
	})
	if _, err := chromedp.Run(ctx, inFront); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.scriptErrors) > 0 {
			t.Errorf("script errors: %s", strings.Join(p.scriptErrors, "\n"))
		}
	})
	return p
}

// recordError records uncaught exceptions and Content Security Policy violations.
func (p *page) recordError(ev any) {
	problem := ""
	switch ev := ev.(type) {
	case *runtime.EventExceptionThrown:
		problem = ev.ExceptionDetails.Text
		if e := ev.ExceptionDetails.Exception; e != nil {
			problem += " " + e.Description
		}
	case *log.EventEntryAdded:
		if ev.Entry.Level == "error" && ev.Entry.Source != "network" {
			problem = ev.Entry.Text
		}
	}
	if problem != "" {
		p.mu.Lock()
		p.scriptErrors = append(p.scriptErrors, problem)
		p.mu.Unlock()
	}
}

func (p *page) visit(path string) {
	p.t.Helper()
	perform(p, "visit "+path, chromedp.Navigate(p.base+path))
	p.waitFor("document.body.dataset.ready", "the page "+path)
}

func (p *page) resize(width, height int64) {
	p.t.Helper()
	perform(p, "resize the viewport", chromedp.EmulateViewport(width, height))
}

// waitFor waits until a JavaScript expression is true, evaluating it after every
// DOM change.
func (p *page) waitFor(expression, what string) {
	p.t.Helper()
	ctx, stop := context.WithTimeout(p.ctx, pageTimeout)
	defer stop()
	script := `new Promise(done => {
		const look = () => { if (` + expression + `) { watch.disconnect(); done(true); } };
		const watch = new MutationObserver(look);
		watch.observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
		look();
	})`
	if _, err := chromedp.Run(ctx, chromedp.Evaluate[bool](script, chromedp.EvalAwaitPromise)); err != nil {
		p.t.Fatalf("wait for %s: %v\npage text:\n%s", what, err, p.text())
	}
}

func (p *page) text() string { return eval[string](p, "document.body.innerText") }

// waitForText waits until the page displays text.
func (p *page) waitForText(text string) {
	p.t.Helper()
	p.waitFor(fmt.Sprintf("document.body.innerText.includes(%q)", text), fmt.Sprintf("the text %q", text))
}

// press activates the button or link with the given text or accessible name.
func (p *page) press(text string) {
	p.t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll('dialog[open] button, dialog[open] a')].concat(document.querySelector('dialog[open]') ? [] : [...document.querySelectorAll('button, a')])
		.find(x => x.checkVisibility() && !x.disabled && (x.innerText.trim() === %[1]q || x.getAttribute('aria-label') === %[1]q))`, text)
	p.waitFor(find, fmt.Sprintf("button or link %q", text))
	if p.keys {
		p.tabTo(find, text)
		p.typeKeys(kb.Enter)
		return
	}
	eval[any](p, "("+find+").click()")
}

// fill replaces the contents of the field with the given label.
func (p *page) fill(label, text string) {
	p.t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll('input, textarea')].find(x => x.getAttribute('aria-label') === %[1]q || x.closest('label')?.innerText.startsWith(%[1]q))`, label)
	p.waitFor(find, fmt.Sprintf("the field %q", label))
	if p.keys {
		p.tabTo(find, label)
		eval[any](p, "document.activeElement.select()") // the select-all shortcut differs between platforms
		p.typeKeys(text)
		return
	}
	eval[any](p, fmt.Sprintf(`{ const x = %s; x.value = %q; x.dispatchEvent(new Event('input', { bubbles: true })); }`, find, text))
}

// selectOption picks the first option with the given prefix in a labeled select element.
func (p *page) selectOption(label, option string) {
	p.t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll('select')].find(x => x.closest('label').innerText.startsWith(%q))`, label)
	p.waitFor(find, fmt.Sprintf("the list %q", label))
	if p.keys {
		p.tabTo(find, label)
		p.typeKeys(option)
		return
	}
	eval[any](p, fmt.Sprintf(`{ const x = %s; x.value = [...x.options].find(o => o.text.startsWith(%q)).value; x.dispatchEvent(new Event('change', { bubbles: true })); }`, find, option))
}

// tabTo presses Tab until the element has focus. It estimates the number of presses
// first, because checking after each one is slow.
func (p *page) tabTo(find, what string) {
	p.t.Helper()
	for range 300 {
		steps := eval[int](p, fmt.Sprintf(`{
			const to = %s;
			const all = [...document.querySelectorAll('a[href], button, input, select, textarea, summary, [tabindex]')].filter(x => x.tabIndex >= 0 && !x.disabled && x.checkVisibility() && (x.type !== 'radio' || x.checked));
			document.activeElement === to ? 0 : Math.max(1, all.indexOf(to) - all.indexOf(document.activeElement));
		}`, find))
		if steps == 0 {
			return
		}
		p.typeKeys(strings.Repeat(kb.Tab, steps))
	}
	p.t.Fatalf("%q is not reachable by keyboard", what)
}

// typeKeys sends keys one at a time, each with its own timeout.
func (p *page) typeKeys(keys string) {
	p.t.Helper()
	for _, key := range keys {
		perform(p, fmt.Sprintf("press %q of %q", key, keys), chromedp.KeyEvent(string(key)))
	}
}

func eval[T any](p *page, expression string) T {
	p.t.Helper()
	return perform(p, "evaluate "+expression, chromedp.Evaluate[T](expression))
}

// perform runs a browser action. It fails the test on an error or after pageTimeout.
func perform[T any](p *page, what string, action chromedp.Action[T]) T {
	p.t.Helper()
	ctx, stop := context.WithTimeout(p.ctx, pageTimeout)
	defer stop()
	result, err := chromedp.Run(ctx, action)
	if err != nil {
		p.t.Fatalf("%s: %v", what, err)
	}
	return result
}
