package effects_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

var (
	inNarrow = []scheduler.RunOption{scheduler.InQueue("narrow"), scheduler.Key(private), scheduler.ForTenant("acme"), scheduler.Timeout(time.Hour), oneTry}
	outer    = scheduler.NewTask[string, string]("outer", inNarrow...)
	inner    = scheduler.NewJob[string]("inner", inNarrow...)

	innerHandler = scheduler.WithFunc(inner, func(context.Context, string) error { return nil })
	deadlocked   = fmt.Sprintf(message.UsageWaitDeadlocked, "outer")
)

// awaitInner enqueues a run, waits for it in the given way, and describes how the wait ended.
func awaitInner(ctx context.Context, c scheduler.Client, how string, opts ...scheduler.RunOption) (string, error) {
	if how == "busy" {
		time.Sleep(10 * time.Second)
		return "ok", nil
	}
	time.Sleep(time.Second) // lets all permit holders start
	f, err := inner.Enqueue(ctx, c, "", opts...)
	if err != nil {
		return "", err
	}

	cancelable, cancel := context.WithCancel(ctx)
	defer cancel()
	switch how {
	case "wait":
		_, err = f.Wait(ctx)
	case "cancelable":
		_, err = f.Wait(cancelable)
	case "await":
		_, err = c.Await(ctx, f.ID())
	case "deadline":
		bounded, cancel := context.WithTimeout(cancelable, 10*time.Second)
		defer cancel()
		_, err = f.Wait(bounded)
	case "goroutine":
		done := make(chan error, 1)
		defer time.AfterFunc(10*time.Second, cancel).Stop()
		go func() { _, err := c.Await(cancelable, f.ID()); done <- err }()
		err = <-done
	}

	switch {
	case errors.Is(err, scheduler.ErrInvalid):
		return "deadlock", nil
	case err != nil:
		return "gave up", nil
	}
	return "ok", nil
}

// outerHandler returns a handler that calls awaitInner, once per batch if size is positive.
func outerHandler(size int, opts ...scheduler.RunOption) scheduler.Option {
	if size == 0 {
		return scheduler.WithHandler(outer, func(ctx context.Context, how string) (string, error) {
			return awaitInner(ctx, scheduler.Current(ctx).Client(), how, opts...)
		})
	}
	return scheduler.WithBatch(outer, size, time.Second, func(ctx context.Context, how []string) ([]string, error) {
		out, err := awaitInner(ctx, scheduler.CurrentBatch(ctx)[0].Client(), how[0], opts...)
		return slices.Repeat([]string{out}, len(how)), err
	})
}

// waitOutcomes enqueues the runs, and returns their sorted results, or else states, after half a minute.
func waitOutcomes(t *testing.T, s *scheduler.Scheduler, inputs ...string) (list []string) {
	t.Helper()
	var ids []scheduler.RunID
	for _, how := range inputs {
		ids = append(ids, apitest.Enqueue(t, s, outer, how).ID())
	}
	time.Sleep(30 * time.Second)

	for _, id := range ids {
		outcome := apitest.Get(t, s, id).State.String()
		if outcome == scheduler.Succeeded.String() {
			outcome, _ = outer.Future(s, id).Wait(t.Context())
		}
		list = append(list, outcome)
	}
	slices.Sort(list)
	return list
}

