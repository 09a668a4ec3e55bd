package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A fault is injected at one log entry. It leaves a working node for the client to use.
type fault struct {
	name    string
	single  bool // one node instead of three
	crashes bool // the observed node crashes after persisting the entry, before acknowledging it
	inject  func(p *scenario)
}

var faults = []fault{
	{"single node is killed", true, true, func(p *scenario) {
		ctx, cancel := context.WithCancel(p.t.Context())
		cancel()
		_ = p.s.Shutdown(ctx) // stop its goroutines
		p.startNode()
	}},
	{"single node is redeployed", true, false, func(p *scenario) {
		apitest.Shutdown(p.t, p.s)
		p.startNode()
	}},
	{"leader is killed", false, true, func(p *scenario) {
		p.w.Kill(p.names[0])
		time.Sleep(5 * time.Second)
		p.restart(p.names[0])
	}},
	{"leader is partitioned", false, false, func(p *scenario) {
		p.w.Isolate(p.names[0])
		time.Sleep(20 * time.Second) // until its worker is declared lost
		p.w.Net.Heal()
	}},
	{"worker is killed", false, false, func(p *scenario) {
		p.w.Kill(p.names[1])
		time.Sleep(15 * time.Second) // until it is declared lost
		p.restart(p.names[1])
	}},
	{"all nodes are redeployed", false, false, func(p *scenario) {
		for i, id := range p.names {
			p.client.Store(p.w.Nodes[p.names[(i+1)%3]])
			p.w.Stop(id)
			p.restart(id)
		}
	}},
}

// A scenario combines a workflow with a fault.
type scenario struct {
	*workflowCase
	*fault
	t      *testing.T
	done   effects
	client atomic.Pointer[scheduler.Scheduler]

	disk      *sim.Disk // disk of the node whose entries are counted
	entries   atomic.Int32
	at        int32         // entry that triggers the fault; 0 for none
	triggered chan struct{} // closed at that entry

	s     *scheduler.Scheduler // set for a single node
	w     *apitest.SimCluster  // set for three nodes
	names []string             // node IDs, leader first
}

// With any fault at any log entry, a workflow reaches its expected outcome, loses
// no step, and repeats no successful step.
func TestLongWorkflow_FaultAtEveryEntry(t *testing.T) {
	all := thorough.Rounds(t, 1, 1000) > 1
	for i := range workflowCases {
		for j := range faults {
			c, b := &workflowCases[i], &faults[j]
			if !all && j%3 != i%3 {
				continue
			}
			t.Run(c.name+", "+b.name, func(t *testing.T) {
				if !all {
					runScenario(t, c, b, 1+(5*i+3*j)%8) // almost every case has at least 8 entries
					return
				}
				entries := runScenario(t, c, b, 0)
				first, every := 1+(i+j)%3, 3 // each combination covers a different third of the entries
				if thorough.Whole() {
					first, every = 1, 1
				}
				for at := first; at <= entries && !t.Failed(); at += every {
					if runScenario(t, c, b, at); t.Failed() {
						t.Logf("at entry %d of %d", at, entries)
					}
				}
			})
		}
	}
}

// runScenario runs a case and returns the number of log entries it produced.
func runScenario(t *testing.T, c *workflowCase, b *fault, at int) (entries int) {
	t.Helper()
	p := &scenario{workflowCase: c, fault: b, at: int32(at)}
	withNodes := p.onCluster
	if b.single {
		withNodes = p.onSingleNode
	}
	withNodes(t, func() {
		p.triggered = make(chan struct{}) // create it in the bubble, or waiting on it would stop virtual time
		p.disk.OnAppend(p.appended)
		finished := make(chan struct{})
		var run scheduler.Run
		var steps []scheduler.Run
		go func() {
			defer close(finished)
			run, steps = p.execute()
		}()
		select {
		case <-p.triggered:
		case <-finished:
			p.disk.OnAppend(nil) // later entries are not part of the workflow
		}
		select {
		case <-p.triggered: // even if the workflow just finished, the node has crashed
			b.inject(p)
		default:
		}
		<-finished
		entries = int(p.entries.Load())
		p.check(run, steps)
	})
	return entries
}

func (sc *scenario) appended() {
	if sc.entries.Add(1) != sc.at {
		return
	}
	if sc.crashes {
		sc.disk.Crash()
	}
	close(sc.triggered)
}

func (sc *scenario) onSingleNode(t *testing.T, body func()) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		sc.t, sc.disk = t, sim.NewDisk(1, time.Millisecond, 0)
		sc.startNode()
		body()
		apitest.Shutdown(t, sc.s)
		time.Sleep(time.Hour) // let background goroutines exit
	})
}

