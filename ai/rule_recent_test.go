package ai_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// The downstream service fails for the first 40 seconds after each tick. The backoff is
// limited because a retry that waits until the next tick would meet every later outage.
func TestFindings_ProposeLongerBackoff(t *testing.T) {
	sync := scheduler.NewJob[int]("sync", scheduler.Retry(scheduler.Backoff{Max: 2 * time.Minute}))
	opts := []scheduler.Option{
		scheduler.WithFunc(sync, func(context.Context, int) error {
			if now := time.Now(); now.Minute()%5 == 0 && now.Second() < 40 {
				return errors.New("busy")
			}
			return nil
		}),
		scheduler.WithSchedule("sync", scheduler.Cron("*/5 * * * *"), sync.With(1)),
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		defer startAdvisor(t, a)()
		s.Advance(12 * time.Hour)

		p := proposal(t, a, finding(t, a, "hasty", "sync").Proposal)
		if len(p.Changes) != 1 || p.Changes[0].Field != "backoff" || !p.MayTry {
			t.Fatalf("Changes = %+v, want a longer backoff that allows a canary", p.Changes)
		}
		accept(t, a.Try, p)
		if sc := schedule(t, s, "sync"); sc.Version != 1 || sc.Trial != 2 {
			t.Errorf("version = %d, canary = %d, want 1 and 2", sc.Version, sc.Trial)
		}
		s.Advance(6 * time.Hour)
		if p = proposal(t, a, p.ID); p.State != ai.Watched || field(t, s, "sync", "backoff") != fmt.Sprintf("%q", p.Changes[0].To) {
			t.Errorf("after the canary: backoff = %s, state = %s: %+v", field(t, s, "sync", "backoff"), p.State, p.Log)
		}
	}, opts...)
}

// noonSpike starts twelve long runs at noon on four slots.
func noonSpike() []scheduler.Option {
	long := scheduler.NewJob[int]("long")
	opts := []scheduler.Option{
		scheduler.WithConcurrency(4),
		scheduler.WithFunc(long, func(ctx context.Context, _ int) error { return pause(ctx, 2*time.Minute) }),
	}
	for i := range 12 {
		opts = append(opts, scheduler.WithSchedule(fmt.Sprintf("noon-%d", i), scheduler.Cron("0 12 * * *"), long.With(i)))
	}
	return opts
}

func TestFindings_SpreadHotMinute(t *testing.T) {
	withAdvisor(t, ai.Config{Every: time.Hour}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		defer startAdvisor(t, a)()
		s.Advance(30 * time.Hour)

		moved := 0
		for p, err := range a.Proposals(t.Context(), ai.Open) {
			if err != nil || len(p.Changes) != 1 || p.Changes[0] != (ai.Change{Field: "cron", From: "0 12 * * *", To: "H 12 * * *"}) {
				t.Errorf("Changes = %+v, %v", p.Changes, err)
			}
			moved++
		}
		if moved != 9 {
			t.Errorf("moved %d schedules, want 9, since 3.2 runs fit in the minute", moved)
		}
	}, noonSpike()...)
}

func TestAutoApprove_LimitedToFivePerHour(t *testing.T) {
	conf := ai.Config{Every: time.Hour, Approve: func(context.Context, ai.Proposal) bool { return true }}
	withAdvisor(t, conf, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		defer startAdvisor(t, a)()
		s.Advance(30 * time.Hour)

		states := make(map[ai.State]int)
		for _, p := range apitest.Collect(t, a.Proposals(t.Context())) {
			states[p.State]++
		}
		if states[ai.Watched] != 5 || states[ai.Open] != 4 {
			t.Errorf("the proposals are %v, want 5 applied and 4 open", states)
		}
	}, noonSpike()...)
}

func TestSuggest_ContinuesAfterScheduleDeletion(t *testing.T) {
	var seen func(p ai.Proposal)
	conf := ai.Config{Every: time.Hour, Approve: func(_ context.Context, p ai.Proposal) bool { seen(p); return false }}
	withAdvisor(t, conf, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		seen = func(p ai.Proposal) {
			if p.Schedule != "noon-0" { // proposed first
				return
			}
			if err := s.DeleteSchedule(t.Context(), "noon-1"); err != nil {
				t.Error(err)
			}
		}
		defer startAdvisor(t, a)()
		s.Advance(30 * time.Minute) // offset the checks from the advisor's cycles

		made := 0
		for hour := 0; hour < 30 && made == 0; hour++ {
			s.Advance(time.Hour)
			made = len(apitest.Collect(t, a.Proposals(t.Context())))
		}
		if made != 8 {
			t.Errorf("got %d proposals in one cycle, want 8", made)
		}
	}, noonSpike()...)
}

