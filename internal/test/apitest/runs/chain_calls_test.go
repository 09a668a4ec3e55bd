package runs_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

var (
	relayTask     = scheduler.NewTask[int, int]("relay")
	relayObserver = scheduler.NewTask[scheduler.RunID, int]("relay observer")
	relayLegs     = scheduler.NewStream[int]("legs")
	relayQuery    = scheduler.NewUpdate[int, int]("leg").WithKey("once")
	relayFinish   = scheduler.NewSignal[bool]("finish").WithKey("once")
)

// runRelay continues as new twice. The last run replies to one request, and then succeeds
// or fails, depending on a signal.
func runRelay(ctx context.Context, leg int) (int, error) {
	scheduler.Current(ctx).Logger().Info("running")
	if err := errors.Join(relayLegs.Append(ctx, leg), scheduler.Publish(ctx, leg)); err != nil {
		return 0, err
	}
	if leg < 2 {
		return 0, relayTask.ContinueAsNew(ctx, leg+1)
	}
	req, err := relayQuery.Receive(ctx, "query").Wait(ctx)
	if err != nil {
		return 0, err
	}
	if err := req.Reply(ctx, leg, nil); err != nil {
		return 0, err
	}
	if ok, err := relayFinish.Receive(ctx, "finish").Wait(ctx); ok || err != nil {
		return leg, err
	}
	return 0, scheduler.Permanent(errors.New("dropped"))
}

// startRelay returns a chain in the given state, of which only the last run is retained.
func startRelay(t *testing.T, state string, opts ...scheduler.Option) (s *scheduler.Scheduler, first, last scheduler.RunID) {
	t.Helper()
	s = apitest.Start(t, append(opts, apitest.Quiet, scheduler.WithHandler(relayTask, runRelay),
		scheduler.WithHandler(relayObserver, func(ctx context.Context, id scheduler.RunID) (int, error) {
			if id.IsZero() {
				return 1, nil
			}
			if err := relayFinish.Step(ctx, "finish", id, true); err != nil {
				return 0, scheduler.Permanent(err)
			}
			chain := relayTask.Future(scheduler.Current(ctx).Client(), id)
			if _, err := chain.Wait(ctx); err != nil {
				return 0, scheduler.Permanent(err)
			}
			return relayObserver.Step(ctx, "after", scheduler.RunID{}, scheduler.Needs(chain)).Wait(ctx)
		}))...)
	first = apitest.Enqueue(t, s, relayTask, 0).ID()
	time.Sleep(time.Second)
	apitest.NoError(t, apitest.ErrOf(relayQuery.Call(t.Context(), s, first, 0)))
	second := apitest.Get(t, s, first).ContinuedAs
	last = apitest.Get(t, s, second).ContinuedAs
	apitest.NoError(t, errors.Join(s.DeleteRun(t.Context(), first), s.DeleteRun(t.Context(), second)))
	if state != "live" {
		apitest.NoError(t, relayFinish.Send(t.Context(), s, first, state == "succeeded"))
	}
	time.Sleep(time.Minute)
	return s, first, last
}

func firstOf[T any](seq iter.Seq2[T, error]) (none T, _ error) {
	for v, err := range seq {
		return v, err
	}
	return none, errors.New("empty")
}

// chainCalls returns every call that takes a run ID. Each returns a value that does not
// depend on the IDs of the chain, whose last run is given.
func chainCalls(ctx context.Context, s *scheduler.Scheduler, c scheduler.Client, id, last scheduler.RunID) map[string]func() (any, error) {
	isLast := func(r scheduler.Run, err error) (any, error) { return r.ID == last, err }
	return map[string]func() (any, error){
		"Get":        func() (any, error) { return isLast(c.Get(ctx, id)) },
		"Await":      func() (any, error) { return isLast(c.Await(ctx, id)) },
		"Cancel":     func() (any, error) { return nil, c.Cancel(ctx, id) },
		"Signal":     func() (any, error) { return nil, c.Signal(ctx, id, "finish", []byte("true")) },
		"Send":       func() (any, error) { return nil, relayFinish.Send(ctx, c, id, true) },
		"Call":       func() (any, error) { return relayQuery.Call(ctx, c, id, 0) },
		"Wait":       func() (any, error) { return relayTask.Future(c, id).Wait(ctx) },
		"Watch":      func() (any, error) { return firstOf(scheduler.Watch[int](ctx, c, id)) },
		"PauseRun":   func() (any, error) { return nil, s.PauseRun(ctx, id) },
		"ResumeRun":  func() (any, error) { return nil, s.ResumeRun(ctx, id) },
		"Reschedule": func() (any, error) { return nil, s.Reschedule(ctx, id, scheduler.In(time.Hour)) },
		"RetryNow":   func() (any, error) { return nil, s.RetryNow(ctx, id) },
		"RetrySteps": func() (any, error) { return nil, s.RetrySteps(ctx, id) },
		"Resolve":    func() (any, error) { return s.Resolve(ctx, id, 7) },
		"RunAgain":   func() (any, error) { return nil, apitest.ErrOf(s.RunAgain(ctx, id)) },
		"Logs":       func() (any, error) { return nil, apitest.ErrOf(firstOf(s.Logs(ctx, id, scheduler.LogFilter{}))) },
		"Explain": func() (any, error) {
			e, err := s.Explain(ctx, id)
			return isLast(e.Run, err)
		},
		"CompareWithLastSuccess": func() (any, error) {
			comparison, err := s.CompareWithLastSuccess(ctx, id)
			return comparison.Run == last, err
		},
		"PlanRetry": func() (any, error) {
			plan, err := s.PlanRetry(ctx, id)
			return len(plan.Steps), err
		},
		"Read": func() (any, error) {
			item, err := firstOf(relayLegs.Read(ctx, c, id, 0))
			return item.Value, err
		},
		"Follow": func() (any, error) {
			item, err := firstOf(relayLegs.Follow(ctx, c, id, 0))
			return item.Owner == last, err
		},
		"CallOrStart": func() (any, error) {
			_, recipient, err := relayQuery.CallOrStart(ctx, c, relayTask.With(2, scheduler.WithID(id)), 0)
			return recipient == last, err
		},
		"SendOrStart": func() (any, error) {
			recipient, err := relayFinish.SendOrStart(ctx, c, relayTask.With(2, scheduler.WithID(id)), true)
			return recipient == last, err
		},
		"Step and Needs": func() (any, error) {
			observer, err := relayObserver.Enqueue(ctx, c, id)
			if err != nil {
				return nil, err
			}
			return observer.Wait(ctx)
		},
	}
}

