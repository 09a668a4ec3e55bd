//go:build unix

package conformance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestRun_Succeeds(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		f.startWorker(workerConfig{})
		for _, in := range []any{
			nil, "", false, "naïve <猫> 🐈\x00", "$codec:plain text",
			map[string]any{"$result": "plain data", "list": []any{1.5, nil}},
			strings.Repeat("large ", 40_000), // arrives in fragments
		} {
			apitest.WantEqual(f.T, "result", result(f, apitest.Enqueue(f.T, f.s, echo, in)), in)
		}

		var runs []scheduler.Future[outcome]
		for range 50 {
			runs = append(runs, f.enqueue(script{Name: "many"}))
		}
		for _, run := range runs {
			apitest.WantEqual(f.T, "outcome", result(f, run), outcome{Worker: "press", Attempt: 1, Key: run.ID().String()})
		}

		due := time.Now().Add(500 * time.Millisecond)
		result(f, f.enqueue(script{}, scheduler.At(due)))
		if early := time.Until(due); early > 0 {
			f.Errorf("a delayed run finished %v before it was due", early)
		}
	})
}

func TestRun_Fails(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		f.startWorker(workerConfig{})

		retried := f.enqueue(script{FailUntil: 3, Checkpoint: "page 7"})
		apitest.WantEqual(f.T, "outcome", result(f, retried), outcome{Worker: "press", Attempt: 3, Key: retried.ID().String(), Resumed: "page 7"})
		apitest.WantLines(f.T, "attempts", outcomes(f.get(retried)), "failed", "failed")

		permanent := f.finished(f.enqueue(script{FailUntil: 3, Permanent: true}), scheduler.Failed)
		apitest.WantLines(f.T, "attempts", outcomes(permanent), "permanent")
		if !strings.Contains(permanent.Error, "out of paper") {
			f.Errorf("error = %q, want the handler's", permanent.Error)
		}

		oversized := f.finished(f.enqueue(script{Pad: 2 << 20}), scheduler.Failed)
		apitest.WantLines(f.T, "attempts", outcomes(oversized), "permanent")
	})
}

func TestRun_TimesOut(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		w := f.startWorker(workerConfig{})
		const timeout = 100 * time.Millisecond

		r := f.finished(f.enqueue(script{Name: "slow", Hold: true}, scheduler.Timeout(timeout), apitest.ExactBackoff(time.Millisecond, 2)), scheduler.Failed)
		apitest.WantLines(f.T, "attempts", outcomes(r), "failed", "failed")
		if !strings.HasPrefix(r.Error, scheduler.ErrTimeout.Error()) {
			f.Errorf("error = %q, want a timeout", r.Error)
		}

		// A handler that ignores its timeout keeps the run, so that no retry overlaps it.
		stubborn := f.enqueue(script{Name: "stubborn", Hold: true, Stubborn: true}, scheduler.Timeout(timeout), apitest.ExactBackoff(0, 1))
		w.await("started stubborn 1")
		if !f.kills() {
			time.Sleep(5 * timeout)
			apitest.WantState(f.T, f.s, stubborn.ID(), scheduler.Running)
			f.open("stubborn")
		}
		if f.implementation == goWorker { // the one deliberate difference; see docs/python.md
			f.finished(stubborn, scheduler.Succeeded)
		} else if r := f.finished(stubborn, scheduler.Failed); r.Error != scheduler.ErrTimeout.Error() || r.Result != nil {
			f.Errorf("late result: got %s, %q; want a timeout", r.Result, r.Error)
		}
	})
}

func TestRun_HasHeartbeatTimeout(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		f.startWorker(workerConfig{})

		// The run fails although its handler never returns.
		hung := apitest.Enqueue(f.T, f.s, pay, script{Name: "hung", Hold: true, Stubborn: true}, scheduler.HeartbeatTimeout(100*time.Millisecond))
		if _, err := hung.Wait(apitest.Context(f.T)); !errors.Is(err, scheduler.ErrHeartbeatTimeout) || !f.get(hung).OutcomeUnknown {
			f.Errorf("error = %v, want a heartbeat timeout with an unknown outcome", err)
		}

		busy := f.enqueue(script{Name: "busy", Hold: true, Progress: "page 7"}, scheduler.HeartbeatTimeout(time.Hour))
		f.until("the handler's progress", func() bool { r := f.get(busy); return r.Progress == 0.5 && r.Note == "page 7" })
	})
}

