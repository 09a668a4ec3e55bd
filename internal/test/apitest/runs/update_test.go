package runs_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A tillOrder adds to a till's total, and then selects what the workflow does.
type tillOrder struct {
	Add  int
	Then string
}

var (
	till     = scheduler.NewTask[int, int]("till")
	tillWork = scheduler.NewTask[int, int]("till work", apitest.ExactBackoff(time.Second, 1))
	ring     = scheduler.NewUpdate[tillOrder, int]("ring")
	soldOut  = scheduler.NewError[int]("out of stock")
)

func runTill(ctx context.Context, total int) (int, error) {
	for i := 0; ; i++ {
		req, err := ring.Receive(ctx, fmt.Sprint("order ", i)).Wait(ctx)
		if err != nil {
			return 0, err
		}
		total += req.Value.Add

		var rejection error
		switch req.Value.Then {
		case "reject":
			total, rejection = total-req.Value.Add, fmt.Errorf("refused: %w", soldOut.With(req.Value.Add))
		case "sleep":
			err = scheduler.Sleep(ctx, fmt.Sprint("sleep ", i), 100*time.Second)
		case "work":
			_, err = tillWork.Step(ctx, fmt.Sprint("work ", i), 0).Wait(ctx)
		case "return silently":
			return total, nil
		case "continue silently":
			return 0, till.ContinueAsNew(ctx, total)
		}
		if err == nil {
			err = req.Reply(ctx, total, rejection)
		}

		switch {
		case err != nil, req.Value.Then == "return":
			return total, err
		case req.Value.Then == "continue":
			return 0, till.ContinueAsNew(ctx, total)
		}
	}
}

// A tillShop is a scheduler whose tillWork fails until it is repaired.
type tillShop struct {
	*testing.T
	s      *scheduler.Scheduler
	c      scheduler.Client
	repair func()
}

// withTills runs test with local and remote components, and with forced replays.
func withTills(t *testing.T, test func(t *tillShop)) {
	for _, mode := range []string{"local", "replayed", "remote"} {
		t.Run(mode, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				repaired := make(chan struct{})
				shop := &tillShop{T: t, repair: func() { close(repaired) }}
				opts := []scheduler.Option{scheduler.WithHandler(till, runTill), scheduler.WithHandler(tillWork, func(context.Context, int) (int, error) {
					select {
					case <-repaired:
						return 0, nil
					default:
						return 0, errors.New("jammed")
					}
				})}
				if mode == "replayed" {
					opts = append(opts, schedulertest.ForceReplay(t))
				}
				if mode == "remote" {
					shop.s = apitest.Start(t)
					remotetest.StartWorker(t, shop.s, opts...)
					shop.c, _ = remotetest.NewClient(t, shop.s)
				} else {
					shop.s = apitest.Start(t, opts...)
					shop.c = shop.s
				}
				test(shop)
			})
		})
	}
}

func (t *tillShop) open(opts ...scheduler.RunOption) scheduler.RunID {
	t.Helper()
	return apitest.Enqueue(t.T, t.s, till, 0, opts...).ID()
}

func (t *tillShop) call(id scheduler.RunID, key string, order tillOrder) (int, error) {
	return ring.WithKey(key).Call(t.Context(), t.c, id, order)
}

func (t *tillShop) want(id scheduler.RunID, key string, order tillOrder, want int) {
	t.Helper()
	if got, err := t.call(id, key, order); got != want || err != nil {
		t.Fatalf("call %q %+v = %d, %v; want %d", key, order, got, err, want)
	}
}

func (t *tillShop) wantErr(id scheduler.RunID, key string, order tillOrder, want error) {
	t.Helper()
	apitest.WantErr(t.T, fmt.Sprintf("call %q %+v", key, order), apitest.ErrOf(t.call(id, key, order)), want)
}

// start makes a call in the background, and lets it be accepted.
func (t *tillShop) start(id scheduler.RunID, key string, order tillOrder) (result func() (int, error)) {
	var total int
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		total, err = t.call(id, key, order)
	}()
	time.Sleep(time.Second)
	return func() (int, error) {
		<-done
		return total, err
	}
}

