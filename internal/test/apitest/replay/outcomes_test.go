package replay_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// checkout pays by card, or else by wallet, and then ships.
func checkout(card, others handlerFunc) handlerFunc {
	return func(ctx context.Context, _ string) (string, error) {
		if _, err := card(ctx, "card"); err != nil {
			if _, err := others(ctx, "wallet"); err != nil {
				return "", err
			}
		}
		return others(ctx, "ship")
	}
}

func TestLongRetry_KeepsHandledFailures(t *testing.T) {
	byCard := func(card func(ctx context.Context) error) func(*fixture) handlerFunc {
		return func(*fixture) handlerFunc {
			return checkout(func(ctx context.Context, _ string) (string, error) { return "", card(ctx) }, step)
		}
	}
	for name, handler := range map[string]func(*fixture) handlerFunc{
		"task":   func(*fixture) handlerFunc { return checkout(step, step) },
		"inline": func(f *fixture) handlerFunc { return checkout(f.inline, f.inline) },
		"skipped": byCard(func(ctx context.Context) error {
			_, err := effect.From(ctx, "capture", effect.Step(ctx, "card", "card")).Wait(ctx)
			return err
		}),
		"expired signal": byCard(func(ctx context.Context) error {
			_, err := effect.From(ctx, "card", reply.Next(ctx, scheduler.ExpireAfter(time.Second))).Wait(ctx)
			return err
		}),
		"canceled after a deadline": byCard(func(ctx context.Context) error {
			card := effect.Step(ctx, "card", "card", scheduler.In(time.Minute))
			_, err := waitBriefly(ctx, card)
			if card.Cancel(ctx) != nil {
				return nil //nolint:nilerr // too late to cancel: the card was charged
			}
			return err
		}),
		"failed after a deadline": byCard(func(ctx context.Context) error {
			_, err := waitBriefly(ctx, effect.Step(ctx, "card", "card", scheduler.In(6*time.Second)))
			return errors.Join(err, scheduler.Sleep(ctx, "pause", 5*time.Second))
		}),
		"child": func(*fixture) handlerFunc {
			return func(ctx context.Context, _ string) (string, error) {
				order := child.Step(ctx, "order", "")
				effect.From(ctx, "refund", order, scheduler.Undo())
				return order.Wait(ctx)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.failSteps("card", "ship")
				f.run(handler(f), scheduler.WithHandler(child, checkout(step, step)))
				f.retry(scheduler.Failed, "ship")
				_ = reply.Send(t.Context(), f.s, f.id, "card") // too late either way
				f.retry(scheduler.Failed)
				f.wantResult("ship")
				f.wantEffects("wallet", "ship")
			})
		})
	}
}

func TestRetry_KeepsHandledFailureAfterCancel(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk()
		f.failSteps("card")
		f.run(func(ctx context.Context, _ string) (string, error) {
			return child.Step(ctx, "order", "").Wait(ctx)
		}, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			out, err := checkout(step, step)(ctx, "")
			return out, errors.Join(err, scheduler.Sleep(ctx, "transit", long))
		}))
		f.must(f.client.Cancel(t.Context(), f.id))
		f.retry(scheduler.Canceled)
		time.Sleep(time.Second)
		f.restart()
		f.wantResult("ship")
		f.wantEffects("wallet", "ship")
	})
}

func TestRetry_RepeatsReturnedFailureAfterReportingIt(t *testing.T) {
	for _, kind := range []string{"task", "inline", "task within inline", "quoted"} {
		t.Run(kind, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.failSteps("ship")
				f.run(func(ctx context.Context, _ string) (out string, err error) {
					switch kind {
					case "inline":
						out, err = f.inline(ctx, "ship")
					case "task within inline":
						out, err = scheduler.Step(ctx, "outer", func(ctx context.Context) (string, error) { return step(ctx, "ship") })
					default:
						out, err = step(ctx, "ship")
					}
					if err != nil {
						if _, _ = step(ctx, "alert"); kind == "quoted" {
							err = scheduler.Permanent(fmt.Errorf("shipping: %v", err))
						}
					}
					return out, err
				})
				f.retry(scheduler.Failed)
				f.wantResult("ship")
				f.wantEffects("alert", "ship")
			})
		})
	}
}

