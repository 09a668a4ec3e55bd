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
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// A blow is what happens to the nodes at one entry of the log. It leaves one that works, which the client asks from then on.
type blow struct {
	name   string
	lone   bool // there is one node, and not three
	dies   bool // the process whose log is counted ends with the entry: it is on disk, and nobody has heard of it
	strike func(p *play)
}

var blows = []blow{
	{"lone node is killed", true, true, func(p *play) {
		ctx, cancel := context.WithCancel(p.t.Context())
		cancel()
		_ = p.s.Shutdown(ctx) // so that its goroutines end
		p.begin()
	}},
	{"lone node is deployed", true, false, func(p *play) {
		apitest.Shutdown(p.t, p.s)
		p.begin()
	}},
	{"leader is killed", false, true, func(p *play) {
		p.w.Kill(p.names[0])
		time.Sleep(5 * time.Second)
		p.again(p.names[0])
	}},
	{"leader is cut off", false, false, func(p *play) {
		p.w.CutOff(p.names[0])
		time.Sleep(20 * time.Second) // its worker is given up
		p.w.Net.Heal()
	}},
	{"worker is killed", false, false, func(p *play) {
		p.w.Kill(p.names[1])
		time.Sleep(15 * time.Second) // it is given up
		p.again(p.names[1])
	}},
	{"all nodes are deployed", false, false, func(p *play) {
		for i, id := range p.names {
			p.client.Store(p.w.Nodes[p.names[(i+1)%3]])
			p.w.Stop(id)
			p.again(id)
		}
	}},
}

// A play is a case that meets a blow.
type play struct {
	*flowCase
	*blow
	t      *testing.T
	done   effects
	client atomic.Pointer[scheduler.Scheduler]

	disk    *sim.Disk // of the node whose log is counted
	entries atomic.Int32
	at      int32         // the entry at which it strikes; 0: it never does
	struck  chan struct{} // closed then

	s     *scheduler.Scheduler // the lone node
	w     *apitest.World       // or three of them
	names []string             // of these, the leader first
}

// Whatever happens at whichever entry of the log: a workflow comes to the end that it must come to, no step is lost, and none is done
// again that has succeeded.
func TestFlow_IsCutAtEachEntry(t *testing.T) {
	all := thorough.Rounds(t, 1, 1000) > 1
	for i := range flowCases {
		for j := range blows {
			c, b := &flowCases[i], &blows[j]
			if !all && j%3 != i%3 || thorough.Short() && j != i {
				continue
			}
			t.Run(c.name+", "+b.name, func(t *testing.T) {
				if !all {
					perform(t, c, b, 1+(5*i+3*j)%8) // nearly every case takes as many
					return
				}
				entries := perform(t, c, b, 0)
				first, every := 1+(i+j)%3, 3 // with each case and each blow another third of them
				if thorough.Whole() {
					first, every = 1, 1
				}
				for at := first; at <= entries && !t.Failed(); at += every {
					if perform(t, c, b, at); t.Failed() {
						t.Logf("at entry %d of %d", at, entries)
					}
				}
			})
		}
	}
}

// perform plays a case, and returns how many entries it took.
func perform(t *testing.T, c *flowCase, b *blow, at int) (entries int) {
	t.Helper()
	p := &play{flowCase: c, blow: b, at: int32(at)}
	stage := p.among
	if b.lone {
		stage = p.alone
	}
	stage(t, func() {
		p.struck = make(chan struct{}) // in the bubble, or waiting for it would keep time from passing
		p.disk.OnAppend(p.appended)
		over := make(chan struct{})
		var run scheduler.Run
		var steps []scheduler.Run
		go func() { // awaited below
			defer close(over)
			run, steps = p.ask()
		}()
		select {
		case <-p.struck:
		case <-over:
			p.disk.OnAppend(nil) // what comes now is no entry of the workflow
		}
		select {
		case <-p.struck: // also if the workflow was over just then: its node is dead
			b.strike(p)
		default:
		}
		<-over
		entries = int(p.entries.Load())
		p.check(run, steps)
	})
	return entries
}

func (p *play) appended() {
	if p.entries.Add(1) != p.at {
		return
	}
	if p.dies {
		p.disk.Crash()
	}
	close(p.struck)
}