func (t *tillShop) wantResult(result func() (int, error), want int) {
	t.Helper()
	if got, err := result(); got != want || err != nil {
		t.Fatalf("reply = %d, %v; want %d", got, err, want)
	}
}

func TestUpdate_RepliesOncePerKey(t *testing.T) {
	withTills(t, func(t *tillShop) {
		id := t.open()
		t.want(id, "", tillOrder{Add: 1}, 1)
		t.want(id, "", tillOrder{Add: 1}, 2)
		t.want(id, "a", tillOrder{Add: 10}, 12)
		_, err := t.call(id, "b", tillOrder{Add: 100, Then: "reject"})
		if n, _ := soldOut.Match(err); n != 100 || !errors.Is(err, scheduler.ErrRejected) || !strings.HasSuffix(err.Error(), "refused: out of stock") {
			t.Fatalf("got error %v, want the rejection", err)
		}

		time.Sleep(2 * time.Minute)
		apitest.WantState(t.T, t.s, id, scheduler.Running)
		t.want(id, "a", tillOrder{Add: 999}, 12)
		t.want(id, "c", tillOrder{Add: 1, Then: "return"}, 13)
		apitest.NoError(t.T, apitest.ErrOf(t.s.Await(t.Context(), id)))

		t.want(id, "a", tillOrder{}, 12)
		t.wantErr(id, "b", tillOrder{}, scheduler.ErrRejected)
		t.wantErr(id, "d", tillOrder{}, scheduler.ErrRunEnded)
		t.wantErr(scheduler.NewRunID(), "", tillOrder{}, scheduler.ErrNotFound)

		apitest.NoError(t.T, t.s.DeleteRun(t.Context(), id))
		t.wantErr(id, "a", tillOrder{}, scheduler.ErrNotFound)
	})
}

func TestUpdate_FailsWhenRunEnds(t *testing.T) {
	withTills(t, func(t *tillShop) {
		t.wantErr(t.open(), "", tillOrder{Then: "return silently"}, scheduler.ErrRunEnded)

		id := t.open()
		read, unread := t.start(id, "", tillOrder{Then: "sleep"}), t.start(id, "", tillOrder{})
		if got := apitest.Get(t.T, t.s, id).UnreadSignals; len(got) != 1 || got[0].Name != "ring" || !got[0].Update {
			t.Errorf("UnreadSignals = %+v, want the second request", got)
		}
		apitest.NoError(t.T, t.s.Cancel(t.Context(), id))
		apitest.WantErr(t.T, "read request", apitest.ErrOf(read()), scheduler.ErrRunEnded)
		apitest.WantErr(t.T, "unread request", apitest.ErrOf(unread()), scheduler.ErrRunEnded)
	})
}

func TestUpdate_OutlivesItsCaller(t *testing.T) {
	withTills(t, func(t *tillShop) {
		id := t.open()
		ctx, cancel := context.WithTimeout(t.Context(), 47*time.Second)
		defer cancel()
		_, err := ring.WithKey("a").Call(ctx, t.c, id, tillOrder{Add: 1, Then: "sleep"})
		apitest.WantErr(t.T, "Call", err, context.DeadlineExceeded)
		apitest.WantErr(t.T, "Call", err, scheduler.ErrOutcomeUnknown)

		second := t.start(id, "a", tillOrder{Add: 1})
		t.want(id, "a", tillOrder{Add: 1}, 1)
		t.wantResult(second, 1)
		t.want(id, "", tillOrder{}, 1)
	})
}

func TestUpdate_FollowsContinueAsNew(t *testing.T) {
	withTills(t, func(t *tillShop) {
		id := t.open()
		slow := t.start(id, "a", tillOrder{Add: 1, Then: "sleep"})
		first := t.start(id, "b", tillOrder{Add: 1, Then: "continue"})
		dropped := t.start(id, "c", tillOrder{Add: 1, Then: "continue silently"})
		last := t.start(id, "d", tillOrder{Add: 1})
		t.wantResult(slow, 1)
		t.wantResult(first, 2)
		apitest.WantErr(t.T, "request without a reply", apitest.ErrOf(dropped()), scheduler.ErrRunEnded)
		t.wantResult(last, 4)

		t.want(id, "a", tillOrder{Add: 1}, 1)
		t.wantErr(id, "c", tillOrder{Add: 1}, scheduler.ErrRunEnded)
		t.want(id, "e", tillOrder{Add: 1, Then: "return"}, 5)
		time.Sleep(time.Second)
		t.want(id, "b", tillOrder{}, 2)
	})
}

