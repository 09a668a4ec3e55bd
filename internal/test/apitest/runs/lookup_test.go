package runs_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var (
	board   = scheduler.NewJob[int]("board", apitest.ExactBackoff(time.Second, 1))
	command = scheduler.NewSignal[string]("command")
)

// runBoard publishes each command that it receives, except for three that end the run.
func runBoard(ctx context.Context, _ int) error {
	for {
		switch c, err := command.Next(ctx).Wait(ctx); {
		case err != nil || c == "end":
			return err
		case c == "fail":
			return errors.New("told to fail")
		case c == "continue":
			return board.ContinueAsNew(ctx, 0)
		default:
			if err := scheduler.Publish(ctx, c); err != nil {
				return err
			}
		}
	}
}

// A lookupFixture is a scheduler that executes [board], with the client under test.
type lookupFixture struct {
	t *testing.T
	s *scheduler.Scheduler
	c scheduler.Client
}

// A plainClient has only the methods of [scheduler.Client].
type plainClient struct{ scheduler.Client }

func withLookupClients(t *testing.T, kinds []string, test func(*lookupFixture), opts ...scheduler.Option) {
	t.Helper()
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, append(slices.Clip(opts), scheduler.WithFunc(board, runBoard))...)
				f := &lookupFixture{t, s, s}
				switch kind {
				case "remote":
					f.c, _ = remotetest.NewClient(t, s)
				case "embedded":
					f.c = struct{ *scheduler.Scheduler }{s}
				case "plain":
					f.c = plainClient{s}
				}
				test(f)
			})
		})
	}
}

var (
	findClients  = []string{"local", "remote", "embedded"}
	watchClients = []string{"local", "remote", "plain"}
)

func (f *lookupFixture) start(opts ...scheduler.RunOption) scheduler.RunID {
	f.t.Helper()
	return apitest.Enqueue(f.t, f.s, board, 0, opts...).ID()
}

// send sends commands, and waits after each until even a polling watcher has seen it.
func (f *lookupFixture) send(id scheduler.RunID, commands ...string) {
	f.t.Helper()
	for _, c := range commands {
		apitest.NoError(f.t, command.Send(f.t.Context(), f.s, id, c))
		time.Sleep(2*time.Second + time.Millisecond)
	}
}

// wantFound expects [scheduler.ErrNotFound] if want is zero.
func (f *lookupFixture) wantFound(what string, want scheduler.RunID, opts ...scheduler.RunOption) {
	f.t.Helper()
	run, err := board.Find(f.t.Context(), f.c, "k", opts...)
	if run.ID() != want || want.IsZero() != errors.Is(err, scheduler.ErrNotFound) {
		f.t.Errorf("%s: got run %v and error %v, want %v", what, run.ID(), err, want)
	}
}

// watch records the values of a run, and then "ended" or the error.
func (f *lookupFixture) watch(id scheduler.RunID) *apitest.LineRecorder {
	seen := new(apitest.LineRecorder)
	go func() {
		for state, err := range scheduler.Watch[string](f.t.Context(), f.c, id) {
			if err != nil {
				seen.Add("%v", err)
				return
			}
			seen.Add("%s", state)
		}
		seen.Add("ended")
	}()
	time.Sleep(10 * time.Millisecond) // for a remote client's request
	return seen
}

