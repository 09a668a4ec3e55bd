package workflows_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

type wireReceipt struct{ Reference string }

var (
	wireTask   = scheduler.NewTask[string, wireReceipt]("wire", scheduler.AtMostOnce())
	bookTask   = scheduler.NewTask[wireReceipt, string]("book")
	noticeTask = scheduler.NewJob[string]("notice")
	payoutTask = scheduler.NewTask[string, string]("payout")
	confirmed  = wireReceipt{"TX-4711"}
)

// wireBank returns handlers whose transfers all have an unknown outcome. A payout's input
// selects its shape.
func wireBank(calls *apitest.LineRecorder) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(wireTask, func(context.Context, string) (wireReceipt, error) {
			calls.Add("wire")
			panic("connection reset")
		}),
		scheduler.WithHandler(bookTask, func(_ context.Context, r wireReceipt) (string, error) { return "booked " + r.Reference, nil }),
		scheduler.WithFunc(noticeTask, func(_ context.Context, text string) error { calls.Add("%s", text); return nil }),
		scheduler.WithHandler(payoutTask, func(ctx context.Context, shape string) (string, error) {
			if shape == "nested" {
				return payoutTask.Step(ctx, "child", "plain").Wait(ctx)
			}
			wire := wireTask.Step(ctx, "wire", "")
			booked := bookTask.From(ctx, "book", wire)
			switch shape {
			case "two":
				second := wireTask.Step(ctx, "second", "")
				_, err := booked.Wait(ctx)
				if _, other := second.Wait(ctx); err != nil || other != nil {
					return "", errors.Join(err, other)
				}
			case "alert":
				if _, err := wire.Wait(ctx); err != nil {
					_, _ = noticeTask.Step(ctx, "alert", "alert").Wait(ctx)
					return "", err
				}
			case "undo":
				noticeTask.Step(ctx, "release", "release", scheduler.Undo())
			case "lingers":
				_ = scheduler.Sleep(ctx, "linger", time.Hour)
			}
			return booked.Wait(ctx)
		}),
	}
}

func startPayout(t *testing.T, s *scheduler.Scheduler, shape string, opts ...scheduler.RunOption) (payout, wire scheduler.RunID) {
	t.Helper()
	payout = apitest.Enqueue(t, s, payoutTask, shape, opts...).ID()
	time.Sleep(time.Minute)
	steps := apitest.Steps(t, s, payout)
	if child, ok := steps["child"]; ok {
		steps = apitest.Steps(t, s, child.ID)
	}
	return payout, steps["wire"].ID
}

func mustResolve(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, wantContinued bool) {
	t.Helper()
	continued, err := s.Resolve(scheduler.By(t.Context(), "mei", "the bank confirmed"), id, confirmed)
	if err != nil || continued != wantContinued {
		t.Fatalf("Resolve() = %t, %v; want %t", continued, err, wantContinued)
	}
}

func wantBooked(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) {
	t.Helper()
	if got, err := payoutTask.Future(s, id).Wait(t.Context()); got != "booked TX-4711" || err != nil {
		t.Errorf("payout = %q, %v; want it booked with the resolved receipt", got, err)
	}
}

func TestResolve_ContinuesWorkflow(t *testing.T) {
	for name, opts := range map[string][]scheduler.RunOption{
		"default": nil, "strict": {scheduler.StrictRetry()}, "paused": {pauseAnHour}, "strict and paused": {scheduler.StrictRetry(), pauseAnHour},
	} {
		for _, shape := range []string{"plain", "nested"} {
			t.Run(name+"/"+shape, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var calls apitest.LineRecorder
					s := apitest.Start(t, append(wireBank(&calls), scheduler.WithCodec(reversingCodec{}))...)
					payout, wire := startPayout(t, s, shape, opts...)
					mustResolve(t, s, wire, true)
					wantBooked(t, s, payout)
					apitest.WantLines(t, "calls", calls.Take(), "wire")

					r := apitest.Get(t, s, wire)
					if r.State != scheduler.Succeeded || r.OutcomeUnknown || r.Error != "" || strings.Contains(string(r.Result), "TX-") {
						t.Errorf("step = %+v, want a success with an encoded result", r)
					}
					apitest.WantEqual(t, "resolution", r.Resolution, &scheduler.Resolution{By: "mei", Note: "the bank confirmed", At: r.Resolution.At, Was: scheduler.Failed})
				})
			})
		}
	}
}

func TestResolve_WaitsForOtherUnknownOutcomes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls apitest.LineRecorder
		s := apitest.Start(t, wireBank(&calls)...)
		payout, wire := startPayout(t, s, "two")
		mustResolve(t, s, wire, false)

		plan, err := s.PlanRetry(t.Context(), payout)
		apitest.NoError(t, err)
		if step := plan.Steps[0]; plan.Refusal == "" || step.Action != scheduler.RetryKeep || step.Reason != "resolved" {
			t.Errorf("plan = %+v, want a refusal that keeps the resolved step", plan)
		}
		mustResolve(t, s, apitest.Steps(t, s, payout)["second"].ID, true)
		wantBooked(t, s, payout)
		apitest.WantLines(t, "calls", calls.Take(), "wire", "wire")
	})
}

