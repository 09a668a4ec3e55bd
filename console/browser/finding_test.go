package browser

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// One run of 100,000 is found by the end of its ID, by what it is about and by a text in its input. The address of what was found shows the
// same in another tab, and the way back leads back.
func TestARunIsFoundAmongMany(t *testing.T) {
	ship := scheduler.NewJob[string]("parcel.ship")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(ship, func(context.Context, string) error { return nil }))
	parcels := make([]string, 10_000)
	for i := range parcels {
		parcels[i] = fmt.Sprintf("to customer %d", i)
	}
	for range 10 {
		if _, err := ship.EnqueueMany(t.Context(), s, parcels, scheduler.In(time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	run, err := ship.Enqueue(t.Context(), s, "to the lighthouse", scheduler.Meta("order", "4711"), scheduler.In(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	id := run.ID().String()

	p := open(t, address)
	p.visit("runs/" + id[len(id)-8:])
	p.sees("to the lighthouse")
	for _, filter := range []string{"meta.order:4711", "the lighthouse"} {
		p.visit("runs")
		p.sees("100,001")
		ask[any](p, "document.getElementById('filter').focus()")
		p.strike(filter)
		p.strike("\r")
		p.until(fmt.Sprintf("document.querySelectorAll('main .table tbody a.go').length === 1 && document.body.innerText.includes(%q)", id[len(id)-8:]), "only the run of "+filter)
	}

	other := open(t, strings.TrimSuffix(ask[string](p, "location.href"), "/"))
	other.visit("")
	other.sees(id[len(id)-8:])
	ask[any](p, "history.back()")
	p.sees("100,001")
}

// Whoever waits for the first failure sees it come. A list that has rows does not move, but this one has none.
func TestAnEmptyListFillsItself(t *testing.T) {
	ship := scheduler.NewJob[string]("parcel.ship", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, address := serve(t, console.Config{}, scheduler.WithFunc(ship, func(_ context.Context, to string) error { return errors.New("no way leads to " + to) }))
	all, failed := open(t, address), open(t, address)
	all.visit("runs")
	all.sees("No run yet")
	failed.visit("runs?state=failed")
	failed.sees("Nothing matches")
	if _, err := ship.Enqueue(t.Context(), s, "the moon"); err != nil {
		t.Fatal(err)
	}
	for _, p := range []*page{all, failed} {
		p.sees("no way leads to the moon")
	}
}

// The search also does things: here a queue is paused.
func TestTheSearchPausesAQueue(t *testing.T) {
	_, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{}))
	p := open(t, address)
	p.visit("queues")
	ask[any](p, "document.querySelector('.find').click()")
	p.until("document.querySelector('dialog[open] input')", "the search")
	p.strike("pause mail")
	p.until("document.querySelector('dialog [role=option]')?.innerText.includes('Pause queue mail')", "the action")
	p.strike("\r")
	p.sees("mail is paused: its runs wait until it is resumed.")
}

// Without leave there is no button, and who asks without one is refused.
func TestWhoMayNotChangeAnythingHasNoButtons(t *testing.T) {
	wait := scheduler.NewJob[string]("parcel.ship")
	onlyRead := func(_ *http.Request, a console.Action, _ console.Target) error {
		if a != console.Read && a != console.ReadInput {
			return errors.New("on-call only")
		}
		return nil
	}
	for name, config := range map[string]console.Config{"read only": {ReadOnly: true}, "refused": {Authorize: onlyRead}} {
		t.Run(name, func(t *testing.T) {
			s, address := serve(t, config, scheduler.WithFunc(wait, func(context.Context, string) error { return nil }))
			run, err := wait.Enqueue(t.Context(), s, "x", scheduler.In(time.Hour))
			if err != nil {
				t.Fatal(err)
			}
			p := open(t, address)
			p.visit("runs/" + run.ID().String())
			p.sees("parcel.ship")
			if ask[bool](p, "[...document.querySelectorAll('main button')].some(x => /Cancel|Try now|Run again/.test(x.innerText))") {
				t.Error("the page has a button that would be refused")
			}
			call := fmt.Sprintf("%sapi/v1/runs/%v/cancel", address, run.ID())
			res, err := http.Post(call, "application/json", strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}
			if res.Body.Close(); res.StatusCode != http.StatusForbidden {
				t.Errorf("the endpoint answers %s, want 403", res.Status)
			}
		})
	}
}

// The node that leads, and that the page hears, goes away. The page goes on with another one and misses nothing.
func TestAPageOutlivesTheNodeThatItHears(t *testing.T) {
	work := scheduler.NewJob[string]("parcel.ship")
	nodes := three(t, scheduler.WithFunc(work, func(context.Context, string) error { return nil }))
	var to atomic.Int32 // which node the load balancer has chosen
	for i, s := range nodes {
		if s.Health(t.Context()).Role == "leader" {
			to.Store(int32(i))
		}
	}
	leader := to.Load()
	consoles := make([]http.Handler, len(nodes))
	for i, s := range nodes {
		consoles[i] = console.New(s, console.Config{})
	}
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { consoles[to.Load()].ServeHTTP(w, r) }))
	t.Cleanup(func() {
		balancer.CloseClientConnections()
		balancer.Close()
	})
	next := nodes[(leader+1)%3]

	run, err := work.Enqueue(t.Context(), nodes[leader], "x", scheduler.In(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	p := open(t, balancer.URL+"/")
	p.visit("runs/" + run.ID().String())
	p.sees("It is due in")
	ask[any](p, "window.same = true")

	to.Store((leader + 1) % 3)
	balancer.CloseClientConnections()
	if err := nodes[leader].Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := next.Cancel(t.Context(), run.ID()); err != nil { // as soon as there is a leader again
		t.Fatal(err)
	}
	p.sees("Canceled")
	p.until("!document.querySelector('.offline, .wheel.stopped')", "the wheel to go on")
	if !ask[bool](p, "window.same") {
		t.Error("the page was loaded again")
	}
}

// While nobody answers, the pages that were seen before are still there, and what is tried says what is wrong.
func TestWhatWasSeenStaysWhileTheServerIsAway(t *testing.T) {
	s, err := scheduler.New(scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithQueue("parcels", scheduler.Queue{Limit: 4}))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(console.New(s, console.Config{}))
	t.Cleanup(func() {
		server.Close()
		if err := s.Shutdown(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	p := open(t, server.URL+"/")
	p.visit("queues")
	p.press("Cluster")
	p.sees("One node, one log")

	server.Listener.Close()
	server.CloseClientConnections()
	p.press("Queues")
	p.sees("No live data since")
	p.sees("parcels")
	// The page says it for five seconds. So it is pressed and looked at in one call.
	p.until(`(window.pressed ||= !document.querySelector('.queues [aria-label=Pause]').click()) && document.body.innerText.includes('The scheduler does not answer.')`,
		"why the queue is not paused")
}

// three starts three nodes of one cluster.
func three(t *testing.T, options ...scheduler.Option) []*scheduler.Scheduler {
	t.Helper()
	var peers []cluster.Peer
	for _, id := range []string{"a", "b", "c"} {
		peers = append(peers, cluster.Peer{ID: id, Address: harness.FreeAddress()})
	}

	dir, nodes, faults := t.TempDir(), make([]*scheduler.Scheduler, 3), make([]error, 3)
	var starting sync.WaitGroup
	for i, peer := range peers {
		starting.Go(func() {
			config := cluster.Config{ID: peer.ID, Bind: peer.Address, Peers: peers, Secret: "a secret of this test alone"}
			own := []scheduler.Option{scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithDataDir(filepath.Join(dir, peer.ID)), scheduler.WithCluster(config)}
			if nodes[i], faults[i] = scheduler.New(append(own, options...)...); faults[i] == nil {
				faults[i] = nodes[i].Start(t.Context())
			}
		})
	}
	starting.Wait()
	t.Cleanup(func() {
		for _, s := range nodes {
			_ = s.Shutdown(context.WithoutCancel(t.Context())) // one of them is gone already
		}
	})
	if err := errors.Join(faults...); err != nil {
		t.Fatal(err)
	}
	return nodes
}