func TestLongWait_DeadlockFailsWithEditionAndWarnsWithout(t *testing.T) {
	type list = []string
	for name, c := range map[string]struct {
		queue         scheduler.Queue
		tenantLimit   int
		batch         int
		inputs        list
		without, with list
	}{
		"cancelable":             {queue: scheduler.Queue{MaxActive: 1}, inputs: list{"cancelable"}, without: list{"running"}, with: list{"deadlock"}},
		"cancelable and plain":   {queue: scheduler.Queue{MaxActive: 2}, inputs: list{"cancelable", "wait"}, without: list{"running", "running"}, with: list{"deadlock", "ok"}},
		"Await under Limit":      {queue: scheduler.Queue{Limit: 1}, inputs: list{"await"}, without: list{"running"}, with: list{"deadlock"}},
		"batch under MaxActive":  {queue: scheduler.Queue{MaxActive: 2}, batch: 2, inputs: list{"wait", "wait"}, without: list{"running", "running"}, with: list{"deadlock", "deadlock"}},
		"batch under Limit":      {queue: scheduler.Queue{Limit: 2}, batch: 2, inputs: list{"wait", "wait"}, without: list{"running", "running"}, with: list{"deadlock", "deadlock"}},
		"batch under KeyLimit":   {queue: scheduler.Queue{KeyLimit: 1}, batch: 1, inputs: list{"cancelable"}, without: list{"running"}, with: list{"deadlock"}},
		"batch of a tenant":      {tenantLimit: 1, batch: 1, inputs: list{"wait"}, without: list{"running"}, with: list{"deadlock"}},
		"two batches":            {queue: scheduler.Queue{Limit: 2}, batch: 1, inputs: list{"wait", "wait"}, without: list{"running", "running"}, with: list{"deadlock", "ok"}},
		"plain":                  {queue: scheduler.Queue{MaxActive: 1}, inputs: list{"wait"}, with: list{"deadlock"}},
		"Wait yields":            {queue: scheduler.Queue{Limit: 1}, inputs: list{"cancelable"}, with: list{"ok"}},
		"deadline":               {queue: scheduler.Queue{MaxActive: 1}, inputs: list{"deadline"}, with: list{"gave up"}},
		"busy holder":            {queue: scheduler.Queue{MaxActive: 2}, inputs: list{"cancelable", "busy"}, with: list{"ok", "ok"}},
		"batch with a deadline":  {queue: scheduler.Queue{Limit: 1}, batch: 1, inputs: list{"deadline"}, with: list{"gave up"}},
		"batch with a goroutine": {queue: scheduler.Queue{Limit: 1}, batch: 1, inputs: list{"goroutine"}, with: list{"gave up"}},
		"batch and a busy one":   {queue: scheduler.Queue{Limit: 2}, batch: 1, inputs: list{"wait", "busy"}, with: list{"ok", "ok"}},
	} {
		for _, onWorker := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/remote=", onWorker), func(t *testing.T) {
				inEditions(t, func(t *testing.T, named bool) {
					handlers := withEdition(named, scheduler.WithConcurrency(8), outerHandler(c.batch), innerHandler)
					var s *scheduler.Scheduler
					if onWorker { // only the worker's edition counts
						s = startIn(t, t.TempDir(), !named, scheduler.WithConcurrency(scheduler.NoWorkers))
						remotetest.StartWorker(t, s, handlers...)
					} else {
						s = startIn(t, t.TempDir(), false, handlers...)
					}
					apitest.NoError(t, s.SetQueue(t.Context(), "narrow", c.queue))
					apitest.NoError(t, s.SetTenant(t.Context(), "acme", scheduler.Tenant{Limit: c.tenantLimit}))

					want, warnings := c.with, list(nil)
					if !named && c.without != nil {
						want, warnings = c.without, list{deadlocked}
					}
					apitest.WantLines(t, "outcomes", waitOutcomes(t, s, c.inputs...), want...)
					apitest.WantLines(t, "notes", notes(t, s), warnings...)
					_, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tasks: []string{"outer"}})
					apitest.NoError(t, err)
				})
			})
		}
	}
}

func TestLongWait_DeadlockOfBatchesIsFoundAcrossNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option {
			return withEdition(true, scheduler.WithConcurrency(1), scheduler.WithQueue("narrow", scheduler.Queue{Limit: 3}), outerHandler(1), innerHandler)
		})
		apitest.WantLines(t, "outcomes", waitOutcomes(t, c.Nodes[c.Leader()], "wait", "wait", "wait"), "deadlock", "ok", "ok")
	})
}

func TestBatch_ReleasesSlotWhileWaitingWithEdition(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		s := startIn(t, t.TempDir(), named, scheduler.WithConcurrency(1), outerHandler(2, scheduler.InQueue("other")), innerHandler)
		if !named {
			apitest.WantLines(t, "outcomes", waitOutcomes(t, s, "wait"), "running")
			_, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tasks: []string{"outer"}})
			apitest.NoError(t, err)
			return
		}
		apitest.WantLines(t, "outcomes", waitOutcomes(t, s, "wait", "wait", "wait"), "ok", "ok", "ok")

		// The worker still has exactly one slot: each batch takes ten seconds.
		states := waitOutcomes(t, s, slices.Repeat([]string{"busy"}, 8)...)
		if done := len(slices.DeleteFunc(states, func(state string) bool { return state != "ok" })); done == 0 || done > 6 {
			t.Errorf("got %d finished runs, want those of one to three batches", done)
		}
		time.Sleep(time.Minute)
	})
}
