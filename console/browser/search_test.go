package browser

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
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

// One run among 100,000 can be found by ID suffix, metadata or input text. The
// result URL is shareable, and the back button restores the full list.
func TestRuns_FindsOneAmongMany(t *testing.T) {
	ship := scheduler.NewJob[string]("parcel.ship")
	s, address := serve(t, console.Config{}, scheduler.WithFunc(ship, func(context.Context, string) error { return nil }))
	parcels := make([]string, 10_000)
	for i := range parcels {
		parcels[i] = fmt.Sprintf("to customer %d", i)
	}
	for range 10 {
		enqueueMany(t, s, ship, parcels, scheduler.In(time.Hour))
	}
	run := enqueue(t, s, ship, "to the lighthouse", scheduler.Meta("order", "4711"), scheduler.In(time.Hour))
	id := run.ID().String()

	p := open(t, address)
	p.visit("runs/" + id[len(id)-8:])
	p.waitForText("to the lighthouse")
	for _, filter := range []string{"meta.order:4711", "the lighthouse"} {
		p.visit("runs")
		p.waitForText("100,001")
		eval[any](p, "document.getElementById('filter').focus()")
		p.typeKeys(filter)
		p.typeKeys("\r")
		p.waitFor(fmt.Sprintf("document.querySelectorAll('main .table tbody a.go').length === 1 && document.body.innerText.includes(%q)", id[len(id)-8:]), "only the run of "+filter)
	}

	other := open(t, strings.TrimSuffix(eval[string](p, "location.href"), "/"))
	other.visit("")
	other.waitForText(id[len(id)-8:])
	eval[any](p, "history.back()")
	p.waitForText("100,001")
}

func TestRuns_FiltersByKeys(t *testing.T) {
	ship := scheduler.NewJob[int]("parcel.ship", scheduler.In(time.Hour))
	s, address := serve(t, console.Config{}, scheduler.WithTasks("parcel.ship"))
	keyed := enqueue(t, s, ship, 1, scheduler.Key("acme, inc")).ID().String()
	unique := enqueue(t, s, ship, 2, scheduler.Key("acme"), scheduler.Unique("order:7")).ID().String()
	p := open(t, address)
	waitForOnly := func(id, chip string) {
		p.waitFor(fmt.Sprintf(`[...document.querySelectorAll('main .table tbody a.go')].map(a => a.href.slice(-36)).join() === %q &&
			document.querySelector('.filter-box .chip b')?.textContent === %q`, id, chip), "only the run with "+chip)
	}

	for _, c := range []struct{ name, value, id string }{{"key", "acme, inc", keyed}, {"unique_key", "order:7", unique}} {
		p.visit("runs")
		p.waitFor("document.querySelectorAll('main .table tbody a.go').length === 2", "both runs")
		eval[any](p, "document.getElementById('filter').focus()")
		p.typeKeys(c.name + ":" + c.value + "\r")
		waitForOnly(c.id, c.value)

		p.visit("runs/" + c.id)
		p.press(c.value)
		waitForOnly(c.id, c.value)
	}
}

// A list with rows never shifts under the user, but an empty one fills in automatically.
func TestRuns_EmptyListUpdatesLive(t *testing.T) {
	ship := scheduler.NewJob[string]("parcel.ship", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, address := serve(t, console.Config{}, scheduler.WithFunc(ship, func(_ context.Context, to string) error { return errors.New("no way leads to " + to) }))
	all, failed := open(t, address), open(t, address)
	all.visit("runs")
	all.waitForText("No runs yet")
	failed.visit("runs?state=failed")
	failed.waitForText("No matches")
	enqueue(t, s, ship, "the moon")
	for _, p := range []*page{all, failed} {
		p.waitForText("no way leads to the moon")
	}
}

func TestPalette_PausesQueue(t *testing.T) {
	_, address := serve(t, console.Config{}, scheduler.WithQueue("mail", scheduler.Queue{}))
	p := open(t, address)
	p.visit("queues")
	eval[any](p, "document.querySelector('.find').click()")
	p.waitFor("document.querySelector('dialog[open] input')", "the search")
	p.typeKeys("pause mail")
	p.waitFor("document.querySelector('dialog [role=option]')?.innerText.includes('Pause queue mail')", "the action")
	p.typeKeys("\r")
	p.waitForText("mail is paused. Its runs will not start until it is resumed.")
}

func TestAuthorization_HidesForbiddenActions(t *testing.T) {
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
			run := enqueue(t, s, wait, "x", scheduler.In(time.Hour))
			p := open(t, address)
			p.visit("runs/" + run.ID().String())
			p.waitForText("parcel.ship")
			if eval[bool](p, "[...document.querySelectorAll('main button')].some(x => /Cancel|Run now|Run again/.test(x.innerText))") {
				t.Error("page shows a button for a forbidden action")
			}
			call := fmt.Sprintf("%sapi/v1/runs/%v/cancel", address, run.ID())
			res, err := http.Post(call, "application/json", strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}
			if res.Body.Close(); res.StatusCode != http.StatusForbidden {
				t.Errorf("status = %s, want 403", res.Status)
			}
		})
	}
}