func TestRetry_RepeatsAllFailuresOfAFanOut(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("a", "b")
		f.run(func(ctx context.Context, _ string) (string, error) {
			a, b := effect.Step(ctx, "a", "a"), effect.Step(ctx, "b", "b", scheduler.In(time.Second))
			_, errA := a.Wait(ctx)
			if _, errB := b.Wait(ctx); errA != nil || errB != nil {
				return "", scheduler.Permanent(errors.New("some failed"))
			}
			return "done", nil
		})
		f.retry(scheduler.Failed)
		f.wantResult("done")
		f.wantEffects("a", "b")
	})
}

func TestRetry_DoesNotBlameStepForSharedSentinel(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("card", "ship")
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, err := scheduler.Step(ctx, "card", func(ctx context.Context) (string, error) {
				out, err := f.do(ctx, "card")
				return out, errors.Unwrap(err)
			})
			if err != nil {
				_, _ = step(ctx, "wallet")
			}
			return f.do(ctx, "ship")
		})
		f.retry(scheduler.Failed)
		f.wantResult("ship")
		f.wantEffects("wallet", "ship")
	})
}

func TestStep_RecordsFailureBeforeFallbackRuns(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("card")
		f.run(checkout(f.inline, func(ctx context.Context, name string) (string, error) {
			return scheduler.Step(ctx, name, func(ctx context.Context) (string, error) {
				if f.failSteps(); scheduler.Current(ctx).Attempt() == 1 {
					panic("the wallet may have been charged")
				}
				return f.do(ctx, name)
			})
		}))
		f.wantResult("ship")
		f.wantEffects("wallet", "ship")
	})
}

func TestStep_RetriesConcurrentFailures(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			var wg sync.WaitGroup
			errs := make([]error, 3)
			for i := range errs {
				wg.Go(func() {
					time.Sleep(time.Duration(i) * time.Second)
					_, errs[i] = scheduler.Step(ctx, fmt.Sprint(i), func(ctx context.Context) (int, error) {
						if scheduler.Current(ctx).Attempt() == 1 {
							return 0, errBroken
						}
						return i, nil
					})
				})
			}
			wg.Wait()
			return "done", errors.Join(errs...)
		})
		f.wantResult("done")
	})
}

type statusError struct{ Code int }

func (e *statusError) Error() string        { return fmt.Sprint("status ", e.Code) }
func (e *statusError) Is(target error) bool { return e.Code == 500 && target == errBroken }

func TestStep_ReplaysErrors(t *testing.T) {
	failures := []error{
		io.EOF, fmt.Errorf("read: %w", io.EOF), fmt.Errorf("read: %v", io.EOF), errors.Join(errBroken, context.DeadlineExceeded),
		&fs.PathError{Op: "open", Path: "a", Err: syscall.ENOENT}, &statusError{500}, &statusError{404}, scheduler.Permanent(io.EOF),
	}
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var seen apitest.LineRecorder
		f.codec = flakyCodec{}
		f.run(func(ctx context.Context, _ string) (string, error) {
			for i, failure := range failures {
				n, err := scheduler.Step(ctx, fmt.Sprint(i), func(context.Context) (int, error) { return i, failure })
				status, _ := errors.AsType[*statusError](err)
				path, _ := errors.AsType[*fs.PathError](err)
				seen.Add("%v", []any{
					n, err, status, path, scheduler.IsPermanent(err),
					errors.Is(err, io.EOF), errors.Is(err, errBroken), errors.Is(err, fs.ErrNotExist), errors.Is(err, context.DeadlineExceeded),
				})
			}
			return reply.Next(ctx).Wait(ctx)
		})
		first := seen.Take()
		f.send("go")
		f.wantResult("go")
		apitest.WantLines(t, "replay", seen.Take(), first...)
	})
}

