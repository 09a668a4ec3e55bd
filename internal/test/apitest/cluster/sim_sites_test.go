package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A three-node hub delegates runs to a three-node site and a single-node site, whose clocks
// are an hour ahead and an hour behind. Links break, nodes die, and an operator cancels and
// retries runs. Halfway through, the sites are cut off for 30 days.
func TestLongSim_Sites(t *testing.T) {
	for _, seed := range seeds(t) {
		simulateSites(t, seed, thorough.Rounds(t, 1, 5))
	}
}

// A siteSimulation is one hub with its sites, in virtual time.
type siteSimulation struct {
	t        *testing.T
	rng      *rand.Rand // owned by the test's goroutine
	net      *sim.Network
	hub      *simCluster
	sites    []*simCluster
	release  chan struct{} // closed to end blocked handlers
	timeline apitest.LineRecorder
	tasks    sync.WaitGroup // starts, shutdowns and client calls

	mu         sync.Mutex
	enqueued   []scheduler.RunID       // acknowledged
	retries    map[scheduler.RunID]int // calls that may have taken effect
	executions map[scheduler.RunID][]siteExecution
}

type siteExecution struct {
	site    string
	started time.Time
}

// simulateSites injects each kind of fault rounds times before the outage, and as often after it.
func simulateSites(t *testing.T, seed uint64, rounds int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newSiteSimulation(t, seed, 3)
		defer w.close()

		w.injectFaults(rounds)
		w.longOutage()
		w.injectFaults(rounds)

		var found siteViolations
		w.heal()
		found.await(5*time.Minute, w.pendingCancels)
		close(w.release)
		found.await(11*time.Minute, w.unfinishedWork) // a suspect may pause for ten
		t.Logf("seed %d: %v", seed, w.check(&found))
		w.report(seed, found)
	})
}

func newSiteSimulation(t *testing.T, seed uint64, hubNodes int) *siteSimulation {
	t.Helper()
	w := &siteSimulation{
		t: t, rng: rand.New(rand.NewPCG(seed, 0)), release: make(chan struct{}),
		net:     sim.NewNetwork(seed, sim.LinkConfig{Latency: apitest.LinkLatency}),
		retries: make(map[scheduler.RunID]int), executions: make(map[scheduler.RunID][]siteExecution),
	}
	skew := pickOne(w.rng, time.Hour, -time.Hour)
	w.hub = w.newCluster("hub", hubNodes, 0)
	w.sites = []*simCluster{w.newCluster("region", 3, skew), w.newCluster("shop", 1, -skew)}
	w.heal()
	time.Sleep(10 * time.Second)
	return w
}

func (w *siteSimulation) close() {
	w.powerOff()
	time.Sleep(time.Hour) // lets background goroutines exit
}

func (w *siteSimulation) report(seed uint64, found siteViolations) {
	if len(found) > 0 {
		w.t.Logf("timeline of seed %d:\n%s", seed, strings.Join(w.timeline.Take(), "\n"))
		w.t.Errorf("seed %d violates invariants:\n%s", seed, strings.Join(found[:min(len(found), 20)], "\n"))
	}
}

func (w *siteSimulation) logf(format string, args ...any) {
	w.timeline.Add("%v %s", time.Since(apitest.Epoch), fmt.Sprintf(format, args...))
}

