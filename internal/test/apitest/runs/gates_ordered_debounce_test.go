package runs_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// slowJob runs for a minute. With the input "await", it then waits for a new run of key b.
var slowJob = scheduler.NewJob[string]("slow", scheduler.InQueue("q"))

func withSlowJobs(t *testing.T, level uint16, test func(f *gateFixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &gateFixture{t: t, dir: t.TempDir()}
		f.extra = []scheduler.Option{apitest.WithMaxLevel(level), scheduler.WithFunc(slowJob, func(ctx context.Context, in string) error {
			time.Sleep(time.Minute)
			if in != "await" {
				f.log.Add("%s", in)
				return nil
			}
			run, err := job.Enqueue(ctx, f.Scheduler, "awaited", keyB)
			if err == nil {
				_, err = run.Wait(ctx)
			}
			apitest.WantErr(t, "Wait", err, scheduler.ErrInvalid)
			return nil
		})}
		f.start()
		f.setQueue(ordered)
		test(f)
	})
}

// debounce sends a debounced call to slowJob and waits until the node is idle.
func (f *gateFixture) debounce(in, debounceKey string, opts ...scheduler.RunOption) scheduler.RunID {
	f.t.Helper()
	defer synctest.Wait()
	return apitest.Enqueue(f.t, f.Scheduler, slowJob, in, append(opts, scheduler.Debounce(debounceKey, 0))...).ID()
}

func TestOrdered_FollowUpHasPositionOfItsCall(t *testing.T) {
	for level, want := range map[uint16][]string{2: {"first", "plain", "second"}, 3: {"first", "second", "plain"}} {
		withSlowJobs(t, level, func(f *gateFixture) {
			f.debounce("first", "d", keyA)
			f.debounce("second", "d", keyA)
			f.enqueue("plain", keyA)
			f.wantAfter(time.Hour, want...)
		})
	}
}

func TestOrdered_MergedCallMovesFollowUpToBack(t *testing.T) {
	withSlowJobs(t, 3, func(f *gateFixture) {
		f.debounce("first", "d", keyA)
		f.debounce("old", "d", keyB)
		f.enqueue("between", keyB)
		f.wantAfter(time.Second)
		f.debounce("new", "d", keyB)
		f.wantAfter(time.Second, "between")
		f.enqueue("last", keyB)
		f.wantAfter(time.Hour, "first", "new", "last")
	})
}

func TestOrdered_CrossedDebounceKeysFinish(t *testing.T) {
	withSlowJobs(t, 3, func(f *gateFixture) {
		oldID := scheduler.WithID(scheduler.NewRunID())
		f.debounce("x1", "x", keyA)
		time.Sleep(time.Second)
		f.debounce("y1", "y", keyB)
		f.debounce("x2", "x", keyB, oldID)
		f.debounce("y2", "y", keyA)
		f.enqueue("plain", keyA)
		f.setQueue(scheduler.Queue{})
		f.wantAfter(time.Second, "plain")
		f.setQueue(ordered)
		last := f.enqueue("last", keyA)
		time.Sleep(time.Hour)
		if got := f.log.Take(); len(got) != 5 {
			f.t.Errorf("got runs %q, want all five", got)
		}
		apitest.WantState(f.t, f.Scheduler, last, scheduler.Succeeded)
	})
}

func TestOrdered_WaitBehindOwnFollowUpIsRejected(t *testing.T) {
	withSlowJobs(t, 3, func(f *gateFixture) {
		f.debounce("await", "d", keyA)
		f.debounce("follow-up", "d", keyB)
		f.wantAfter(time.Hour, "follow-up", "awaited")
	})
}

func TestLongOrdered_UndecodableInput(t *testing.T) {
	var (
		oldJob    = scheduler.NewTask[int, string]("job", scheduler.InQueue("q"))
		flow      = scheduler.NewJob[int]("flow", scheduler.InQueue("q"))
		unlimited = scheduler.Retry(scheduler.Backoff{Attempts: scheduler.Unlimited})
	)
	for name, tc := range map[string]struct {
		level uint16
		call  scheduler.Call
		holds bool
	}{
		"unlimited attempts": {3, oldJob.With(1, keyA, unlimited), true},
		"step":               {3, flow.With(1, keyA), true},
		"limited attempts":   {3, oldJob.With(1, keyA), false},
		"no key":             {3, oldJob.With(1, unlimited), false},
		"level 2":            {2, oldJob.With(1, keyA, unlimited), false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &gateFixture{t: t, dir: t.TempDir()}
				f.extra = []scheduler.Option{apitest.WithMaxLevel(tc.level), scheduler.WithFunc(flow, func(ctx context.Context, in int) error {
					_, err := oldJob.Step(ctx, "step", in, unlimited).Wait(ctx)
					return scheduler.Permanent(err)
				})}
				f.start()
				f.setQueue(ordered)
				head, err := f.Enqueue(t.Context(), tc.call)
				f.must(err)
				f.enqueue("next", keyA)
				if tc.holds {
					f.wantAfter(30 * time.Hour)
					f.must(f.Cancel(t.Context(), head))
					f.wantAfter(time.Second, "next")
					return
				}
				f.wantAfter(30*time.Hour, "next")
				apitest.WantState(t, f.Scheduler, head, scheduler.Failed)
			})
		})
	}
}

// A debounced run waits, through another run, for one that is queued behind its follow-up.
func TestOrdered_DeadlockThroughFollowUpIsBroken(t *testing.T) {
	inQ, inOther := scheduler.InQueue("q"), scheduler.InQueue("other")
	await := func(ctx context.Context, in string, opts ...scheduler.RunOption) error {
		f, err := job.Enqueue(ctx, scheduler.Current(ctx).Client(), in, opts...)
		if err == nil {
			_, err = f.Wait(ctx)
		}
		return err
	}
	for name, tc := range map[string]struct {
		middle func(context.Context) error
		want   error
	}{
		"run": {func(ctx context.Context) error { return await(ctx, "last", inQ, keyB) }, scheduler.ErrInvalid},
		"step": {func(ctx context.Context) error {
			_, err := job.Step(ctx, "step", "last", inQ, keyB).Wait(ctx)
			return err
		}, scheduler.ErrInvalid},
		"another key": {func(ctx context.Context) error { return await(ctx, "last", inQ, scheduler.Key("c")) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log apitest.LineRecorder
				waits := make(chan error, 2)
				s := startScripted(t, &log, map[string]func(context.Context) error{
					"first": func(ctx context.Context) error {
						waits <- await(ctx, "middle", inOther, scheduler.In(time.Minute))
						return nil
					},
					"middle": func(ctx context.Context) error {
						if err := tc.middle(ctx); errors.Is(err, scheduler.ErrInvalid) {
							waits <- err
						} else if err != nil {
							return err
						}
						return nil
					},
				}, scheduler.WithQueue("q", ordered))
				apitest.Enqueue(t, s, job, "first", inQ, keyA, scheduler.Debounce("d", 0))
				time.Sleep(time.Second)
				apitest.Enqueue(t, s, job, "follow-up", inQ, keyB, scheduler.Debounce("d", 0))

				time.Sleep(5 * time.Minute)
				if len(waits) == 0 {
					t.Fatal("the handlers still wait")
				}
				apitest.WantErr(t, "Wait", <-waits, tc.want)
				apitest.WantLines(t, "executed", slices.Sorted(slices.Values(log.Take())), "follow-up", "last")
			})
		})
	}
}
