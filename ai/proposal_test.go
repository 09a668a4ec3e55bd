package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/schedulertest"
)

// propose creates a proposal authored by alice.
func propose(t *testing.T, a *ai.Advisor, id, set string) ai.Proposal {
	t.Helper()
	p, err := a.Propose(t.Context(), ai.Draft{Schedule: id, Set: json.RawMessage(set), Why: "it hangs", By: "alice"})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// accept calls an advisor's Approve or Try method as bob.
func accept(t *testing.T, method func(ctx context.Context, id, digest, by string) (ai.Proposal, error), p ai.Proposal) {
	t.Helper()
	if _, err := method(t.Context(), p.ID, p.Digest, "bob"); err != nil {
		t.Fatal(err)
	}
}

func TestApprove_AppliesReviewedChange(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		s.Advance(time.Hour)
		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		if prev := field(t, s, "poll", "timeout"); prev != "" {
			t.Fatalf("timeout = %s before approval, want unset", prev)
		}
		for name, x := range map[string]struct {
			digest, by string
			want       error
		}{
			"wrong digest":  {"0815", "bob", ai.ErrDigest},
			"self-approval": {p.Digest, "alice", scheduler.ErrInvalid},
			"nobody":        {p.Digest, "", scheduler.ErrInvalid},
		} {
			if _, err := a.Approve(t.Context(), p.ID, x.digest, x.by); !errors.Is(err, x.want) {
				t.Errorf("%s: %v, want %v", name, err, x.want)
			}
		}

		p, err := a.Approve(t.Context(), p.ID, p.Digest, "bob")
		if err != nil || p.State != ai.Watched {
			t.Fatalf("approved: %+v, %v", p, err)
		}
		if got := field(t, s, "poll", "timeout"); got != `"45s"` {
			t.Errorf("the timeout is %s", got)
		}
		for v, err := range s.ScheduleVersions(t.Context(), "poll") {
			if err != nil || v.Version == 2 && (v.Author != "bob" || v.Note != "proposal "+p.ID) {
				t.Errorf("version %d is by %q, %q, %v", v.Version, v.Author, v.Note, err)
			}
		}
		if _, err := a.Approve(t.Context(), p.ID, p.Digest, "bob"); !errors.Is(err, scheduler.ErrConflict) {
			t.Errorf("approved twice: %v", err)
		}

		if p, err = a.Revert(t.Context(), p.ID, "carol"); err != nil || p.State != ai.Reverted {
			t.Errorf("Revert = %+v, %v", p, err)
		}
		if got := field(t, s, "poll", "timeout"); got != "" {
			t.Errorf("timeout after revert = %s, want unset", got)
		}
	})
}

func TestApprove_RejectsStaleChange(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		redefine(t, s, "poll", `{"attempts": 3}`)
		p, err := a.Approve(t.Context(), p.ID, p.Digest, "bob")
		if !errors.Is(err, ai.ErrStale) || p.State != ai.Stale || field(t, s, "poll", "timeout") != "" {
			t.Errorf("got %v, %+v, want ErrStale", err, p)
		}
	})
}

func TestApprove_RejectsStaleAction(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		s.Advance(time.Hour)
		to := time.Now().UTC()
		backfill := &ai.Action{Do: "backfill", From: to.Add(-24 * time.Hour), To: to}
		p, err := a.Propose(t.Context(), ai.Draft{Schedule: "poll", Action: backfill, By: "alice"})
		if err != nil || !slices.Contains(p.Evidence, ai.Fact{Name: "to", Value: to.Format(time.RFC3339)}) {
			t.Fatalf("Evidence = %+v, %v, want the backfill range", p.Evidence, err)
		}
		redefine(t, s, "poll", `{"attempts": 3}`)
		if p, err = a.Approve(t.Context(), p.ID, p.Digest, "bob"); !errors.Is(err, ai.ErrStale) || p.State != ai.Stale {
			t.Errorf("got %v, %+v, want ErrStale", err, p)
		}
	})
}

func TestApprove_AllowsOneMonitoredChange(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		first := propose(t, a, "poll", `{"timeout": "45s"}`)
		accept(t, a.Approve, first)
		second := propose(t, a, "poll", `{"attempts": 2}`)
		p, err := a.Approve(t.Context(), second.ID, second.Digest, "bob")
		if !errors.Is(err, scheduler.ErrConflict) || !strings.Contains(err.Error(), first.ID) || p.State != ai.Open {
			t.Errorf("second change: %v, %s, want ErrConflict", err, p.State)
		}
		s.Advance(25 * time.Hour) // Run is not active, so Approve must end the monitoring
		if p, err = a.Approve(t.Context(), second.ID, second.Digest, "bob"); err != nil || p.State != ai.Watched {
			t.Errorf("after a day: %v, %s", err, p.State)
		}
		if first = proposal(t, a, first.ID); first.State != ai.Kept {
			t.Errorf("after a day the first change is %s", first.State)
		}
	})
}