func TestContinueAsNew_EveryMethodWithARunIDIsCovered(t *testing.T) {
	calls := chainCalls(t.Context(), nil, nil, scheduler.RunID{}, scheduler.RunID{})
	for m := range reflect.TypeFor[*scheduler.Scheduler]().Methods() {
		takesID := slices.Contains(slices.Collect(m.Type.Ins()), reflect.TypeFor[scheduler.RunID]())
		exempt := m.Name == "DeleteRun" || m.Name == "UndoSchedules" // only the named run; the ID of an operation
		if takesID && calls[m.Name] == nil && !exempt {
			t.Errorf("chainCalls lacks %s", m.Name)
		}
	}
}

func TestLongContinueAsNew_FirstIDActsLikeLastInEveryCall(t *testing.T) {
	observe := func(t *testing.T, call, state, way string) (seen string) {
		synctest.Test(t, func(t *testing.T) {
			s, id, last := startRelay(t, state)
			var c scheduler.Client = s
			switch way {
			case "last ID":
				id = last
			case "remote client":
				c, _ = remotetest.NewClient(t, s)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			value, err := chainCalls(ctx, s, c, id, last)[call]()
			if errors.Is(err, scheduler.ErrNotFound) {
				t.Errorf("%s: %v", way, err)
			}
			time.Sleep(time.Minute)
			r := apitest.Get(t, s, last)
			seen = fmt.Sprintf("%v, failed=%t, conflict=%t; run %v, paused=%t, attempt %d", value, err != nil, errors.Is(err, scheduler.ErrConflict), r.State, r.Paused, r.Attempt)
		})
		return seen
	}
	for call := range chainCalls(t.Context(), nil, nil, scheduler.RunID{}, scheduler.RunID{}) {
		for _, state := range []string{"live", "succeeded", "failed"} {
			t.Run(call+"/"+state, func(t *testing.T) {
				want := observe(t, call, state, "last ID")
				for _, way := range []string{"first ID", "remote client"} {
					apitest.WantEqual(t, way, observe(t, call, state, way), want)
				}
			})
		}
	}
}

func TestLongContinueAsNew_FirstIDExpiresWithLastRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithRetention(scheduler.Retention{MaxAge: 6 * time.Hour, FailedMaxAge: time.Hour})}
		s, first, last := startRelay(t, "failed", opts...)
		apitest.NoError(t, apitest.ErrOf(s.Resolve(ctx, first, 7))) // moves the run to another segment
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)

		time.Sleep(4 * time.Hour)
		apitest.WantErr(t, "DeleteRun", s.DeleteRun(ctx, first), scheduler.ErrNotFound)
		apitest.WantEqual(t, "run", apitest.Get(t, s, first).ID, last)
		apitest.WantErr(t, "Read at an offset of the deleted run", apitest.ErrOf(firstOf(relayLegs.Read(ctx, s, first, 1))), scheduler.ErrNotFound)
		apitest.WantEqual(t, "items of Follow from that offset", len(apitest.Collect(t, relayLegs.Follow(ctx, s, first, 1))), 1)

		time.Sleep(5 * time.Hour)
		apitest.WantErr(t, "Get", apitest.ErrOf(s.Get(ctx, first)), scheduler.ErrNotFound)
		apitest.Root.Node(s).Replica.View(func(st *store.State) {
			apitest.WantEqual(t, "stored end of the chain", st.ChainEnd(store.RunID(first)), store.RunID{})
		})
	})
}

func TestContinueAsNew_EarlierLevelStoresNoFinishedChain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, first, _ := startRelay(t, "succeeded", apitest.WithMaxLevel(store.Level4))
		apitest.WantErr(t, "Get", apitest.ErrOf(s.Get(t.Context(), first)), scheduler.ErrNotFound)
	})
}
