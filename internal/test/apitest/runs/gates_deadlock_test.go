package runs_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// waiter interprets its input; see [waitAs].
var waiter = scheduler.NewTask[string, string]("waiter", scheduler.InQueue("q"), keyA, apitest.ExactBackoff(time.Second, 1))

// waitAs enqueues a run and waits for it in the way that the first word of in
// selects. The rest is that run's input. The result describes how the wait ended.
func waitAs(ctx context.Context, c scheduler.Client, in string) (string, error) {
	time.Sleep(time.Second) // lets all permit holders start
	var opts []scheduler.RunOption
	verb, rest, _ := strings.Cut(in, " ")
	switch verb {
	case "":
		return "ok", nil
	case "busy":
		time.Sleep(time.Minute)
		return "ok", nil
	case "step":
		return waiter.Step(ctx, "step", rest).Wait(ctx)
	case "unawaited-steps":
		waiter.Step(ctx, "first", rest)
		waiter.Step(ctx, "second", rest)
		return "ok", nil
	case "race", "race-timer":
		futures := []scheduler.Future[string]{waiter.Step(ctx, "first", rest), waiter.Step(ctx, "second", rest)}
		rivals := []scheduler.AnyFuture{futures[0], futures[1]}
		if verb == "race-timer" {
			rivals = append(rivals, scheduler.Timer(ctx, "timer", time.Hour))
		}
		winner, err := scheduler.WaitAny(ctx, "race", rivals...)
		if err != nil || winner >= len(futures) {
			return "gave up", err
		}
		return futures[winner].Wait(ctx)
	case "all":
		outs, err := scheduler.WaitAll(ctx, []scheduler.Future[string]{waiter.Step(ctx, "first", rest), waiter.Step(ctx, "second", rest)})
		return strings.Join(outs, " "), err
	case "deadline":
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Minute)
		defer cancel()
	case "expiring":
		opts = append(opts, scheduler.ExpireAfter(time.Minute))
	case "debounce-x", "debounce-y":
		opts = append(opts, scheduler.Debounce(strings.TrimPrefix(verb, "debounce-"), 0))
	case "other-key":
		opts = append(opts, keyB)
	case "other-queue":
		opts = append(opts, scheduler.InQueue("other"))
	}

	f, err := waiter.Enqueue(ctx, c, rest, opts...)
	if err != nil {
		return "", err
	}
	if verb == "background" {
		done := make(chan error, 1)
		go func() { _, err := c.Await(ctx, f.ID()); done <- err }()
		select {
		case err := <-done:
			return "", err
		case <-time.After(time.Minute):
			return "gave up", nil
		}
	}

	switch out, err := f.Wait(ctx); {
	case errors.Is(err, scheduler.ErrInvalid) && strings.Contains(err.Error(), "deadlock"):
		return "deadlock", nil
	case err != nil:
		return "gave up", nil
	default:
		return out, nil
	}
}

// outcomes returns the result, or else the state, of each run after five minutes.
func outcomes(t *testing.T, s *scheduler.Scheduler, ids []scheduler.RunID) (list []string) {
	t.Helper()
	time.Sleep(5 * time.Minute)
	for _, id := range ids {
		if r := apitest.Get(t, s, id); r.State == scheduler.Succeeded {
			list = append(list, strings.Trim(string(r.Result), `"`))
		} else {
			list = append(list, r.State.String())
		}
	}
	return list
}