func TestResolve_NeedsConfirmationAfterReaction(t *testing.T) {
	for _, strict := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var calls apitest.LineRecorder
			s := apitest.Start(t, wireBank(&calls)...)
			var opts []scheduler.RunOption
			if strict {
				opts = append(opts, scheduler.StrictRetry())
			}
			payout, wire := startPayout(t, s, "alert", opts...)
			mustResolve(t, s, wire, false)

			err := s.RetryNow(t.Context(), payout)
			if strict {
				apitest.WantErr(t, "RetryNow", err, scheduler.ErrConflict)
				err = s.RetrySteps(t.Context(), payout, wire)
			}
			apitest.NoError(t, err)
			wantBooked(t, s, payout)
			apitest.WantLines(t, "calls", calls.Take(), "wire", "alert")
		})
	}
}

func TestResolve_LeavesCanceledAndCompensatedWorkflows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, wireBank(new(apitest.LineRecorder))...)
		payout, wire := startPayout(t, s, "lingers")
		apitest.WantErr(t, "step of a running workflow", apitest.ErrOf(s.Resolve(t.Context(), wire, confirmed)), scheduler.ErrConflict)
		apitest.NoError(t, s.Cancel(t.Context(), payout))
		mustResolve(t, s, wire, false)
		apitest.WantState(t, s, payout, scheduler.Canceled)
		timer := apitest.Steps(t, s, payout)["linger"].ID
		apitest.WantErr(t, "timer", apitest.ErrOf(s.Resolve(t.Context(), timer, nil)), scheduler.ErrInvalid)

		payout, wire = startPayout(t, s, "undo")
		mustResolve(t, s, wire, false)
		apitest.WantErr(t, "compensated workflow", apitest.ErrOf(s.Resolve(t.Context(), payout, "")), scheduler.ErrConflict)
	})
}

func TestResolve_RejectsWithoutEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, append(wireBank(new(apitest.LineRecorder)), scheduler.WithMaxPayload(4096))...)
		payout, wire := startPayout(t, s, "plain")
		resolve := func(id scheduler.RunID, result any) error { return apitest.ErrOf(s.Resolve(t.Context(), id, result)) }
		for _, result := range []any{nil, "TX", json.RawMessage(`{"Referenz": "TX"}`), json.RawMessage(`{`), func() {}} {
			apitest.WantErr(t, fmt.Sprintf("result of type %T", result), resolve(wire, result), scheduler.ErrInvalid)
		}
		apitest.WantErr(t, "large result", resolve(wire, wireReceipt{strings.Repeat("x", 5000)}), scheduler.ErrPayloadTooLarge)
		apitest.WantErr(t, "unknown run", resolve(scheduler.NewRunID(), nil), scheduler.ErrNotFound)
		apitest.WantErr(t, "skipped step", resolve(apitest.Steps(t, s, payout)["book"].ID, ""), scheduler.ErrConflict)

		apitest.NoError(t, s.RetrySteps(t.Context(), payout, wire))
		time.Sleep(time.Minute)
		apitest.WantErr(t, "replaced step", resolve(wire, confirmed), scheduler.ErrConflict)
		apitest.WantState(t, s, wire, scheduler.Failed)
	})
}

func TestLongResolve_RunFromBeforeTheUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := append(wireBank(new(apitest.LineRecorder)), scheduler.WithDataDir(t.TempDir()))
		s := apitest.Start(t, append(opts, apitest.WithMaxLevel(store.Level3))...)
		single := apitest.Enqueue(t, s, wireTask, "").ID()
		payout, wire := startPayout(t, s, "plain")
		apitest.WantErr(t, "at level 3", apitest.ErrOf(s.Resolve(t.Context(), wire, confirmed)), scheduler.ErrFormatLevel)
		apitest.Shutdown(t, s)

		s = apitest.Start(t, opts...)
		mustResolve(t, s, single, false)
		mustResolve(t, s, wire, true)
		wantBooked(t, s, payout)
		apitest.Shutdown(t, s)

		s = apitest.Start(t, opts...)
		if got, err := wireTask.Future(s, single).Wait(t.Context()); got != confirmed || err != nil {
			t.Errorf("result after a restart = %v, %v; want %v", got, err, confirmed)
		}
		apitest.WantErr(t, "second resolution", apitest.ErrOf(s.Resolve(t.Context(), single, confirmed)), scheduler.ErrConflict)
		if runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{"wire"}})); len(runs) != 2 {
			t.Errorf("got %d records of transfers, want 2", len(runs))
		}

		apitest.NoError(t, s.DeleteRun(t.Context(), single))
		apitest.WantErr(t, "deleted run", apitest.ErrOf(s.Get(t.Context(), single)), scheduler.ErrNotFound)
		var audited []string
		apitest.Root.Node(s).Replica.View(func(st *store.State) {
			for c := range st.Changes(0) {
				if c.Action == "resolve" {
					audited = append(audited, c.Author.Name+" "+c.Target+c.Detail+c.Value)
				}
			}
		})
		apitest.WantLines(t, "audit log", audited, "mei "+single.String(), "mei "+wire.String())
	})
}

func TestLongResolve_OnFollower(t *testing.T) {
	bank := wireBank(new(apitest.LineRecorder))
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return bank }, func(w *apitest.SimCluster) {
		leader, follower := w.Nodes[w.Leader()], w.Nodes[w.Followers()[0]]
		payout, wire := startPayout(w.T, leader, "plain", scheduler.StrictRetry(), pauseAnHour)
		mustResolve(w.T, follower, wire, true)
		for _, s := range w.Nodes {
			wantBooked(w.T, s, payout)
			apitest.WantState(w.T, s, wire, scheduler.Succeeded)
		}
	})
}