func TestRun_IsCanceled(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		w := f.startWorker(workerConfig{Concurrency: 1})

		run := f.enqueue(script{Name: "polite", Hold: true})
		w.await("started polite 1")
		apitest.NoError(f.T, f.s.Cancel(f.Context(), run.ID()))
		w.await("stopped polite 1")
		f.finished(run, scheduler.Canceled)

		// A handler that ignores the cancellation keeps its slot, and its result is discarded.
		stubborn := f.enqueue(script{Name: "stubborn", Hold: true, Stubborn: true})
		w.await("started stubborn 1")
		apitest.NoError(f.T, f.s.Cancel(f.Context(), stubborn.ID()))
		next := f.enqueue(script{Name: "next"})
		if !f.kills() {
			time.Sleep(500 * time.Millisecond)
			apitest.WantEqual(f.T, "starts in the occupied slot", w.count("started next 1"), 0)
			f.open("stubborn")
		}
		apitest.WantEqual(f.T, "attempt", result(f, next).Attempt, 1)
		if r := f.finished(stubborn, scheduler.Canceled); r.Result != nil {
			f.Errorf("canceled run has the result %s", r.Result)
		}
	})
}

func TestRun_IsPreempted(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		w := f.startWorker(workerConfig{Concurrency: 1})
		low := f.enqueue(script{Name: "low", Hold: true, SaveOnStop: "half done"}, scheduler.Preemptible(), scheduler.Priority(scheduler.Low))
		w.await("started low 1")

		result(f, f.enqueue(script{}, scheduler.Priority(scheduler.Critical)))
		f.open("low")
		if got := result(f, low); f.hasLongGrace() {
			apitest.WantEqual(f.T, "checkpoint", got.Resumed, "half done")
		}
		apitest.WantLines(f.T, "attempts", outcomes(f.get(low)), "interrupted")
	})
}

func TestRun_Logs(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		f.startWorker(workerConfig{})
		lines := []string{"100% of 猫", strings.Repeat("猫", 10_000)} // the second is split
		for i := range 100 {
			lines = append(lines, fmt.Sprint(i, strings.Repeat(".", 1000))) // several chunks
		}
		run := f.enqueue(script{Name: "talker", Log: lines, Hold: true})

		f.until("the log of the running handler", func() bool {
			var text strings.Builder
			for i, line := range apitest.Collect(f.T, f.s.Logs(f.Context(), run.ID(), scheduler.LogFilter{})) {
				if line.Number != int64(i+1) || line.Attempt != 1 || line.Level != slog.LevelWarn || line.Source != "log" {
					f.Fatalf("line %d = %+v", i+1, line)
				}
				text.WriteString(line.Text)
			}
			return text.String() == strings.Join(lines, "")
		})
	})
}

func TestRun_UsesLabelsAndResources(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		f.startWorker(workerConfig{Name: "plain"})
		w := f.startWorker(workerConfig{Name: "large", Labels: map[string]string{"gpu": "h100"}, Resources: map[string]int{"gpu": 3}})
		apitest.WantEqual(f.T, "worker", result(f, f.enqueue(script{}, scheduler.Requires("gpu", "h100"))).Worker, "large")

		one := f.enqueue(script{Name: "one", Hold: true}, scheduler.Uses("gpu", 1))
		w.await("started one 1")
		apitest.WantEqual(f.T, "other GPUs", result(f, f.enqueue(script{}, scheduler.Uses("gpu", 2))).GPUs, []int{1, 2})
		f.open("one")
		apitest.WantEqual(f.T, "first GPU", result(f, one).GPUs, []int{0})

		// The scheduler considers a canceled run's GPU free, but its handler still has it.
		stubborn := f.enqueue(script{Name: "stubborn", Hold: true, Stubborn: true}, scheduler.Uses("gpu", 1))
		w.await("started stubborn 1")
		apitest.NoError(f.T, f.s.Cancel(f.Context(), stubborn.ID()))
		all := f.enqueue(script{Name: "all"}, scheduler.Uses("gpu", 3))
		if !f.kills() {
			f.until("the worker to return the run", func() bool { return f.get(all).State == scheduler.Scheduled || w.count("started all 1") > 0 })
			apitest.WantEqual(f.T, "starts on an occupied GPU", w.count("started all 1"), 0)
			f.open("stubborn")
		}
		got := result(f, all)
		if got.Attempt != 1 || !slices.Equal(got.GPUs, []int{0, 1, 2}) {
			f.Errorf("outcome = %+v, want every GPU in the first attempt", got)
		}
	})
}

