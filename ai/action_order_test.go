package ai_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestApprove_RetryRespectsKeys(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		canceled := func(opt scheduler.RunOption) scheduler.RunID {
			t.Helper()
			id, err := s.Enqueue(t.Context(), Report.With(1, scheduler.InQueue("ordered"), opt))
			must(err)
			must(s.Cancel(t.Context(), id))
			s.Advance(time.Second)
			return id
		}
		must(s.SetQueue(t.Context(), "ordered", scheduler.Queue{Ordered: true}))
		must(s.PauseQueue(t.Context(), "ordered"))
		first, second := canceled(scheduler.Key("k")), canceled(scheduler.Key("k"))
		superseded := canceled(scheduler.Debounce("d", 0))
		canceled(scheduler.Debounce("d", 0))

		p, err := a.Propose(t.Context(), ai.Draft{Action: &ai.Action{Do: "retry", Runs: []scheduler.RunID{superseded, second, first}}, By: "alice"})
		must(err)
		_, err = a.Approve(t.Context(), p.ID, p.Digest, "bob")
		must(err)

		if r, err := s.Get(t.Context(), superseded); err != nil || r.State != scheduler.Canceled {
			t.Errorf("superseded run: got %v, %v, want it still canceled", r.State, err)
		}
		must(s.PauseRun(t.Context(), first))
		must(s.ResumeQueue(t.Context(), "ordered"))
		s.Advance(time.Minute)
		if r, err := s.Get(t.Context(), second); err != nil || r.Attempt > 0 || r.State.Final() {
			t.Errorf("second run: got %v, %v, want it to wait for the first", r.State, err)
		}
	})
}
