package workflow_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// chargeSlowly is an inline step that takes five seconds and ignores cancellation.
func (f *fixture) chargeSlowly(ctx context.Context) (string, error) {
	return scheduler.Step(ctx, "charge", func(ctx context.Context) (string, error) {
		time.Sleep(5 * time.Second)
		return f.do(ctx, "charge")
	})
}

// contextCodec fails once its context is done, like the client of a key service.
type contextCodec struct{ flakyCodec }

func (contextCodec) Encode(ctx context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return plain, ctx.Err()
}

func TestUndo_DeclaredAfterInterruptedChargeRuns(t *testing.T) {
	for _, variant := range []string{"task", "inline", "return", "child", "timeout", "codec", "restart", "pending cleanup"} {
		t.Run(variant, func(t *testing.T) {
			everywhere(t, func(t *testing.T, f *fixture) {
				order := func(ctx context.Context, _ string) (string, error) {
					if variant == "pending cleanup" {
						effect.Step(ctx, "unlock", "unlock", scheduler.Finally())
					}
					receipt, err := f.chargeSlowly(ctx)
					if err != nil {
						return "", err
					}
					if variant != "pending cleanup" {
						effect.Step(ctx, "unlock", "unlock", scheduler.Finally())
					}
					effect.Step(ctx, "refund", "refund "+receipt, scheduler.Undo(), scheduler.In(10*time.Second))
					switch variant {
					case "inline":
						return f.inline(ctx, "ship")
					case "return":
						return "", nil
					}
					return step(ctx, "ship")
				}

				handler, want := order, scheduler.Canceled
				switch variant {
				case "child":
					handler = func(ctx context.Context, _ string) (string, error) { return child.Step(ctx, "order", "").Wait(ctx) }
				case "codec":
					f.codec = contextCodec{}
				case "restart":
					f.onDisk()
				}
				if f.serve(handler, scheduler.WithHandler(child, order)); variant == "timeout" {
					f.id, want = apitest.Enqueue(t, f.s, parent, "", scheduler.TotalTimeout(time.Second)).ID(), scheduler.Failed
				} else {
					f.enqueue()
					f.must(f.client.Cancel(t.Context(), f.id))
				}

				if time.Sleep(7 * time.Second); variant == "restart" {
					f.restart()
				}
				time.Sleep(20 * time.Second)
				f.finishes(want)
				f.wantEffects("charge", "refund charge", "unlock")
				if variant != "child" {
					apitest.WantErr(t, "RetryNow", f.s.RetryNow(t.Context(), f.id), scheduler.ErrConflict)
				}
			})
		})
	}
}

func TestRetry_KeepsInlineResultOfCanceledRun(t *testing.T) {
	everywhere(t, func(t *testing.T, f *fixture) {
		f.onDisk()
		f.run(func(ctx context.Context, _ string) (string, error) {
			if _, err := f.chargeSlowly(ctx); err != nil {
				return "", err
			}
			return f.inline(ctx, "ship")
		})
		f.must(f.client.Cancel(t.Context(), f.id))
		time.Sleep(10 * time.Second)
		f.restart()
		f.wantEffects("charge")
		f.retry(scheduler.Canceled)
		f.returns("ship")
		f.wantEffects("charge", "ship")
	})
}

func TestContinueAsNew_CancelDuringFinallyEndsChain(t *testing.T) {
	everywhere(t, func(t *testing.T, f *fixture) {
		f.onDisk()
		f.run(func(ctx context.Context, _ string) (string, error) {
			effect.Step(ctx, "unlock", "unlock", scheduler.Finally(), scheduler.In(10*time.Second))
			if _, err := step(ctx, "charge"); err != nil {
				return "", err
			}
			return "", parent.ContinueAsNew(ctx, "")
		})
		f.must(f.client.Cancel(t.Context(), f.id))
		f.restart()
		f.id = f.finishes(scheduler.Succeeded).ContinuedAs
		f.finishes(scheduler.Canceled)
		f.wantEffects("charge", "unlock")
	})
}

// On a remote worker, the cancel meets each write of the handler in flight.
func TestUndo_RunsWheneverCancelArrives(t *testing.T) {
	everywhere(t, func(t *testing.T, f *fixture) {
		charging := make(chan struct{})
		f.serve(func(ctx context.Context, _ string) (string, error) {
			_, _ = scheduler.Step(ctx, "charge", func(ctx context.Context) (string, error) {
				charging <- struct{}{}
				time.Sleep(3 * time.Millisecond)
				return f.do(ctx, "charge")
			})
			ship := effect.Step(ctx, "ship", "ship", scheduler.In(time.Minute))
			effect.Step(ctx, "refund", "refund", scheduler.Undo())
			return ship.Wait(ctx)
		})

		var want []string
		for delay := time.Duration(0); delay < 12*time.Millisecond && !t.Failed(); delay += time.Millisecond / 2 {
			id := apitest.Enqueue(t, f.s, parent, "").ID()
			<-charging
			time.Sleep(delay)
			f.must(f.s.Cancel(t.Context(), id))
			time.Sleep(time.Second)
			want = append(want, "charge", "refund")
			f.wantEffects(want...)
		}
	})
}
