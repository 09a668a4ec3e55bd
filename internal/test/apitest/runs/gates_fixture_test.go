package runs_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	// job logs its input and interprets it; see [gateFixture.handle].
	job        = scheduler.NewTask[string, string]("job", scheduler.InQueue("q"), apitest.ExactBackoff(time.Minute, 5))
	proceed    = scheduler.NewSignal[int]("proceed")
	keyA, keyB = scheduler.Key("a"), scheduler.Key("b")
)

// A gateFixture is a node with a data directory and the queue "q", in virtual time.
type gateFixture struct {
	*scheduler.Scheduler
	t         *testing.T
	dir       string
	extra     []scheduler.Option
	log       apitest.LineRecorder
	recovered atomic.Bool // "down" runs succeed
}

func withQueue(t *testing.T, q scheduler.Queue, test func(f *gateFixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &gateFixture{t: t, dir: t.TempDir()}
		f.start()
		f.setQueue(q)
		test(f)
	})
}

func (f *gateFixture) start() {
	f.Scheduler = apitest.Start(f.t, append(f.extra, scheduler.WithDataDir(f.dir), apitest.TinyRunCache, scheduler.WithHandler(job, f.handle))...)
}

func (f *gateFixture) restart() {
	apitest.Shutdown(f.t, f.Scheduler)
	f.start()
}

func (f *gateFixture) handle(ctx context.Context, in string) (string, error) {
	x := scheduler.Current(ctx)
	verb, arg, _ := strings.Cut(in, " ")
	switch verb {
	case "flow": // a step with the same queue and key, then a signal
		_, err := proceed.Next(ctx, scheduler.Needs(job.Step(ctx, "step", arg, keyA))).Wait(ctx)
		return "", err
	case "children":
		first, second := job.Step(ctx, "1", "flaky child", keyA, scheduler.InQueue("q")), job.Step(ctx, "2", "child", keyA, scheduler.InQueue("q"))
		_, err1 := first.Wait(ctx)
		_, err2 := second.Wait(ctx)
		return "", errors.Join(err1, err2)
	case "continue":
		return "", job.ContinueAsNew(ctx, arg)
	}

	f.log.Add("%s", in)
	switch {
	case verb == "flaky" && x.Attempt() == 1:
		return "", errors.New("busy")
	case verb == "down" && !f.recovered.Load():
		return "", scheduler.Permanent(errors.New("unreachable"))
	}
	return in, nil
}

func (f *gateFixture) must(err error) {
	f.t.Helper()
	apitest.NoError(f.t, err)
}

func (f *gateFixture) setQueue(q scheduler.Queue) {
	f.t.Helper()
	f.must(f.SetQueue(f.t.Context(), "q", q))
}

// enqueue enqueues a run and waits until the node is idle.
func (f *gateFixture) enqueue(in string, opts ...scheduler.RunOption) scheduler.RunID {
	f.t.Helper()
	defer synctest.Wait()
	return apitest.Enqueue(f.t, f.Scheduler, job, in, opts...).ID()
}

// wantAfter advances the time and checks the attempts since the last call.
func (f *gateFixture) wantAfter(d time.Duration, want ...string) {
	f.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	apitest.WantLines(f.t, "attempts", f.log.Take(), want...)
}

func (f *gateFixture) wantGate(id scheduler.RunID, name string) scheduler.Explanation {
	f.t.Helper()
	e, err := f.Explain(f.t.Context(), id)
	f.must(err)
	if got := apitest.ClosedGate(e).Name; got != name {
		f.t.Errorf("closed gate: got %q (%s), want %q", got, e.Reason, name)
	}
	return e
}

func (f *gateFixture) stats() scheduler.QueueStats {
	f.t.Helper()
	stats, err := f.Stats(f.t.Context())
	f.must(err)
	return stats.Queues[slices.IndexFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Name == "q" })]
}

// wantHeld checks that n runs are blocked, and that none needs another worker.
func (f *gateFixture) wantHeld(n int) {
	f.t.Helper()
	all, err := f.Demand(f.t.Context())
	f.must(err)
	if d := all[len(all)-1]; d.Held != n || d.Ready != 0 {
		f.t.Errorf("demand: got %+v, want %d held and none ready", d, n)
	}
}