func TestFindings_DoNotMoveShortRuns(t *testing.T) {
	long, quick := scheduler.NewJob[int]("long"), scheduler.NewJob[int]("quick")
	opts := []scheduler.Option{
		scheduler.WithConcurrency(4),
		scheduler.WithFunc(long, func(ctx context.Context, _ int) error { return pause(ctx, 2*time.Minute) }),
		scheduler.WithFunc(quick, func(context.Context, int) error { return nil }),
	}
	for i := range 12 {
		opts = append(opts, scheduler.WithSchedule(fmt.Sprintf("long-%d", i), scheduler.Cron("0,30 12 * * *"), long.With(i)),
			scheduler.WithSchedule(fmt.Sprintf("quick-%d", i), scheduler.Cron("0 12 * * *"), quick.With(i)))
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		s.Advance(30 * time.Hour)
		found, err := a.Findings(t.Context())
		if err != nil || !slices.ContainsFunc(found, func(f ai.Finding) bool { return f.Rule == "hot-minute" }) {
			t.Fatalf("Findings = %+v, %v, want hot-minute", found, err)
		}
		for _, f := range found {
			if f.Rule == "hot-minute" && strings.HasPrefix(f.Schedule, "quick-") {
				t.Errorf("%s would move: %s", f.Schedule, f.Text)
			}
		}
	}, opts...)
}

func TestTry_RevertsWithoutRunningAdvisor(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		s.Advance(6 * time.Hour)
		p := propose(t, a, "pay", `{"attempts": 2}`)
		if p, err := a.Try(t.Context(), p.ID, p.Digest, "bob"); err != nil || p.State != ai.Watched {
			t.Fatalf("%+v, %v", p, err)
		}
		w.refused.Store(true)
		s.Advance(6 * time.Hour) // without an advisor
		if sc := schedule(t, s, "pay"); sc.Trial != 0 || sc.Version != 1 || field(t, s, "pay", "attempts") != "1" {
			t.Errorf("schedule = %+v, want the canary discarded", sc)
		}

		defer startAdvisor(t, a)()
		s.Advance(time.Hour)
		if p = proposal(t, a, p.ID); p.State != ai.Reverted || !strings.Contains(p.Log[len(p.Log)-1].What, "failed or took too long") {
			t.Errorf("state = %s, want reverted: %+v", p.State, p.Log)
		}
	})
}

// Every first attempt fails, so removing the retry changes only the permanent failure rate.
func TestMonitor_DetectsPermanentFailures(t *testing.T) {
	flaky := scheduler.NewJob[int]("flaky", scheduler.Retry(scheduler.Backoff{Attempts: 2}))
	opts := []scheduler.Option{
		scheduler.WithFunc(flaky, func(ctx context.Context, _ int) error {
			if scheduler.Current(ctx).Attempt() == 1 {
				return errors.New("cold start")
			}
			return nil
		}),
		scheduler.WithSchedule("flaky", scheduler.Every(5*time.Minute), flaky.With(1)),
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		s.Advance(6 * time.Hour)
		p := propose(t, a, "flaky", `{"attempts": 1}`)
		accept(t, a.Try, p)
		s.Advance(6 * time.Hour)
		if sc := schedule(t, s, "flaky"); sc.Trial != 0 || sc.Version != 1 || field(t, s, "flaky", "attempts") != "2" {
			t.Fatalf("schedule = %+v, want the canary discarded", sc)
		}

		p = propose(t, a, "flaky", `{"attempts": 1}`)
		accept(t, a.Approve, p)
		defer startAdvisor(t, a)()
		s.Advance(3 * time.Hour)
		if p = proposal(t, a, p.ID); p.State != ai.Reverted || field(t, s, "flaky", "attempts") != "2" {
			t.Errorf("state = %s, want reverted: %+v", p.State, p.Log)
		}
	}, opts...)
}