// When the leader that serves the page stops, the page reconnects to another node
// without reloading or missing updates.
func TestLiveUpdates_SurviveFailover(t *testing.T) {
	work := scheduler.NewJob[string]("parcel.ship")
	nodes := startCluster(t, scheduler.WithFunc(work, func(context.Context, string) error { return nil }))
	var to atomic.Int32 // index of the load balancer's current backend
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
	balancer := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { consoles[to.Load()].ServeHTTP(w, r) }))
	next := nodes[(leader+1)%3]

	run := enqueue(t, nodes[leader], work, "x", scheduler.In(time.Hour))
	p := open(t, balancer.URL+"/")
	p.visit("runs/" + run.ID().String())
	p.waitForText("Due in")
	eval[any](p, "window.same = true")

	to.Store((leader + 1) % 3)
	balancer.CloseClientConnections()
	if err := nodes[leader].Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := next.Cancel(t.Context(), run.ID()); err != nil { // blocks until a new leader is elected
		t.Fatal(err)
	}
	p.waitForText("Canceled")
	p.waitFor("!document.querySelector('.offline, .wheel.stopped')", "live updates to resume")
	if !eval[bool](p, "window.same") {
		t.Error("page was reloaded")
	}
}

func TestOffline_KeepsCachedPages(t *testing.T) {
	s := start(t, scheduler.WithQueue("parcels", scheduler.Queue{Limit: 4}))
	server := listen(t, console.New(s, console.Config{}))
	p := open(t, server.URL+"/")
	p.visit("queues")
	p.press("Cluster")
	p.waitForText("In-memory mode.")

	server.Listener.Close()
	server.CloseClientConnections()
	p.press("Queues")
	p.waitForText("Disconnected.")
	p.waitForText("parcels")
	// The toast lasts only five seconds, so click and check in one evaluation.
	p.waitFor(`(window.pressed ||= !document.querySelector('.queues [aria-label=Pause]').click()) && document.body.innerText.includes('Cannot reach the scheduler.')`,
		"the connection error")
}

// startCluster starts a three-node cluster.
func startCluster(t *testing.T, options ...scheduler.Option) []*scheduler.Scheduler {
	t.Helper()
	var peers []cluster.Peer
	for _, id := range []string{"a", "b", "c"} {
		peers = append(peers, cluster.Peer{ID: id, Address: harness.FreeAddress()})
	}

	dir, nodes, errs := t.TempDir(), make([]*scheduler.Scheduler, 3), make([]error, 3)
	var starting sync.WaitGroup
	for i, peer := range peers {
		starting.Go(func() {
			config := cluster.Config{ID: peer.ID, Bind: peer.Address, Peers: peers, Secret: "a secret of this test alone"}
			own := []scheduler.Option{scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithDataDir(filepath.Join(dir, peer.ID)), scheduler.WithCluster(config)}
			if nodes[i], errs[i] = scheduler.New(append(own, options...)...); errs[i] == nil {
				errs[i] = nodes[i].Start(t.Context())
			}
		})
	}
	starting.Wait()
	t.Cleanup(func() {
		for _, s := range nodes {
			_ = s.Shutdown(context.WithoutCancel(t.Context())) // the test may have stopped this node
		}
	})
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return nodes
}