func TestUpdate_SurvivesRetry(t *testing.T) {
	for name, opts := range map[string][]scheduler.RunOption{"default": nil, "strict": {scheduler.StrictRetry()}} {
		t.Run(name, func(t *testing.T) {
			withTills(t, func(t *tillShop) {
				id := t.open(opts...)
				t.want(id, "a", tillOrder{Add: 1}, 1)
				t.wantErr(id, "b", tillOrder{Add: 1, Then: "work"}, scheduler.ErrRunEnded)
				apitest.NoError(t.T, apitest.ErrOf(t.s.Await(t.Context(), id)))
				t.wantErr(id, "b", tillOrder{}, scheduler.ErrRunEnded)

				t.repair()
				apitest.NoError(t.T, t.s.RetryNow(t.Context(), id))
				t.want(id, "b", tillOrder{Add: 50}, 2)
				t.want(id, "a", tillOrder{Add: 50}, 1)
				t.want(id, "c", tillOrder{Add: 1}, 3)
			})
		})
	}
}

func TestUpdate_WaitsDuringPauseOnFailure(t *testing.T) {
	withTills(t, func(t *tillShop) {
		retried, expired := t.open(scheduler.PauseOnFailure(time.Hour)), t.open(scheduler.PauseOnFailure(time.Minute))
		failing := t.start(retried, "", tillOrder{Add: 1, Then: "work"})
		t.wantErr(expired, "", tillOrder{Then: "work"}, scheduler.ErrRunEnded)
		buffered := t.start(retried, "", tillOrder{Add: 1})

		t.repair()
		apitest.NoError(t.T, t.s.RetryNow(t.Context(), retried))
		t.wantResult(failing, 1)
		t.wantResult(buffered, 2)
	})
}

func TestUpdate_CallOrStartReplacesRunThatLeftRequestUnread(t *testing.T) {
	for name, tc := range map[string]struct {
		opt     scheduler.RunOption
		level   uint16
		outcome error
		starts  bool // the request starts the first run
		want    error
	}{
		"succeeds":           {opt: scheduler.Unique("u"), level: 4},
		"fails":              {opt: scheduler.Unique("u"), level: 4, outcome: scheduler.Permanent(errors.New("jammed")), want: scheduler.ErrRunEnded},
		"keeps its ID":       {opt: scheduler.WithID(scheduler.NewRunID()), level: 4, want: scheduler.ErrRunEnded},
		"started by request": {opt: scheduler.Unique("u"), level: 4, starts: true, want: scheduler.ErrRunEnded},
		"level 3":            {opt: scheduler.Unique("u"), level: 3, want: scheduler.ErrRunEnded},
	} {
		for _, mode := range []string{"local", "remote"} {
			t.Run(name+"/"+mode, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var runs atomic.Int32
					s := apitest.Start(t, apitest.WithMaxLevel(tc.level), scheduler.WithHandler(till, func(ctx context.Context, total int) (int, error) {
						if runs.Add(1) > 1 {
							return runTill(ctx, total)
						}
						ring.Receive(ctx, "never read")
						tillWork.Step(ctx, "close", 0, scheduler.Finally())
						time.Sleep(2 * time.Second)
						return 0, tc.outcome
					}), scheduler.WithHandler(tillWork, func(context.Context, int) (int, error) {
						time.Sleep(time.Minute)
						return 0, nil
					}))
					var c scheduler.Client = s
					if mode == "remote" {
						c, _ = remotetest.NewClient(t, s)
					}
					if !tc.starts {
						apitest.Enqueue(t, s, till, 0, tc.opt)
						time.Sleep(time.Second)
					}

					total, _, err := ring.CallOrStart(t.Context(), c, till.With(10, tc.opt), tillOrder{Add: 1})
					if !errors.Is(err, tc.want) || err == nil && total != 11 || err != nil && runs.Load() != 1 {
						t.Errorf("CallOrStart = %d, %v after %d runs; want the error %v", total, err, runs.Load(), tc.want)
					}
				})
			})
		}
	}
}

