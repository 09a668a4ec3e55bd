package service_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/smtptest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

const (
	pollInterval = 200 * time.Millisecond
	hangTimeout  = 2 * time.Minute
)

// A fleet is a three-node hub, the three-node site "region" and the single-node site "shop".
type fleet struct {
	t                 *testing.T
	shared            string // see nodeArgs; it also holds the hub's schedule files
	mail              *smtptest.Server
	hub, region, shop *processCluster
}

// startFleet returns once both sites are connected and have applied the given schedules.
func startFleet(t *testing.T, schedules ...string) *fleet {
	t.Helper()
	thorough.Only(t)
	t.Parallel()
	f := &fleet{t: t, shared: t.TempDir(), mail: smtptest.Start(t, smtptest.Options{})}
	f.write(journalFile, "")
	f.writeSchedules("default.yaml", schedules...)

	f.hub = f.newCluster("hub", 3, "--accept-sites", "--site-schedules", f.shared,
		"--smtp-url", f.mail.URL, "--mail-from", "hub@example.com", "--mail-to", "ops@example.com")
	f.region = f.newSite("region", "region", 3)
	f.shop = f.newSite("shop", "shop", 1)
	f.start()
	for _, site := range f.sites() {
		f.awaitSite(site.name, "to apply its file", func(w scheduler.Worker) bool { return w.Connected && w.Site.FileVersion != "" })
	}
	return f
}

func (f *fleet) sites() []*processCluster { return []*processCluster{f.region, f.shop} }

func (f *fleet) start() {
	f.hub.start()
	f.region.start()
	f.shop.start()
}

func (f *fleet) cut() {
	f.region.cut()
	f.shop.cut()
}

func (f *fleet) heal() {
	f.region.heal()
	f.shop.heal()
}

func (f *fleet) write(file, text string) {
	must(f.t, os.WriteFile(filepath.Join(f.shared, file), []byte(text), 0o600))
}

func (f *fleet) writeSchedules(file string, schedules ...string) {
	f.write(file, "schedules: ["+strings.Join(schedules, ", ")+"]\n")
}

func (f *fleet) journal() (all []execution) {
	text, err := os.ReadFile(filepath.Join(f.shared, journalFile))
	must(f.t, err)
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var e execution
		must(f.t, json.Unmarshal(line, &e))
		all = append(all, e)
	}
	return all
}

func (f *fleet) executions(name string) int {
	return len(slices.DeleteFunc(f.journal(), func(e execution) bool { return e.Name != name }))
}

func (f *fleet) awaitExecutions(name string, want int) {
	f.t.Helper()
	awaitEqual(f.t, "executions of "+name, want, func() int { return f.executions(name) })
}

// awaitSite waits until the hub's view of a site satisfies ok.
func (f *fleet) awaitSite(name, what string, ok func(scheduler.Worker) bool) {
	f.t.Helper()
	await(f.t, func() error {
		workers := call[[]scheduler.Worker](f.hub, request{Method: "Workers"})
		i := slices.IndexFunc(workers, func(w scheduler.Worker) bool { return w.Node == name })
		if i < 0 {
			return fmt.Errorf("the hub does not list %s", name)
		}
		if !ok(workers[i]) {
			return fmt.Errorf("want %s %s; got %+v with status %+v", name, what, workers[i], workers[i].Site)
		}
		return nil
	})
}

// delegate enqueues one run for a site.
func (f *fleet) delegate(site string, in work) scheduler.RunID {
	id := scheduler.NewRunID()
	call[any](f.hub, request{Method: "Delegate", Name: site, Work: in, Runs: []scheduler.RunID{id}})
	return id
}

// A processCluster is the hub or a site.
type processCluster struct {
	t     *testing.T
	name  string
	nodes []*nodeProcess
	links []*harness.ProxyNetwork // from "site" to "hub", for each node of the hub
}

type nodeProcess struct {
	id, dir, http, grpc string
	args                nodeArgs
	process             *harness.Process // nil while the node is down
	log                 string           // of its killed processes
}

func (f *fleet) newCluster(name string, size int, flags ...string) *processCluster {
	c := &processCluster{t: f.t, name: name}
	var addresses, peers []string
	for i := range size {
		n := &nodeProcess{id: fmt.Sprint("n", i+1), dir: f.t.TempDir(), http: harness.FreeAddress(), grpc: harness.FreeAddress()}
		c.nodes = append(c.nodes, n)
		addresses = append(addresses, harness.FreeAddress())
		peers = append(peers, n.id+"="+addresses[i])
	}
	for i, n := range c.nodes {
		own := []string{"--node-id", n.id, "--data-dir", n.dir, "--http-addr", n.http, "--grpc-addr", n.grpc}
		if size > 1 {
			own = append(own, "--cluster-addr", addresses[i], "--cluster-peers", strings.Join(peers, ","))
		}
		n.args = nodeArgs{Cluster: name, Shared: f.shared, Flags: append(own, flags...)}
	}

	f.t.Cleanup(func() {
		c.killAll()
		for _, n := range c.nodes {
			if f.t.Failed() {
				f.t.Logf("end of the log of %s/%s:\n%s", name, n.id, n.log[max(0, len(n.log)-4000):])
			}
		}
	})
	return c
}

