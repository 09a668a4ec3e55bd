package workflows_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

var errFlaky = errors.New("flaky")

func TestStream_ReaderFollowsUntilTheRunEnds(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		words, next := numbered(40), make(chan struct{})
		s, c := start(handle(flow, func(ctx context.Context) error {
			for _, word := range words {
				if err := say(ctx, word); err != nil {
					return err
				}
				<-next // each item reaches the reader while the handler runs
			}
			return nil
		}))
		id := apitest.Enqueue(t, s, flow, "", scheduler.AtMostOnce()).ID()
		var live []scheduler.StreamItem[string]
		for item, err := range tokens.Read(apitest.Context(t), c, id, 0) {
			apitest.NoError(t, err)
			live = append(live, item)
			next <- struct{}{}
		}
		wantValues(t, live, words)
		apitest.WantState(t, s, id, scheduler.Succeeded)
		for _, offset := range []int64{0, 1, 16, 17, 18, 39, 40, 1 << 40} {
			wantValues(t, read(t, c, id, offset), words[min(offset, 40):])
		}
		apitest.WantEqual(t, "steps", len(apitest.Steps(t, s, id)), 0)
		apitest.WantEqual(t, "other stream", len(apitest.Collect(t, scheduler.NewStream[int]("other").Read(t.Context(), c, id, 0))), 0)
	})
}

func TestStream_StepsAppendToTheOutermostWorkflowOnce(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		s, c := start(speaks,
			handle(flow, func(ctx context.Context) error {
				return errors.Join(
					say(ctx, "a"),
					apitest.ErrOf(scheduler.Step(ctx, "inline", func(ctx context.Context) (int, error) { return 0, say(ctx, "b") })),
					apitest.ErrOf(scheduler.Step(ctx, "outer ctx", func(context.Context) (int, error) { return 0, say(ctx, "c") })),
					scheduler.Sleep(ctx, "nap", time.Minute),
					say(ctx, "d"),
					apitest.ErrOf(child.Step(ctx, "child", "").Wait(ctx)),
					say(ctx, "i"),
				)
			}),
			handle(child, func(ctx context.Context) error {
				return errors.Join(say(ctx, "e"), scheduler.Sleep(ctx, "nap", time.Minute), apitest.ErrOf(speak.Step(ctx, "task", "f g").Wait(ctx)), say(ctx, "h"))
			}))
		id := apitest.Enqueue(t, s, flow, "").ID()
		apitest.WantEqual(t, "items", transcript(t, c, id), "/1:a inline/1:b outer ctx/1:c /1:d child/1:e task/1:f task/1:g child/1:h /1:i")

		step := apitest.Steps(t, s, id)["child"].ID
		apitest.WantEqual(t, "source", read(t, c, id, 4)[0].Run, step)
		apitest.WantErr(t, "reading a step", readError(t, c, step, 0), scheduler.ErrInvalid)
	})
}

func TestStream_WaitingForItemsIsNotSilence(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		type target struct {
			c  scheduler.Client
			id scheduler.RunID
		}
		var source atomic.Pointer[target]
		s, c := start(
			handle(speak, func(ctx context.Context) error {
				time.Sleep(time.Minute)
				return say(ctx, "late")
			}),
			handle(flow, func(ctx context.Context) error {
				for item, err := range tokens.Read(ctx, source.Load().c, source.Load().id, 0) {
					if err := errors.Join(err, say(ctx, item.Value)); err != nil {
						return err
					}
				}
				return nil
			}))
		source.Store(&target{c, apitest.Enqueue(t, s, speak, "").ID()})
		relay := apitest.Enqueue(t, s, flow, "", scheduler.HeartbeatTimeout(5*time.Second)).ID()
		apitest.WantEqual(t, "items", transcript(t, c, relay), "/1:late")
	})
}