func TestUpdate_CallOrStart(t *testing.T) {
	withTills(t, func(t *tillShop) {
		var wg sync.WaitGroup
		totals, ids := make([]int, 5), make([]scheduler.RunID, 5)
		for i := range totals {
			wg.Go(func() {
				var err error
				if totals[i], ids[i], err = ring.CallOrStart(t.Context(), t.c, till.With(10, scheduler.Unique("u")), tillOrder{Add: 1}); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		apitest.WantEqual(t.T, "totals", slices.Sorted(slices.Values(totals)), []int{11, 12, 13, 14, 15})
		apitest.WantEqual(t.T, "runs", len(slices.Compact(ids)), 1)

		once := till.With(0, scheduler.WithID(scheduler.NewRunID()))
		for range 2 {
			if got, _, err := ring.WithKey("k").CallOrStart(t.Context(), t.c, once, tillOrder{Add: 1, Then: "return"}); got != 1 || err != nil {
				t.Fatalf("CallOrStart = %d, %v; want 1", got, err)
			}
			time.Sleep(time.Second)
		}
		_, _, err := ring.CallOrStart(t.Context(), t.c, once, tillOrder{})
		apitest.WantErr(t.T, "finished run with the ID", err, scheduler.ErrRunEnded)
		_, _, err = ring.CallOrStart(t.Context(), t.c, till.With(0), tillOrder{})
		apitest.WantErr(t.T, "neither key nor ID", err, scheduler.ErrInvalid)
	})
}

func TestUpdate_RejectsBadRequests(t *testing.T) {
	withTills(t, func(t *tillShop) {
		id := t.open()
		time.Sleep(time.Second)
		wrongType := scheduler.NewUpdate[string, int]("ring").WithKey("a")
		apitest.WantErr(t.T, "wrong type", apitest.ErrOf(wrongType.Call(t.Context(), t.c, id, "x")), scheduler.ErrInvalid)

		slow := t.start(id, "", tillOrder{Then: "sleep"})
		apitest.WantErr(t.T, "buffered wrong type", apitest.ErrOf(wrongType.Call(t.Context(), t.c, id, "x")), scheduler.ErrInvalid)
		t.wantResult(slow, 0)

		for _, name := range []string{"", strings.Repeat("n", 256)} {
			apitest.WantErr(t.T, "bad name", apitest.ErrOf(scheduler.NewUpdate[int, int](name).Call(t.Context(), t.c, id, 1)), scheduler.ErrInvalid)
		}
		apitest.NoError(t.T, scheduler.NewSignal[tillOrder]("ring").Send(t.Context(), t.c, id, tillOrder{Add: 100}))

		t.want(id, "a", tillOrder{Add: 1}, 1)
		time.Sleep(time.Second)
		wait := apitest.Steps(t.T, t.s, id)["order 2"]
		apitest.WantEqual(t.T, "wait", []string{wait.StepKind, wait.Update, wait.Signal}, []string{"update", "ring", ""})
		t.wantErr(wait.ID, "", tillOrder{}, scheduler.ErrInvalid)
		apitest.WantErr(t.T, "signal to the wait", t.c.Signal(t.Context(), wait.ID, "ring", []byte("{}")), scheduler.ErrInvalid)
	})
}

func TestUpdate_RacesInWaitAny(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, schedulertest.ForceReplay(t), scheduler.WithHandler(till, func(ctx context.Context, _ int) (int, error) {
			for idle := 0; ; idle++ {
				next := ring.Receive(ctx, fmt.Sprint("order ", idle))
				winner, err := scheduler.WaitAny(ctx, fmt.Sprint("race ", idle), next, scheduler.Timer(ctx, fmt.Sprint("timer ", idle), time.Hour))
				if err != nil {
					return 0, err
				}
				if winner == 0 {
					req, err := next.Wait(ctx)
					return 0, errors.Join(err, req.Reply(ctx, idle, nil))
				}
			}
		}))
		shop := &tillShop{T: t, s: s, c: s}
		id := shop.open()
		time.Sleep(150 * time.Minute)
		shop.want(id, "", tillOrder{}, 2)
	})
}

