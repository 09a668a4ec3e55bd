package replay_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestNow_SurvivesReplayAndRetry(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var seen apitest.LineRecorder
		f.failSteps("last")
		f.run(func(ctx context.Context, _ string) (string, error) {
			now, err := scheduler.Now(ctx, "started")
			seen.Add("%v", now)
			if err := errors.Join(err, scheduler.Sleep(ctx, "replay", long)); err != nil {
				return "", err
			}
			return step(ctx, "last")
		})
		f.retry(scheduler.Failed)
		f.wantResult("last")
		times := seen.Take()
		apitest.WantLines(t, "times", times, times[0], times[0], times[0])
	})
}

// idleRecipient returns a run that does not start, and so keeps its signals unread.
func (f *fixture) idleRecipient() scheduler.RunID {
	return apitest.Enqueue(f.t, f.s, effect, "", scheduler.In(24*time.Hour)).ID()
}

// failingResultCodec fails once to encode an empty result, such as that of Signal.Step.
type failingResultCodec struct {
	flakyCodec
	failed *atomic.Bool
}

func (c failingResultCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	if string(plain) == "{}" && !c.failed.Swap(true) {
		return nil, errBroken
	}
	return plain, nil
}

func TestSignalStep_SendsOnce(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var to scheduler.RunID
		var executions apitest.LineRecorder
		lost := new(atomic.Bool)
		f.codec = failingResultCodec{failed: lost} // ends an attempt between sending and recording
		f.failSteps("last")
		f.serve(func(ctx context.Context, _ string) (string, error) {
			lock := effect.Step(ctx, "lock", "lock")
			effect.Step(ctx, "unlock", "unlock", scheduler.Finally(), scheduler.Needs(lock))
			if err := reply.Step(ctx, "tell", to, "parent"); err != nil {
				return "", err
			}
			if _, err := child.Step(ctx, "child", "", scheduler.Needs(lock)).Wait(ctx); err != nil {
				return "", err
			}
			return step(ctx, "last")
		}, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			err := errors.Join(reply.Step(ctx, "tell", to, "a"), reply.Step(ctx, "tell again", to, "b"), scheduler.Sleep(ctx, "replay", long))
			executions.Add("child")
			return "", err
		}))
		to = f.idleRecipient()
		f.enqueue()
		f.retry(scheduler.Failed)
		f.wantResult("last")

		apitest.WantLines(t, "executions", executions.Take(), "child", "child")
		if got := apitest.Get(t, f.s, to).UnreadSignals; len(got) != 3 || !lost.Load() {
			t.Errorf("got %d signals (a record was lost: %v), want 3 despite a lost record", len(got), lost.Load())
		}
	})
}

func TestLongSignalStep_SendsOnceToRecipientThatForgetsTheKey(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		other := scheduler.NewSignal[int]("other")
		f.codec = failingResultCodec{failed: new(atomic.Bool)}
		f.serve(func(ctx context.Context, to string) (string, error) {
			id, _ := scheduler.ParseRunID(to)
			return "sent", reply.Step(ctx, "tell", id, "x")
		}, scheduler.WithHandler(child, func(ctx context.Context, _ string) (string, error) {
			if _, err := other.Next(ctx).Wait(ctx); err != nil {
				return "", err
			}
			return "", scheduler.Sleep(ctx, "stay", time.Hour)
		}))
		to := apitest.Enqueue(t, f.s, child, "").ID()
		f.id = apitest.Enqueue(t, f.s, parent, to.String(), apitest.ExactBackoff(20*time.Second, 2)).ID()
		time.Sleep(time.Second)

		// A full inbox rejects a second delivery, so the workflow succeeds only without one.
		for i := range 1000 {
			f.must(other.WithKey(fmt.Sprint(i)).Send(t.Context(), f.s, to, i))
		}
		f.wantResult("sent")
		apitest.WantEqual(t, "attempts", apitest.Get(t, f.s, f.id).Attempt, 2)
		apitest.WantEqual(t, "unread signals", len(apitest.Get(t, f.s, to).UnreadSignals), 1000)
	})
}

func TestSignalStep_RecordsRejection(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		to := scheduler.NewRunID()
		f.run(func(ctx context.Context, _ string) (string, error) {
			expired, cancel := context.WithTimeout(ctx, 0)
			defer cancel()
			err := reply.Step(expired, "tell", to, "x")
			return fmt.Sprint(errors.Is(err, scheduler.ErrNotFound)), scheduler.Sleep(ctx, "replay", long)
		})
		apitest.Enqueue(t, f.s, effect, "", scheduler.In(time.Hour), scheduler.WithID(to))
		f.wantResult("true")
		apitest.WantEqual(t, "signals", len(apitest.Get(t, f.s, to).UnreadSignals), 0)
		apitest.WantErr(t, "outside a handler", reply.Step(t.Context(), "tell", to, "x"), scheduler.ErrInvalid)
	})
}

func (f *fixture) wantLog(want ...string) {
	f.t.Helper()
	time.Sleep(time.Second)
	var got []string
	for _, line := range apitest.Collect(f.t, f.s.Logs(f.t.Context(), f.id, scheduler.LogFilter{})) {
		got = append(got, line.Text)
	}
	apitest.WantLines(f.t, "log", got, want...)
}

func TestWorkflowLogger_LogsEachRecordOnce(t *testing.T) {
	for _, forced := range []bool{false, true} {
		t.Run(fmt.Sprint("forced replays: ", forced), func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				var opts []scheduler.Option
				if forced && !f.remote {
					opts = append(opts, schedulertest.ForceReplay(t))
				}
				f.run(func(ctx context.Context, _ string) (string, error) {
					log := scheduler.WorkflowLogger(ctx)
					defer log.Info("deferred")
					log.With("k", 1).Info("start")
					_, err := scheduler.Step(ctx, "inline", func(context.Context) (int, error) {
						log.Info("inline")
						return 0, nil
					})
					timers := []scheduler.Future[scheduler.None]{scheduler.Timer(ctx, "a", time.Second), scheduler.Timer(ctx, "b", long), scheduler.Timer(ctx, "c", 2*long)}
					for _, timer := range timers {
						log.Info("waiting")
						err = errors.Join(err, apitest.ErrOf(timer.Wait(ctx)))
					}
					log.Info("end")
					return "", err
				}, opts...)
				f.wantState(scheduler.Succeeded)
				f.wantLog("start k=1", "inline", "waiting", "waiting", "waiting", "end", "deferred")
			})
		})
	}
}

func TestWorkflowLogger_LogsWhatARetryRepeats(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.failSteps("pay")
		f.run(func(ctx context.Context, _ string) (string, error) {
			log := scheduler.WorkflowLogger(ctx)
			log.Info("start")
			_, err := step(ctx, "pay")
			log.Info("paid", "ok", err == nil)
			return "", errors.Join(err, scheduler.Sleep(ctx, "later", long))
		})
		f.retry(scheduler.Failed)
		f.wantState(scheduler.Succeeded)
		f.wantLog("start", "paid ok=false", "paid ok=true")
	})
}
