package runs_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestDebounce_MergesBursts(t *testing.T) {
	for name, tt := range map[string]struct {
		gap, delay, maxDelay time.Duration
		want                 []string
	}{
		"last input":            {time.Second, 45 * time.Second, 0, []string{"5 at 49s"}},
		"shorter than prefetch": {10 * time.Millisecond, 20 * time.Millisecond, 0, []string{"5 at 60ms"}},
		"during the run":        {time.Second, 0, 0, []string{"1 at 0s", "5 at 1m0s"}},
		"maximum delay":         {40 * time.Second, time.Minute, 90 * time.Second, []string{"3 at 1m30s", "5 at 3m30s"}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(f *fixture) {
				opts := []scheduler.RunOption{scheduler.Debounce("doc", tt.delay)}
				if tt.maxDelay > 0 {
					opts = append(opts, scheduler.DebounceMaxDelay(tt.maxDelay))
				}
				calls := make(map[scheduler.RunID]int)
				for i := range 5 {
					calls[f.enqueue(fmt.Sprint(i+1), opts...)]++
					f.Advance(tt.gap)
				}
				f.wantStarts(tt.want...)
				for id, want := range calls {
					if r := f.get(id); r.DebouncedCalls != want || r.State != scheduler.Succeeded {
						f.t.Errorf("run is %v with %d calls, want succeeded with %d", r.State, r.DebouncedCalls, want)
					}
				}
			})
		})
	}
}

func TestDebounce_IsScopedToTenantAndQueue(t *testing.T) {
	run(t, func(f *fixture) {
		f.enqueue("plain", scheduler.Debounce("doc", time.Second))
		f.enqueue("tenant", scheduler.Debounce("doc", 2*time.Second), scheduler.ForTenant("acme"))
		f.enqueue("queue", scheduler.Debounce("doc", 3*time.Second), scheduler.InQueue("other"))
		f.wantStarts("plain at 1s", "tenant at 2s", "queue at 3s")
	})
}