func TestRequest_ReplyErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		echo := scheduler.NewUpdate[string, string]("echo")
		helper := scheduler.NewTask[scheduler.Request[string, string], string]("helper")
		var s *scheduler.Scheduler
		s = apitest.Start(t, scheduler.WithMaxPayload(1024),
			scheduler.WithHandler(helper, func(ctx context.Context, req scheduler.Request[string, string]) (string, error) {
				apitest.WantErr(t, "reply from a step", req.Reply(ctx, "", nil), scheduler.ErrInvalid)
				return req.Value, nil
			}),
			scheduler.WithHandler(till, func(ctx context.Context, _ int) (int, error) {
				next := echo.Receive(ctx, "request")
				text, err := helper.From(ctx, "helper", next).Wait(ctx)
				req, _ := next.Wait(ctx)
				apitest.WantErr(t, "own update", apitest.ErrOf(echo.Call(ctx, s, scheduler.Current(ctx).Run().ID, "")), scheduler.ErrInvalid)
				apitest.WantErr(t, "reply outside", req.Reply(t.Context(), "", nil), scheduler.ErrInvalid)
				apitest.WantErr(t, "large reply", req.Reply(ctx, strings.Repeat("x", 2000), nil), scheduler.ErrPayloadTooLarge)
				apitest.NoError(t, req.Reply(ctx, text, nil))
				apitest.WantErr(t, "second reply", req.Reply(ctx, "", nil), scheduler.ErrDuplicate)
				apitest.WantErr(t, "expiry", apitest.ErrOf(echo.Receive(ctx, "late", scheduler.ExpireAfter(time.Second)).Wait(ctx)), scheduler.ErrExpired)
				return 0, err
			}))
		run := apitest.Enqueue(t, s, till, 0)
		if got, err := echo.Call(t.Context(), s, run.ID(), "hello"); got != "hello" || err != nil {
			t.Errorf("Call = %q, %v; want hello", got, err)
		}
		apitest.Wait(t, run)
	})
}

func TestUpdate_CallingHandlerYieldsItsSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		s = apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(till, runTill),
			scheduler.WithHandler(tillWork, func(ctx context.Context, n int) (int, error) {
				total, _, err := ring.CallOrStart(ctx, s, till.With(1, scheduler.Unique("u")), tillOrder{Add: n})
				return total, err
			}))
		if got, err := apitest.Enqueue(t, s, tillWork, 2).Wait(t.Context()); got != 3 || err != nil {
			t.Errorf("Wait = %d, %v; want 3", got, err)
		}
	})
}

// mirrorCodec reverses payloads, and fails unless it is told their tenant.
type mirrorCodec struct{}

func (mirrorCodec) Encode(_ context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	if r.Tenant != "acme" {
		return nil, fmt.Errorf("no key for tenant %q", r.Tenant)
	}
	data = slices.Clone(data)
	slices.Reverse(data)
	return data, nil
}

func (c mirrorCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return c.Encode(ctx, r, data)
}

func TestUpdate_PassesThroughCodec(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithCodec(mirrorCodec{}), scheduler.WithHandler(till, runTill))
		total, id, err := ring.CallOrStart(t.Context(), s, till.With(1, scheduler.Unique("u"), scheduler.ForTenant("acme")), tillOrder{Add: 1})
		if total != 2 || err != nil {
			t.Fatalf("CallOrStart = %d, %v; want 2", total, err)
		}
		if _, err = ring.Call(t.Context(), s, id, tillOrder{Then: "reject"}); !strings.HasSuffix(fmt.Sprint(err), "out of stock") {
			t.Errorf("got error %v, want the rejection", err)
		}

		var stored []string
		for _, step := range apitest.Steps(t, s, id) {
			if step.Update != "" && strings.Contains(string(step.Result), "codec:") {
				stored = append(stored, fmt.Sprint(step.StepKind, " ", step.Rejected))
			}
		}
		slices.Sort(stored)
		apitest.WantLines(t, "encoded steps", stored, "reply false", "reply true", "update false", "update false")
	})
}