func TestLongMaxActive_FailsOnlyWaitsThatCannotEnd(t *testing.T) {
	one, two := scheduler.Queue{MaxActive: 1}, scheduler.Queue{MaxActive: 2}
	options := map[string][]scheduler.RunOption{
		"timeout": {scheduler.Timeout(time.Minute)}, "long-timeout": {scheduler.Timeout(time.Hour)},
		"total-timeout": {scheduler.TotalTimeout(time.Minute)}, "outsider": {scheduler.InQueue("other")},
		"debounce-x": {scheduler.Debounce("y", 0)}, "debounce-y": {scheduler.Debounce("x", 0)}, "busy x": {scheduler.Debounce("x", 0)},
	}
	for name, c := range map[string]struct {
		queue        scheduler.Queue
		inputs, want string
	}{
		"sole holder":               {one, "wait", "deadlock"},
		"sole holder of a key":      {scheduler.Queue{KeyMaxActive: 1}, "wait", "deadlock"},
		"sole holder with timeout":  {one, "timeout", "deadlock"},
		"step of the holder":        {one, "step wait", "deadlock"},
		"several steps":             {one, "all wait", "deadlock deadlock"},
		"all steps of a race":       {one, "race wait", "deadlock"},
		"race with a busy holder":   {two, "race wait,busy", "ok,ok"},
		"race with a timer":         {one, "race-timer wait", "running"},
		"crossed debounce keys":     {scheduler.Queue{}, "debounce-x,debounce-y", "ok,deadlock"},
		"busy debounce key":         {scheduler.Queue{}, "debounce-x,busy x", "ok,ok"},
		"through another queue":     {one, "other-queue wait", "deadlock"},
		"chain of holders":          {two, "wait wait", "deadlock"},
		"all holders":               {two, "wait,wait", "ok,deadlock"},
		"all holders of a key":      {scheduler.Queue{KeyMaxActive: 2}, "wait,wait", "ok,deadlock"},
		"steps of all holders":      {two, "step wait,step wait", "ok,deadlock"},
		"one holder with timeout":   {two, "timeout,wait", "deadlock,ok"},
		"one with a total timeout":  {two, "total-timeout,wait", "deadlock,ok"},
		"all holders with timeouts": {two, "timeout,timeout", "ok,deadlock"},
		"timeout and a busy holder": {two, "long-timeout,busy", "ok,ok"},
		"waiter behind a deadlock":  {two, "wait,wait,outsider", "ok,deadlock,ok"},
		"free permit":               {two, "wait", "ok"},
		"another key":               {scheduler.Queue{KeyMaxActive: 1}, "other-key", "ok"},
		"busy holder":               {two, "busy,wait", "ok,ok"},
		"holder awaits a busy run":  {two, "other-queue busy,wait", "ok,ok"},
		"holder has a deadline":     {two, "deadline,wait", "gave up,ok"},
		"holder's run expires":      {two, "expiring,wait", "gave up,ok"},
		"holder waits concurrently": {two, "background,wait", "gave up,ok"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s *scheduler.Scheduler
				s = apitest.Start(t, scheduler.WithQueue("q", c.queue),
					scheduler.WithHandler(waiter, func(ctx context.Context, in string) (string, error) { return waitAs(ctx, s, in) }))
				var ids []scheduler.RunID
				for in := range strings.SplitSeq(c.inputs, ",") {
					ids = append(ids, apitest.Enqueue(t, s, waiter, in, options[in]...).ID())
				}
				apitest.WantLines(t, "outcomes", outcomes(t, s, ids), strings.Split(c.want, ",")...)
			})
		})
	}
}

// A workflow whose handler has returned keeps one permit until all its steps finish.
func TestMaxActive_DetectsDeadlockOfUnawaitedSteps(t *testing.T) {
	for name, c := range map[string]struct {
		inputs []string
		want   string // of each step
	}{
		"sole holder": {[]string{"unawaited-steps wait"}, "deadlock"},
		"busy holder": {[]string{"unawaited-steps wait", "busy"}, "ok"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s *scheduler.Scheduler
				s = apitest.Start(t, scheduler.WithQueue("q", scheduler.Queue{MaxActive: len(c.inputs)}),
					scheduler.WithHandler(waiter, func(ctx context.Context, in string) (string, error) { return waitAs(ctx, s, in) }))
				runs, err := waiter.EnqueueMany(t.Context(), s, c.inputs)
				apitest.NoError(t, err)
				time.Sleep(2 * time.Second)

				steps := apitest.Steps(t, s, runs[0].ID())
				apitest.WantLines(t, "outcomes", outcomes(t, s, []scheduler.RunID{runs[0].ID(), steps["first"].ID, steps["second"].ID}), "ok", c.want, c.want)
			})
		})
	}
}