func TestFind_ReturnsHolderThenLastFinished(t *testing.T) {
	withLookupClients(t, findClients, func(f *lookupFixture) {
		ctx, key := f.t.Context(), scheduler.Unique("k")
		f.start(scheduler.Unique("other key"))
		apitest.Enqueue(f.t, f.s, apitest.Echo, "other task", key)
		f.wantFound("unused key", scheduler.RunID{})

		first := f.start(key)
		f.wantFound("unfinished", first)
		f.send(first, "fail")
		f.wantFound("failed", first)

		second := f.start(key)
		f.wantFound("key reused", second)
		f.send(second, "end")
		f.wantFound("both finished", second)

		apitest.NoError(f.t, f.s.PauseQueue(ctx, scheduler.DefaultQueue))
		apitest.NoError(f.t, f.s.RetryNow(ctx, first))
		f.wantFound("older run retried", first)
		apitest.NoError(f.t, f.s.Cancel(ctx, first))
		f.wantFound("older run finished last", first)

		apitest.NoError(f.t, f.s.DeleteRun(ctx, first))
		f.wantFound("last run deleted", second)
		apitest.NoError(f.t, f.s.DeleteRun(ctx, second))
		f.wantFound("all deleted", scheduler.RunID{})
	}, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
}

func TestFind_FollowsContinueAsNew(t *testing.T) {
	withLookupClients(t, findClients, func(f *lookupFixture) {
		first := f.start(scheduler.Unique("k"), scheduler.UniqueFor(time.Hour))
		f.send(first, "continue")
		second := apitest.Get(f.t, f.s, first).ContinuedAs
		f.wantFound("unfinished chain", second)
		f.send(first, "end")
		f.wantFound("finished chain", second)

		apitest.NoError(f.t, f.s.DeleteRun(f.t.Context(), second))
		f.wantFound("last run deleted", scheduler.RunID{})
	})
}

func TestFind_KeepsTenantsApart(t *testing.T) {
	key, acme, initech := scheduler.Unique("k"), scheduler.ForTenant("acme"), scheduler.ForTenant("initech")
	finder := scheduler.NewTask[int, scheduler.RunID]("finder")
	find := scheduler.WithHandler(finder, func(ctx context.Context, _ int) (scheduler.RunID, error) {
		run, err := board.Find(ctx, scheduler.Current(ctx).Client(), "k")
		return run.ID(), scheduler.Permanent(err)
	})

	withLookupClients(t, findClients, func(f *lookupFixture) {
		a, b := f.start(key, acme, scheduler.UniquePerTenant()), f.start(key, initech, scheduler.UniquePerTenant())
		for _, finish := range []bool{false, true} {
			if finish {
				f.send(a, "end")
				f.send(b, "end")
			}
			f.wantFound("first tenant", a, acme)
			f.wantFound("second tenant", b, initech)
			f.wantFound("no tenant", scheduler.RunID{})
			got, err := apitest.Enqueue(f.t, f.s, finder, 0, acme).Wait(f.t.Context())
			apitest.NoError(f.t, err)
			apitest.WantEqual(f.t, "run found by the tenant's handler", got, a)
		}

		shared := f.start(key, initech)
		f.wantFound("shared key", shared)
		f.wantFound("shared key, its tenant", shared, initech)
		f.wantFound("shared key, held by another tenant", a, acme)
	}, find)
}

func TestFind_UsesRegisteredTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		declared := scheduler.NewTask[string, string]("echo", scheduler.ForTenant("acme"), scheduler.UniquePerTenant())
		s := apitest.Start(t, scheduler.WithHandler(declared, apitest.Echoes))
		want := apitest.Enqueue(t, s, apitest.Echo, "hello", scheduler.Unique("k"))
		got, err := apitest.Echo.Find(t.Context(), s, "k")
		apitest.NoError(t, err)
		apitest.WantEqual(t, "run", got.ID(), want.ID())
	})
}

func TestFind_RejectsInvalidCalls(t *testing.T) {
	withLookupClients(t, findClients[:2], func(f *lookupFixture) {
		ctx := f.t.Context()
		for what, err := range map[string]error{
			"empty key":         apitest.ErrOf(board.Find(ctx, f.c, "")),
			"invalid UTF-8":     apitest.ErrOf(board.Find(ctx, f.c, "\xff")),
			"separator in key":  apitest.ErrOf(board.Find(ctx, f.c, "acme\x00k")),
			"other option":      apitest.ErrOf(board.Find(ctx, f.c, "k", scheduler.InQueue("q"))),
			"nil option":        apitest.ErrOf(board.Find(ctx, f.c, "k", nil)),
			"empty tenant":      apitest.ErrOf(board.Find(ctx, f.c, "k", scheduler.ForTenant(""))),
			"zero task":         apitest.ErrOf(scheduler.Task[int, int]{}.Find(ctx, f.c, "k")),
			"nil client":        apitest.ErrOf(board.Find(ctx, nil, "k")),
			"nil scheduler":     apitest.ErrOf(board.Find(ctx, (*scheduler.Scheduler)(nil), "k")),
			"incomplete client": apitest.ErrOf(board.Find(ctx, plainClient{f.c}, "k")),
		} {
			apitest.WantErr(f.t, what, err, scheduler.ErrInvalid)
		}
	})
}

func TestWatch_FollowsChainToItsEnd(t *testing.T) {
	withLookupClients(t, watchClients, func(f *lookupFixture) {
		id := f.start()
		seen := f.watch(id)
		f.send(id, "a", "a", "b")
		time.Sleep(time.Minute) // longer than a remote client's long poll
		f.send(id, "continue")
		late := f.watch(id)
		f.send(id, "b", "c", "continue", "continue", "fail")

		apitest.WantLines(f.t, "from the start", seen.Take(), "a", "b", "c", "ended")
		apitest.WantLines(f.t, "before the successor published", late.Take(), "b", "c", "ended")
		apitest.WantLines(f.t, "after the end", f.watch(id).Take(), "c", "ended")
	})
}

func TestWatch_NeedsNoTimeToSeeChange(t *testing.T) {
	withLookupClients(t, findClients, func(f *lookupFixture) {
		id := f.start()
		seen := f.watch(id)
		apitest.NoError(f.t, command.Send(f.t.Context(), f.s, id, "a"))
		time.Sleep(50 * time.Millisecond)
		apitest.WantLines(f.t, "values", seen.Take(), "a")
	})
}

func TestWatch_SlowConsumerSkipsToLatest(t *testing.T) {
	withLookupClients(t, watchClients, func(f *lookupFixture) {
		id := f.start()
		f.send(id, "a")
		var seen []string
		for state, err := range scheduler.Watch[string](f.t.Context(), f.c, id) {
			apitest.NoError(f.t, err)
			if seen = append(seen, state); state == "a" {
				f.send(id, "b", "continue", "c", "d", "continue", "end")
			}
		}
		apitest.WantLines(f.t, "values", seen, "a", "d")
	})
}