func TestUpdate_LostResponseIsNotDeliveredTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(till, runTill))
		c, loseResponse := remotetest.NewClient(t, s)
		shop := &tillShop{T: t, s: s, c: c}
		id := shop.open()
		loseResponse()
		shop.want(id, "", tillOrder{Add: 1}, 1)
		shop.want(id, "", tillOrder{}, 1)

		loseResponse()
		_, _, err := ring.CallOrStart(t.Context(), c, till.With(0, scheduler.Unique("u")), tillOrder{})
		apitest.WantErr(t, "CallOrStart", err, scheduler.ErrOutcomeUnknown)
	})
}

func TestLongUpdate_SurvivesFailover(t *testing.T) {
	opts := func(string) []scheduler.Option { return []scheduler.Option{scheduler.WithHandler(till, runTill)} }
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		time.Sleep(10 * time.Second) // the format level rises
		leader, followers := w.Leader(), w.Followers()
		shop := &tillShop{T: w.T, s: w.Nodes[followers[0]], c: w.Nodes[followers[0]]}
		id := shop.open()
		shop.want(id, "a", tillOrder{Add: 1}, 1)

		apitest.NoError(w.T, shop.s.PauseRun(w.T.Context(), id))
		time.Sleep(2 * time.Minute) // the handler is suspended
		waiting := shop.start(id, "b", tillOrder{Add: 1})
		w.Kill(leader)
		time.Sleep(30 * time.Second)
		apitest.NoError(w.T, shop.s.ResumeRun(w.T.Context(), id))
		shop.wantResult(waiting, 2)

		shop.c = w.Nodes[followers[1]]
		shop.want(id, "a", tillOrder{Add: 1}, 1)
		shop.want(id, "c", tillOrder{Add: 1, Then: "return"}, 3)
	})
}

func TestUpdate_SurvivesRestart(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		shop := &tillShop{T: t, s: s.Scheduler, c: s.Scheduler}
		id := shop.open()
		shop.want(id, "a", tillOrder{Add: 1}, 1)
		waiting := shop.start(id, "b", tillOrder{Add: 1, Then: "sleep"})
		s.Outage(time.Minute)
		apitest.WantErr(t, "Call", apitest.ErrOf(waiting()), scheduler.ErrOutcomeUnknown)

		shop.c = s
		shop.want(id, "a", tillOrder{Add: 1}, 1)
		shop.want(id, "b", tillOrder{Add: 1}, 2)
	}, apitest.Quiet, scheduler.WithDataDir("data"), scheduler.WithHandler(till, runTill))
}

func TestUpdate_RequiresLevel3(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(2), scheduler.WithHandler(till, runTill))
		c, _ := remotetest.NewClient(t, s)
		id := apitest.Enqueue(t, s, till, 0).ID()
		for _, client := range []scheduler.Client{s, c} {
			apitest.WantErr(t, "Call", apitest.ErrOf(ring.Call(t.Context(), client, id, tillOrder{})), scheduler.ErrFormatLevel)
		}
		time.Sleep(time.Second)
		if run := apitest.Get(t, s, id); run.Steps != 0 || !strings.Contains(run.Error, "level 3") {
			t.Errorf("run has %d steps and error %q, want none and a format level error", run.Steps, run.Error)
		}
	})
}

func TestUpdate_TestClientRecordsRequest(t *testing.T) {
	c := schedulertest.NewClient(t)
	_, _, err := ring.CallOrStart(t.Context(), c, till.With(0, scheduler.Unique("u")), tillOrder{Add: 1})
	apitest.WantErr(t, "CallOrStart", err, scheduler.ErrInvalid)
	if runs := c.Runs(); len(runs) != 1 || len(runs[0].UnreadSignals) != 1 {
		t.Errorf("runs = %+v, want one with the request", runs)
	}
}