func TestTry_AllowsUsualRetries(t *testing.T) {
	const usual = 8 // attempts
	for _, tc := range []struct {
		name, set string
		needs     int64 // attempts during the canary
		version   int
	}{
		{"as many as before", `{"timeout": "45s"}`, usual, 2},
		{"far more", `{"timeout": "45s"}`, 2 * usual, 1},
		{"more than the change allows", `{"attempts": 2}`, usual, 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			slow := scheduler.NewJob[int]("slow", scheduler.Retry(scheduler.Backoff{Initial: time.Second, Max: time.Second}))
			var needs atomic.Int64
			needs.Store(usual)
			opts := []scheduler.Option{
				scheduler.WithFunc(slow, func(ctx context.Context, _ int) error {
					if int64(scheduler.Current(ctx).Attempt()) < needs.Load() {
						return errors.New("not ready")
					}
					return nil
				}),
				scheduler.WithSchedule("slow", scheduler.Every(5*time.Minute), slow.With(1)),
			}
			withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
				pausePoll(t, s)
				s.Advance(2*time.Hour + time.Minute)
				accept(t, a.Try, propose(t, a, "slow", tc.set))
				needs.Store(tc.needs)
				s.Advance(6 * time.Hour)
				if sc := schedule(t, s, "slow"); sc.Trial != 0 || sc.Version != tc.version {
					t.Errorf("version = %d, canary = %d, want %d and none", sc.Version, sc.Trial, tc.version)
				}
			}, opts...)
		})
	}
}

func TestTry_AllowsNoFailureWithLittleHistory(t *testing.T) {
	payroll, fails := scheduler.NewJob[int]("payroll", scheduler.Retry(scheduler.Backoff{Attempts: 1})), false
	opts := []scheduler.Option{
		scheduler.WithFunc(payroll, func(context.Context, int) error {
			if fails {
				return errors.New("the bank is closed")
			}
			return nil
		}),
		scheduler.WithSchedule("payroll", scheduler.Every(time.Hour), payroll.With(1)),
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		s.Advance(3*time.Hour + time.Minute)
		p := propose(t, a, "payroll", `{"timeout": "45s"}`)
		accept(t, a.Try, p)
		fails = true
		for hour := 1; schedule(t, s, "payroll").Trial != 0; hour++ {
			if s.Advance(time.Hour); hour == 10 {
				t.Fatal("canary still active after ten failures")
			}
		}
		for v, err := range s.ScheduleVersions(t.Context(), "payroll") {
			if err != nil || v.Version == 2 && !strings.Contains(v.Trial, ": 1 of 1 runs failed") {
				t.Errorf("canary outcome = %q, %v, want a revert after one failure", v.Trial, err)
			}
		}
	}, opts...)
}

func TestTry_SupportsRevertAndRejectsTriggerChanges(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		accept(t, a.Try, p)
		p, err := a.Revert(t.Context(), p.ID, "carol")
		if sc := schedule(t, s, "poll"); err != nil || p.State != ai.Reverted || sc.Trial != 0 || sc.Version != 1 {
			t.Errorf("Revert: %v, %s, %+v", err, p.State, sc)
		}

		p = propose(t, a, "poll", `{"cron": "1-59/2 * * * *"}`)
		if p, err := a.Try(t.Context(), p.ID, p.Digest, "bob"); !errors.Is(err, scheduler.ErrInvalid) || p.State != ai.Open {
			t.Errorf("Try of a cron change: %v, %s, want ErrInvalid", err, p.State)
		}
	})
}

func TestApprove_ConflictsWithActiveCanary(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		first, second := propose(t, a, "poll", `{"timeout": "45s"}`), propose(t, a, "poll", `{"timeout": "45s"}`)
		accept(t, a.Try, first)
		for name, decide := range map[string]func(ctx context.Context, id, digest, by string) (ai.Proposal, error){"Approve": a.Approve, "Try": a.Try} {
			p, err := decide(t.Context(), second.ID, second.Digest, "bob")
			if sc := schedule(t, s, "poll"); !errors.Is(err, scheduler.ErrConflict) || p.State != ai.Open || sc.Trial != 2 || sc.Version != 1 {
				t.Errorf("%s during a canary: %v, %s, %+v", name, err, p.State, sc)
			}
		}

		if _, err := a.Revert(t.Context(), first.ID, "carol"); err != nil {
			t.Fatal(err)
		}
		if p, err := a.Approve(t.Context(), second.ID, second.Digest, "bob"); err != nil || p.State != ai.Watched {
			t.Errorf("after the canary: %v, %s", err, p.State)
		}
	})
}

func TestLongFindings_DetectSlowWorker(t *testing.T) {
	t.Parallel()
	took := map[string]map[string][]time.Duration{"a": {}, "b": {}, "c": {}}
	for i := range 5 {
		for range 50 {
			for worker, d := range map[string]time.Duration{"a": time.Second, "b": 3 * time.Second, "c": time.Second} {
				task := fmt.Sprint(i)
				took[worker][task] = append(took[worker][task], d)
			}
		}
	}
	if found := ai.SlowWorkers(took); len(found) != 1 || !strings.Contains(found[0].Text, "3 times as long on worker b") {
		t.Errorf("got %+v, want worker b", found)
	}
}
