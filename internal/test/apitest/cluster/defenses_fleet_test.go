package cluster_test

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/dispatch"
	workerload "github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A fleetJob is the input of every task of a fleet.
type fleetJob struct {
	Takes    time.Duration
	Depends  bool // it fails at once during an outage
	Stumbles bool // its first attempt fails, on any worker
}

var (
	fleetRetry = scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: 5 * time.Second, Attempts: 25})

	ordinaryTask  = scheduler.NewTask[fleetJob, bool]("ordinary", fleetRetry)
	endlessTask   = scheduler.NewTask[fleetJob, bool]("endless", fleetRetry, scheduler.Preemptible())
	releasedTask  = scheduler.NewTask[fleetJob, bool]("released", fleetRetry)  // has a release canary
	scheduledTask = scheduler.NewTask[fleetJob, bool]("scheduled", fleetRetry) // has a schedule canary
	fragileTask   = scheduler.NewTask[fleetJob, bool]("fragile", scheduler.AtMostOnce())
)

// accusations lists the kinds of health problems that blame a task, version, worker or node.
var accusations = []string{
	"task_crashing", "task_held", "canary_stopped", "worker_failing", "slots_held", "schedule_task_unhandled",
	"node_duplicated", "node_diverged", "node_lagging", "apply_stopped",
}

// A fleet is a cluster and its remote workers on the simulator's network and disks. The
// seed fixes the times of its enqueues and faults, whatever the scheduler does.
type fleet struct {
	hardship
	t       *testing.T
	turnOff func(*defenseSwitches)
	faults  *rand.Rand
	net     *sim.Network
	disks   []*sim.Disk
	started int // remote workers
	outage  atomic.Bool
	running sync.WaitGroup

	doomed chan int // processes that the test is to kill; see fatalHandlers

	mu        sync.Mutex
	processes []*fleetProcess // nodes first; only the main goroutine writes it
}

type fleetProcess struct {
	host *sim.Host
	node atomic.Pointer[scheduler.Scheduler] // nil unless it is a node that is up
	stop func(drain time.Duration)           // idempotent
}

// A fleetResult summarizes a simulation.
type fleetResult struct {
	succeeded, failed int
	excused           int               // see [fleet.excusedTicks]
	blamed            map[string]string // a reason for each kind
}

func simulateFleet(t *testing.T, h hardship, seed uint64, turnOff func(*defenseSwitches)) fleetResult {
	t.Helper()
	result := fleetResult{blamed: make(map[string]string)}
	synctest.Test(t, func(t *testing.T) {
		f := startFleet(t, h, seed, turnOff)
		defer f.stopAll()
		f.declare()

		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var clients sync.WaitGroup
		clients.Go(func() { f.enqueue(ctx, rand.New(rand.NewPCG(seed, 2))) })
		clients.Go(func() { f.watchHealth(ctx, result.blamed) })
		h.disturb(f)
		stop()
		clients.Wait()
		f.count(&result)
		f.awaitEndless()
	})
	return result
}

func startFleet(t *testing.T, h hardship, seed uint64, turnOff func(*defenseSwitches)) *fleet {
	f := &fleet{
		hardship: h, t: t, turnOff: turnOff, faults: rand.New(rand.NewPCG(seed, 1)), doomed: make(chan int),
		net: sim.NewNetwork(seed, sim.LinkConfig{Latency: time.Millisecond}), processes: make([]*fleetProcess, h.nodes+h.workers),
	}
	for i := range h.nodes {
		f.disks = append(f.disks, sim.NewDisk(seed, time.Millisecond, 0))
		f.startNode(i)
	}
	time.Sleep(5 * time.Second)
	for i := range h.workers {
		f.startWorker(h.nodes + i)
		time.Sleep(100 * time.Millisecond) // ties go to the oldest session
	}
	return f
}

// workerOptions returns the handlers of process i. Every other one has the new release.
func (f *fleet) workerOptions(i int) []scheduler.Option {
	opts := []scheduler.Option{apitest.Quiet, scheduler.WithConcurrency(f.slots), scheduler.WithLabel("version", fmt.Sprint(2-i%2))}
	for _, task := range []scheduler.Task[fleetJob, bool]{ordinaryTask, endlessTask, releasedTask, scheduledTask, fragileTask} {
		opts = append(opts, scheduler.WithHandler(task, f.handle))
	}
	if f.cpus > 0 {
		opts = append(opts, scheduler.WithResource("cpu", f.cpus))
	}
	opts = append(opts, f.fatalHandlers(i)...)
	if f.busy != nil {
		opts = append(opts, apitest.Root.Override(bridge.TestOverrides{Load: func() workerload.Report {
			if f.busy(i) {
				return workerload.Report{Score: 10, Cause: workerload.CPU}
			}
			return workerload.Report{Score: 100}
		}}))
	}
	return opts
}

func (f *fleet) handle(ctx context.Context, job fleetJob) (bool, error) {
	if job.Depends && f.outage.Load() || job.Stumbles && scheduler.Current(ctx).Attempt() == 1 {
		return false, errors.New("service unavailable")
	}
	clock.Sleep(ctx, job.Takes)
	return true, context.Cause(ctx)
}