func TestLongUpdate_LimitsOpenRequestsAndRemembersOldKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(till, runTill))
		shop := &tillShop{T: t, s: s, c: s}
		id := shop.open(scheduler.In(time.Minute))

		var wg sync.WaitGroup
		totals := make([]int, 1000)
		for i := range totals {
			wg.Go(func() {
				var err error
				if totals[i], err = shop.call(id, fmt.Sprint(i), tillOrder{Add: 1}); err != nil {
					t.Error(err)
				}
			})
		}
		time.Sleep(30 * time.Second)
		shop.wantErr(id, "", tillOrder{Add: 1}, scheduler.ErrConflict)
		wg.Wait()
		if len(slices.Compact(slices.Sorted(slices.Values(totals)))) != 1000 {
			t.Error("two callers got the same reply")
		}

		shop.want(id, "", tillOrder{}, 1000) // pushes the oldest outcome out of the run's record
		shop.want(id, fmt.Sprint(slices.Index(totals, 1)), tillOrder{Add: 1}, 1)
		shop.want(id, "", tillOrder{}, 1000)
	})
}

// The child's new execution inherits the request, and answers its key too.
func TestUpdate_SurvivesRestartOfChild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shift, lock := scheduler.NewJob[int]("shift"), scheduler.NewJob[int]("lock")
		s := apitest.Start(t, scheduler.WithHandler(till, runTill),
			scheduler.WithFunc(lock, func(context.Context, int) error { return nil }),
			scheduler.WithFunc(shift, func(ctx context.Context, _ int) error {
				acquire := lock.Step(ctx, "acquire", 0)
				lock.Step(ctx, "release", 0, scheduler.Finally(), scheduler.Needs(acquire))
				_, err := till.Step(ctx, "till", 0, scheduler.Needs(acquire)).Wait(ctx)
				return err
			}))
		shop, run := &tillShop{T: t, s: s, c: s}, apitest.Enqueue(t, s, shift, 0)
		child := func() scheduler.RunID {
			time.Sleep(time.Second)
			return apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{till.Name()}, States: []scheduler.RunState{scheduler.Running}}))[0].ID
		}

		first := child()
		shop.want(first, "a", tillOrder{Add: 1}, 1)
		time.Sleep(2 * time.Minute)
		apitest.NoError(t, s.Cancel(t.Context(), run.ID()))
		apitest.NoError(t, apitest.ErrOf(s.Await(t.Context(), run.ID())))
		apitest.NoError(t, s.RetryNow(t.Context(), run.ID()))

		second := child()
		if second == first {
			t.Fatal("the child resumed instead of restarting")
		}
		shop.want(second, "a", tillOrder{Add: 1}, 1)
		shop.want(second, "b", tillOrder{Add: 1, Then: "return"}, 2)
		apitest.Wait(t, run)
	})
}

func TestUpdate_StrictRetryKeepsRejection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls int
		s := apitest.Start(t,
			scheduler.WithHandler(tillWork, func(context.Context, int) (int, error) {
				if calls++; calls == 1 {
					return 0, errors.New("jammed")
				}
				return 7, nil
			}),
			scheduler.WithHandler(till, func(ctx context.Context, _ int) (int, error) {
				req, err := ring.Receive(ctx, "order").Wait(ctx)
				if err != nil {
					return 0, err
				}
				total, err := tillWork.Step(ctx, "work", 0).Wait(ctx)
				return total, errors.Join(err, req.Reply(ctx, total, err))
			}))
		shop, run := &tillShop{T: t, s: s, c: s}, apitest.Enqueue(t, s, till, 0, scheduler.StrictRetry())
		shop.wantErr(run.ID(), "a", tillOrder{}, scheduler.ErrRejected)
		apitest.NoError(t, apitest.ErrOf(s.Await(t.Context(), run.ID())))

		apitest.NoError(t, s.RetryNow(t.Context(), run.ID()))
		if got, err := run.Wait(t.Context()); got != 7 || err != nil {
			t.Errorf("Wait = %d, %v; want 7", got, err)
		}
		shop.wantErr(run.ID(), "a", tillOrder{}, scheduler.ErrRejected)
	})
}