// newSite creates a cluster that attaches to the hub as site, through its own proxies.
func (f *fleet) newSite(name, site string, size int) *processCluster {
	var links []*harness.ProxyNetwork
	var addresses []string
	for _, n := range f.hub.nodes {
		link, err := harness.NewProxyNetwork("site", "hub")
		must(f.t, err)
		f.t.Cleanup(func() { link.Close() })
		link.SetAddress("hub", n.grpc)
		links = append(links, link)
		addresses = append(addresses, link.Address("site", "hub"))
	}
	c := f.newCluster(name, size, "--site", site, "--hub", strings.Join(addresses, ","))
	c.links = links
	return c
}

// start starts the nodes that are down.
func (c *processCluster) start() {
	for _, n := range c.nodes {
		if n.process == nil {
			process, err := harness.Spawn("", "node", n.args, nil)
			must(c.t, err)
			n.process = process
		}
	}
}

func (c *processCluster) kill(n *nodeProcess) {
	if n.process == nil {
		return
	}
	select {
	case <-n.process.Done():
		c.t.Errorf("%s/%s exited: %v", c.name, n.id, n.process.Err())
	default:
		n.process.Kill()
	}
	n.log += n.process.Log()
	n.process = nil
}

func (c *processCluster) killAll() {
	for _, n := range c.nodes {
		c.kill(n)
	}
}

func (c *processCluster) restart() {
	c.killAll()
	c.start()
}

// wipe restarts the cluster without its data.
func (c *processCluster) wipe() {
	c.killAll()
	for _, n := range c.nodes {
		must(c.t, os.RemoveAll(n.dir))
	}
	c.start()
}

func (c *processCluster) cutOneWay(from, to string) {
	for _, link := range c.links {
		link.Cut(from, to)
	}
}

func (c *processCluster) cut() {
	c.cutOneWay("site", "hub")
	c.cutOneWay("hub", "site")
}

// heal restores a site's link. Everything that was sent during the cut is lost.
func (c *processCluster) heal() {
	for _, link := range c.links {
		link.Reset("site")
		link.Heal()
	}
}

func (c *processCluster) leader() (leader *nodeProcess) {
	c.t.Helper()
	await(c.t, func() error {
		for _, leader = range c.nodes {
			var health scheduler.Health
			if err := leader.post(request{Method: "Health"}, &health); err == nil && health.Role == "leader" {
				return nil
			}
		}
		return fmt.Errorf("%s has no leader", c.name)
	})
	return leader
}

// call repeats a request to the cluster's leader until it succeeds.
func call[T any](c *processCluster, q request) (result T) {
	c.t.Helper()
	await(c.t, func() error { return c.leader().post(q, &result) })
	return result
}

var controlClient = &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

func (n *nodeProcess) post(q request, result any) error {
	if n.process == nil {
		return errors.New("the node is down")
	}
	body, err := json.Marshal(q)
	if err != nil {
		return err
	}
	res, err := controlClient.Post("http://"+n.http+"/test", "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer res.Body.Close()

	if res.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(res.Body)
		return fmt.Errorf("%s: %s", q.Method, text)
	}
	return json.NewDecoder(res.Body).Decode(result)
}

func (c *processCluster) get(id scheduler.RunID) scheduler.Run {
	c.t.Helper()
	return call[scheduler.Run](c, request{Method: "Get", Runs: []scheduler.RunID{id}})
}

func (c *processCluster) runs(filter scheduler.RunFilter) []scheduler.Run {
	c.t.Helper()
	return call[[]scheduler.Run](c, request{Method: "Runs", Filter: filter})
}

func (c *processCluster) schedules() map[string]scheduleState {
	c.t.Helper()
	return call[map[string]scheduleState](c, request{Method: "Schedules"})
}

func (c *processCluster) awaitState(id scheduler.RunID, want scheduler.RunState) {
	c.t.Helper()
	awaitEqual(c.t, "state at "+c.name, want, func() scheduler.RunState { return c.get(id).State })
}

func (c *processCluster) awaitIdle() {
	c.t.Helper()
	awaitEqual(c.t, "unfinished runs at "+c.name, 0, func() int { return call[scheduler.Stats](c, request{Method: "Stats"}).Live })
}

// awaitProblem waits for a health problem whose subject starts with the given one.
func (c *processCluster) awaitProblem(kind, subject string) {
	c.t.Helper()
	await(c.t, func() error {
		problems := call[scheduler.Health](c, request{Method: "Health"}).Problems
		for _, p := range problems {
			if p.Kind == kind && strings.HasPrefix(p.Subject, subject) {
				return nil
			}
		}
		return fmt.Errorf("problems of %s: got %+v, want %s %s", c.name, problems, kind, subject)
	})
}

func await(t *testing.T, check func() error) {
	t.Helper()
	deadline := time.Now().Add(hangTimeout)
	for err := check(); err != nil; err = check() {
		if time.Now().After(deadline) {
			t.Fatalf("after %v: %v", hangTimeout, err)
		}
		time.Sleep(pollInterval)
	}
}

func awaitEqual[T any](t *testing.T, what string, want T, get func() T) {
	t.Helper()
	await(t, func() error {
		if diff := cmp.Diff(want, get()); diff != "" {
			return fmt.Errorf("%s (-want +got):\n%s", what, diff)
		}
		return nil
	})
}

func wantEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
