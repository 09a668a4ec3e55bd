package runs_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

// forEachSerialKey runs test with each option that makes runs execute one at a time.
func forEachSerialKey(t *testing.T, test func(f *fixture, key scheduler.RunOption), opts ...scheduler.Option) {
	opts = append(opts, scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Ordered: true}))
	for name, key := range map[string]scheduler.RunOption{"ordered": scheduler.Key("k"), "debounced": scheduler.Debounce("k", 0)} {
		t.Run(name, func(t *testing.T) { run(t, func(f *fixture) { test(f, key) }, opts...) })
	}
}

// linger ignores cancellation for a minute, unless its input selects another behavior.
var linger = scheduler.NewJob[string]("linger", apitest.ExactBackoff(time.Hour, 1))

func handleLinger(ctx context.Context, in string) error {
	switch in {
	case "next":
	case "step":
		return apitest.ErrOf(linger.Step(ctx, "step", "").Wait(ctx))
	case "step timeout":
		return apitest.ErrOf(linger.Step(ctx, "step", "", scheduler.TotalTimeout(time.Second)).Wait(ctx))
	case "checkpoint":
		time.Sleep(time.Minute)
		return scheduler.Current(ctx).Checkpoint(1)
	case "stuck":
		time.Sleep(store.StopTimeout + time.Minute)
	default:
		time.Sleep(time.Minute)
	}
	return nil
}

func TestLongSerialKey_WaitsForCanceledHandler(t *testing.T) {
	for name, tt := range map[string]struct {
		in     string
		opts   []scheduler.RunOption
		cancel bool
		wait   time.Duration
	}{
		"cancel":              {"", nil, true, time.Minute},
		"rejected checkpoint": {"checkpoint", nil, true, time.Minute},
		"timeout":             {"", []scheduler.RunOption{scheduler.Timeout(time.Second)}, false, time.Minute},
		"total timeout":       {"", []scheduler.RunOption{scheduler.TotalTimeout(time.Second)}, false, time.Minute},
		"canceled workflow":   {"step", nil, true, time.Minute},
		"step timeout":        {"step timeout", nil, false, time.Minute},
		"stuck":               {"stuck", nil, true, store.StopTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			forEachSerialKey(t, func(f *fixture, key scheduler.RunOption) {
				s := f.Scheduler.Scheduler
				first := apitest.Enqueue(f.t, s, linger, tt.in, append(tt.opts, key)...).ID()
				f.Advance(time.Second / 2)
				next := apitest.Enqueue(f.t, s, linger, "next", key).ID()
				if tt.cancel {
					f.must(f.Cancel(f.t.Context(), first))
				}
				f.Advance(tt.wait + time.Minute)
				if got := f.get(next).Started.Sub(f.get(first).Created).Truncate(time.Second); got != tt.wait {
					f.t.Errorf("the next run started after %v, want %v", got, tt.wait)
				}
			}, scheduler.WithFunc(linger, handleLinger))
		})
	}
}

func TestSerialKey_WaitsForRemoteHandler(t *testing.T) {
	forEachSerialKey(t, func(f *fixture, key scheduler.RunOption) {
		s := f.Scheduler.Scheduler
		partition := remotetest.StartWorker(f.t, s, scheduler.WithFunc(linger, handleLinger))
		for _, lost := range []bool{false, true} {
			id := apitest.Enqueue(f.t, s, linger, "checkpoint", key).ID()
			f.Advance(time.Second)
			f.must(f.Cancel(f.t.Context(), id))
			f.Advance(30 * time.Second)
			f.wantExplained(id, "needs", "canceled handler")
			partition(lost)
			f.Advance(time.Minute)
			apitest.WantState(f.t, s, id, scheduler.Canceled)
		}
		partition(false)
	})
}

func TestSerialKey_CancelFinishesCooperativeRun(t *testing.T) {
	forEachSerialKey(t, func(f *fixture, key scheduler.RunOption) {
		id := f.enqueue("a", key)
		f.Advance(time.Second)
		f.must(f.Cancel(f.t.Context(), id))
		apitest.WantState(f.t, f.Scheduler.Scheduler, id, scheduler.Canceled)
		f.must(f.RetryNow(f.t.Context(), id))
		f.wantStarts("a at 0s", "a at 1s")
	})
}