func TestWait_ReplaysMissedDeadlines(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			paid := reply.Next(ctx)
			for missed := 0; ; missed++ {
				if _, err := waitBriefly(ctx, paid); !errors.Is(err, context.DeadlineExceeded) {
					return fmt.Sprint(missed, err), scheduler.Sleep(ctx, "pause", long)
				}
			}
		})
		time.Sleep(11 * time.Second)
		f.send("paid")
		f.wantResult("2 <nil>")
	})
}

func TestWait_ReplaysResultAfterItsDeadline(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		due := time.Now().Add(10 * time.Second)
		f.run(func(ctx context.Context, _ string) (string, error) {
			untilDue, cancel := context.WithDeadline(ctx, due)
			defer cancel()
			out, err := step(untilDue, "card")
			return fmt.Sprint(out, " ", err), scheduler.Sleep(ctx, "pause", long)
		})
		f.wantResult("card <nil>")
	})
}

func TestWait_ReplaysOutcomeOfAnotherRun(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		other := scheduler.NewRunID()
		f.failSteps("card")
		f.serve(func(ctx context.Context, _ string) (string, error) {
			card := effect.Future(scheduler.Current(ctx).Client(), other)
			_, before := card.Wait(ctx)
			_, _ = reply.Next(ctx).Wait(ctx)
			after, err := card.Wait(ctx)
			_, _ = reply.Next(ctx).Wait(ctx)
			failed, ok := errors.AsType[*scheduler.RunError](before)
			return fmt.Sprint(ok && failed.Run == other, " ", after), err
		})
		apitest.Enqueue(t, f.s, effect, "card", scheduler.WithID(other))
		f.enqueue()
		f.failSteps()
		f.must(f.s.RetryNow(t.Context(), other))
		f.send("1", "2")
		f.wantResult("true card")
	})
}

func TestWait_HidesCodecFailureFromHandler(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var decoded atomic.Int32 // first the step's input, then its result
		f.codec = flakyCodec{func(data []byte) bool { return string(data) == `"card"` && decoded.Add(1) == 2 }}
		f.run(checkout(step, step))
		f.wantResult("ship")
		f.wantEffects("card", "ship")
	})
}

func TestDeclaredStep_ExistsForLaterCalls(t *testing.T) {
	for name, call := range map[string]func(context.Context, scheduler.Client, scheduler.RunID) error{
		"Get": func(ctx context.Context, c scheduler.Client, id scheduler.RunID) error {
			_, err := c.Get(ctx, id)
			return err
		},
		"Await": func(ctx context.Context, c scheduler.Client, id scheduler.RunID) error {
			_, err := c.Await(ctx, id)
			return err
		},
		"Cancel": func(ctx context.Context, c scheduler.Client, id scheduler.RunID) error { return c.Cancel(ctx, id) },
		"Signal": func(ctx context.Context, c scheduler.Client, id scheduler.RunID) error {
			return reply.Send(ctx, c, id, "")
		},
		"Enqueue": func(ctx context.Context, c scheduler.Client, _ scheduler.RunID) error {
			_, err := effect.Enqueue(ctx, c, "")
			return err
		},
		"Checkpoint": func(ctx context.Context, _ scheduler.Client, _ scheduler.RunID) error {
			return scheduler.Current(ctx).Checkpoint(1)
		},
		"Wait for another run": func(ctx context.Context, c scheduler.Client, _ scheduler.RunID) error {
			_, _ = effect.Future(c, scheduler.NewRunID()).Wait(ctx)
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.run(func(ctx context.Context, _ string) (string, error) {
					id := effect.Step(ctx, "later", "later", scheduler.In(time.Second)).ID()
					err := call(ctx, scheduler.Current(ctx).Client(), id)
					_, outside := f.s.Get(t.Context(), id)
					return fmt.Sprint(err, outside), nil
				})
				f.wantResult("<nil> <nil>")
			})
		})
	}
}

func TestDeclaredStep_SurvivesReplayOfEnclosingInlineStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, _ = scheduler.Step(ctx, "outer", func(ctx context.Context) (int, error) {
				effect.Step(ctx, "mail", "mail", scheduler.In(10*time.Second))
				return 0, nil
			})
			return reply.Next(ctx).Wait(ctx)
		})
		f.send("go")
		f.wantResult("go")
		f.wantEffects("mail")
	})
}