func TestDebounce_SurvivesRestart(t *testing.T) {
	run(t, func(f *fixture) {
		doc := scheduler.Debounce("doc", time.Second)
		first := f.enqueue("a", doc)
		f.wantExplained(first, "debounce", `"doc"`)
		f.Advance(2 * time.Second)
		second := f.enqueue("b", doc)
		f.Outage(time.Second)

		if got := f.enqueue("c", doc); got != second {
			f.t.Errorf("call created run %v, want it merged into %v", got, second)
		}
		f.must(f.RetryNow(f.t.Context(), second))
		f.wantExplained(second, "debounce", first.String())
		f.Advance(10 * time.Minute)
		if a, b := f.get(first), f.get(second); string(b.Input) != `"c"` || b.State != scheduler.Succeeded || b.Started.Before(a.Finished) {
			f.t.Errorf("follow-up = %+v, want input c after %v", b, a.Finished)
		}
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestDebounce_SupersedesRetries(t *testing.T) {
	for wait, want := range map[time.Duration]string{time.Second: "good at 1m0s", 2 * time.Minute: "good at 2m0s"} {
		run(t, func(f *fixture) {
			bad := f.enqueue("bad", scheduler.Debounce("doc", 0))
			f.Advance(wait)
			good := f.enqueue("good", scheduler.Debounce("doc", 0))
			f.wantStarts("bad at 0s", want)
			f.wantExplained(bad, "", "superseded by run "+good.String())
		})
	}
}

func TestDebounce_CancelAndRetry(t *testing.T) {
	run(t, func(f *fixture) {
		ctx, doc := f.t.Context(), scheduler.Debounce("doc", 0)
		f.enqueue("a", doc)
		canceled := f.enqueue("b", doc)
		f.must(f.Cancel(ctx, canceled))
		apitest.WantErr(f.t, "retry with the key in use", f.RetryNow(ctx, canceled), scheduler.ErrConflict)
		f.enqueue("c", doc)
		f.wantStarts("a at 0s", "c at 1m0s")

		f.must(f.RetryNow(ctx, canceled))
		f.Advance(time.Second)
		f.enqueue("d", doc)
		f.wantStarts("b at 10m0s", "d at 11m0s")
	})
}

func TestDebounce_FollowUpWaitsForContinuedWorkflow(t *testing.T) {
	var finished apitest.LineRecorder
	pages := scheduler.NewJob[int]("pages")
	run(t, func(f *fixture) {
		for _, n := range []int{1, 10, 20} {
			f.must(apitest.ErrOf(pages.Enqueue(f.t.Context(), f, n, scheduler.Debounce("site", 0))))
			f.Advance(45 * time.Second)
		}
		f.Advance(10 * time.Minute)
		apitest.WantLines(f.t, "finished", finished.Take(), "1", "2", "3", "20")
	}, scheduler.WithFunc(pages, func(ctx context.Context, n int) error {
		err := scheduler.Sleep(ctx, "pause", time.Minute)
		if finished.Add("%d", n); err == nil && n < 3 {
			return pages.ContinueAsNew(ctx, n+1)
		}
		return err
	}))
}

func TestDebounce_KeepsPositionInFullQueue(t *testing.T) {
	for _, q := range []scheduler.Queue{{Limit: 1, MaxWaiting: 2}, {Ordered: true, MaxWaiting: 2}} {
		run(t, func(f *fixture) {
			for _, key := range []string{"a", "b", "c", "b"} {
				f.enqueue(key, scheduler.Debounce(key, 0), scheduler.Key("account"))
				f.Advance(time.Second)
			}
			f.wantStarts("a at 0s", "b at 1m0s", "c at 2m0s")
		}, scheduler.WithQueue(scheduler.DefaultQueue, q))
	}
}

func TestDebounce_RepeatedCallKeepsNewerInput(t *testing.T) {
	run(t, func(f *fixture) {
		doc, repeated := scheduler.Debounce("doc", time.Minute), scheduler.WithID(scheduler.NewRunID())
		id := f.enqueue("a", doc)
		f.enqueue("b", doc, repeated)
		for range 200 { // more than a page of recent IDs
			f.enqueue("c", doc)
		}
		f.Outage(time.Second)
		if got := f.enqueue("b", doc, repeated); got != id {
			f.t.Errorf("repeated call returned run %v, want %v", got, id)
		}
		f.must(apitest.ErrOf(save.Future(f, id).Wait(f.t.Context())))
		if got := string(f.get(id).Input); got != `"c"` {
			f.t.Errorf("input = %s, want c", got)
		}
		apitest.WantErr(f.t, "repeat after the run", f.try(doc, repeated), scheduler.ErrConflict)
	}, scheduler.WithDataDir(t.TempDir()))
}

// wantReady checks how many runs Demand reports as due.
func (f *fixture) wantReady(want int) {
	f.t.Helper()
	demand, err := f.Demand(f.t.Context())
	f.must(err)
	got := 0
	for _, d := range demand {
		got += d.Ready + d.Held
	}
	if got != want {
		f.t.Errorf("Demand = %+v, want %d due runs", demand, want)
	}
}

func TestDebounce_DemandCountsMergedRunOnce(t *testing.T) {
	for name, tt := range map[string]struct {
		delay time.Duration
		batch int
	}{
		"no delay":      {0, 1},
		"maximum delay": {5 * time.Second, 1},
		"in batches":    {0, 3},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(f *fixture) {
				f.enqueue("busy", scheduler.InQueue("narrow"))
				f.enqueue("ahead", scheduler.InQueue("narrow"))
				for i := range 20 {
					call := save.With(fmt.Sprint(i), scheduler.InQueue("narrow"), scheduler.Debounce("doc", tt.delay), scheduler.DebounceMaxDelay(5*time.Second))
					f.must(apitest.ErrOf(f.EnqueueMany(f.t.Context(), slices.Repeat([]scheduler.Call{call}, tt.batch))))
					f.Advance(time.Second)
				}
				f.wantReady(2)
				f.wantStarts("busy at 0s", "ahead at 1m0s", "19 at 2m0s")
			}, scheduler.WithQueue("narrow", scheduler.Queue{Limit: 1}))
		})
	}
}

func TestDebounce_CallReplacesUnmetRequirement(t *testing.T) {
	run(t, func(f *fixture) {
		f.enqueue("a", scheduler.Debounce("doc", 0), scheduler.Requires("zone", "typo"))
		f.Advance(time.Second)
		f.enqueue("b", scheduler.Debounce("doc", 0))
		f.wantStarts("b at 1s")
		f.wantReady(0)
		if h := f.Health(f.t.Context()); len(h.Reasons) > 0 {
			f.t.Errorf("Health reasons = %q, want none", h.Reasons)
		}
	})
}