func TestMaxActive_DetectsDeadlockAfterLimitIsLowered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		s = apitest.Start(t, scheduler.WithQueue("q", scheduler.Queue{MaxActive: 2}),
			scheduler.WithHandler(waiter, func(ctx context.Context, in string) (string, error) { return waitAs(ctx, s, in) }))
		ids := []scheduler.RunID{apitest.Enqueue(t, s, waiter, "busy").ID(), apitest.Enqueue(t, s, waiter, "wait").ID()}
		time.Sleep(10 * time.Second)
		apitest.WantErr(t, "SetQueue", s.SetQueue(t.Context(), "q", scheduler.Queue{MaxActive: 1}), nil)
		apitest.WantLines(t, "outcomes", outcomes(t, s, ids), "ok", "deadlock")
	})
}

// The workflow's step waits for the permit of a run that will wait for the workflow's.
func TestMaxActive_NewLimitExemptsPendingSteps(t *testing.T) {
	for level, want := range map[uint16]string{2: "running", 3: "ok"} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s *scheduler.Scheduler
				flow := scheduler.NewTask[string, string]("flow", scheduler.InQueue("other"))
				s = apitest.Start(t, apitest.WithMaxLevel(level), scheduler.WithQueue("q", scheduler.Queue{MaxActive: 1}),
					scheduler.WithHandler(waiter, func(ctx context.Context, in string) (string, error) { return waitAs(ctx, s, in) }),
					scheduler.WithHandler(flow, func(ctx context.Context, _ string) (string, error) { return waiter.Step(ctx, "step", "").Wait(ctx) }))
				ids := []scheduler.RunID{apitest.Enqueue(t, s, waiter, "other-queue").ID(), apitest.Enqueue(t, s, flow, "").ID()}
				time.Sleep(500 * time.Millisecond)

				apitest.NoError(t, s.SetQueue(t.Context(), "other", scheduler.Queue{MaxActive: 1}))
				apitest.WantLines(t, "outcomes", outcomes(t, s, ids), want, want)
			})
		})
	}
}

func TestLongMaxActive_DetectsDeadlockAcrossNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c *apitest.DiskCluster
		c = apitest.StartDiskCluster(t, func(string) []scheduler.Option {
			return []scheduler.Option{
				scheduler.WithQueue("q", scheduler.Queue{MaxActive: 3}),
				scheduler.WithHandler(waiter, func(ctx context.Context, node string) (string, error) { return waitAs(ctx, c.Nodes[node], node) }),
			}
		})
		s := c.Nodes[c.Leader()]
		var ids []scheduler.RunID
		for node := range c.Nodes {
			ids = append(ids, apitest.Enqueue(t, s, waiter, node).ID())
		}
		apitest.WantLines(t, "outcomes", slices.Sorted(slices.Values(outcomes(t, s, ids))), "deadlock", "ok", "ok")
	})
}

func TestMaxActive_BreaksDeadlockThroughStepOfAwaitedWorkflow(t *testing.T) {
	for limit, want := range map[int]error{1: scheduler.ErrInvalid, 2: nil} {
		synctest.Test(t, func(t *testing.T) {
			var log apitest.LineRecorder
			waited := make(chan error, 1)
			s := startScripted(t, &log, map[string]func(context.Context) error{
				"waits": func(ctx context.Context) error {
					f, err := job.Enqueue(ctx, scheduler.Current(ctx).Client(), "flow", scheduler.InQueue("other"))
					if err == nil {
						_, err = f.Wait(ctx)
					}
					waited <- err
					return nil
				},
				"flow": func(ctx context.Context) error {
					_, err := job.Step(ctx, "step", "step", scheduler.InQueue("q"), scheduler.In(2*time.Minute)).Wait(ctx)
					return err
				},
			}, scheduler.WithQueue("q", scheduler.Queue{MaxActive: limit}))
			apitest.Enqueue(t, s, job, "waits")

			time.Sleep(3 * time.Minute)
			if len(waited) == 0 {
				t.Fatalf("MaxActive %d: the handler still waits", limit)
			}
			apitest.WantErr(t, "Wait", <-waited, want)
			apitest.WantLines(t, "executed", log.Take(), "step")
		})
	}
}
