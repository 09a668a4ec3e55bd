package replay_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

var guarded = scheduler.WithEdition(2027)

// A scriptedRelease is a handler whose code can be replaced. That code is a list of actions, such
// as "task:charge=card sleep:rest". The text after "=" is a step's effect, and defaults to its name.
type scriptedRelease struct {
	*fixture
	script atomic.Value
	calls  atomic.Int64
}

// runScript starts a run with a single attempt, and lets it reach its first long wait.
func (f *fixture) runScript(script string, opts ...scheduler.Option) *scriptedRelease {
	r := &scriptedRelease{fixture: f}
	r.script.Store(script)
	f.serve(func(ctx context.Context, _ string) (string, error) {
		r.calls.Add(1)
		return "", r.perform(ctx, strings.Fields(r.script.Load().(string)))
	}, opts...)
	f.id = apitest.Enqueue(f.t, f.s, parent, "", apitest.ExactBackoff(time.Second, 1)).ID()
	time.Sleep(5 * time.Minute)
	return r
}

// release replaces the code for half an hour, in which the run is replayed.
func (r *scriptedRelease) release(script string) {
	r.script.Store(script)
	time.Sleep(30 * time.Minute)
}

func (r *scriptedRelease) perform(ctx context.Context, actions []string) (err error) {
	for i, action := range actions {
		kind, name, _ := strings.Cut(action, ":")
		name, what, hasEffect := strings.Cut(name, "=")
		if !hasEffect {
			what = name
		}
		rest := func(ctx context.Context) (int, error) { return 0, r.perform(ctx, actions[i+1:]) }

		switch kind {
		case "task":
			_, err = effect.Step(ctx, name, what).Wait(ctx)
		case "start":
			effect.Step(ctx, name, what)
		case "undo":
			effect.Step(ctx, name, what, scheduler.Undo())
		case "defer":
			defer func() { effect.Step(ctx, name, what, scheduler.Finally()) }() //nolint:revive // it must run when the handler exits
		case "inline":
			_, err = scheduler.Step(ctx, name, func(ctx context.Context) (string, error) { return r.do(ctx, what) })
		case "sleep":
			err = scheduler.Sleep(ctx, name, 10*time.Minute)
		case "version":
			_, err = scheduler.Version(ctx, name, 1)
		case "missing": // a handled inline error
			_, _ = scheduler.Step(ctx, name, func(context.Context) (int, error) { return 0, io.EOF })
		case "fail":
			err = scheduler.Permanent(errBroken)
		case "inside": // the rest, in an inline step
			return apitest.ErrOf(scheduler.Step(ctx, name, rest))
		case "branch": // the rest, concurrently with another branch
			idle := scheduler.Go(ctx, "idle", func(ctx context.Context) (int, error) { return 0, scheduler.Sleep(ctx, "idle", 10*time.Minute) })
			return apitest.ErrOf(scheduler.WaitAll(ctx, []scheduler.Future[int]{idle, scheduler.Go(ctx, name, rest)}))
		case "goroutine":
			var wg sync.WaitGroup
			wg.Go(func() { _, err = effect.Step(ctx, name, what).Wait(ctx) })
			wg.Wait()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func TestLongWorkGuard_WaitsForCompatibleCode(t *testing.T) {
	const (
		sameInput = `"pay" would repeat the recorded step "charge"`
		rollback  = `"old" would run without the recorded step "$version v"`
	)
	for name, tc := range map[string]struct{ good, bad, reason, effects string }{
		"renamed":                {"task:charge=secret sleep:z", "task:pay=secret undo:refund sleep:z", sameInput, "secret"},
		"renamed in a fan-out":   {"start:charge task:b sleep:z", "start:pay=charge task:b sleep:z", sameInput, "b charge"},
		"renamed, not awaited":   {"start:charge sleep:z", "start:pay=charge", sameInput, "charge"},
		"renamed in a branch":    {"branch:b start:charge sleep:z", "branch:b start:pay=charge sleep:z", sameInput, "charge"},
		"renamed in a goroutine": {"goroutine:charge sleep:z", "goroutine:pay=charge sleep:z", sameInput, "charge"},
		"renamed in a long run": {
			"task:a task:b task:c task:d task:e task:f task:g task:charge sleep:z",
			"task:a task:b task:c task:d task:e task:f task:g task:pay=charge sleep:z", sameInput, "a b c charge d e f g",
		},
		"rolled back":             {"version:v task:new sleep:z", "task:old sleep:z", rollback, "new"},
		"rolled back later":       {"version:v task:a task:new sleep:z", "task:a task:old sleep:z", rollback, "a new"},
		"rolled back to inline":   {"version:v inline:new sleep:z", "inline:old sleep:z", rollback, "new"},
		"rolled back in a branch": {"branch:b version:v sleep:z task:new", "branch:b inline:old sleep:z", rollback, "new"},
		"other step after error":  {"missing:card task:trial sleep:z", "missing:card inline:charge sleep:z", `step "card", the replay declares the new step "charge" instead of reaching the recorded step "trial"`, "trial"},
		"failure after error":     {"missing:card task:trial sleep:z", "missing:card fail", `the replay fails instead of reaching the recorded step "trial"`, "trial"},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.codec = saltingCodec{}
				r := f.runScript(tc.good, guarded)
				steps := len(apitest.Steps(t, f.s, f.id))
				r.release(tc.bad)

				f.wantProblem("workflow_incompatible", f.id.String(), tc.reason, "WithAcceptedFindings")
				apitest.WantEqual(t, "steps", len(apitest.Steps(t, f.s, f.id)), steps)
				if reason := apitest.Get(t, f.s, f.id).Error; strings.Contains(reason, "secret") {
					t.Errorf("the error %q quotes an input", reason)
				}

				r.release(tc.good)
				apitest.WantState(t, f.s, f.id, scheduler.Succeeded)
				f.wantProblem("workflow_incompatible")
				f.wantEffectsInAnyOrder(strings.Fields(tc.effects)...)
			})
		})
	}
}

