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

// Each page, on a large and on a small screen, at day and at night, in both languages: its scripts complain of nothing, nothing is wider
// than the screen, and axe finds nothing that keeps somebody out.
func TestAllPagesAreForAll(t *testing.T) {
	send := scheduler.NewJob[string]("email.send", scheduler.InQueue("mail"), scheduler.ForTenant("a-tenant-with-a-rather-long-name"))
	greet := scheduler.NewTask[string, string]("customer.greet")
	s, address := serve(t, console.Config{Title: "shop", Advisor: new(advisor)},
		scheduler.WithFunc(send, func(context.Context, string) error { return nil }),
		scheduler.WithHandler(greet, func(ctx context.Context, to string) (string, error) {
			scheduler.Current(ctx).Logger().Warn("greets somebody whose name nobody could say in one breath, at an address as long", "to", to)
			_, err := send.Step(ctx, "mail", to).Wait(ctx)
			return to, err
		}),
		scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}),
		scheduler.WithSchedule("digest", scheduler.Cron("*/5 * * * *", scheduler.Zone("Europe/Berlin")), send.With("team@example.com")),
		scheduler.WithSchedule("reports.of.all.branches.for.the.accounting.department", scheduler.Every(time.Hour), send.With("a@example.com")))
	run, err := greet.Enqueue(t.Context(), s, "mei@example.com")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := run.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	for range 3 { // a few rows: axe takes its time for each
		id, err := s.RunNow(t.Context(), "reports.of.all.branches.for.the.accounting.department")
		if err == nil {
			_, err = s.Await(t.Context(), id) // one at a time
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
		for _, look := range []struct {
			name, query string
			width       int64
		}{{"day", "?theme=light&lang=en", 1440}, {"night", "?theme=dark&lang=zh", 390}} {
			if _, err := chromedp.Run(p.ctx, chromedp.EmulateViewport(look.width, 844)); err != nil {
				t.Fatal(err)
			}
			p.visit(path + look.query)
			p.until("!document.querySelector('[aria-busy=true]')", "the data of "+path)
			if over := ask[int](p, "document.documentElement.scrollWidth - innerWidth"); over > 0 {
				t.Errorf("%q by %s is %d points wider than the screen", path, look.name, over)
			}
			for _, fault := range p.barriers() {
				t.Errorf("%q by %s: %s", path, look.name, fault)
			}

			// Somebody turns the phone, or narrows the window.
			if _, err := chromedp.Run(p.ctx, chromedp.EmulateViewport(320, 844)); err != nil {
				t.Fatal(err)
			}
			p.until("document.documentElement.scrollWidth <= innerWidth", path+" to fit a narrow window")
		}
	}
}

// barriers asks axe what would keep somebody out.
func (p *page) barriers() []string {
	p.t.Helper()
	ctx, stop := context.WithTimeout(p.ctx, patience)
	defer stop()
	script := axe + `;
		axe.run(document, { resultTypes: ['violations'], runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'] })
			.then(r => r.violations.map(v => v.id + ': ' + v.nodes.slice(0, 3).map(n => n.html.slice(0, 160)).join(' | ')))`
	found, err := chromedp.Run(ctx, chromedp.Evaluate[[]string](script, chromedp.EvalAwaitPromise))
	if err != nil {
		p.t.Fatalf("ask axe: %v", err)
	}
	return found
}

// While a queue is full its page says more of the tenants, and their names may be long.
func TestAFullQueueFitsAPhone(t *testing.T) {
	hangs := scheduler.NewJob[string]("email.send_all", scheduler.InQueue("mail"), scheduler.ForTenant("a-tenant-with-a-rather-long-name"))
	over := make(chan struct{})
	s, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}),
		scheduler.WithFunc(hangs, func(context.Context, string) error { <-over; return nil }))
	t.Cleanup(func() { close(over) }) // before the scheduler stops
	if _, err := hangs.EnqueueMany(t.Context(), s, make([]string, 50)); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	if _, err := chromedp.Run(p.ctx, chromedp.EmulateViewport(390, 844)); err != nil {
		t.Fatal(err)
	}
	p.visit("queues?lang=zh")
	p.until("document.querySelector('.tenants .meter b')", "what the tenant is due")
	if wide := ask[int](p, "document.documentElement.scrollWidth - innerWidth"); wide > 0 {
		t.Errorf("it is %d points wider than the screen", wide)
	}
}

// An API that bears less than it did gets another rate, without a deploy.
func TestAQueueGetsAnotherRate(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{Limit: 4, KeyLimit: 2}))
	p := open(t, address)
	p.visit("queues")
	p.reach("document.querySelector('.queues .edit')", "the limit of the queue")
	p.strike("\r")
	p.sees("Starts, and in what time")
	p.write("Starts, and in what time", "90")
	p.press("Set the limit")
	p.sees("90 starts in")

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

// Whatever can be done on a large screen can be done on a phone.
func TestATenantIsPausedOnAPhone(t *testing.T) {
	s, address := serve(t, console.Config{}, scheduler.WithTenant("acme", scheduler.Tenant{Limit: 4}), scheduler.WithQueue("mail", scheduler.Queue{Limit: 4}))
	p := open(t, address)
	if _, err := chromedp.Run(p.ctx, chromedp.EmulateViewport(390, 844)); err != nil {
		t.Fatal(err)
	}
	p.visit("queues")
	for _, list := range []string{".queues", ".tenants"} {
		p.until(fmt.Sprintf("document.querySelector('%s [aria-label=Pause]')?.checkVisibility()", list), "the way to pause in "+list)
		ask[any](p, fmt.Sprintf("document.querySelector('%s [aria-label=Pause]').click()", list))
		p.until(fmt.Sprintf("document.querySelector('%s [aria-label=Resume]')", list), "the way back in "+list)
	}
	if wide := ask[int](p, "document.documentElement.scrollWidth - innerWidth"); wide > 0 {
		t.Errorf("it is %d points wider than the screen", wide)
	}
	stats, err := s.Stats(t.Context())
	if err != nil || !stats.Tenants[0].Paused {
		t.Errorf("got %+v, %v, want the tenant paused", stats.Tenants, err)
	}
}