func TestStream_Retries(t *testing.T) {
	failOnce := func(ctx context.Context) error {
		if scheduler.Current(ctx).Attempt() == 1 {
			return errFlaky
		}
		return nil
	}
	nap := func(ctx context.Context, name string) { _ = scheduler.Sleep(ctx, name, time.Minute) }
	for name, tc := range map[string]struct {
		handler func(context.Context) error
		want    string
	}{
		"a task starts over": {
			func(ctx context.Context) error { return errors.Join(say(ctx, "a", "b"), failOnce(ctx)) },
			"/1:a /1:b /2:a /2:b",
		},
		"a workflow does not": {
			func(ctx context.Context) error {
				_ = say(ctx, "a")
				nap(ctx, "nap")
				if err := errors.Join(say(ctx, "b"), failOnce(ctx)); err != nil {
					return err
				}
				return say(ctx, "c")
			},
			"/1:a /1:b /1:c",
		},
		"a workflow that failed before its first step": {
			func(ctx context.Context) error {
				if err := failOnce(ctx); err != nil {
					return errors.Join(err, say(ctx, "x", "y"))
				}
				nap(ctx, "nap")
				return say(ctx, "a")
			},
			"/1:x /1:y /2:a",
		},
		"a replay that takes another path": {
			func(ctx context.Context) error {
				nap(ctx, "first")
				_ = say(ctx, "start")
				if _, err := scheduler.Step(ctx, "ask", func(ctx context.Context) (int, error) { return 0, errors.Join(say(ctx, "a"), failOnce(ctx)) }); err != nil {
					return errors.Join(err, say(ctx, "failed"))
				}
				nap(ctx, "second")
				return say(ctx, "done")
			},
			"/1:start ask/1:a /1:failed ask/2:a /1:done",
		},
	} {
		t.Run(name, func(t *testing.T) {
			localAndRemote(t, func(t *testing.T, start starter) {
				s, c := start(handle(flow, tc.handler))
				apitest.WantEqual(t, "items", transcript(t, c, apitest.Enqueue(t, s, flow, "").ID()), tc.want)
			})
		})
	}
}

func TestStream_ContinuesAfterRetryNow(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		var fixed atomic.Bool
		s, c := start(
			handle(speak, func(ctx context.Context) error {
				if err := say(ctx, "try"); err != nil || fixed.Load() {
					return err
				}
				return scheduler.Permanent(errFlaky)
			}),
			handle(child, func(ctx context.Context) error {
				_ = say(ctx, "child")
				return apitest.ErrOf(speak.Step(ctx, "task", "").Wait(ctx))
			}),
			handle(flow, func(ctx context.Context) error {
				_ = say(ctx, "start")
				if _, err := child.Step(ctx, "child", "").Wait(ctx); err != nil {
					_ = say(ctx, "failed")
					return err
				}
				return say(ctx, "done")
			}))
		id := apitest.Enqueue(t, s, flow, "").ID()
		first := read(t, c, id, 0)
		wantValues(t, first, []string{"start", "child", "try", "failed"})

		fixed.Store(true)
		apitest.NoError(t, s.RetryNow(t.Context(), id))
		second := read(t, c, id, 4)
		wantValues(t, second, []string{"try", "done"})
		if second[0].Run == first[2].Run && second[0].Attempt == first[2].Attempt {
			t.Error("the repeated step looks like its first execution")
		}
	})
}

func TestStream_CanceledAttemptCannotAppend(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		late := make(chan error, 1)
		s, c := start(handle(flow, func(ctx context.Context) error {
			_ = say(ctx, "a")
			<-ctx.Done()
			late <- say(context.WithoutCancel(ctx), "late")
			return nil
		}))
		id := apitest.Enqueue(t, s, flow, "").ID()
		for _, err := range tokens.Read(t.Context(), c, id, 0) {
			apitest.NoError(t, err)
			apitest.NoError(t, s.Cancel(t.Context(), id))
		}
		apitest.WantErr(t, "append", <-late, scheduler.ErrCanceled)
		apitest.WantEqual(t, "items", transcript(t, c, id), "/1:a")
	})
}

func TestStream_AttemptThatLostItsLeaseCannotAppend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		cut, stale := make(chan struct{}), make(chan error, 1)
		partition := remotetest.StartWorker(t, s, handle(flow, func(ctx context.Context) error {
			err := say(ctx, "a")
			for <-cut; err == nil; time.Sleep(time.Second) {
				err = say(ctx, "stale")
			}
			stale <- err
			return nil
		}))
		id := apitest.Enqueue(t, s, flow, "").ID()
		time.Sleep(time.Second)
		partition(true)
		close(cut)
		remotetest.StartWorker(t, s, handle(flow, func(ctx context.Context) error {
			err := say(ctx, "b")
			partition(false)
			apitest.WantErr(t, "append", <-stale, scheduler.ErrLeaseLost)
			return err
		}))
		apitest.WantEqual(t, "items", transcript(t, s, id), "/1:a /2:b")
	})
}

