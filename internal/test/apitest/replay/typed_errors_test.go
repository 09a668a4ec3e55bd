package replay_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

type decline struct{ Code string }

var (
	declined = scheduler.NewError[decline]("card.declined")
	limited  = scheduler.NewError[int]("limit")
	charge   = scheduler.NewTask[string, string]("charge")

	declines = scheduler.WithHandler(charge, func(_ context.Context, code string) (string, error) { return "", declineWith(code) })
)

func declineWith(code string) error {
	return scheduler.Permanent(fmt.Errorf("charge: %w", declined.With(decline{code})))
}

// reversingCodec hides payloads by reversing them.
type reversingCodec struct{}

func (reversingCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	data := slices.Clone(plain)
	slices.Reverse(data)
	return data, nil
}

func (c reversingCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return c.Encode(ctx, r, data)
}

func (f *fixture) waitError() error {
	return apitest.ErrOf(parent.Future(f.client, f.id).Wait(f.t.Context()))
}

func wantDeclined(t *testing.T, what string, err error, code string) {
	t.Helper()
	if got, ok := declined.Match(err); !ok || got.Code != code {
		t.Errorf("%s: Match(%v) = %v, %v, want code %q", what, err, got, ok, code)
	}
}

func TestLongTypedError_ReachesWorkflowAndClient(t *testing.T) {
	graph := scheduler.NewTask[string, string]("graph")
	handlers := []scheduler.Option{
		declines,
		scheduler.WithHandler(child, func(ctx context.Context, code string) (string, error) {
			return charge.Step(ctx, "charge", code).Wait(ctx)
		}),
		scheduler.WithGraph(graph, func(ctx context.Context, code string) (scheduler.Future[string], error) {
			return effect.From(ctx, "ship", charge.Step(ctx, "charge", code, scheduler.Optional())), nil
		}),
	}
	other := scheduler.NewRunID()
	sources := map[string]handlerFunc{
		"task step": func(ctx context.Context, code string) (string, error) { return charge.Step(ctx, "s", code).Wait(ctx) },
		"child":     func(ctx context.Context, code string) (string, error) { return child.Step(ctx, "s", code).Wait(ctx) },
		"graph":     func(ctx context.Context, code string) (string, error) { return graph.Step(ctx, "s", code).Wait(ctx) },
		"inline": func(ctx context.Context, code string) (string, error) {
			return scheduler.Step(ctx, "s", func(context.Context) (string, error) { return "", declineWith(code) })
		},
		"step in inline": func(ctx context.Context, code string) (string, error) {
			return scheduler.Step(ctx, "s", func(ctx context.Context) (string, error) { return charge.Step(ctx, "inner", code).Wait(ctx) })
		},
		"chain": func(ctx context.Context, code string) (string, error) {
			return effect.From(ctx, "c", effect.From(ctx, "b", charge.Step(ctx, "a", code))).Wait(ctx)
		},
		"chain declared after the failure": func(ctx context.Context, code string) (string, error) {
			first := charge.Step(ctx, "a", code)
			_, _ = first.Wait(ctx)
			return effect.From(ctx, "c", effect.From(ctx, "b", first)).Wait(ctx)
		},
		"another run": func(ctx context.Context, code string) (string, error) {
			c := scheduler.Current(ctx).Client()
			if _, err := scheduler.Step(ctx, "start", func(ctx context.Context) (bool, error) {
				return true, apitest.ErrOf(charge.Enqueue(ctx, c, code, scheduler.WithID(other)))
			}); err != nil {
				return "", err
			}
			return charge.Future(c, other).Wait(ctx)
		},
	}
	for name, source := range sources {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var calls atomic.Int32
				f.codec = reversingCodec{}
				f.run(func(ctx context.Context, _ string) (string, error) {
					_, err := source(ctx, "secret")
					wantDeclined(t, fmt.Sprint("call ", calls.Add(1)), err, "secret")
					return "", errors.Join(scheduler.Sleep(ctx, "replay", long), err, limited.With(7))
				}, handlers...)

				run := f.wantState(scheduler.Failed)
				wantDeclined(t, "client", f.waitError(), "secret")
				if n, _ := limited.Match(f.waitError()); n != 7 || calls.Load() < 2 {
					t.Errorf("joined payload = %d after %d calls, want 7 after a replay", n, calls.Load())
				}
				apitest.WantLines(t, "types", run.ErrorTypes, "card.declined", "limit")
				if bytes.Contains(run.ErrorPayloads, []byte("secret")) || strings.Contains(run.Error, "secret") {
					t.Errorf("the payload is stored in plain text: %s, %q", run.ErrorPayloads, run.Error)
				}
				plain, err := run.Plain(t.Context(), f.client)
				f.must(err)
				apitest.WantEqual(t, "payloads", string(plain.ErrorPayloads), `{"card.declined":{"Code":"secret"},"limit":7}`)
			})
		})
	}
}

func TestTypedError_SurvivesSealingAndRestart(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		if f.remote {
			t.Skip("an idle connection would ping through hours of virtual time")
		}
		f.onDisk()
		f.run(func(context.Context, string) (string, error) { return "", declineWith("lost") })
		time.Sleep(3 * time.Hour)
		f.restart()
		wantDeclined(t, "after a restart", f.waitError(), "lost")
	})
}

