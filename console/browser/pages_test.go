package browser

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

//go:embed testdata/axe.min.js
var axe string

// Every page is checked for script errors, horizontal overflow and axe violations:
// on a desktop in light English, and on a phone in dark Chinese.
func TestPages_AreAccessibleAndResponsive(t *testing.T) {
	send := scheduler.NewJob[string]("email.send", scheduler.InQueue("mail"), scheduler.ForTenant("a-tenant-with-a-rather-long-name"))
	greet := scheduler.NewTask[string, string]("customer.greet")
	s, address := serve(t, console.Config{Title: "shop", Advisor: new(fakeAdvisor)},
		scheduler.WithFunc(send, func(context.Context, string) error { return nil }),
		scheduler.WithHandler(greet, func(ctx context.Context, to string) (string, error) {
			scheduler.Current(ctx).Logger().Warn("greeting a customer with a log message that is much too long to fit on a single line", "to", to)
			_, err := send.Step(ctx, "mail", to).Wait(ctx)
			return to, err
		}),
		scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}),
		scheduler.WithSchedule("digest", scheduler.Cron("*/5 * * * *", scheduler.Zone("Europe/Berlin")), send.With("team@example.com")),
		scheduler.WithSchedule("reports.of.all.branches.for.the.accounting.department", scheduler.Every(time.Hour), send.With("a@example.com")))
	run := enqueue(t, s, greet, "mei@example.com")
	if _, err := run.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	for range 3 { // few rows, because axe is slow
		id, err := s.RunNow(t.Context(), "reports.of.all.branches.for.the.accounting.department")
		if err == nil {
			_, err = s.Await(t.Context(), id) // avoid overlapping runs
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	p := open(t, address)
	for _, path := range []string{
		"", "runs", "runs/" + run.ID().String(), "schedules", "schedules/digest", "schedules/digest/versions", "schedules/digest/edit",
		"workflows", "workflows/customer.greet/" + run.ID().String(), "queues", "cluster", "advisor", "audit", "audit/settings",
	} {
		for _, view := range []struct {
			name, query string
			width       int64
		}{{"desktop", "?theme=light&lang=en", 1440}, {"phone", "?theme=dark&lang=zh", 390}} {
			p.resize(view.width, 844)
			p.visit(path + view.query)
			p.waitFor("!document.querySelector('[aria-busy=true]')", "the data of "+path)
			if over := eval[int](p, "document.documentElement.scrollWidth - innerWidth"); over > 0 {
				t.Errorf("%q (%s) overflows by %d px", path, view.name, over)
			}
			for _, problem := range p.axeViolations() {
				t.Errorf("%q (%s): %s", path, view.name, problem)
			}

			// The layout must also adapt to a resize.
			p.resize(320, 844)
			p.waitFor("document.documentElement.scrollWidth <= innerWidth", path+" to fit a narrow window")
		}
	}
}

// checkAccessibleOnPhone narrows the viewport and checks the current page for
// horizontal overflow and WCAG violations.
func (p *page) checkAccessibleOnPhone() {
	p.t.Helper()
	p.resize(320, 844)
	p.waitFor("document.documentElement.scrollWidth <= innerWidth", "the page to fit a phone")
	for _, violation := range p.axeViolations() {
		p.t.Error(violation)
	}
}

// axeViolations returns the page's WCAG violations.
func (p *page) axeViolations() []string {
	p.t.Helper()
	script := axe + `;
		axe.run(document, { resultTypes: ['violations'], runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'] })
			.then(r => r.violations.map(v => v.id + ': ' + v.nodes.slice(0, 3).map(n => n.html.slice(0, 160)).join(' | ')))`
	return perform(p, "run axe", chromedp.Evaluate[[]string](script, chromedp.EvalAwaitPromise))
}

// A full queue adds fair-share markers next to tenant names, which may be long.
func TestQueues_FullQueueFitsPhone(t *testing.T) {
	hangs := scheduler.NewJob[string]("email.send_all", scheduler.InQueue("mail"), scheduler.ForTenant("a-tenant-with-a-rather-long-name"))
	over := make(chan struct{})
	s, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}),
		scheduler.WithFunc(hangs, func(context.Context, string) error { <-over; return nil }))
	t.Cleanup(func() { close(over) }) // before the scheduler stops
	enqueueMany(t, s, hangs, make([]string, 50))

	p := open(t, address)
	p.resize(390, 844)
	p.visit("queues?lang=zh")
	p.waitFor("document.querySelector('.tenants .meter b')", "the fair-share marker")
	if wide := eval[int](p, "document.documentElement.scrollWidth - innerWidth"); wide > 0 {
		t.Errorf("page overflows by %d px", wide)
	}
}