func TestWatch_FollowsChainAfterFirstRunIsDeleted(t *testing.T) {
	withLookupClients(t, watchClients, func(f *lookupFixture) {
		id := f.start()
		f.send(id, "old", "continue")
		apitest.NoError(f.t, f.s.DeleteRun(f.t.Context(), id))
		seen := f.watch(id)
		f.send(id, "new", "end")
		apitest.WantLines(f.t, "values", seen.Take(), "new", "ended")
	})
}

// A saltedCodec encodes equal values differently, as encryption does.
type saltedCodec struct{ salt *atomic.Uint32 }

func (c saltedCodec) Encode(_ context.Context, r scheduler.Run, plain []byte) ([]byte, error) {
	return fmt.Appendf(nil, "%08x%s%s", c.salt.Add(1), r.Tenant, plain), nil
}

func (saltedCodec) Decode(_ context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return data[8+len(r.Tenant):], nil
}

func TestWatch_DecodesWithCodecAndDropsRepeats(t *testing.T) {
	withLookupClients(t, []string{"local", "plain"}, func(f *lookupFixture) {
		id := f.start(scheduler.ForTenant("acme"))
		seen := f.watch(id)
		f.send(id, "a", "a", "b", "end")
		apitest.WantLines(f.t, "values", seen.Take(), "a", "b", "ended")

		f.c, _ = remotetest.NewClient(f.t, f.s)
		if err := firstError(scheduler.Watch[string](f.t.Context(), f.c, id)); err == nil {
			f.t.Error("a client without the codec got no error")
		}
	}, scheduler.WithCodec(saltedCodec{new(atomic.Uint32)}))
}

func firstError[T any](seq func(func(T, error) bool)) error {
	for _, err := range seq {
		if err != nil {
			return err
		}
	}
	return nil
}

func TestWatch_EndsWithError(t *testing.T) {
	withLookupClients(t, watchClients, func(f *lookupFixture) {
		ctx, id := f.t.Context(), f.start()
		f.send(id, "a")
		apitest.WantErr(f.t, "unknown run", firstError(scheduler.Watch[string](ctx, f.c, scheduler.NewRunID())), scheduler.ErrNotFound)
		apitest.WantErr(f.t, "zero ID", firstError(scheduler.Watch[string](ctx, f.c, scheduler.RunID{})), scheduler.ErrNotFound)
		apitest.WantErr(f.t, "nil client", firstError(scheduler.Watch[string](ctx, nil, id)), scheduler.ErrInvalid)
		if firstError(scheduler.Watch[int](ctx, f.c, id)) == nil {
			f.t.Error("a string was decoded as an int")
		}

		limited, cancel := context.WithTimeout(ctx, 1500*time.Millisecond)
		defer cancel()
		apitest.WantErr(f.t, "deadline", firstError(scheduler.Watch[string](limited, f.c, id)), context.DeadlineExceeded)
	})
}

func TestWatch_EndsAtShutdown(t *testing.T) {
	withLookupClients(t, []string{"local"}, func(f *lookupFixture) {
		id, ended := f.start(), make(chan error)
		go func() { ended <- firstError(scheduler.Watch[string](f.t.Context(), f.c, id)) }()
		synctest.Wait()
		apitest.Shutdown(f.t, f.s)
		apitest.WantErr(f.t, "Watch", <-ended, scheduler.ErrClosed)
	})
}

func TestWatch_InHandlerGivesUpItsSlot(t *testing.T) {
	parent, child := scheduler.NewTask[int, []string]("parent"), scheduler.NewJob[int]("child")
	opts := []scheduler.Option{
		scheduler.WithConcurrency(1),
		scheduler.WithFunc(child, func(ctx context.Context, _ int) error { return scheduler.Publish(ctx, "done") }),
		scheduler.WithHandler(parent, func(ctx context.Context, _ int) (seen []string, _ error) {
			for state, err := range scheduler.Watch[string](ctx, scheduler.Current(ctx).Client(), child.Step(ctx, "child", 0).ID()) {
				if err != nil {
					return nil, scheduler.Permanent(err)
				}
				seen = append(seen, state)
			}
			return seen, nil
		}),
	}
	for _, remote := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var s *scheduler.Scheduler
			if remote {
				s = apitest.Start(t, scheduler.WithTasks("parent", "child"))
				remotetest.StartWorker(t, s, opts...)
			} else {
				s = apitest.Start(t, opts...)
			}
			seen, err := apitest.Enqueue(t, s, parent, 0).Wait(apitest.Context(t))
			apitest.NoError(t, err)
			apitest.WantLines(t, "values", seen, "done")
		})
	}
}

func TestFind_WorksWithTestClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := schedulertest.NewClient(t)
		want, err := board.Enqueue(t.Context(), c, 0, scheduler.Unique("k"))
		apitest.NoError(t, err)
		(&lookupFixture{t: t, c: c}).wantFound("recorded run", want.ID())
		apitest.WantErr(t, "Watch", firstError(scheduler.Watch[string](t.Context(), c, want.ID())), scheduler.ErrInvalid)
	})
}
