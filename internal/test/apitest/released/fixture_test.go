// Package released_test holds programs that were correct in a published release. They use only
// the public API. If a change fails one, correct the change or list it as a compatibility exception.
package released_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestMain(m *testing.M) { testmain.Run(m) }

var (
	errUpstream = errors.New("upstream is down")
	everyMinute = scheduler.Cron("* * * * *")
	yearly      = scheduler.Cron("0 0 1 7 *")
)

// An app is one node, in virtual time, whose data outlasts its releases.
type app struct {
	*scheduler.Scheduler
	t       *testing.T
	dir     string
	effects apitest.LineRecorder
}

func runApp(t *testing.T, f func(t *testing.T, a *app)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { f(t, &app{t: t, dir: t.TempDir()}) })
}

// runCases calls runApp in a subtest for each case.
func runCases[C any](t *testing.T, cases map[string]C, f func(t *testing.T, a *app, c C)) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { runApp(t, func(t *testing.T, a *app) { f(t, a, c) }) })
	}
}

// deploy stops the running release, if any, and starts another.
func (a *app) deploy(opts ...scheduler.Option) {
	a.t.Helper()
	a.stop()
	a.Scheduler = apitest.Start(a.t, append(slices.Clip(opts), scheduler.WithDataDir(a.dir), scheduler.WithDrainTimeout(time.Second))...)
}

func (a *app) stop() {
	a.t.Helper()
	if a.Scheduler != nil {
		apitest.Shutdown(a.t, a.Scheduler)
	}
}

func (a *app) enqueue(call scheduler.Call) scheduler.RunID {
	a.t.Helper()
	id, err := a.Enqueue(a.t.Context(), call)
	apitest.NoError(a.t, err)
	return id
}

func (a *app) edit(schedule, fields string) {
	a.t.Helper()
	apitest.NoError(a.t, a.DefineSchedule(a.t.Context(), schedule, 0, json.RawMessage(fields)))
}

// record is a handler whose effect is its input.
func (a *app) record(_ context.Context, in string) error {
	a.effects.Add("%s", in)
	return nil
}

// wantEffects compares the effects since its last call.
func (a *app) wantEffects(want ...string) {
	a.t.Helper()
	apitest.WantLines(a.t, "effects", a.effects.Take(), want...)
}

func (a *app) wantEffectsInAnyOrder(want ...string) {
	a.t.Helper()
	apitest.WantLines(a.t, "effects", slices.Sorted(slices.Values(a.effects.Take())), slices.Sorted(slices.Values(want))...)
}

func (a *app) wantSuccess(id scheduler.RunID) {
	a.t.Helper()
	ctx, cancel := context.WithTimeout(a.t.Context(), time.Hour)
	defer cancel()
	_, _ = a.Await(ctx, id) // the state describes a failure better
	apitest.WantState(a.t, a.Scheduler, id, scheduler.Succeeded)
}

// wantNoProblem fails the test for a health problem with one of the subjects.
func (a *app) wantNoProblem(subjects ...string) {
	a.t.Helper()
	for _, p := range a.Health(a.t.Context()).Problems {
		if slices.Contains(subjects, p.Subject) {
			a.t.Errorf("got health problem %+v, want none", p)
		}
	}
}

// startWorker connects a remote worker, which takes a second.
func (a *app) startWorker(opts ...scheduler.Option) (stop func()) {
	a.t.Helper()
	network := sim.NewNetwork(1, sim.LinkConfig{})
	stopServer := remotetest.Serve(a.t, network.Host("node"), "node:rpc", a.Scheduler, remote.AllowSchedules())
	w, err := remote.NewWorker(remote.Config{
		Name: scheduler.NewRunID().String(), Addresses: []string{"passthrough:///node:rpc"}, Dial: remotetest.Dial(network.Host("worker")),
	}, append(slices.Clip(opts), apitest.Quiet)...)
	apitest.NoError(a.t, err)

	ctx, cancel := context.WithCancel(context.WithoutCancel(a.t.Context()))
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) }) // it returns the cancellation
	stop = func() {
		cancel()
		running.Wait()
		stopServer()
	}
	a.t.Cleanup(stop)
	time.Sleep(time.Second)
	return stop
}

// advanceTo waits until d after the start of the test.
func advanceTo(d time.Duration) {
	time.Sleep(time.Until(apitest.Epoch.Add(d)))
	synctest.Wait()
}

// work blocks a handler for d, or until it is canceled.
func work(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func succeed(context.Context, string) error { return nil }

func fail(context.Context, string) error { return errUpstream }
