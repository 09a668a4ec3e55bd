package combinations_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/worker/remote"
)

var hungTask = scheduler.NewJob[int]("hung")

// A hung task fills a worker of its own while a seed's workload runs on the others.
func TestLongCombinations_HungTask(t *testing.T) {
	wanted := thorough.Rounds(t, 1, 10)
	for seed := uint64(1); wanted > 0; seed++ {
		p := newPlan(seed)
		if p.nodes > 1 || len(p.hosts) == p.nodes { // minutes of Raft are slow, and only a node with workers serves RPC
			continue
		}
		wanted--
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, seed, p)
			p.actions = slices.Concat(p.actions, []action{{do: (*world).settle}, {do: (*world).hang}})
			if w.play(); len(w.violations) > 0 {
				t.Error(w.report(seed))
			}
		})
	}
}

// hang checks that a task which fills a worker is named, and that other runs succeed.
func (w *world) hang() {
	const slots, queue = 2, "beside-hung"
	cfg := remote.Config{Name: "stuck", Addresses: []string{"passthrough:///" + w.hosts[0].name + ":rpc"}, Dial: remotetest.Dial(w.net.Host("stuck"))}
	if w.codec {
		cfg.Codec = base64Codec{}
	}
	release := make(chan struct{})
	worker, err := remote.NewWorker(cfg, apitest.Quiet, scheduler.WithConcurrency(slots),
		scheduler.WithFunc(hungTask, func(context.Context, int) error { <-release; return nil }))
	w.must("NewWorker", err)
	ctx, cancel := context.WithCancel(w.t.Context())
	done := make(chan error, 1)
	go func() { done <- worker.Run(ctx) }()
	defer func() { cancel(); <-done }()
	time.Sleep(time.Minute) // faults end, and the worker connects

	s := w.client()
	w.changeSettings(func() {
		for _, name := range []string{scheduler.AnyTenant, ""} {
			w.must("SetTenant", s.SetTenant(w.context(), name, scheduler.Tenant{}))
		}
	})
	hung, err := hungTask.EnqueueMany(w.context(), s, make([]int, slots+1), scheduler.InQueue(queue))
	w.must("EnqueueMany", err)
	time.Sleep(11 * time.Minute)

	problems := s.Health(w.context()).Problems
	if !slices.ContainsFunc(problems, func(p scheduler.HealthProblem) bool { return p.Kind == "slots_held" && p.Subject == hungTask.Name() }) {
		w.violate("hung", "the hung task is not named in %v", problems)
	}

	healthy := &call{n: len(w.calls), task: workTask.Name(), opts: options{"queue": queue}}
	w.locked(func() { w.calls = append(w.calls, healthy) })
	f, err := workTask.Enqueue(w.context(), s, healthy.input(""), healthy.opts.build()...)
	w.must("Enqueue", err)
	if _, err := f.Wait(w.context()); err != nil {
		w.violate("hung", "a run beside the hung task: %v", err)
	}

	// The other checkers expect only the plan's tasks.
	close(release)
	for _, f := range hung {
		_, err := f.Wait(w.context())
		w.must("Wait", err)
		w.must("Delete", s.DeleteRun(w.context(), f.ID()))
	}
}
