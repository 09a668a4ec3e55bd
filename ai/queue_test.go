package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func limitOf(t *testing.T, s *schedulertest.Scheduler, name string) int {
	t.Helper()
	stats, err := s.Stats(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range stats.Queues {
		if q.Name == name {
			return q.Limit
		}
	}
	return 0
}

// The doubled limit overloads the downstream service.
func TestMonitor_RevertsExcessiveQueueLimit(t *testing.T) {
	partner := scheduler.NewJob[int]("call-partner", scheduler.InQueue("partner"), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	var calls atomic.Int32 // concurrent calls
	opts := []scheduler.Option{
		scheduler.WithQueue("partner", scheduler.Queue{Limit: 2, KeyLimit: 1}), scheduler.WithConcurrency(10),
		scheduler.WithFunc(partner, func(ctx context.Context, _ int) error {
			defer calls.Add(-1)
			if calls.Add(1) > 2 {
				return errors.New("too many requests")
			}
			return pause(ctx, time.Minute)
		}),
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		for i := range 600 {
			apitest.Enqueue(t, s.Scheduler, partner, i)
		}
		defer startAdvisor(t, a)()
		s.Advance(2*time.Hour + 15*time.Minute)

		var p ai.Proposal
		for one, err := range a.Proposals(t.Context(), ai.Open) {
			if p = one; err != nil || p.Queue != "partner" || len(p.Changes) != 1 || p.Changes[0] != (ai.Change{Field: "limit", From: "2", To: "4"}) {
				t.Fatalf("proposal = %+v, %v, want a limit of 4", p, err)
			}
		}
		if _, err := a.Approve(t.Context(), p.ID, p.Digest, "bob"); err != nil || limitOf(t, s, "partner") != 4 {
			t.Fatalf("approved: %v, and the limit is %d", err, limitOf(t, s, "partner"))
		}
		s.Advance(time.Hour)
		if p = proposal(t, a, p.ID); p.State != ai.Reverted || limitOf(t, s, "partner") != 2 {
			t.Errorf("limit = %d, want it reverted to 2: %+v", limitOf(t, s, "partner"), p.Log)
		}
	}, opts...)
}

func TestPropose_ValidatesQueueLimit(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		draft := func(name, set string) (ai.Proposal, error) {
			return a.Propose(t.Context(), ai.Draft{Queue: name, Set: json.RawMessage(set), By: "alice"})
		}
		for _, x := range []struct {
			queue, set string
			want       error
		}{
			{"partner", `{"limit": 9}`, scheduler.ErrInvalid},
			{"partner", `{"limit": 4}`, scheduler.ErrInvalid},
			{"partner", `{"limit": 0}`, scheduler.ErrInvalid},
			{"partner", `{"rate": 5}`, scheduler.ErrInvalid},
			{"none", `{"limit": 4}`, scheduler.ErrNotFound},
		} {
			if p, err := draft(x.queue, x.set); !errors.Is(err, x.want) {
				t.Errorf("%s of queue %s: %+v, %v; want %v", x.set, x.queue, p.Changes, err, x.want)
			}
		}

		p, err := draft("partner", `{"limit": 8}`)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.SetQueue(t.Context(), "partner", scheduler.Queue{Limit: 5}); err != nil {
			t.Fatal(err)
		}
		if p, err = a.Approve(t.Context(), p.ID, p.Digest, "bob"); !errors.Is(err, ai.ErrStale) || p.State != ai.Stale || limitOf(t, s, "partner") != 5 {
			t.Errorf("got %v, %s, want ErrStale", err, p.State)
		}

		p, err = draft("partner", `{"limit": 8}`)
		if err == nil {
			p, err = a.Approve(t.Context(), p.ID, p.Digest, "bob")
		}
		if err == nil {
			p, err = a.Revert(t.Context(), p.ID, "carol")
		}
		if err != nil || p.State != ai.Reverted || limitOf(t, s, "partner") != 5 {
			t.Errorf("after revert: %v, %s, limit %d", err, p.State, limitOf(t, s, "partner"))
		}
	}, scheduler.WithQueue("partner", scheduler.Queue{Limit: 4}))
}

func TestApprove_PreservesOtherQueueSettings(t *testing.T) {
	want := scheduler.Queue{
		Limit: 4, KeyLimit: 2, MaxWaiting: 7, Routing: scheduler.ByKey,
		Rate: scheduler.Rate{N: 9, Per: time.Second, Burst: 2}, KeyRate: scheduler.Rate{N: 3, Per: time.Second, Burst: 2},
		Breaker: scheduler.Breaker{Share: 0.5, Min: 9, Within: time.Hour},
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p, err := a.Propose(t.Context(), ai.Draft{Queue: "partner", Set: json.RawMessage(`{"limit": 8}`), By: "alice"})
		if err == nil {
			_, err = a.Approve(t.Context(), p.ID, p.Digest, "bob")
		}
		if err != nil {
			t.Fatal(err)
		}

		stats, err := s.Stats(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		want.Limit = 8
		for _, q := range stats.Queues {
			is := scheduler.Queue{
				Limit: q.Limit, KeyLimit: q.KeyLimit, MaxWaiting: q.MaxWaiting, Routing: q.Routing, Rate: q.Rate, KeyRate: q.KeyRate, Breaker: q.Breaker,
			}
			if q.Name == "partner" && is != want {
				t.Errorf("got %+v, want %+v", is, want)
			}
		}
	}, scheduler.WithQueue("partner", want))
}

// Counting a queue's unsampled runs in the control group would mask a regression.
func TestMonitor_ExcludesOwnRunsFromControlGroup(t *testing.T) {
	bulk := scheduler.NewJob[int]("bulk", scheduler.InQueue("bulk"))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		for range 21 {
			if _, err := bulk.EnqueueMany(t.Context(), s, make([]int, 500)); err != nil {
				t.Fatal(err)
			}
			s.Advance(time.Second)
		}
		others, err := ai.ControlGroup(t.Context(), newAdvisor(t, s.Scheduler, ai.Config{}), "bulk", time.Now().Add(-time.Hour))
		if err != nil || others.Of != 0 {
			t.Errorf("control group = %+v, %v, want empty", others, err)
		}
	}, scheduler.WithFunc(bulk, func(context.Context, int) error { return nil }))
}