func TestQueues_SetsRateLimit(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{Limit: 4, KeyLimit: 2}))
	p := open(t, address)
	p.visit("queues")
	p.tabTo("document.querySelector('.queues .edit')", "the limit of the queue")
	p.typeKeys("\r")
	p.waitForText("Rate limit (starts per period)")
	p.fill("Rate limit (starts per period)", "90")
	p.press("Save limits")
	p.waitForText("rate limit 90 per")

	stats, err := s.Stats(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range stats.Queues {
		if want := (scheduler.Queue{Limit: 4, KeyLimit: 2, Rate: scheduler.Rate{N: 90, Per: time.Minute}, Routing: q.Routing}); q.Name == "mail" && q.Queue() != want {
			t.Errorf("got %+v, want %+v", q.Queue(), want)
		}
	}
}

func TestQueues_SetsOrderAndActiveLimit(t *testing.T) {
	_, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}))
	p := open(t, address)
	tick := func(label string) {
		checkbox := fmt.Sprintf("[...document.querySelectorAll('dialog[open] label')].find(x => x.textContent.includes(%q))?.querySelector('input')", label)
		p.waitFor(checkbox, "the checkbox "+label)
		eval[any](p, checkbox+".click()")
	}

	p.visit("queues")
	p.tabTo("document.querySelector('.queues .edit')", "the limit of the queue")
	p.typeKeys("\r")
	p.fill("Active run limit", "5")
	for _, label := range []string{"Count interrupted attempts", "runs in order", "Suspend the queue", "Suspend a key"} {
		tick(label)
	}
	p.press("Save limits")
	p.waitForText("strict rate · ordered by key · 0 of 5 active · circuit breaker per key")

	// A breaker's two modes exclude each other.
	p.tabTo("document.querySelector('.queues .edit')", "the limit of the queue")
	p.typeKeys("\r")
	tick("Hold a key")
	p.press("Save limits")
	p.waitForText("0 of 5 active · follows RetryAfter per key")
	p.checkAccessibleOnPhone()
}

func TestQueues_PausesTenantOnPhone(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithTenant("acme", scheduler.Tenant{Limit: 4}), scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}))
	p := open(t, address)
	p.resize(390, 844)
	p.visit("queues")
	for _, list := range []string{".queues", ".tenants"} {
		p.waitFor(fmt.Sprintf("document.querySelector('%s [aria-label=Pause]')?.checkVisibility()", list), "the Pause button in "+list)
		eval[any](p, fmt.Sprintf("document.querySelector('%s [aria-label=Pause]').click()", list))
		p.waitFor(fmt.Sprintf("document.querySelector('%s [aria-label=Resume]')", list), "the Resume button in "+list)
	}
	if wide := eval[int](p, "document.documentElement.scrollWidth - innerWidth"); wide > 0 {
		t.Errorf("page overflows by %d px", wide)
	}
	stats, err := s.Stats(t.Context())
	if err != nil || !stats.Tenants[0].Paused {
		t.Errorf("got %+v, %v, want the tenant paused", stats.Tenants, err)
	}
}

// An explanation joins several catalog messages, and each must be translated.
func TestRun_TranslatesExplanation(t *testing.T) {
	hangs := scheduler.NewTask[string, string]("bank.pay")
	salaries := scheduler.NewTask[string, string]("salaries")
	over := make(chan struct{})
	s, address := serve(t, console.Config{},
		scheduler.WithHandler(hangs, func(context.Context, string) (string, error) { <-over; return "", nil }),
		scheduler.WithHandler(salaries, func(ctx context.Context, month string) (string, error) {
			return hangs.Step(ctx, "pay", month).Wait(ctx)
		}))
	t.Cleanup(func() { close(over) }) // before the scheduler stops
	run := enqueue(t, s, salaries, "May")

	p := open(t, address)
	p.visit("runs/" + run.ID().String() + "?lang=zh")
	p.waitForText(`；1 步中已结束 0 步，"pay" 尚未结束`)
}

