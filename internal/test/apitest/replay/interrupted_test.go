package replay_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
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

func TestLongUndo_DeclaredAfterInterruptedChargeRuns(t *testing.T) {
	for _, variant := range []string{"task", "inline", "return", "child", "timeout", "codec", "restart", "pending cleanup"} {
		t.Run(variant, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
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
				f.wantState(want)
				f.wantEffects("charge", "refund charge", "unlock")
				if variant != "child" {
					apitest.WantErr(t, "RetryNow", f.s.RetryNow(t.Context(), f.id), scheduler.ErrConflict)
				}
			})
		})
	}
}

func TestRetry_KeepsInlineResultOfCanceledRun(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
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
		f.wantResult("ship")
		f.wantEffects("charge", "ship")
	})
}

func TestContinueAsNew_CancelDuringFinallyEndsChain(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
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
		f.id = f.wantState(scheduler.Succeeded).ContinuedAs
		f.wantState(scheduler.Canceled)
		f.wantEffects("charge", "unlock")
	})
}

// On a remote worker, the cancel meets each write of the handler in flight.
func TestLongUndo_RunsWheneverCancelArrives(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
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

// chargeThenUndo declares its first cleanup step after a slow inline step.
func (f *fixture) chargeThenUndo(ctx context.Context, _ string) (string, error) {
	if _, err := f.chargeSlowly(ctx); err != nil {
		return "", err
	}
	effect.Step(ctx, "refund", "refund", scheduler.Undo(), scheduler.In(10*time.Second))
	return step(ctx, "ship")
}

func TestUndo_DeclaredAfterCancelBlocksOverlappingRuns(t *testing.T) {
	for _, by := range []string{"Unique", "KeyLimit", "OverlapReplace"} {
		t.Run(by, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.node = append(f.node, scheduler.WithQueue("default", scheduler.Queue{KeyLimit: 1}))
				f.serve(f.chargeThenUndo)
				switch by {
				case "OverlapReplace":
					f.must(f.s.Schedule(t.Context(), "orders", scheduler.Cron("0 9 * * *"), parent.With(""), scheduler.Overlap(scheduler.OverlapReplace)))
					for range 2 {
						_, err := f.s.RunNow(t.Context(), "orders")
						f.must(err)
						time.Sleep(time.Second)
					}
				default:
					exclusive := map[string]scheduler.RunOption{"Unique": scheduler.Unique("k"), "KeyLimit": scheduler.Key("k")}[by]
					id := apitest.Enqueue(t, f.s, parent, "", exclusive).ID()
					time.Sleep(time.Second)
					f.must(f.s.Cancel(t.Context(), id))
					for range 30 {
						if next, err := f.s.Enqueue(t.Context(), parent.With("", exclusive)); err == nil && next != id {
							break
						}
						time.Sleep(time.Second)
					}
				}
				time.Sleep(30 * time.Second)
				f.wantEffects("charge", "refund", "charge", "ship")
			})
		})
	}
}

func TestUndo_DeclaredAfterCancelIsReportedIfItFails(t *testing.T) {
	for _, work := range []string{"inline step", "no step"} {
		t.Run(work, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.failSteps("refund")
				f.run(func(ctx context.Context, _ string) (string, error) {
					if work == "inline step" {
						return f.chargeThenUndo(ctx, "")
					}
					<-ctx.Done()
					effect.Step(ctx, "refund", "refund", scheduler.Undo(), scheduler.In(10*time.Second))
					return f.do(ctx, "charge")
				})
				f.must(f.s.Cancel(t.Context(), f.id))
				for _, want := range []int{0, 1} {
					time.Sleep(8 * time.Second)
					if got := f.explain().Run.FailedCleanup; len(got) != want {
						t.Errorf("FailedCleanup = %+v, want %d", got, want)
					}
				}
				f.retry(scheduler.Canceled)
				time.Sleep(15 * time.Second)
				f.wantEffects("charge", "refund")
			})
		})
	}
}

func TestUndo_DeclaredAfterCancelSurvivesCrash(t *testing.T) {
	f := &fixture{t: t}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f.t, f.s = t, s.Scheduler
		f.enqueue()
		f.must(s.Cancel(t.Context(), f.id))
		time.Sleep(10 * time.Second)
		s.CrashWorker()
		time.Sleep(2 * time.Minute)
		f.wantEffects("charge", "refund", "unlock")
		time.Sleep(time.Minute)
	}, apitest.Quiet, scheduler.WithHandler(effect, f.do), scheduler.WithHandler(parent, func(ctx context.Context, _ string) (string, error) {
		_, err := f.chargeSlowly(ctx)
		effect.Step(ctx, "unlock", "unlock", scheduler.Finally())
		effect.Step(ctx, "refund", "refund", scheduler.Undo())
		time.Sleep(3 * time.Minute) // outlasts the check, like a process that died here
		return "", err
	}))
}

func TestCancel_FinishesRunWithInlineSteps(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.serve(func(ctx context.Context, _ string) (string, error) {
			return scheduler.Step(ctx, "work", func(ctx context.Context) (string, error) {
				<-ctx.Done()
				time.Sleep(100 * time.Millisecond)
				return "", ctx.Err()
			})
		})
		for range 2 {
			f.id = apitest.Enqueue(t, f.s, parent, "", scheduler.Unique("k")).ID()
			time.Sleep(time.Second)
			f.must(f.client.Cancel(t.Context(), f.id))
			if got := f.explain().Run.State; got != scheduler.Canceled {
				t.Fatalf("state after Cancel = %v, want canceled", got)
			}
		}
	})
}

// The first run is canceled just before it declares its Undo, which must not refund
// the charge of the run that replaces it.
func TestUndo_DeclaredAfterCancelNeverFollowsNextRun(t *testing.T) {
	for _, before := range []string{"no step", "task step"} {
		for _, where := range []string{"root", "child"} {
			t.Run(before+"/"+where, func(t *testing.T) {
				onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
					order := func(ctx context.Context, run string) (string, error) {
						if before == "task step" {
							_, _ = step(ctx, "check")
						}
						if run == "first" {
							time.Sleep(10 * time.Second)
						}
						effect.Step(ctx, "refund", "refund", scheduler.Undo())
						return step(ctx, "charge")
					}
					handler := order
					if where == "child" {
						handler = func(ctx context.Context, run string) (string, error) { return child.Step(ctx, "order", run).Wait(ctx) }
					}
					f.serve(handler, scheduler.WithHandler(child, order))

					id := apitest.Enqueue(t, f.s, parent, "first", scheduler.Unique("k")).ID()
					time.Sleep(time.Second)
					f.must(f.s.Cancel(t.Context(), id))
					for range 30 {
						if next, err := f.s.Enqueue(t.Context(), parent.With("second", scheduler.Unique("k"))); err == nil && next != id {
							break
						}
						time.Sleep(time.Second)
					}
					time.Sleep(30 * time.Second)
					if before == "task step" {
						f.wantEffects("check", "refund", "check", "charge")
					} else {
						f.wantEffects("charge")
					}
				})
			})
		}
	}
}