// alone plays on a node without others.
func (p *play) alone(t *testing.T, perform func()) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p.t, p.disk = t, sim.NewDisk(1, time.Millisecond, 0)
		p.begin()
		perform()
		apitest.Shutdown(t, p.s)
		time.Sleep(time.Hour) // what was shut down has time to go
	})
}

// begin starts the lone node.
func (p *play) begin() {
	mount := p.disk.Mount()
	s, err := scheduler.New(append(p.options(&p.done), apitest.Quiet, scheduler.WithNodeID("a"),
		apitest.WithDisk(mount.OpenLog, func() (node.Storage, error) { return mount.OpenStorage(nil), nil }))...)
	if err == nil {
		err = s.Start(p.t.Context())
	}
	if err != nil {
		p.t.Fatal(err)
	}
	p.s = s
	p.client.Store(s)
}

// among plays on three nodes.
func (p *play) among(t *testing.T, perform func()) {
	t.Helper()
	apitest.InBubble(t, func(string) []scheduler.Option { return p.options(&p.done) }, func(w *apitest.World) {
		p.t, p.w = w.T, w
		p.names = append([]string{w.Leader()}, w.Followers()...)
		p.disk = w.Disk(p.names[0])
		p.client.Store(w.Nodes[p.names[2]])
		time.Sleep(time.Second)
		perform()
	})
}

// again starts a node of several that was stopped or killed.
func (p *play) again(id string) {
	if err := p.w.Make(id, cluster.Config{Peers: p.w.Peers()}).Start(p.w.Soon(time.Minute)); err != nil {
		p.t.Errorf("start of %s: %v", id, err)
	}
}

// ask has the workflow executed, and returns what became of it.
func (p *play) ask() (run scheduler.Run, steps []scheduler.Run) {
	id := scheduler.NewRunID()
	p.insist("enqueue", func(ctx context.Context, s *scheduler.Scheduler) error {
		_, err := flow.Enqueue(ctx, s, "", scheduler.WithID(id))
		if errors.Is(err, scheduler.ErrConflict) {
			return nil // by a try before
		}
		return err
	})
	if p.want == "live, says ann" {
		time.Sleep(5 * time.Second) // an hour would be a million heartbeats
		p.insist("signal", func(ctx context.Context, s *scheduler.Scheduler) error {
			err := live.Send(scheduler.Linearizable(ctx), s, id, scheduler.Approval{Approved: true, By: "ann"})
			if errors.Is(err, scheduler.ErrNotFound) || errors.Is(err, scheduler.ErrConflict) {
				return nil // a try before has ended the workflow
			}
			return err
		})
	}

	p.insist("await", func(ctx context.Context, s *scheduler.Scheduler) (err error) {
		run, err = s.Await(scheduler.Linearizable(ctx), id)
		return err
	})
	p.insist("steps", func(ctx context.Context, s *scheduler.Scheduler) error {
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

// insist makes a call until it has worked.
func (p *play) insist(what string, call func(ctx context.Context, s *scheduler.Scheduler) error) {
	var err error
	for range 1000 {
		ctx, cancel := context.WithTimeout(p.t.Context(), 10*time.Hour)
		err = call(ctx, p.client.Load())
		cancel()
		if err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	p.t.Errorf("%s: %v", what, err)
}

// check compares what became of the workflow with what must become of it.
func (p *play) check(run scheduler.Run, steps []scheduler.Run) {
	p.t.Helper()
	if got := fmt.Sprintf("%s%s", run.Result, run.Error); !strings.Contains(got, p.want) {
		p.t.Errorf("it has ended as %v: %s, want %s", run.State, got, p.want)
	}
	if got := p.done.late(); !slices.Equal(got, p.late) {
		p.t.Errorf("at the end it did %q, want %q", got, p.late)
	}

	names := make(map[string]bool)
	for _, r := range steps {
		done := p.done.times(r.ID)
		switch {
		case names[r.Step]:
			p.t.Errorf("there are two steps %q", r.Step)
		case !r.State.Final():
			p.t.Errorf("step %q is %v, and the workflow is over", r.Step, r.State)
		case r.Task == act.Name() && r.State == scheduler.Succeeded && done == 0, done > r.Attempt:
			p.t.Errorf("step %q is %v after %d attempts, and was done %d times", r.Step, r.State, r.Attempt, done)
		case r.Failures > 0 && r.State == scheduler.Succeeded:
			p.t.Errorf("step %q has failed %d times, and nothing was wrong with it", r.Step, r.Failures)
		}
		names[r.Step] = true
	}
}
