package ai_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestAsk_DoesNotCacheTruncatedExplanation(t *testing.T) {
	requests := 0
	model := ai.ModelFunc(func(context.Context, ai.Request) (ai.Reply, error) {
		requests++
		return ai.Reply{Text: "The provider is down", Truncated: requests == 1}, nil
	})
	withAdvisor(t, ai.Config{Model: model}, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		w.refused.Store(true)
		s.Advance(3 * time.Hour)
		failed := failedRuns(t, s)[0]
		for _, want := range []bool{true, false, false} {
			for step, err := range a.Ask(t.Context(), ai.Question{Run: failed, By: "alice"}) {
				if err != nil || step.Kind == "answer" && step.Truncated != want {
					t.Errorf("got %+v, %v; want Truncated = %v", step, err, want)
				}
			}
		}
		if requests != 2 {
			t.Errorf("requests = %d, want 2", requests)
		}
	})
}
