package store_test

import (
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func send(to uint64, value, by string) store.Command {
	return store.Command{
		Kind: store.KindSignal, By: &store.Author{Name: by},
		Signal: &store.SendSignal{Run: id(to), Signal: store.Signal{Name: mail.Task, Value: []byte(value)}},
	}
}

// The handler has returned, so only signals that a step waits for are accepted.
func TestSignal_ReachesDelegatedGraph(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	approval := step(2, "question")
	approval.Step.Kind = store.StepSignal
	m.mustApply(m.addSteps(1, approval))
	m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
		{Run: id(1), Fence: m.s.LiveRun(id(1)).Fence, Outcome: store.OutcomeSucceeded, Follow: id(2)},
	}}})

	other := send(1, `"yes"`, "ann")
	other.Signal.Signal.Name = "other"
	if res := m.do(other); res.Code != store.CodeFinal {
		t.Errorf("unexpected signal: got %+v, want CodeFinal", res)
	}
	m.mustApply(send(1, `"yes"`, "ann"))
	if r := m.s.Run(id(1)); r.State != store.Succeeded || string(r.More.Result) != `"yes"` {
		t.Errorf("run is %v with %+v, want the signal's value as result", r.State, r.More)
	}
}

// An approval may arrive during the tests, but takes effect only if they pass.
func TestSignal_IsBufferedUntilNeedsSucceed(t *testing.T) {
	for _, to := range []uint64{1, 3} { // the run, or its signal wait
		for _, passes := range []bool{true, false} {
			m := newMachine(t)
			m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
			m.mustApply(lease(id(1)))
			approval, deploy := step(3, "question"), step(4, "deploy")
			approval.Step.Kind, approval.Step.Needs = store.StepSignal, []store.RunID{id(2)}
			deploy.Step.Needs = []store.RunID{id(3)}
			m.mustApply(m.addSteps(1, step(2, "tests"), approval, deploy))

			m.mustApply(send(to, `"yes"`, "ann"))
			if r := m.s.LiveRun(id(4)); r == nil || r.Due != store.Never {
				t.Fatalf("deploy released before the tests finished: %+v", r)
			}
			if to == 3 {
				if res := m.do(send(3, `"no"`, "bob")); res.Code != store.CodeConflict {
					t.Errorf("second signal: got %+v, want CodeConflict", res)
				}
			}

			m.mustApply(lease(id(2)))
			if !passes {
				m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
					{Run: id(2), Fence: m.s.LiveRun(id(2)).Fence, Outcome: store.OutcomePermanent},
				}}})
				if q, d := m.s.Run(id(3)).State, m.s.Run(id(4)).State; q != store.Skipped || d != store.Skipped {
					t.Errorf("after failed tests: approval is %v and deploy is %v, want both skipped", q, d)
				}
				continue
			}
			m.complete(id(2))
			q := m.s.Run(id(3))
			if q.State != store.Succeeded || string(q.More.Result) != `"yes"` || q.Answer().By != "ann" {
				t.Errorf("approval is %v with %s from %+v", q.State, q.More.Result, q.Answer())
			}
			if m.s.LiveRun(id(4)).Due == store.Never {
				t.Error("deploy was not released")
			}
		}
	}
}

// Unread signals are part of the run's record, whose size snapshots limit.
func TestSignal_LimitsInboxSize(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	large, sent := send(1, strings.Repeat("x", 1<<20), "ann"), 0
	res := m.do(large)
	for ; res.Code == store.OK && sent < 100; res = m.do(large) {
		sent++
	}
	if res.Code != store.CodeFull || sent != 8 {
		t.Errorf("buffered %d signals of 1 MiB, then got %+v; want 8 and CodeFull", sent, res)
	}
}