func (f *fleet) nodeOptions(i int, host *sim.Host) []scheduler.Option {
	opts := []scheduler.Option{apitest.Quiet}
	if f.workers == 0 {
		opts = f.workerOptions(i)
	}
	mount := f.disks[i].Mount()
	opts = append(opts, apitest.Root.Override(bridge.TestOverrides{
		OpenLog: mount.OpenLog,
		Storage: func() (replica.Storage, error) { return mount.OpenStorage(nil), nil },
		Dispatch: func(c *dispatch.Config) {
			switches := defenseSwitches{Config: *c}
			f.turnOff(&switches)
			*c = switches.Config
		},
	}))
	if f.nodes == 1 {
		return append(opts, scheduler.WithNodeID("n0"))
	}

	var peers []cluster.Peer
	for n := range f.nodes {
		peers = append(peers, cluster.Peer{ID: fmt.Sprint("n", n), Address: fmt.Sprintf("n%d:1", n)})
	}
	c := cluster.Config{ID: peers[i].ID, Bind: peers[i].Address, Peers: peers, Secret: apitest.Secret, Network: host}
	return append(opts, scheduler.WithCluster(c))
}

// startNode does not wait for the node, which may lack a quorum.
func (f *fleet) startNode(i int) {
	p := &fleetProcess{host: f.net.Host(fmt.Sprint("n", i))}
	s, err := scheduler.New(f.nodeOptions(i, p.host)...)
	apitest.NoError(f.t, err)
	stopServing := remotetest.Serve(f.t, p.host, fmt.Sprintf("n%d:rpc", i), s)

	starting, abort := context.WithCancel(f.t.Context())
	f.running.Go(func() {
		if err := s.Start(starting); err == nil {
			p.node.Store(s)
		} else if starting.Err() == nil {
			f.t.Errorf("start node %d: %v", i, err)
		}
	})
	p.stop = func(drain time.Duration) {
		abort()
		p.node.Store(nil)
		ctx, cancel := context.WithTimeout(f.t.Context(), drain)
		defer cancel()
		_ = s.Shutdown(ctx) // endless runs outlast the drain
		stopServing()
	}
	f.setProcess(i, p)
}

// startWorker starts a remote worker under a new name.
func (f *fleet) startWorker(i int) {
	f.started++
	name := fmt.Sprint("w", f.started)
	host := f.net.Host(name)
	w, err := remote.NewWorker(remote.Config{Name: name, Addresses: []string{"passthrough:///n0:rpc"}, Dial: remotetest.Dial(host)}, f.workerOptions(i)...)
	apitest.NoError(f.t, err)

	ctx, cancel := context.WithCancel(f.t.Context())
	f.running.Go(func() { _ = w.Run(ctx) }) // it ends by being killed
	f.setProcess(i, &fleetProcess{host: host, stop: func(time.Duration) { cancel() }})
}

func (f *fleet) setProcess(i int, p *fleetProcess) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.processes[i] = p
}

// liveNodes returns the nodes that are up.
func (f *fleet) liveNodes() (nodes []*scheduler.Scheduler) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, p := range f.processes {
		if s := p.node.Load(); s != nil {
			nodes = append(nodes, s)
		}
	}
	return nodes
}

// pause sleeps for half to one and a half times mean.
func (f *fleet) pause(mean time.Duration) { time.Sleep(around(f.faults, mean)) }

func around(rng *rand.Rand, mean time.Duration) time.Duration {
	return mean/2 + time.Duration(rng.Int64N(int64(mean)))
}

// kill ends process i. If its machine goes too, no connection is reset.
func (f *fleet) kill(i int, machine bool) {
	p := f.processes[i]
	if i < f.nodes {
		f.disks[i].Crash()
	}
	p.host.Kill(machine)
	f.running.Go(func() { p.stop(0) })
}

// restart kills a node, and starts it again as a supervisor would.
func (f *fleet) restart(i int) {
	f.kill(i, false)
	time.Sleep(2 * time.Second)
	f.startNode(i)
}

// replace kills a remote worker and starts another.
func (f *fleet) replace(i int, machine bool) {
	f.kill(i, machine)
	f.startWorker(i)
}

func (f *fleet) stopAll() {
	for i := range f.processes {
		f.kill(i, false)
	}
	f.running.Wait()
	time.Sleep(2 * time.Minute) // Raft leaves timers behind
}

const canaryInterval = 10 * time.Second

// canarySchedules lists the schedules that have a canary, with their options.
var canarySchedules = map[string]scheduler.RunOption{
	"retried":  scheduler.ExpireAfter(20 * time.Second),
	"one-shot": scheduler.Retry(scheduler.Backoff{Attempts: 1}),
}