func TestPropose_IncludesCodeForDeclaredSchedule(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		if err := s.Schedule(t.Context(), "by-hand", scheduler.Every(time.Hour), Report.With(1)); err != nil {
			t.Fatal(err)
		}
		set := `{"timeout": "90s", "overlap": "queue(1)", "attempts": null, "catch_up": "none"}`
		want := []ai.Fact{
			{Name: "also update the code", Value: "no attempts, scheduler.CatchUp{Policy: scheduler.CatchUpNone}, " +
				"scheduler.Overlap(scheduler.OverlapQueue(1)), scheduler.Timeout(90 * time.Second)"},
			{Name: "or the schedule file", Value: `no attempts, catch_up: "none", overlap: "queue(1)", timeout: "90s"`},
		}
		if p := propose(t, a, "report", set); !slices.Equal(p.Evidence, want) {
			t.Errorf("Evidence = %+v, want %+v", p.Evidence, want)
		}
		if p := propose(t, a, "by-hand", set); len(p.Evidence) > 0 {
			t.Errorf("undeclared schedule: Evidence = %+v, want none", p.Evidence)
		}
	})
}

func TestMonitor_RevertsRegressionAfterRestart(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		s.Advance(6 * time.Hour)
		p := propose(t, a, "pay", `{"attempts": 2}`)
		accept(t, a.Approve, p)
		w.refused.Store(true)
		stop := startAdvisor(t, a)
		s.Advance(30 * time.Minute)
		stop()
		s.Outage(time.Minute)

		a = newAdvisor(t, s.Scheduler, ai.Config{})
		defer startAdvisor(t, a)()
		s.Advance(3 * time.Hour)
		if p = proposal(t, a, p.ID); p.State != ai.Reverted || field(t, s, "pay", "attempts") != "1" {
			t.Errorf("state = %s, want reverted: %+v", p.State, p.Log)
		}
	}, scheduler.WithDataDir("data"))
}

// Simulates a crash between reverting the schedule and updating the proposal.
func TestMonitor_RecognizesUnrecordedRevert(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		p, err := a.Approve(t.Context(), p.ID, p.Digest, "bob")
		if err == nil {
			err = s.DefineSchedule(scheduler.By(t.Context(), "carol", "proposal "+p.ID+" taken back"), "poll", p.Watch.Version, p.Back)
		}
		if err != nil {
			t.Fatal(err)
		}
		defer startAdvisor(t, a)()
		s.Advance(time.Hour)
		if p = proposal(t, a, p.ID); p.State != ai.Reverted {
			t.Errorf("state = %s, want reverted: %+v", p.State, p.Log)
		}
	})
}

func TestMonitor_KeepsHarmlessChange(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		s.Advance(6 * time.Hour)
		p := propose(t, a, "report", `{"timeout": "45s"}`)
		accept(t, a.Approve, p)
		defer startAdvisor(t, a)()
		s.Advance(25 * time.Hour)
		if p = proposal(t, a, p.ID); p.State != ai.Kept || field(t, s, "report", "timeout") != `"45s"` {
			t.Errorf("state = %s, want kept: %+v", p.State, p.Log)
		}
	})
}

// The regression starts after the last interim comparison.
func TestMonitor_ComparesAgainAtEnd(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		s.Advance(6 * time.Hour)
		p := propose(t, a, "pay", `{"attempts": 2}`)
		accept(t, a.Approve, p)
		defer startAdvisor(t, a)()
		s.Advance(17 * time.Hour) // 204 runs
		w.refused.Store(true)
		s.Advance(8 * time.Hour)
		if p = proposal(t, a, p.ID); p.State != ai.Reverted || field(t, s, "pay", "attempts") != "1" {
			t.Errorf("state = %s, want reverted: %+v", p.State, p.Log)
		}
	})
}

func TestApprove_CompletesAfterCrash(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		ctx, cancel := context.WithCancel(t.Context())
		dies := newAdvisor(t, s.Scheduler, ai.Config{Logger: onApproval(cancel)})
		if _, err := dies.Approve(ctx, p.ID, p.Digest, "bob"); err == nil || field(t, s, "poll", "timeout") != "" {
			t.Fatalf("Approve was not interrupted: %v", err)
		}
		s.Outage(time.Minute)

		a = newAdvisor(t, s.Scheduler, ai.Config{})
		defer startAdvisor(t, a)()
		s.Advance(time.Hour)
		if got := field(t, s, "poll", "timeout"); got != `"45s"` || schedule(t, s, "poll").Version != 2 {
			t.Errorf("after recovery: timeout = %s at version %d, want 45s at 2", got, schedule(t, s, "poll").Version)
		}
	}, scheduler.WithDataDir("data"))
}