func TestTypedError_BelongsToLastFailure(t *testing.T) {
	ends := map[string]struct {
		second error
		option scheduler.RunOption
		state  scheduler.RunState
	}{
		"success":       {nil, scheduler.Timeout(time.Hour), scheduler.Succeeded},
		"same message":  {errors.New("card.declined"), scheduler.Timeout(time.Hour), scheduler.Failed},
		"total timeout": {nil, scheduler.TotalTimeout(3 * time.Second), scheduler.Failed},
	}
	for name, end := range ends {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.serve(func(ctx context.Context, _ string) (string, error) {
					if scheduler.Current(ctx).Attempt() == 1 {
						return "", declined.With(decline{"first"})
					}
					return "", end.second
				})
				f.id = apitest.Enqueue(t, f.s, parent, "", apitest.ExactBackoff(5*time.Second, 2), end.option).ID()
				time.Sleep(time.Second)
				apitest.WantLines(t, "types while retrying", apitest.Get(t, f.s, f.id).ErrorTypes, "card.declined")
				apitest.WantLines(t, "types at the end", f.wantState(end.state).ErrorTypes)
				if got, ok := declined.Match(f.waitError()); ok {
					t.Errorf("Match = %v, want none", got)
				}
			})
		})
	}
}

func TestTypedError_IsInheritedByRestartedChild(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var charges, matches atomic.Int32
		f.failSteps("last")
		f.run(func(ctx context.Context, _ string) (string, error) {
			lock := effect.Step(ctx, "lock", "lock")
			effect.Step(ctx, "unlock", "unlock", scheduler.Finally(), scheduler.Needs(lock))
			if _, err := child.Step(ctx, "child", "", scheduler.Needs(lock)).Wait(ctx); err != nil {
				return "", err
			}
			return step(ctx, "last")
		}, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			_, err := charge.Step(ctx, "charge", "").Wait(ctx)
			wantDeclined(t, "child", err, "1")
			matches.Add(1)
			return step(ctx, "fallback")
		}), scheduler.WithHandler(charge, func(context.Context, string) (string, error) {
			return "", declineWith(fmt.Sprint(charges.Add(1)))
		}))
		f.retry(scheduler.Failed)
		f.wantResult("last")
		if matches.Load() < 2 {
			t.Error("the child did not restart")
		}
	})
}

func TestTypedError_NeedsLevel3(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.node = []scheduler.Option{apitest.WithMaxLevel(2)}
		f.run(func(context.Context, string) (string, error) { return "", declineWith("x") })
		run := f.wantState(scheduler.Failed)
		if run.Attempt != 1 || run.ErrorTypes != nil || !strings.Contains(run.Error, "card.declined (storing a typed error requires format level 3") {
			t.Errorf("attempt %d failed with %q and types %q, want only a note on the level", run.Attempt, run.Error, run.ErrorTypes)
		}
	})
}

func TestTypedError_OverMaxPayloadNeverMatches(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.node = []scheduler.Option{scheduler.WithMaxPayload(1024)}
		large := strings.Repeat("x", 1500)
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, err := scheduler.Step(ctx, "s", func(context.Context) (string, error) { return "", declineWith(large) })
			if _, ok := declined.Match(err); ok || !strings.Contains(err.Error(), "typed error not stored") {
				t.Errorf("inline step: %v matches (%v), or lacks a note", err, ok)
			}
			return "", errors.Join(scheduler.Sleep(ctx, "replay", long), declineWith(large))
		})
		if run := f.wantState(scheduler.Failed); run.Attempt != 1 || run.ErrorTypes != nil || !strings.Contains(run.Error, "typed error not stored") {
			t.Errorf("attempt %d failed with %q and types %q, want only a note on the size", run.Attempt, run.Error, run.ErrorTypes)
		}
	})
}

func TestTypedError_DecodeFailureIsNotAnOutcome(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var reads atomic.Int32
		f.codec = flakyCodec{func(data []byte) bool { return bytes.Contains(data, []byte("card.declined")) && reads.Add(1)%2 == 1 }}
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, err := charge.Step(ctx, "s", "x").Wait(ctx)
			wantDeclined(t, "workflow", err, "x")
			return "", err
		}, declines)
		f.wantState(scheduler.Failed)

		err := f.waitError()
		if _, ok := errors.AsType[*scheduler.RunError](err); !ok || !errors.Is(err, errBroken) {
			t.Errorf("Wait = %v, want a RunError with the codec's error", err)
		}
		wantDeclined(t, "second Wait", f.waitError(), "x")
	})
}

func TestErrorType_RejectsBadInput(t *testing.T) {
	apitest.WantErr(t, "no name", scheduler.ErrorType[int]{}.With(1), scheduler.ErrInvalid)
	apitest.WantErr(t, "reserved name", scheduler.NewError[int]("$x").With(1), scheduler.ErrInvalid)
	apitest.WantErr(t, "not JSON", scheduler.NewError[func()]("f").With(func() {}), scheduler.ErrInvalid)
	apitest.WantErr(t, "too large", declined.With(decline{strings.Repeat("x", 2048)}), scheduler.ErrPayloadTooLarge)
	for _, err := range []error{nil, errors.New("card.declined"), limited.With(1), scheduler.NewError[int]("card.declined").With(1)} {
		if got, ok := declined.Match(err); ok {
			t.Errorf("Match(%v) = %v, want none", err, got)
		}
	}
}