// declare starts the canaries and the endless runs.
func (f *fleet) declare() {
	var switches defenseSwitches
	f.turnOff(&switches)
	s, ctx := f.liveNodes()[0], f.t.Context()

	release := scheduler.Canary{Share: 0.4, Failures: switches.releaseFailures, MaxLatency: 2 * f.takes}
	apitest.NoError(f.t, s.SetCanary(ctx, releasedTask.Name(), "2", release))
	for id, option := range canarySchedules {
		every := scheduler.Every(canaryInterval)
		canary := scheduler.Canary{Share: 1, Failures: switches.scheduleFailures, MaxLatency: 2500 * time.Millisecond}
		apitest.NoError(f.t, s.Schedule(ctx, id, every, scheduledTask.With(fleetJob{}, option)))
		apitest.NoError(f.t, s.Schedule(ctx, id, every, scheduledTask.With(fleetJob{Takes: 2 * time.Second}, option), canary))
	}
	if f.cpus > 0 {
		quota := scheduler.NewResources(map[string]int{"cpu": f.workers * f.cpus * 6 / 10})
		apitest.NoError(f.t, s.SetTenant(ctx, scheduler.AnyTenant, scheduler.Tenant{MaxUses: quota}))
	}
	for range f.endless {
		apitest.NoError(f.t, apitest.ErrOf(s.Enqueue(ctx, endlessTask.With(fleetJob{Takes: 24 * time.Hour}, scheduler.Timeout(24*time.Hour)))))
	}
}

// enqueue submits runs at a steady rate until ctx is done, and catches up after an outage.
func (f *fleet) enqueue(ctx context.Context, rng *rand.Rand) {
	slots := cmp.Or(f.workers, f.nodes)*f.slots - f.endless
	gap := time.Duration(float64(f.takes) / f.load / float64(slots))
	for at := time.Now(); clock.Sleep(ctx, time.Until(at)); at = at.Add(around(rng, gap)) {
		task, job := ordinaryTask, fleetJob{Takes: around(rng, f.takes)}
		switch rng.IntN(10) {
		case 0:
			task, job.Takes = fragileTask, job.Takes/4
		case 1, 2:
			task = releasedTask
		default:
			job.Depends, job.Stumbles = true, rng.IntN(4) == 0
		}

		var entropy [10]byte // the ID selects the release
		binary.BigEndian.PutUint64(entropy[:], rng.Uint64())
		opts := []scheduler.RunOption{scheduler.WithID(scheduler.RunID(store.NewRunID(at, entropy)))}
		if f.cpus > 0 {
			tenant := rng.IntN(2) // the second has larger runs
			opts = append(opts, scheduler.ForTenant(fmt.Sprint(tenant)), scheduler.Uses("cpu", 1+rng.IntN(2+3*tenant)))
		}
		call := task.With(job, opts...)
		for ctx.Err() == nil && !f.submit(ctx, call) {
			clock.Sleep(ctx, 100*time.Millisecond)
		}
	}
}

func (f *fleet) submit(ctx context.Context, call scheduler.Call) (accepted bool) {
	nodes := f.liveNodes()
	if len(nodes) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err := nodes[0].Enqueue(ctx, call)
	return err == nil || errors.Is(err, scheduler.ErrConflict) // an earlier try had an unknown outcome
}

func (f *fleet) watchHealth(ctx context.Context, blamed map[string]string) {
	for clock.Sleep(ctx, 2*time.Second) {
		for _, s := range f.liveNodes() {
			for _, p := range s.Health(ctx).Problems {
				if slices.Contains(accusations, p.Kind) {
					blamed[p.Kind] = p.Reason
				}
			}
		}
	}
}

func (f *fleet) count(result *fleetResult) {
	s, ctx := f.liveNodes()[0], scheduler.Linearizable(apitest.Context(f.t))
	for r, err := range s.Runs(ctx, scheduler.RunFilter{}) {
		apitest.NoError(f.t, err)
		result.excused += f.excusedTicks(&r)

		// Chance decides which single attempts a kill hits, and no defense can save them.
		unavoidable := r.Attempt == 1 && r.Failures == 0
		if r.State == scheduler.Succeeded {
			result.succeeded++
		} else if r.State == scheduler.Failed && !unavoidable {
			result.failed++
		}
	}

	for id := range canarySchedules {
		for v, err := range s.ScheduleVersions(ctx, id) {
			apitest.NoError(f.t, err)
			if strings.HasPrefix(v.Trial, store.Reverted) {
				result.blamed["schedule "+id] = v.Trial
			}
		}
	}
}

// awaitEndless checks that no endless run is left waiting, which the counts would not show.
func (f *fleet) awaitEndless() {
	const limit = 5 * time.Minute
	s := f.liveNodes()[0]
	ctx, cancel := context.WithTimeout(f.t.Context(), limit)
	defer cancel()
	for r, err := range s.Runs(f.t.Context(), scheduler.RunFilter{Tasks: []string{endlessTask.Name()}}) {
		for err == nil && r.State != scheduler.Running && !r.State.Final() {
			if !clock.Sleep(ctx, time.Second) {
				why, _ := s.Explain(f.t.Context(), r.ID)
				f.t.Fatalf("a run is still waiting %v after the last fault: %s", limit, why.Reason)
			}
			r, err = s.Get(f.t.Context(), r.ID)
		}
		apitest.NoError(f.t, err)
	}
}