func TestStream_RejectsInvalidCalls(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		ended := make(chan context.Context, 1)
		s, c := start(handle(flow, func(ctx context.Context) error {
			apitest.WantErr(t, "large item", say(ctx, strings.Repeat("x", 256<<10)), scheduler.ErrPayloadTooLarge)
			apitest.WantErr(t, "empty name", scheduler.NewStream[int]("").Append(ctx, 1), scheduler.ErrInvalid)
			apitest.WantErr(t, "no JSON form", scheduler.NewStream[func()]("f").Append(ctx, func() {}), scheduler.ErrInvalid)
			ended <- ctx
			return say(ctx, "a")
		}))
		id := apitest.Enqueue(t, s, flow, "").ID()
		apitest.WantEqual(t, "items", transcript(t, c, id), "/1:a")
		apitest.WantErr(t, "after the handler", say(<-ended, "b"), scheduler.ErrInvalid)
		apitest.WantErr(t, "outside a handler", say(t.Context(), "b"), scheduler.ErrInvalid)
		apitest.WantErr(t, "negative offset", readError(t, c, id, -1), scheduler.ErrInvalid)
		apitest.WantErr(t, "unknown run", readError(t, c, scheduler.NewRunID(), 0), scheduler.ErrNotFound)
		apitest.WantErr(t, "no client", readError(t, nil, id, 0), scheduler.ErrInvalid)
		for _, err := range scheduler.NewStream[int]("tokens").Read(t.Context(), c, id, 0) {
			apitest.WantErr(t, "other type", err, scheduler.ErrInvalid)
		}
	})
}

func TestStream_LostItemsFailTheAttempt(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		s, _ := start(scheduler.WithHandler(flow, func(ctx context.Context, in string) (string, error) {
			for i := range 33 {
				_ = scheduler.NewStream[int](fmt.Sprint("stream ", i)).Append(ctx, i)
			}
			if in == "suspends" {
				_ = scheduler.Sleep(ctx, "nap", time.Minute)
			}
			return "", nil
		}))
		for _, in := range []string{"returns", "suspends"} {
			if _, err := apitest.Enqueue(t, s, flow, in).Wait(t.Context()); err == nil || !strings.Contains(err.Error(), "at most 32 streams") {
				t.Errorf("a handler that %s ended with %v, want the limit", in, err)
			}
		}
	})
}

func TestLongStream_LimitsTheSizeOfARun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const fitting = 160
		item := strings.Repeat("x", 32<<20/fitting-32-len(`""`))
		s := apitest.Start(t, handle(flow, func(ctx context.Context) (err error) {
			for err == nil {
				err = errors.Join(say(ctx, item), scheduler.Current(ctx).Checkpoint(0)) // commits each item separately
			}
			apitest.WantErr(t, "append", err, scheduler.ErrPayloadTooLarge)
			return nil
		}))
		id := apitest.Enqueue(t, s, flow, "").ID()
		apitest.WantEqual(t, "last items", len(read(t, s, id, fitting-1)), 1)
		apitest.WantState(t, s, id, scheduler.Failed)
	})
}

func TestStream_RequiresLevel3(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rejected := handle(flow, func(ctx context.Context) error {
			apitest.WantErr(t, "append", say(ctx, "a"), scheduler.ErrFormatLevel)
			return nil
		})
		apitest.Wait(t, apitest.Enqueue(t, apitest.Start(t, apitest.WithMaxLevel(2), rejected), flow, ""))
		s := apitest.Start(t, apitest.WithMaxLevel(2))
		remotetest.StartWorker(t, s, rejected)
		apitest.Wait(t, apitest.Enqueue(t, s, flow, ""))
	})
}

type reversingCodec struct{}

func (reversingCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	data := bytes.Clone(plain)
	slices.Reverse(data)
	return data, nil
}

func (c reversingCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return c.Encode(ctx, r, data)
}

func TestStream_PassesThroughTheCodec(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, speaks, scheduler.WithCodec(reversingCodec{}))
		id := apitest.Enqueue(t, s, speak, "secret").ID()
		apitest.WantEqual(t, "items", transcript(t, s, id), "/1:secret")
		streams, err := apitest.Root.Node(s).Workflows.Streams(store.RunID(id))
		apitest.NoError(t, err)
		if stored := streams[0].Tail; len(stored) == 0 || bytes.Contains(stored, []byte("secret")) {
			t.Errorf("the item is stored as %s", stored)
		}
		if plain, _ := remotetest.NewClient(t, s); readError(t, plain, id, 0) == nil {
			t.Error("a client without the codec read the item")
		}
	})
}

func TestStream_ReadsThroughEmbeddedClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, speaks)
		c, _ := remotetest.NewClient(t, s)
		id := apitest.Enqueue(t, s, speak, "hello").ID()
		apitest.WantEqual(t, "embedded scheduler", transcript(t, struct{ *scheduler.Scheduler }{s}, id), "/1:hello")
		apitest.WantEqual(t, "embedded remote client", transcript(t, struct{ *remote.Client }{c}, id), "/1:hello")
		apitest.WantErr(t, "embedded interface", readError(t, struct{ scheduler.Client }{s}, id, 0), scheduler.ErrInvalid)
		apitest.WantErr(t, "no client", readError(t, nil, id, 0), scheduler.ErrInvalid)
	})
}