// The audit log rejects the overlong approver name.
func TestApprove_ReopensWhenChangeIsInvalid(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		p, err := a.Approve(t.Context(), p.ID, p.Digest, strings.Repeat("b", 300))
		if !errors.Is(err, scheduler.ErrInvalid) || p.State != ai.Open || schedule(t, s, "poll").Version != 1 {
			t.Fatalf("approved by a name that is too long: %v, %+v", err, p)
		}
		if p, err = a.Approve(t.Context(), p.ID, p.Digest, "bob"); err != nil || p.State != ai.Watched {
			t.Errorf("approved by another person: %v, %+v", err, p)
		}
	})
}

func TestApprove_ConcurrentCallsApplyOnce(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		other := newAdvisor(t, s.Scheduler, ai.Config{})
		var both sync.WaitGroup
		errs := make([]error, 2)
		for i, one := range []*ai.Advisor{a, other} {
			both.Go(func() { _, errs[i] = one.Approve(t.Context(), p.ID, p.Digest, "bob") })
		}
		both.Wait()
		if (errs[0] == nil) == (errs[1] == nil) {
			t.Errorf("errors = %v, want exactly one success", errs)
		}
		if v := schedule(t, s, "poll").Version; v != 2 {
			t.Errorf("the schedule is at version %d, want 2", v)
		}
	})
}

func TestPropose_RejectsUnsafeOrInvalidDrafts(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		s.Advance(2 * time.Hour)
		for name, d := range map[string]ai.Draft{
			"another task":               {Schedule: "poll", Set: json.RawMessage(`{"task": "pay"}`)},
			"overlap allowed":            {Schedule: "poll", Set: json.RawMessage(`{"overlap": "allow"}`)},
			"tripled value":              {Schedule: "poll", Set: json.RawMessage(`{"attempts": 3}`)},
			"reset to a distant default": {Schedule: "poll", Set: json.RawMessage(`{"attempts": null}`)},
			"nothing":                    {Schedule: "poll", Set: json.RawMessage(`{}`)},
			"no-op":                      {Schedule: "poll", Set: json.RawMessage(`{"attempts": 1}`)},
			"too short a timeout":        {Schedule: "poll", Set: json.RawMessage(`{"timeout": "1s"}`)},
			"invalid duration":           {Schedule: "poll", Set: json.RawMessage(`{"timeout": "soon"}`)},
			"an unknown task":            {Schedule: "new", Set: json.RawMessage(`{"cron": "@daily", "task": "none"}`)},
			"an unknown action":          {Schedule: "poll", Action: &ai.Action{Do: "drop"}},
			"a retry without runs":       {Action: &ai.Action{Do: "retry"}},
			"neither Set nor Action":     {Schedule: "poll"},
		} {
			d.By = "alice"
			if p, err := a.Propose(t.Context(), d); !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("%s: %v, %+v; want ErrInvalid", name, err, p.Changes)
			}
		}
		d := ai.Draft{Schedule: "poll", Version: 7, Set: json.RawMessage(`{"timeout": "45s"}`), By: "alice"}
		if _, err := a.Propose(t.Context(), d); !errors.Is(err, scheduler.ErrConflict) {
			t.Errorf("unknown version: got %v, want ErrConflict", err)
		}
	})
}

func TestPropose_NewScheduleStartsPaused(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "weekly", `{"cron": "0 18 * * FRI", "zone": "Europe/Berlin", "task": "report", "input": 2}`)
		if len(p.Effect.Next) != 12 || p.Effect.Next[0].Format("Mon 15:04") != "Fri 18:00" {
			t.Errorf("Next = %v, want Fridays at 18:00", p.Effect.Next)
		}
		p, err := a.Approve(t.Context(), p.ID, p.Digest, "bob")
		if sc := schedule(t, s, "weekly"); err != nil || p.State != ai.Kept || !sc.Paused {
			t.Errorf("approved: %v, %s, %+v", err, p.State, sc)
		}
	})
}

// A bidirectional override could show the reviewer a different address.
func TestPropose_EscapesInvisibleCharacters(t *testing.T) {
	mail := scheduler.NewJob[string]("mail")
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, _ *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "new", `{"cron": "0 9 * * *", "task": "mail", "input": "\u202emoc.elpmaxe"}`)
		if want := (ai.Change{Field: "input", From: "default", To: `\u202emoc.elpmaxe`}); !slices.Contains(p.Changes, want) {
			t.Errorf("Changes = %+q, want %+q", p.Changes, want)
		}
	}, scheduler.WithFunc(mail, func(context.Context, string) error { return nil }))
}

