package combinations_test

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// breakWorker is the last phase of a seed that has remote workers. It adds one that fails
// every attempt at once, and checks that a backlog of healthy runs succeeds in spite of it.
func (w *world) breakWorker() {
	if len(w.hosts) == w.nodes {
		return
	}
	time.Sleep(time.Minute) // faults end

	const name, queue, tenant = "broken", "beside-broken", "healthy"
	routing := []scheduler.Queue{{}, {}, {Routing: scheduler.RoundRobin}, {Routing: scheduler.Weighted}}[w.choices.IntN(4)]
	w.changeSettings(func() {
		w.must("SetQueue", w.client().SetQueue(w.context(), queue, routing))
		ample := scheduler.Tenant{Weight: 1, MaxWaiting: 1000, Calls: scheduler.Rate{N: 1000, Per: time.Second}} // zero would inherit the seed's limits
		w.must("SetTenant", w.client().SetTenant(w.context(), tenant, ample))
	})
	stopBroken := w.startBrokenWorker(name)
	defer stopBroken()

	c := &call{task: workTask.Name(), opts: options{"queue": queue, "tenant": tenant}, script: []act{{work: 300 * time.Millisecond, outcome: succeeds}}}
	w.locked(func() { c.n, w.calls = len(w.calls), append(w.calls, c) })
	var runs []*run
	for range 40 {
		id, err := w.client().Enqueue(w.context(), c.bind(""))
		w.must("Enqueue", err)
		w.locked(func() { runs = append(runs, w.runLocked(id)) })
		time.Sleep(50 * time.Millisecond)
	}
	w.awaitAll()

	failures := 0
	for _, r := range runs {
		v := w.get(r)
		if failures += v.Failures; v.State != scheduler.Succeeded {
			w.violate("broken worker", "%v is %v after %d failures", r, v.State, v.Failures)
		}
	}
	if failures > len(runs) {
		w.violate("broken worker", "it failed %d attempts of %d runs", failures, len(runs))
	}
	w.locked(func() { w.coverage["broken workers"] += min(failures, 1) })
}

func (w *world) startBrokenWorker(name string) (stop func()) {
	cfg := remote.Config{Name: name, Dial: remotetest.Dial(w.net.Host(name))}
	for _, h := range w.hosts[:w.nodes] {
		cfg.Addresses = append(cfg.Addresses, "passthrough:///"+h.name+":rpc")
	}
	if w.codec {
		cfg.Codec = base64Codec{}
	}
	var defaults []scheduler.RunOption
	if w.taskDefaults {
		defaults = append(defaults, scheduler.RetainFailed(defaultRetention))
	}
	worker, err := remote.NewWorker(cfg, apitest.Quiet, scheduler.WithConcurrency(4),
		scheduler.WithHandler(scheduler.NewTask[input, result](workTask.Name(), defaults...), func(context.Context, input) (result, error) {
			return nil, errors.New("disk full")
		}))
	w.must("NewWorker", err)

	ctx, cancel := context.WithCancel(w.t.Context())
	done := make(chan error, 1)
	go func() { done <- worker.Run(ctx) }()
	time.Sleep(2 * time.Second) // it connects
	return func() {
		cancel()
		<-done
	}
}
