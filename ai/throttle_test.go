package ai_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestThrottle_SharesCPUBudgetAcrossCallers(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, _ *schedulertest.Scheduler, a *ai.Advisor) {
		const slice, slices, callers = 200 * time.Microsecond, 1000, 3
		started := time.Now()
		var all sync.WaitGroup
		for range callers {
			all.Go(func() {
				ctx := ai.Throttle(t.Context(), a)
				for range slices {
					time.Sleep(slice) // simulates CPU work in virtual time
					if err := ctx.Err(); err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		if worked, took := callers*slices*slice, time.Since(started)+time.Minute; took < 200*worked || took > 201*worked {
			t.Errorf("%v of work took %v including the initial credit, want 200 times as long", worked, took)
		}

		ctx, cancel := context.WithCancel(t.Context())
		throttled := ai.Throttle(ctx, a)
		time.Sleep(time.Hour)
		started = time.Now()
		if err := throttled.Err(); err != nil || time.Since(started) > time.Millisecond {
			t.Errorf("paused for %v after an idle hour, %v", time.Since(started), err)
		}
		time.Sleep(slice)
		cancel()
		started = time.Now()
		if err := throttled.Err(); !errors.Is(err, context.Canceled) || time.Since(started) > 0 {
			t.Errorf("got %v after %v, want immediate cancellation", err, time.Since(started))
		}
	})
}

func TestThrottle_BackgroundWorkDoesNotDelayRequests(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, _ *schedulertest.Scheduler, a *ai.Advisor) {
		work := func(ctx context.Context) time.Duration {
			started := time.Now()
			for i := 0; i < 500 && ctx.Err() == nil; i++ {
				time.Sleep(200 * time.Microsecond) // simulates CPU work in virtual time
			}
			return time.Since(started)
		}
		if took := work(ai.ThrottleBackground(t.Context(), a)); took < 15*time.Second {
			t.Errorf("100 ms of background work took %v, want it throttled", took)
		}
		if took := work(ai.Throttle(t.Context(), a)); took > time.Second {
			t.Errorf("a request of 100 ms took %v, want a burst", took)
		}
	})
}

// The pass is blocked until finishPass, so a request that waited for it would never return.
func TestTools_AnswerDuringSlowAnalysis(t *testing.T) {
	withSchedules(t, 1, func(t *testing.T, s *scheduler.Scheduler, a *ai.Advisor) {
		gate := make(chan struct{})
		ai.SetPassHook(a, func() { <-gate })
		star := func(id string) {
			apitest.NoError(t, s.Schedule(t.Context(), id, scheduler.Cron("* 0 * * *"), apitest.Echo.With("")))
		}
		finishPass := func() {
			close(gate)
			synctest.Wait()
		}

		star("early")
		wantResult(t, a, reader, "findings", `{}`, "only health problems", "!star-minute")
		wantResult(t, a, reader, "overview", `{}`, "only health problems")
		r, err := a.Analyze(t.Context(), ai.Subject{Schedule: "early"})
		apitest.NoError(t, err)
		if !slices.ContainsFunc(r.Facts, func(f ai.Fact) bool { return f.Name == "missing" }) {
			t.Errorf("got facts %v, want one about the missing findings", r.Facts)
		}
		finishPass()
		wantResult(t, a, reader, "findings", `{}`, `"early"`, "!in progress")

		time.Sleep(time.Hour)
		gate = make(chan struct{})
		star("newer")
		wantResult(t, a, reader, "findings", `{}`, `"early"`, `!"newer"`, "other findings are from")
		finishPass()
		wantResult(t, a, reader, "findings", `{}`, `"early"`, `"newer"`, "!in progress")
	})
}

// An enqueue must succeed at every point where the advisor can pause.
func TestThrottle_HoldsNoLocksWhilePaused(t *testing.T) {
	t.Parallel()
	for place, opts := range map[string][]scheduler.Option{"memory": nil, "disk": {scheduler.WithDataDir(t.TempDir())}} {
		t.Run(place, func(t *testing.T) {
			t.Parallel()
			s := apitest.StartRealTime(t, append(new(testApp).options(), opts...)...)
			a := newAdvisor(t, s, ai.Config{})

			var at []string // call stacks already checked
			ai.SetPauseHook(a, func() {
				callers := make([]uintptr, 30)
				n := runtime.Callers(0, callers)
				if where := fmt.Sprint(callers[:n]); !slices.Contains(at, where) {
					at = append(at, where)
					soon, cancel := context.WithTimeout(t.Context(), time.Minute)
					defer cancel()
					if _, err := Pay.Enqueue(soon, s, 1, scheduler.In(time.Hour)); err != nil {
						t.Errorf("enqueue during a pause: %v, at\n%s", err, stack())
					}
				}
			})

			f := apitest.Enqueue(t, s, Pay, 1, scheduler.In(time.Hour))
			if _, err := a.Findings(t.Context()); err != nil {
				t.Error(err)
			}
			for tool, input := range map[string]string{
				"overview": `{}`, "list_runs": `{}`, "get_run": fmt.Sprintf(`{"id": %q}`, f.ID()), "get_schedule": `{"id": "poll"}`, "forecast": `{}`,
				"failure_groups": `{}`, "propose_change": `{"schedule": "poll", "version": 1, "set": {"timeout": "1m"}, "why": "x"}`,
			} {
				if _, err := a.Call(t.Context(), ai.Caller{Name: "alice", Right: ai.Act}, tool, []byte(input)); err != nil {
					t.Error(err)
				}
			}
			if len(at) < 10 {
				t.Errorf("paused at %d call sites, want at least 10", len(at))
			}
		})
	}
}

func stack() string {
	text := make([]byte, 10_000)
	return strings.TrimSpace(string(text[:runtime.Stack(text, false)]))
}

// No single caller waits long enough, so evaluation must resume across callers.
func TestFindings_ResumeAfterCancellation(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		s.Advance(3 * time.Hour)
		pauses := 0
		ai.SetPauseHook(a, func() { pauses++ })
		if _, err := a.Findings(t.Context()); err != nil {
			t.Fatal(err)
		}
		cancelAt := pauses * 7 / 10

		a = newAdvisor(t, s.Scheduler, ai.Config{})
		for call := 1; ; call++ {
			ctx, cancel := context.WithCancel(t.Context())
			pauses = 0
			ai.SetPauseHook(a, func() {
				if pauses++; pauses == cancelAt {
					cancel()
				}
			})
			_, err := a.Findings(ctx)
			cancel()
			if err == nil {
				return
			}
			if !errors.Is(err, context.Canceled) || call == 5 {
				t.Fatalf("after %d callers: %v", call, err)
			}
		}
	})
}