// The scheduler says in several parts how far a run is. Each of them has its Chinese.
func TestWhatARunWaitsForIsSaidInChinese(t *testing.T) {
	hangs := scheduler.NewTask[string, string]("bank.pay")
	salaries := scheduler.NewTask[string, string]("salaries")
	over := make(chan struct{})
	s, address := serve(t, console.Config{},
		scheduler.WithHandler(hangs, func(context.Context, string) (string, error) { <-over; return "", nil }),
		scheduler.WithHandler(salaries, func(ctx context.Context, month string) (string, error) {
			return hangs.Step(ctx, "pay", month).Wait(ctx)
		}))
	t.Cleanup(func() { close(over) }) // before the scheduler stops
	run, err := salaries.Enqueue(t.Context(), s, "May")
	if err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("runs/" + run.ID().String() + "?lang=zh")
	p.sees(`；1 步中已结束 0 步，"pay" 还没有`)
}

// A step is done again when its run is retried, and not by itself: so the page of the run has the button, and the step's own has none.
func TestAStepIsRetriedWithItsRun(t *testing.T) {
	charge, order := scheduler.NewTask[string, string]("charge"), scheduler.NewTask[string, string]("order")
	s, address := serve(t, console.Config{},
		scheduler.WithHandler(charge, func(context.Context, string) (string, error) {
			return "", scheduler.Permanent(errors.New("bank closed"))
		}),
		scheduler.WithHandler(order, func(ctx context.Context, card string) (string, error) {
			return charge.Step(ctx, "charge", card).Wait(ctx)
		}))
	run, err := order.Enqueue(t.Context(), s, "visa")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := run.Wait(t.Context()); err == nil {
		t.Fatal("it has succeeded")
	}

	p := open(t, address)
	retries := "[...document.querySelectorAll('button')].filter(x => x.innerText.trim() === 'Retry').length"
	p.visit("workflows/order/" + run.ID().String())
	p.sees("It has failed for good.")
	if n := ask[int](p, retries); n != 1 {
		t.Errorf("the workflow has %d buttons to retry, want that of the run", n)
	}
	for step, err := range s.Runs(t.Context(), scheduler.RunFilter{Parent: run.ID()}) {
		if err != nil {
			t.Fatal(err)
		}
		p.visit("runs/" + step.ID.String())
		p.sees("bank closed")
		if n := ask[int](p, retries); n != 0 {
			t.Errorf("the step has %d buttons to retry, want none", n)
		}
	}
}

// A browser opens six connections to a server at most. A page that is left takes its stream of events with it, or the seventh page would
// wait for ever.
func TestAPageMayBeLoadedAgainAndAgain(t *testing.T) {
	_, address := serve(t, console.Config{})
	p := open(t, address)
	for range 7 {
		p.visit("cluster")
		clock := ask[string](p, "document.querySelector('.clock').innerText")
		p.until(fmt.Sprintf("document.querySelector('.clock').innerText !== %q", clock), "the next second, when the stream is there")
	}
}

// Names come from other programs, which may have no word for "short".
func TestLongNamesFitEachScreen(t *testing.T) {
	name := "com.example.accounting.reconciliation.monthly_closing_of_all_ledgers_of_all_branches.v2"
	closing := scheduler.NewJob[string](name, scheduler.InQueue(name), scheduler.ForTenant(name), scheduler.Meta(name, name), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, address := serve(t, console.Config{Title: name}, scheduler.WithQueue(name, scheduler.Queue{Limit: 4}),
		scheduler.WithFunc(closing, func(context.Context, string) error { return errors.New(name) }))
	runs, err := closing.EnqueueMany(t.Context(), s, make([]string, 20)) // so many that the overview speaks of them
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range runs {
		if _, err := s.Await(t.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
	}

	p := open(t, address)
	for _, path := range []string{"", "queues", "runs/" + runs[0].ID().String()} {
		p.visit(path)
		p.sees(name)
		for _, width := range []int64{1440, 1024, 390} {
			if _, err := chromedp.Run(p.ctx, chromedp.EmulateViewport(width, 844)); err != nil {
				t.Fatal(err)
			}
			if over := ask[int](p, "document.documentElement.scrollWidth - innerWidth"); over > 0 {
				t.Errorf("%q is %d points wider than a screen of %d", path, over, width)
			}
		}
	}
}

// However many steps a workflow has, the one at which it failed is what one sees first.
func TestTheStepThatFailedIsInView(t *testing.T) {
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
	run, err := all.Enqueue(t.Context(), s, 60)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Await(t.Context(), run.ID()); err != nil {
		t.Fatal(err)
	}

	p := open(t, address)
	p.visit("workflows/email.all/" + run.ID().String())
	p.until("document.querySelector('.graph .is')", "the step")
	p.until("document.querySelector('.graph .is').getBoundingClientRect().bottom < innerHeight", "it in view")
}

// Two nodes have one log, and one of them is gone. The first page must not speak of what else may be lost.
func TestTheFirstPageSaysThatNobodyLeads(t *testing.T) {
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
	p.sees("No leader is known: calls wait, and nothing new starts.")
}