func (f *fixture) wantEffectsInAnyOrder(want ...string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	apitest.WantLines(f.t, "effects", slices.Sorted(slices.Values(f.effects)), want...)
}

// The inserted step suspends the handler, so a later replay meets the rename.
func TestLongWorkGuard_FindsRenameAfterInsertedStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.runScript("task:charge sleep:z", guarded).release("sleep:new task:pay=charge sleep:z")
		f.wantProblem("workflow_incompatible", `"pay" would repeat`)
		f.wantEffects("charge")
	})
}

func TestLongWorkGuard_LetsOtherChangesThrough(t *testing.T) {
	for name, tc := range map[string]struct{ before, after, accepted, effects string }{
		"removed":               {"task:a task:b sleep:z", "task:a sleep:z task:c=b", "", "a b b"},
		"removed timer":         {"task:a sleep:z", "task:a task:c", "", "a c"},
		"moved":                 {"task:a task:b sleep:z", "task:a sleep:z task:c task:b", "", "a b c"},
		"inserted":              {"task:a sleep:z", "task:b task:a sleep:z", "", "a b"},
		"wider fan-out":         {"task:a version:v sleep:z", "start:b=a task:a version:v sleep:z", "", "a a"},
		"behind a version":      {"task:a sleep:z", "version:v task:a sleep:z sleep:y task:b", "", "a b"},
		"version removed":       {"version:v task:a sleep:z", "task:a sleep:z task:b", "", "a b"},
		"deferred cleanup":      {"defer:stop=a missing:m sleep:z task:a", "", "", "a a"},
		"inside an inline step": {"missing:m inside:i version:v inline:a task:b sleep:z task:c=b", "", "", "a b b"},
		"inside a branch's":     {"branch:b missing:m inside:i version:v inline:a sleep:z task:b", "", "", "a b"},

		"accepted rename":   {"task:poll=a sleep:z", "task:check=a task:again=a sleep:y task:last=a", "new-step:parent:check", "a a a a"},
		"accepted rollback": {"version:v task:new sleep:z", "start:old task:b task:c sleep:y task:d", "new-step:parent:o*", "b c d new old"},
		"accepted insert":   {"missing:m sleep:z", "missing:m task:a sleep:y task:b sleep:z", "new-step:parent:a", "a b"},
	} {
		for _, level := range []uint16{store.Level9, store.FormatLevel} {
			t.Run(fmt.Sprint(name, "/level ", level), func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					f.node = []scheduler.Option{apitest.WithMaxLevel(level)}
					r := f.runScript(tc.before, guarded, scheduler.WithAcceptedFindings(strings.Fields(tc.accepted)...))
					r.release(cmp.Or(tc.after, tc.before))
					apitest.WantState(t, f.s, f.id, scheduler.Succeeded)
					f.wantEffectsInAnyOrder(strings.Fields(tc.effects)...)
					if calls := r.calls.Load(); calls > 4 {
						t.Errorf("the handler was called %d times, so a replay has started over", calls)
					}
				})
			})
		}
	}
}