func pickOne[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

func (w *siteSimulation) upTo(d time.Duration) time.Duration {
	return time.Duration(w.rng.Int64N(int64(d)))
}

// Conditions of the link between a site and the hub.
var (
	wanLink   = sim.LinkConfig{Latency: 25 * time.Millisecond, Jitter: 10 * time.Millisecond}
	cutLink   = sim.LinkConfig{Latency: wanLink.Latency, Cut: true}
	lossyLink = sim.LinkConfig{Latency: wanLink.Latency, Severs: 15, Late: 10 * time.Second}
)

func (w *siteSimulation) injectFaults(rounds int) {
	site := func() *simCluster { return pickOne(w.rng, w.sites...) }
	faults := slices.Repeat([]func(){
		func() { w.setLink(site(), cutLink, cutLink) },
		func() { w.setLink(site(), cutLink, wanLink) },
		func() { w.setLink(site(), wanLink, cutLink) },
		func() { w.setLink(site(), lossyLink, lossyLink) },
		func() { w.kill(w.hub.leader()) },
		func() { w.kill(pickOne(w.rng, w.hub.nodes...)) },
		func() { w.kill(w.sites[0].leader()) },
		func() { w.kill(w.sites[1].leader()) },
		func() { w.stop(pickOne(w.rng, w.hub, site()).leader()) },
		func() { w.isolateLeader(w.hub) },
		func() { w.isolateLeader(w.sites[0]) },
	}, rounds)

	for _, i := range w.rng.Perm(len(faults)) {
		faults[i]()
		w.load(w.upTo(pickOne(w.rng, 2*time.Second, 20*time.Second)))
		if w.rng.IntN(3) > 0 { // otherwise the next fault overlaps this one
			w.heal()
			w.load(w.upTo(8 * time.Second))
		}
	}
}

// longOutage disconnects the sites for 30 days while they hold runs. The machines are off
// for most of it, since a month of heartbeats takes too long to simulate. They then run
// disconnected, so that timeouts and retention take effect before the sites report.
func (w *siteSimulation) longOutage() {
	w.heal()
	w.load(20 * time.Second)
	for _, site := range w.sites {
		w.setLink(site, cutLink, wanLink)
	}
	w.load(10 * time.Second)

	w.powerOff()
	time.Sleep(30 * 24 * time.Hour)
	w.startNodes()
	time.Sleep(90 * time.Second)
	w.load(5 * time.Second)
	w.heal()
}

// siteWork is the input of a delegated run.
type siteWork struct {
	Takes    time.Duration
	Failures int  // executions that fail, across all sites
	Blocks   bool // until it is canceled or the simulation ends
}

var siteTask = scheduler.NewTask[siteWork, string]("delegated")

// siteDeadline is shorter than the clock skew, and longer than any fault but the outage.
const siteDeadline = 40 * time.Minute

// load makes random calls to the hub for about d. It returns just after a call, so that the
// next fault finds messages in flight.
func (w *siteSimulation) load(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(w.upTo(400 * time.Millisecond))
		call := w.nextCall()
		if p := pickOne(w.rng, w.hub.nodes...).process; p.ready() {
			w.tasks.Go(func() {
				ctx, cancel := context.WithTimeout(p.ctx, 10*time.Second)
				defer cancel()
				call(ctx, p.s)
			})
		}
		time.Sleep(w.upTo(3 * wanLink.Latency))
	}
}

func (w *siteSimulation) nextCall() func(context.Context, *scheduler.Scheduler) {
	age := w.rng.IntN(pickOne(w.rng, 2, 20))
	switch w.rng.IntN(5) {
	case 0:
		return func(ctx context.Context, s *scheduler.Scheduler) {
			_ = s.Cancel(ctx, w.recentRun(age)) // the checks read the result from the log
		}
	case 1, 2:
		return func(ctx context.Context, s *scheduler.Scheduler) {
			id := w.recentRun(age)
			if err := s.RetryNow(ctx, id); errors.Is(err, scheduler.ErrConflict) {
				return
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			w.retries[id]++
		}
	}

	work := siteWork{
		Takes:    pickOne(w.rng, 0, w.upTo(time.Second), w.upTo(8*time.Second)),
		Failures: pickOne(w.rng, 0, 0, 1, 3), Blocks: w.rng.IntN(12) == 0,
	}
	opts := []scheduler.RunOption{
		scheduler.Requires("site", pickOne(w.rng, nil, nil, []string{"region"}, []string{"shop"})...),
		pickOne(w.rng, scheduler.AtMostOnce(), apitest.ExactBackoff(time.Second, 2)),
		pickOne(w.rng, scheduler.In(0), scheduler.In(time.Second), scheduler.Exclusive(), scheduler.ExpireAfter(siteDeadline), scheduler.TotalTimeout(siteDeadline)),
	}
	return func(ctx context.Context, s *scheduler.Scheduler) {
		run, err := siteTask.Enqueue(ctx, s, work, opts...)
		if errors.Is(err, scheduler.ErrInvalid) {
			w.t.Errorf("Enqueue: %v", err)
		}
		if err != nil {
			return
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.enqueued = append(w.enqueued, run.ID())
	}
}

func (w *siteSimulation) recentRun(age int) scheduler.RunID {
	w.mu.Lock()
	defer w.mu.Unlock()
	if age >= len(w.enqueued) {
		return scheduler.RunID{}
	}
	return w.enqueued[len(w.enqueued)-1-age]
}

// execute is the handler. Its result or error identifies the execution.
func (w *siteSimulation) execute(ctx context.Context, site string, work siteWork) (string, error) {
	id := scheduler.Current(ctx).ID()
	w.mu.Lock()
	w.executions[id] = append(w.executions[id], siteExecution{site, time.Now()})
	number := len(w.executions[id])
	w.mu.Unlock()

	if work.Blocks {
		select {
		case <-w.release:
		case <-ctx.Done():
		}
	}
	if !clock.Sleep(ctx, work.Takes) {
		return "", context.Cause(ctx)
	}
	result := fmt.Sprintf("execution %d at %s", number, site)
	if number <= work.Failures {
		return "", errors.New(result)
	}
	return result, nil
}
