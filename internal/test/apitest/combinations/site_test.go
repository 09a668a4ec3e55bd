package combinations_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/worker/remote"
)

// The million seeds from firstSiteSeed delegate half of their plain runs, batched runs and
// steps to a site, which is disconnected and killed.
const firstSiteSeed = 2_000_000

// atSite is the site's name, and the option of the calls that require it.
const atSite = "site"

func TestLongCombinations_Site(t *testing.T) {
	delegated := 0
	for i := range thorough.Rounds(t, 3, 25) {
		delegated += runSeed(t, uint64(firstSiteSeed+i))["delegated runs"]
	}
	if delegated == 0 {
		t.Error("no run was delegated")
	}
}

func (p *plan) drawSite(seed uint64) {
	if seed/1_000_000 != firstSiteSeed/1_000_000 {
		return
	}
	p.siteHost = &host{name: atSite, slots: pick(p, 2, 32), gpus: gpus, drain: 5 * time.Second, batchSize: 2}
	for _, c := range p.calls {
		// The checkers look up runs at the hub, which lacks those that a site creates.
		createsRuns := c.task == flowTask.Name() || c.child != nil
		if !createsRuns && p.chance(0.5) {
			c.opts.remove("Requires", "Preemptible", "broadcast", "pause_on_failure")
			c.opts[atSite] = true
		}
	}

	delete(p.drawn, "WithRetention") // its check waits for hours, which heartbeats make slow
	p.drawn["partition"] = true
	for _, fault := range []func(*world){(*world).disconnectSite, (*world).crashSite} {
		p.actions = slices.Insert(p.actions, 1+p.rng.IntN(len(p.actions)), action{20 * time.Millisecond, fault})
	}
}

func (w *world) startSite() {
	if w.disks[atSite] == nil {
		w.disks[atSite] = sim.NewDisk(1, time.Millisecond, 0)
	}
	mount := w.disks[atSite].Mount()
	p, opts := w.newProcess(w.siteHost)
	p.release = w.first // deploys skip the site, so it must decode every input
	link := remote.Config{Name: atSite, Dial: remotetest.Dial(p.endpoint)}
	for _, h := range w.hosts[:w.nodes] {
		link.Addresses = append(link.Addresses, "passthrough:///"+h.name+":rpc")
	}
	opts = append(opts, remote.WithHub(link), scheduler.WithNodeID(atSite),
		apitest.WithDisk(mount.OpenLog, func() (replica.Storage, error) { return mount.OpenStorage(nil), nil }))

	node, err := scheduler.New(append(opts, w.handlers(p)...)...)
	w.must("New", err)
	p.node = node
	p.stop = func(drain time.Duration) error {
		ctx, cancel := context.WithTimeout(w.t.Context(), drain)
		defer cancel()
		return node.Shutdown(ctx)
	}
	w.site = p
	w.must("Start", node.Start(w.context()))
}

func (w *world) disconnectSite() {
	w.disturb(false, func() {
		w.note(nil, "the site is disconnected")
		for _, h := range w.hosts {
			w.net.SetCut(atSite, h.name, true)
			w.net.SetCut(h.name, atSite, true)
		}
		time.Sleep(30 * time.Second)
		w.net.Heal()
	})
}

func (w *world) crashSite() {
	w.disturb(false, func() {
		w.kill(w.site, w.choices.IntN(2) == 0)
		time.Sleep(2 * time.Second)
		w.startSite()
	})
}

// delegated reports whether x executed at the site. Rates, pauses and breakers then applied
// only to the hub's lease, which covers all attempts and may be much earlier.
func (x *execution) delegated() bool { return x.process.name == atSite }

// hasLastLease reports whether x belongs to its run's last lease. A site has its own
// fencing tokens, so the start time identifies its executions.
func (x *execution) hasLastLease() bool {
	if x.delegated() {
		return x.run.last.Attempt == 1 || (x.from-instantOf(x.run.last.Started)).Abs() < slack
	}
	return x.view.Fence == x.run.last.Fence
}

// checkSite checks that exactly the runs that require the site execute there, and that
// none starts after the hub has finished it.
func (w *world) checkSite() {
	for _, x := range w.executions {
		if x.delegated() != x.call.opts.has(atSite) {
			w.violateLocked("site", "%v executed on %s", x, x.process.name)
		}
		if !x.delegated() {
			continue
		}
		w.coverage["delegated runs"]++
		if finished := instantOf(x.run.last.Finished); x.from > finished+slack {
			w.violateLocked("site", "%v had finished at %v", x, finished)
		}
	}
}