// startNode starts the single node.
func (sc *scenario) startNode() {
	mount := sc.disk.Mount()
	s, err := scheduler.New(append(sc.options(&sc.done), apitest.Quiet, scheduler.WithNodeID("a"),
		apitest.WithDisk(mount.OpenLog, func() (replica.Storage, error) { return mount.OpenStorage(nil), nil }))...)
	if err == nil {
		err = s.Start(sc.t.Context())
	}
	if err != nil {
		sc.t.Fatal(err)
	}
	sc.s = s
	sc.client.Store(s)
}

func (sc *scenario) onCluster(t *testing.T, body func()) {
	t.Helper()
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return sc.options(&sc.done) }, func(w *apitest.SimCluster) {
		sc.t, sc.w = w.T, w
		sc.names = append([]string{w.Leader()}, w.Followers()...)
		sc.disk = w.Disk(sc.names[0])
		sc.client.Store(w.Nodes[sc.names[2]])
		time.Sleep(time.Second)
		body()
	})
}

// restart starts a cluster node that was stopped or killed.
func (sc *scenario) restart(id string) {
	if err := sc.w.NewNode(id, cluster.Config{Peers: sc.w.Peers()}).Start(sc.w.Timeout(time.Minute)); err != nil {
		sc.t.Errorf("start %s: %v", id, err)
	}
}

// execute runs the workflow and returns its final state.
func (sc *scenario) execute() (run scheduler.Run, steps []scheduler.Run) {
	id := scheduler.NewRunID()
	sc.retry("enqueue", func(ctx context.Context, s *scheduler.Scheduler) error {
		_, err := flow.Enqueue(ctx, s, "", scheduler.WithID(id))
		if errors.Is(err, scheduler.ErrConflict) {
			return nil // an earlier try succeeded
		}
		return err
	})
	if sc.want == "live, says ann" {
		time.Sleep(5 * time.Second) // short, because idle heartbeats are expensive to simulate
		sc.retry("signal", func(ctx context.Context, s *scheduler.Scheduler) error {
			err := goLive.Send(scheduler.Linearizable(ctx), s, id, scheduler.Approval{Approved: true, By: "ann"})
			if errors.Is(err, scheduler.ErrNotFound) || errors.Is(err, scheduler.ErrConflict) {
				return nil // an earlier try completed the workflow
			}
			return err
		})
	}

	sc.retry("await", func(ctx context.Context, s *scheduler.Scheduler) (err error) {
		run, err = s.Await(scheduler.Linearizable(ctx), id)
		return err
	})
	sc.retry("steps", func(ctx context.Context, s *scheduler.Scheduler) error {
		steps = nil
		for r, err := range s.Runs(scheduler.Linearizable(ctx), scheduler.RunFilter{Parent: id}) {
			if err != nil {
				return err
			}
			steps = append(steps, r)
		}
		return nil
	})
	return run, steps
}

// retry repeats a call until it succeeds.
func (sc *scenario) retry(what string, call func(ctx context.Context, s *scheduler.Scheduler) error) {
	var err error
	for range 1000 {
		ctx, cancel := context.WithTimeout(sc.t.Context(), 10*time.Hour)
		err = call(ctx, sc.client.Load())
		cancel()
		if err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	sc.t.Errorf("%s: %v", what, err)
}

func (sc *scenario) check(run scheduler.Run, steps []scheduler.Run) {
	sc.t.Helper()
	if got := fmt.Sprintf("%s%s", run.Result, run.Error); !strings.Contains(got, sc.want) {
		sc.t.Errorf("workflow finished as %v: %s, want %s", run.State, got, sc.want)
	}
	if got := sc.done.cleanupSteps(); !slices.Equal(got, sc.cleanup) {
		sc.t.Errorf("cleanup steps = %q, want %q", got, sc.cleanup)
	}

	names := make(map[string]bool)
	for _, r := range steps {
		done := sc.done.count(r.ID)
		switch {
		case names[r.Step]:
			sc.t.Errorf("duplicate step %q", r.Step)
		case !r.State.Final():
			sc.t.Errorf("step %q is %v after the workflow finished", r.Step, r.State)
		case r.Task == act.Name() && r.State == scheduler.Succeeded && done == 0, done > r.Attempt:
			sc.t.Errorf("step %q is %v after %d attempts but executed %d times", r.Step, r.State, r.Attempt, done)
		case r.Failures > 0 && r.State == scheduler.Succeeded:
			sc.t.Errorf("step %q has %d failures, want 0", r.Step, r.Failures)
		}
		names[r.Step] = true
	}
}