// An ordinary step is retried through its workflow, so only the workflow has a
// Retry button.
func TestWorkflow_OffersRetryOnParentOnly(t *testing.T) {
	charge, order := scheduler.NewTask[string, string]("charge"), scheduler.NewTask[string, string]("order")
	s, address := serve(t, console.Config{},
		scheduler.WithHandler(charge, func(context.Context, string) (string, error) {
			return "", scheduler.Permanent(errors.New("bank closed"))
		}),
		scheduler.WithHandler(order, func(ctx context.Context, card string) (string, error) {
			return charge.Step(ctx, "charge", card).Wait(ctx)
		}))
	run := enqueue(t, s, order, "visa")
	if _, err := run.Wait(t.Context()); err == nil {
		t.Fatal("workflow succeeded, want failure")
	}

	p := open(t, address)
	retries := "[...document.querySelectorAll('button')].filter(x => x.innerText.trim() === 'Retry').length"
	p.visit("workflows/order/" + run.ID().String())
	p.waitForText("Failed permanently.")
	if n := eval[int](p, retries); n != 1 {
		t.Errorf("workflow has %d Retry buttons, want 1", n)
	}
	for step, err := range s.Runs(t.Context(), scheduler.RunFilter{Parent: run.ID()}) {
		if err != nil {
			t.Fatal(err)
		}
		p.visit("runs/" + step.ID.String())
		p.waitForText("bank closed")
		if n := eval[int](p, retries); n != 0 {
			t.Errorf("step has %d Retry buttons, want 0", n)
		}
	}
}

// Browsers allow six connections per server, so leaked event streams would block
// the seventh page load.
func TestLiveUpdates_CloseStreamOnNavigation(t *testing.T) {
	_, address := serve(t, console.Config{})
	p := open(t, address)
	for range 7 {
		p.visit("cluster")
		clock := eval[string](p, "document.querySelector('.clock').innerText")
		p.waitFor(fmt.Sprintf("document.querySelector('.clock').innerText !== %q", clock), "the clock to advance, so that the stream is open")
	}
}

func TestPages_FitLongNames(t *testing.T) {
	name := "com.example.accounting.reconciliation.monthly_closing_of_all_ledgers_of_all_branches.v2"
	closing := scheduler.NewJob[string](name, scheduler.InQueue(name), scheduler.ForTenant(name), scheduler.Meta(name, name), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, address := serve(t, console.Config{Title: name}, scheduler.WithQueue(name, scheduler.Queue{Limit: 4}),
		scheduler.WithFunc(closing, func(context.Context, string) error { return errors.New(name) }))
	runs := enqueueMany(t, s, closing, make([]string, 20)) // enough failures to appear on the overview
	await(t, s, runs...)

	p := open(t, address)
	for _, path := range []string{"", "queues", "runs/" + runs[0].ID().String()} {
		p.visit(path)
		p.waitForText(name)
		for _, width := range []int64{1440, 1024, 390} {
			p.resize(width, 844)
			if over := eval[int](p, "document.documentElement.scrollWidth - innerWidth"); over > 0 {
				t.Errorf("%q overflows by %d px at width %d", path, over, width)
			}
		}
	}
}

func TestWorkflow_ScrollsToFailedStep(t *testing.T) {
	once := scheduler.Retry(scheduler.Backoff{Attempts: 1})
	send := scheduler.NewTask[int, int]("email.send", once)
	all := scheduler.NewTask[int, int]("email.all", once)
	s, address := serve(t, console.Config{},
		scheduler.WithHandler(send, func(_ context.Context, to int) (int, error) {
			if to < 0 {
				return 0, errors.New("no report")
			}
			return to, nil
		}),
		scheduler.WithHandler(all, func(ctx context.Context, n int) (int, error) {
			var sent []interface{ ID() scheduler.RunID }
			for i := range n {
				sent = append(sent, send.Step(ctx, fmt.Sprint("customer ", i), i))
			}
			return send.Step(ctx, "report", -1, scheduler.Needs(sent...)).Wait(ctx)
		}))
	run := enqueue(t, s, all, 60)
	await(t, s, run)

	p := open(t, address)
	p.visit("workflows/email.all/" + run.ID().String())
	p.waitFor("document.querySelector('.graph .is')", "the step")
	p.waitFor("document.querySelector('.graph .is').getBoundingClientRect().bottom < innerHeight", "the step to scroll into view")
}

func TestOverview_ReportsQuorumLoss(t *testing.T) {
	nodes := []cluster.Peer{{ID: "a", Address: harness.FreeAddress()}, {ID: "b", Address: harness.FreeAddress()}}
	options := func(n cluster.Peer) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithDataDir(t.TempDir()),
			scheduler.WithCluster(cluster.Config{ID: n.ID, Bind: n.Address, Secret: strings.Repeat("secret", 6), Peers: nodes}),
		}
	}

	other, err := scheduler.New(options(nodes[1])...)
	if err != nil {
		t.Fatal(err)
	}
	started := make(chan error, 1)
	go func() { started <- other.Start(t.Context()) }() // awaited below
	_, address := serve(t, console.Config{}, options(nodes[0])...)
	if err := errors.Join(<-started, other.Shutdown(t.Context())); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("")
	p.waitForText("The cluster is down. No runs can start.")
	p.waitForText("No leader. Calls block until a quorum of nodes elects one.")
}