func TestApprove_ExecutesAction(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		w.refused.Store(true)
		s.Advance(3 * time.Hour)
		w.refused.Store(false)
		failed := failedRuns(t, s)
		p, err := a.Propose(t.Context(), ai.Draft{Action: &ai.Action{Do: "retry", Runs: failed}, By: "alice"})
		if err == nil {
			p, err = a.Approve(t.Context(), p.ID, p.Digest, "bob")
		}
		if err != nil || p.State != ai.Kept {
			t.Fatalf("approved: %+v, %v", p, err)
		}
		s.Advance(time.Minute)
		for _, id := range failed {
			if r, err := s.Get(t.Context(), id); err != nil || r.State != scheduler.Succeeded {
				t.Errorf("run %v is %v, %v; want it retried", id, r.State, err)
			}
		}
	})
}

func TestLongReject_SuppressesRepeatProposal(t *testing.T) {
	asked := 0
	conf := ai.Config{Approve: func(context.Context, ai.Proposal) bool { asked++; return false }}
	withAdvisor(t, conf, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		defer startAdvisor(t, a)()
		s.Advance(36 * time.Hour)
		w.hangs.Store(true)
		s.Advance(4 * time.Hour)
		p := proposal(t, a, finding(t, a, "skipped", "poll").Proposal)
		if _, err := a.Reject(t.Context(), p.ID, "bob", "it may take long"); err != nil {
			t.Fatal(err)
		}
		s.Advance(4 * time.Hour)
		for p, err := range a.Proposals(t.Context(), ai.Open) {
			t.Errorf("proposed again: %+v, %v", p, err)
		}
		if asked != 1 {
			t.Errorf("policy calls = %d, want 1", asked)
		}
	})
}

func TestReject_SuppressesSimilarDrafts(t *testing.T) {
	t.Parallel()
	now := time.Now()
	at := func(days int) time.Time { return now.AddDate(0, 0, -days) }
	rejected := ai.Proposal{
		Schedule: "poll", Set: json.RawMessage(`{"timeout":"40s"}`), State: ai.Rejected, Created: at(31), Log: []ai.Entry{{Time: at(29), By: "bob"}},
	}
	for _, x := range []struct {
		schedule, set string
		state         ai.State
		decided       int // days ago
		want          bool
	}{
		{"poll", `{"timeout":"40s"}`, ai.Rejected, 29, true},
		{"poll", `{"timeout":"45s"}`, ai.Rejected, 29, true},
		{"poll", `{"timeout":"35s"}`, ai.Rejected, 29, true},
		{"poll", `{"timeout":"50s"}`, ai.Rejected, 29, false},
		{"poll", `{"timeout":"40s"}`, ai.Rejected, 31, false},
		{"poll", `{"timeout":"40s"}`, ai.Stale, 1, false},
		{"poll", `{"timeout":"50s"}`, ai.Open, 1, true},
		{"poll", `{"overlap":"queue(1)"}`, ai.Rejected, 29, false},
		{"pay", `{"timeout":"40s"}`, ai.Rejected, 29, false},
	} {
		p := rejected
		p.State, p.Log = x.state, []ai.Entry{{Time: at(x.decided), By: "bob"}}
		if got := ai.Suppresses(p, ai.Draft{Schedule: x.schedule, Set: json.RawMessage(x.set)}, now); got != x.want {
			t.Errorf("proposal %s %d days ago: suppresses(%s, %s) = %v, want %v", x.state, x.decided, x.set, x.schedule, got, x.want)
		}
	}
}

// At each point during pruning, the schedule changes and gets a new proposal.
func TestPrune_KeepsConcurrentProposalOpen(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pruner := newAdvisor(t, s.Scheduler, ai.Config{})
		for moment := range 10 {
			pauses, id := 0, ""
			ai.SetPauseHook(pruner, func() {
				if pauses++; pauses != moment+1 {
					return
				}
				if err := s.DefineSchedule(t.Context(), "poll", 0, fmt.Appendf(nil, `{"attempts": %d}`, moment+2)); err != nil {
					t.Error(err)
				}
				id = propose(t, a, "poll", `{"overlap": "queue(1)"}`).ID
			})
			if err := ai.PruneProposals(t.Context(), pruner); err != nil {
				t.Fatal(err)
			}
			if id == "" {
				continue // pruning has fewer pause points
			}
			if p := proposal(t, a, id); p.State != ai.Open {
				t.Errorf("proposed at pause %d: state = %s, want open: %+v", moment+1, p.State, p.Log)
			}
		}
	})
}
