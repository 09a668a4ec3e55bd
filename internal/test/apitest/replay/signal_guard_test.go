package replay_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// rawReply sends arbitrary JSON through the client's codec.
func (f *fixture) rawReply(value string) {
	f.t.Helper()
	f.must(scheduler.NewSignal[json.RawMessage](reply.Name()).Send(f.t.Context(), f.client, f.id, json.RawMessage(value)))
}

// payAfter declares a step that needs a signal of type T.
func payAfter[T any](ctx context.Context, opts ...scheduler.StepOption) scheduler.Future[string] {
	return effect.Step(ctx, "pay", "pay", scheduler.Needs(scheduler.NewSignal[T](reply.Name()).Receive(ctx, "approval", opts...)))
}

// paysOnlyFor sends two bad values and a good one.
func (f *fixture) paysOnlyFor(good, bad string) {
	f.t.Helper()
	f.rawReply(bad)
	f.rawReply(bad)
	time.Sleep(10 * time.Second)
	f.wantEffects()
	f.rawReply(good)
	time.Sleep(3 * time.Second)
	f.wantEffects("pay")
	f.wantResult("pay")
	f.wantUnread("undecodable", "undecodable")
}

func TestLongSignal_UndecodableTypeReleasesNoStep(t *testing.T) {
	for name, c := range map[string]struct {
		declare   func(context.Context, ...scheduler.StepOption) scheduler.Future[string]
		good, bad string
	}{
		"negative":      {payAfter[uint64], `18446744073709551615`, `-1`},
		"overflow":      {payAfter[int64], `1`, `9223372036854775808`},
		"float":         {payAfter[[]float64], `[1e9]`, `[1e999]`},
		"custom":        {payAfter[struct{ At time.Time }], `{"At":"2000-01-01T00:00:00Z"}`, `{"At":"soon"}`},
		"map key":       {payAfter[map[int]bool], `{"1":true}`, `{"a":true}`},
		"duplicate key": {payAfter[scheduler.Approval], `{"approved":true}`, `{"approved":1,"approved":true}`},
		"codec":         {payAfter[string], `"yes"`, `1`},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				if name == "codec" {
					if f.codec = (flakyCodec{}); !f.remote {
						t.Skip("a node with the codec rejects the value when it is sent")
					}
				}
				f.run(func(ctx context.Context, _ string) (string, error) { return c.declare(ctx).Wait(ctx) })
				f.paysOnlyFor(c.good, c.bad)
			})
		})
	}
}

func TestSignal_MatchesKeysLikeEncodingJSON(t *testing.T) {
	for name, c := range map[string]struct {
		declare func(context.Context, ...scheduler.StepOption) scheduler.Future[string]
		value   string
		decodes bool
	}{
		"folded key":        {payAfter[struct{ Status string }], `{"ſtatus":1}`, false},
		"folded key, valid": {payAfter[struct{ Status string }], `{"ſtatus":"ok"}`, true},
		"folded field":      {payAfter[struct{ Ποσός int }], `{"ΠΟΣΌΣ":"x"}`, false},
		"unrelated key":     {payAfter[struct{ ID int }], `{"İD":"x"}`, true},
		"no simple fold":    {payAfter[struct{ İl int }], `{"İl":"x"}`, false},
		"fields that fold alike": {payAfter[struct {
			A int    `json:"s"`
			B string `json:"ſ"`
		}], `{"s":1,"ſ":"x"}`, true},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.run(func(ctx context.Context, _ string) (string, error) { return c.declare(ctx).Wait(ctx) })
				err := scheduler.NewSignal[json.RawMessage](reply.Name()).Send(t.Context(), f.client, f.id, json.RawMessage(c.value))
				if c.decodes {
					f.must(err)
					f.wantResult("pay")
				} else if !errors.Is(err, scheduler.ErrInvalid) {
					t.Errorf("Send = %v, want ErrInvalid", err)
				}
			})
		})
	}
}

func TestLongSignal_ValidatedInEveryHandlerState(t *testing.T) {
	for _, state := range []string{"not declared", "no dependents yet", "existing wait", "suspended", "returned", "static graph"} {
		t.Run(state, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.serve(func(ctx context.Context, _ string) (string, error) {
					switch state {
					case "not declared":
						_ = scheduler.Sleep(ctx, "pause", 5*time.Second)
					case "no dependents yet", "existing wait":
						approval := scheduler.NewSignal[uint8](reply.Name()).Next(ctx)
						_ = scheduler.Sleep(ctx, "pause", 5*time.Second)
						return effect.Step(ctx, "pay", "pay", scheduler.Needs(approval)).Wait(ctx)
					case "returned":
						payAfter[uint8](ctx, scheduler.ValidateAfterReturn())
						return "pay", nil
					}
					return payAfter[uint8](ctx).Wait(ctx)
				}, scheduler.WithWorkflow(child, func(ctx context.Context, _ string) (scheduler.Future[string], error) {
					return payAfter[uint8](ctx, scheduler.ValidateAfterReturn()), nil
				}))

				switch state {
				case "static graph":
					f.id = apitest.Enqueue(t, f.s, child, "").ID()
					time.Sleep(time.Second)
				case "existing wait", "suspended":
					f.enqueue()
					time.Sleep(2 * long)
				default:
					f.enqueue()
				}
				f.paysOnlyFor("255", "256")
			})
		})
	}
}

func TestLongSignal_HeldPastExpiryCountsOnlyIfValid(t *testing.T) {
	for value, want := range map[string]scheduler.RunState{"255": scheduler.Succeeded, "256": scheduler.Failed} {
		t.Run(value, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.onDisk()
				f.run(func(ctx context.Context, _ string) (string, error) {
					return payAfter[uint8](ctx, scheduler.ExpireAfter(long+5*time.Second)).Wait(ctx)
				})
				time.Sleep(long)
				f.must(f.s.PauseRun(t.Context(), f.id))
				f.rawReply(value)
				time.Sleep(10 * time.Second)
				f.restart()
				f.must(f.s.ResumeRun(t.Context(), f.id))
				f.wantState(want)
			})
		})
	}
}

func TestSignal_DoesNotReplayReturnedHandler(t *testing.T) {
	for name, sendAfter := range map[string]time.Duration{"before return": 0, "after return": 10 * time.Second} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.run(func(ctx context.Context, _ string) (string, error) {
					time.Sleep(5 * time.Second)
					payAfter[uint8](ctx)
					return f.do(ctx, "announce")
				})
				f.rawReply("256")
				time.Sleep(sendAfter)
				f.rawReply("255")
				f.wantResult("announce")
				f.wantEffects("announce", "pay")
				f.wantUnread("undecodable")
			})
		})
	}
}

// Validation polls the node while the handler runs. A poll that cannot reach the node
// must not keep the handler from going on.
func TestSignal_ValidationDoesNotBlockHandlerDuringOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, remote: true}
		f.run(func(ctx context.Context, _ string) (string, error) {
			paid := payAfter[time.Time](ctx)
			time.Sleep(5 * time.Second)
			effect.Step(ctx, "later", "later")
			_, _ = f.do(ctx, "declared")
			return paid.Wait(ctx)
		})
		f.network.SetCut("worker", "node", true)
		time.Sleep(5 * time.Second)
		f.wantEffects("declared")
		f.network.Heal()
		f.rawReply(`"2000-01-01T00:00:00Z"`)
		f.wantResult("pay")
	})
}