func TestRun_AtMostOnce(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode()
		w := f.startWorker(workerConfig{})
		check := func(what string, run scheduler.Future[outcome], unknown bool) {
			f.Helper()
			if r := f.finished(run, scheduler.Failed); r.Attempt != 1 || r.OutcomeUnknown != unknown {
				f.Errorf("%s: got %d attempts and OutcomeUnknown %v, want 1 and %v", what, r.Attempt, r.OutcomeUnknown, unknown)
			}
		}
		check("error", apitest.Enqueue(f.T, f.s, pay, script{FailUntil: 2}), false)
		check("timeout", apitest.Enqueue(f.T, f.s, pay, script{Name: "slow", Hold: true}, scheduler.Timeout(100*time.Millisecond)), true)

		killed := apitest.Enqueue(f.T, f.s, pay, script{Name: "killed", Hold: true})
		w.await("started killed 1")
		w.kill()
		w = f.startWorker(workerConfig{Drain: time.Millisecond})
		check("kill", killed, true)

		interrupted := apitest.Enqueue(f.T, f.s, pay, script{Name: "interrupted", Hold: true})
		w.await("started interrupted 1")
		w.terminate()
		f.until("the worker to exit", w.exited)
		f.startWorker(workerConfig{}) // it would get the run if that had been returned
		check("shutdown", interrupted, true)
	})
}

func TestRun_IsWorkflowStep(t *testing.T) {
	conform(t, func(f *fixture) {
		flow := scheduler.NewTask[script, outcome]("flow")
		prepare := scheduler.NewTask[script, script](echo.Name())
		f.startNode(scheduler.WithHandler(flow, func(ctx context.Context, s script) (outcome, error) {
			return work.From(ctx, "work", prepare.Step(ctx, "prepare", s), apitest.ExactBackoff(0, 1)).Wait(ctx)
		}))
		f.startWorker(workerConfig{})

		// The first step's result is the second one's input.
		run := apitest.Enqueue(f.T, f.s, flow, script{Pad: 3})
		step := func() string { return apitest.Steps(f.T, f.s, run.ID())["work"].ID.String() }
		got := result(f, run)
		apitest.WantEqual(f.T, "outcome", got, outcome{Worker: "press", Attempt: 1, Key: step(), Padding: "xxx"})
	})
}

func TestRun_WithCodec(t *testing.T) {
	conform(t, func(f *fixture) {
		f.startNode(scheduler.WithCodec(reverseCodec{}))
		bare := f.startWorker(workerConfig{Name: "bare"})
		run := apitest.Enqueue(f.T, f.s, pay, script{Name: "secret"})
		f.until("an attempt", func() bool { return len(f.get(run).Attempts) > 0 })
		if a := f.get(run).Attempts[0]; a.Outcome != "unreadable" || !strings.Contains(a.Error, "no codec") {
			f.Errorf("attempt without the codec = %+v", a)
		}
		bare.terminate()
		bare.wantExit(0)

		// The handler was never called, so even this at-most-once run gets another attempt.
		f.startWorker(workerConfig{Codec: true})
		apitest.WantEqual(f.T, "worker", result(f, run).Worker, "press")
		if stored := f.get(run).Result; strings.Contains(string(stored), "press") {
			f.Errorf("stored result = %s, want it encoded", stored)
		}
		apitest.WantEqual(f.T, "checkpoint", result(f, f.enqueue(script{Checkpoint: "page 7", FailUntil: 2})).Resumed, "page 7")
	})
}