func TestWorkGuard_AcceptedFailureEndsRun(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.runScript("missing:m sleep:z", guarded, scheduler.WithAcceptedFindings("replay-error:parent")).release("missing:m fail")
		apitest.WantState(t, f.s, f.id, scheduler.Failed)
	})
}

func TestWorkGuard_RequiresEdition(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.runScript("task:charge sleep:z").release("task:pay=charge sleep:z")
		apitest.WantState(t, f.s, f.id, scheduler.Succeeded)
		f.wantEffects("charge", "charge")
	})
}

func TestWorkGuard_ExemptsStepsBeforeManualRetry(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		r := f.runScript("version:v task:alert=mail fail", guarded)
		r.script.Store("task:receipt=mail")
		f.retry(scheduler.Failed)
		f.wantState(scheduler.Succeeded)
		f.wantEffects("mail", "mail")
	})
}

// Only the first execution gets the sentinel itself, so unchanged code takes another path.
func TestLongWorkGuard_StopsReplayThatComparesInlineError(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var fixed atomic.Bool
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, err := scheduler.Step(ctx, "find card", func(context.Context) (int, error) { return 0, io.EOF })
			plan := "charge"
			if err == io.EOF || fixed.Load() && errors.Is(err, io.EOF) { //nolint:errorlint // the mistake under test
				plan = "trial"
			}
			return plan, errors.Join(apitest.ErrOf(step(ctx, plan)), scheduler.Sleep(ctx, "rest", long))
		}, guarded)
		time.Sleep(time.Hour)
		f.wantProblem("workflow_incompatible", `"charge"`, `"trial"`, "errors.Is")
		fixed.Store(true)
		f.wantResult("trial")
		f.wantEffects("trial")
	})
}

// Each listing decodes the input of the removed step.
func TestLongWorkGuard_ListsStepsRarely(t *testing.T) {
	const rounds = 20
	for name, tc := range map[string]struct {
		wait func(ctx context.Context, name string) error
		want int64
	}{
		"no unknown step": {func(ctx context.Context, name string) error { return scheduler.Sleep(ctx, name, time.Hour) }, 0},
		"one in each replay": {func(ctx context.Context, name string) error {
			return apitest.ErrOf(scheduler.Step(ctx, name, func(ctx context.Context) (int, error) {
				return 0, scheduler.Sleep(ctx, "inside "+name, time.Hour)
			}))
		}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var calls, decodes atomic.Int64
				f.codec = flakyCodec{fail: func(data []byte) bool {
					if calls.Load() > 1 && string(data) == `"removed"` {
						decodes.Add(1)
					}
					return false
				}}
				f.run(func(ctx context.Context, _ string) (_ string, err error) {
					if calls.Add(1) == 1 {
						effect.Step(ctx, "removed", "removed")
					}
					for i := range 400 {
						scheduler.Timer(ctx, fmt.Sprint("timer ", i), time.Second)
					}
					for i := 0; i < rounds && err == nil; i++ {
						err = tc.wait(ctx, fmt.Sprint("round ", i))
					}
					return "", err
				}, guarded)
				time.Sleep(rounds * time.Hour)
				f.wantState(scheduler.Succeeded)
				apitest.WantEqual(t, "listings", decodes.Load(), tc.want)
			})
		})
	}
}