func TestVersion_DependsOnProgressOfRun(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var latest atomic.Int32
		f.run(func(ctx context.Context, _ string) (string, error) {
			var versions []int
			for _, change := range []string{"a", "b", "c", "c"} {
				if n := int(latest.Load()); n > 0 {
					v, err := scheduler.Version(ctx, change, n)
					if versions = append(versions, v); err != nil {
						return "", err
					}
				}
				_, _ = reply.Next(ctx).Wait(ctx)
			}
			return fmt.Sprint(versions), nil
		})
		for _, release := range []int32{0, 2, 3, 1} {
			latest.Store(release)
			f.send("next")
		}
		if run := f.explain().Run; run.State.Final() {
			t.Errorf("state after a rollback = %v, want it to wait", run.State)
		}
		latest.Store(3)
		f.wantResult("[0 0 2 2]")
	})
}

func TestVersion_IgnoresStepsInsertedBeforeIt(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var released atomic.Bool
		f.run(func(ctx context.Context, _ string) (string, error) {
			var passed int
			if released.Load() {
				_, _ = scheduler.Step(ctx, "check", func(ctx context.Context) (string, error) { return step(ctx, "nested") })
				_ = scheduler.Sleep(ctx, "first", long)
				_ = scheduler.Sleep(ctx, "second", long)
				passed, _ = scheduler.Version(ctx, "passed", 1)
			}
			_, _ = step(ctx, "ship")
			_, _ = reply.Next(ctx).Wait(ctx)
			ahead, err := scheduler.Version(ctx, "ahead", 1)
			return fmt.Sprint(passed, ahead), err
		})
		released.Store(true)
		f.send("go")
		f.wantResult("0 1")

		f.enqueue()
		f.send("go")
		f.wantResult("1 1")
	})
}

// Level 1 does not record where a step was inserted.
func TestLongVersion_IgnoresStepsInsertedAtLevel1(t *testing.T) {
	for _, level := range []string{"level 1", "upgraded"} {
		t.Run(level, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var released atomic.Bool
				f.onDisk(apitest.WithMaxLevel(1))
				f.run(func(ctx context.Context, _ string) (string, error) {
					var passed int
					if released.Load() {
						_ = scheduler.Sleep(ctx, "inserted", long)
						passed, _ = scheduler.Version(ctx, "passed", 1)
					}
					_, _ = reply.Next(ctx).Wait(ctx)
					ahead, err := scheduler.Version(ctx, "ahead", 1)
					return fmt.Sprint(passed, ahead), err
				})
				released.Store(true)
				if f.send("go"); level == "upgraded" {
					f.restart()
				}
				f.wantResult("0 1")

				f.enqueue()
				f.send("go")
				f.wantResult("1 1")
			})
		})
	}
}

func TestLevel1_RejectsNewFeaturesAndUpgradesInFlight(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk(apitest.WithMaxLevel(1))
		f.failSteps("card", "ship")
		f.run(checkout(step, func(ctx context.Context, name string) (string, error) {
			if _, err := reply.Receive(ctx, "approve "+name).Wait(ctx); err != nil {
				return "", err
			}
			return step(ctx, name)
		}), scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			_, err := scheduler.WaitAny(ctx, "race", scheduler.Timer(ctx, "timer", time.Hour))
			apitest.WantErr(t, "WaitAny", err, scheduler.ErrFormatLevel)
			apitest.WantErr(t, "ContinueAsNew", child.ContinueAsNew(ctx, ""), scheduler.ErrFormatLevel)
			_, err = scheduler.Version(ctx, "change", 1)
			return "", err
		}))
		_, err := apitest.Enqueue(t, f.s, child, "").Wait(t.Context())
		f.must(err)
		apitest.WantErr(t, "WithKey", reply.WithKey("k").Send(t.Context(), f.client, f.id, ""), scheduler.ErrFormatLevel)
		_, err = reply.SendOrStart(t.Context(), f.client, parent.With("", scheduler.Unique("k")), "")
		apitest.WantErr(t, "SendOrStart", err, scheduler.ErrFormatLevel)

		f.send("yes")
		f.restart()
		f.send("yes")
		f.retry(scheduler.Failed)
		f.wantResult("ship")
		f.wantEffects("wallet", "ship")
	})
}

func TestRetry_InfersHandledFailuresOfLevel1Runs(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.onDisk(apitest.WithMaxLevel(1))
		f.failSteps("card", "ship")
		f.run(func(ctx context.Context, _ string) (string, error) {
			if _, err := f.inline(ctx, "card"); err == nil {
				return "", nil
			}
			out, err := child.Step(ctx, "order", "").Wait(ctx)
			if err != nil {
				_, _ = step(ctx, "alert")
			}
			return out, err
		}, scheduler.WithHandler(child, checkout(step, step)))
		f.restart()
		f.retry(scheduler.Failed)
		f.wantResult("ship")
		f.wantEffects("wallet", "alert", "ship")
	})
}

func TestRetry_RepeatsUnobservedFailures(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("label", "pack")
		f.run(func(ctx context.Context, _ string) (string, error) {
			label := effect.Step(ctx, "label", "label")
			_ = scheduler.Sleep(ctx, "pause", time.Second)
			if _, err := step(ctx, "pack"); err != nil {
				return "", err
			}
			return label.Wait(ctx)
		})
		f.retry(scheduler.Failed)
		f.wantResult("label")
	})
}

func TestStep_ReturnsOriginalError(t *testing.T) {
	for name, want := range map[string]error{
		"errno": &fs.PathError{Err: syscall.ENOENT}, "gRPC": grpcstatus.Error(codes.NotFound, "no card"), "custom Is": &statusError{500},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.run(func(ctx context.Context, _ string) (string, error) {
					_, got := scheduler.Step(ctx, "card", func(context.Context) (int, error) { return 0, want })
					return fmt.Sprint(got == want), nil //nolint:errorlint // identity is the point
				})
				f.wantResult("true")
			})
		})
	}
}

func TestStep_ReplaysIsMethodTestedAfterLaterSteps(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, declined := scheduler.Step(ctx, "card", func(context.Context) (int, error) { return 0, &statusError{500} })
			err := scheduler.Sleep(ctx, "pause", long)
			return fmt.Sprint(errors.Is(declined, errBroken)), err
		})
		f.wantResult("true")
	})
}

func TestRetrySteps_RepeatsOnlyNamedFailures(t *testing.T) {
	order := func(ctx context.Context, _ string) (string, error) {
		out, err := checkout(step, step)(ctx, "")
		if err != nil {
			_, _ = step(ctx, "alert")
			return "", scheduler.Permanent(errors.New("order failed"))
		}
		return out, nil
	}
	for name, handler := range map[string]handlerFunc{
		"own step":        order,
		"step of a child": func(ctx context.Context, _ string) (string, error) { return child.Step(ctx, "order", "").Wait(ctx) },
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.failSteps("card", "ship")
				f.run(handler, scheduler.WithHandler(child, order))
				f.retry(scheduler.Failed)
				f.wantState(scheduler.Failed)

				ids := make(map[string]scheduler.RunID)
				for run, err := range f.s.Runs(t.Context(), scheduler.RunFilter{}) {
					f.must(err)
					ids[run.Step] = run.ID
				}
				apitest.WantErr(t, "no steps", f.s.RetrySteps(t.Context(), f.id), scheduler.ErrInvalid)
				apitest.WantErr(t, "the run itself", f.s.RetrySteps(t.Context(), f.id, f.id), scheduler.ErrInvalid)
				apitest.WantErr(t, "successful step", f.s.RetrySteps(t.Context(), f.id, ids["wallet"]), scheduler.ErrConflict)
				f.must(f.s.RetrySteps(t.Context(), f.id, ids["ship"]))
				f.wantResult("ship")
				f.wantEffects("wallet", "alert", "ship")
			})
		})
	}
}
