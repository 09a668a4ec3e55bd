package ai_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// Three problems start after eight healthy days.
func TestLongFindings_DetectSlowdownFailuresAndSkips(t *testing.T) {
	withAdvisor(t, ai.Config{Every: time.Hour}, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		defer startAdvisor(t, a)()
		pausePoll(t, s) // 36 hours of polls are enough
		s.Advance(156 * time.Hour)
		if err := s.ResumeSchedule(t.Context(), "poll"); err != nil {
			t.Fatal(err)
		}
		s.Advance(36 * time.Hour)
		if found, err := a.Findings(t.Context()); err != nil || len(found) > 0 {
			t.Errorf("healthy: got %+v, %v, want no findings", found, err)
		}

		redefine(t, s, "report", `{"attempts": 3}`)
		w.slow.Store(true)
		w.refused.Store(true)
		w.hangs.Store(true)
		s.Advance(8 * time.Hour)

		f := finding(t, a, "slower", "report")
		if !strings.Contains(f.Text, "2.5 times") {
			t.Errorf("finding = %s, want a slowdown of 2.5 times", f.Text)
		}
		for _, want := range []ai.Fact{{Name: "since about", Value: "2000-01-09 00:00 UTC"}, {Name: "changed around then", Value: "schedule report, at 00:00 UTC"}} {
			if !slices.Contains(f.Facts, want) {
				t.Errorf("Facts = %+v, want %+v", f.Facts, want)
			}
		}
		if f := finding(t, a, "failing", "pay"); !strings.Contains(f.Text, "connect: connection refused") {
			t.Errorf("finding = %s, want the connection error", f.Text)
		}

		f = finding(t, a, "skipped", "poll")
		if f.Proposal == "" {
			t.Fatalf("no proposal for the hung run: %+v", f)
		}
		p := proposal(t, a, f.Proposal)
		if len(p.Changes) != 1 || p.Changes[0] != (ai.Change{Field: "timeout", From: "default", To: "10s"}) {
			t.Errorf("Changes = %+v, want a timeout", p.Changes)
		}
		if p.Effect.Before == nil || p.Effect.After.Skipped > 1 || p.Effect.Before.Skipped < 20 || p.Effect.After.Ended > 0 {
			t.Errorf("the last week replayed: %+v, then %+v", p.Effect.Before, p.Effect.After)
		}
	})
}

func TestAnalyze(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		w.refused.Store(true)
		s.Advance(6 * time.Hour)
		failed := failedRuns(t, s)[0]
		for want, about := range map[string]ai.Subject{
			"failed with the same cause": {Run: failed},
			"connection refused":         {Task: "pay"},
			"its next tick is at":        {Schedule: "poll"},
			"0 waiting and":              {Queue: scheduler.DefaultQueue},
			"had a failed attempt":       {Schedule: "pay"},
			"Task report had 72 run":     {Task: "report"},
		} {
			if r, err := a.Analyze(t.Context(), about); err != nil || !strings.Contains(r.Text, want) {
				t.Errorf("about %+v: %q, %v; want %q", about, r.Text, err, want)
			}
		}
		for about, want := range map[ai.Subject]error{
			{}:                          scheduler.ErrInvalid,
			{Schedule: "none"}:          scheduler.ErrNotFound,
			{Queue: "none"}:             scheduler.ErrNotFound,
			{Run: scheduler.NewRunID()}: scheduler.ErrNotFound,
		} {
			if _, err := a.Analyze(t.Context(), about); !errors.Is(err, want) {
				t.Errorf("about %+v: %v, want %v", about, err, want)
			}
		}
	})
}

func TestForecast(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		s.Advance(30 * time.Minute)
		loads, err := a.Forecast(t.Context(), time.Now(), time.Now().Add(5*time.Hour))
		if err != nil || len(loads) != 6 {
			t.Fatalf("Forecast = %+v, %v, want six hours", loads, err)
		}
		if l := loads[1]; l.Ticks != 54 || l.Runs != 54 || l.Slots == 0 {
			t.Errorf("an hour has %+v, want 12 reports, 12 payments and 30 polls", l)
		}
		for _, window := range []time.Duration{0, -time.Hour, 30 * 24 * time.Hour} {
			if _, err := a.Forecast(t.Context(), time.Now(), time.Now().Add(window)); !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("a window of %v: %v, want ErrInvalid", window, err)
			}
		}
	})
}

func TestFindings_DisablePanickingRuleForADay(t *testing.T) {
	panics := 0
	broken := scheduler.NewJob[int]("broken", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	withAdvisor(t, ai.Config{Redact: func(string) string { panics++; panic("application bug") }},
		func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
			s.Advance(3 * time.Hour)
			for range 2 {
				finding(t, a, "star-minute", "odder")
			}
			if panics != 2 { // the rules for failure rates and for verdicts
				t.Errorf("panics = %d, want 2", panics)
			}
			s.Advance(25 * time.Hour)
			finding(t, a, "star-minute", "odder")
			if panics != 4 {
				t.Errorf("panics after a day = %d, want 4", panics)
			}
		},
		scheduler.WithFunc(broken, func(context.Context, int) error { return errors.New("broken") }),
		scheduler.WithSchedule("odd", scheduler.Cron("*/5 * * * *"), broken.With(1)), scheduler.WithSchedule("odder", scheduler.Cron("* 9 * * *"), broken.With(1)))
}

func TestLongFindings_ReportLastingSlowdownOfRareJobs(t *testing.T) {
	w := new(testApp)
	work := func(ctx context.Context) error {
		if w.slow.Load() {
			return pause(ctx, 10*time.Minute)
		}
		return pause(ctx, time.Minute)
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		a := newAdvisor(t, s.Scheduler, ai.Config{Every: 12 * time.Hour})
		defer startAdvisor(t, a)()
		s.Advance(5 * 24 * time.Hour)
		w.slow.Store(true)
		for range 5 {
			s.Advance(49 * time.Hour)
			finding(t, a, "slower", "nightly")
			finding(t, a, "slower", "hourly")
		}
	}, apitest.Quiet, scheduler.WithCron("nightly", "0 3 * * *", work), scheduler.WithCron("hourly", "30 * * * *", work))
}

func TestLongFindings_RankSlowdownAboveLint(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		s.Advance(3 * time.Hour)
		w.slow.Store(true)
		s.Advance(20 * time.Minute)
		found, err := a.Findings(t.Context())
		if err != nil || len(found) < 2 || found[0].Rule != "slower" || found[1].Schedule != "odd" || found[1].Severity == "note" {
			t.Errorf("got %+v, %v; want the slowdown, then the lint warning", found, err)
		}
	}, scheduler.WithSchedule("odd", scheduler.Cron("* 9 31 * *"), Report.With(1)))
}

func TestLongFindings_FailTogetherOnlyIfNeitherKeptSucceeding(t *testing.T) {
	// Invoices run every minute, and fail from minute 5.
	for name, tc := range map[string]struct {
		cron  string
		fails func(minute int) bool
		want  bool
	}{
		"same minute":         {"* * * * *", func(m int) bool { return m >= 5 }, true},
		"next run":            {"*/4 * * * *", func(m int) bool { return m >= 5 }, true},
		"since recovered":     {"* * * * *", func(m int) bool { return m >= 5 && m < 28 }, true},
		"three minutes later": {"* * * * *", func(m int) bool { return m >= 8 }, false},
		"three minutes ahead": {"* * * * *", func(m int) bool { return m >= 2 }, false},
		"now and then":        {"* * * * *", func(m int) bool { return m >= 5 && m%8 != 0 }, false},
	} {
		handler := func(fails func(minute int) bool) func(context.Context) error {
			return func(context.Context) error {
				if fails(time.Now().UTC().Minute()) {
					return scheduler.Permanent(errors.New("connection refused"))
				}
				return nil
			}
		}
		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			s.Advance(30 * time.Minute)
			a := newAdvisor(t, s.Scheduler, ai.Config{})
			finding(t, a, "failing", "orders")
			found, err := a.Findings(t.Context())
			apitest.NoError(t, err)
			apitest.WantEqual(t, name, slices.ContainsFunc(found, func(f ai.Finding) bool { return f.Rule == "failing-together" }), tc.want)
		}, apitest.Quiet, scheduler.WithCron("orders", tc.cron, handler(tc.fails)),
			scheduler.WithCron("invoices", "* * * * *", handler(func(m int) bool { return m >= 5 })))
	}
}

func TestLongFindings_DoNotJoinTaskThatHadRecovered(t *testing.T) {
	failDuring := func(from, to int) func(context.Context) error {
		return func(context.Context) error {
			if m := time.Now().UTC().Minute(); from <= m && m < to {
				return scheduler.Permanent(errors.New("connection refused"))
			}
			return nil
		}
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(35 * time.Minute)
		a := newAdvisor(t, s.Scheduler, ai.Config{})
		finding(t, a, "failing", "invoices")
		finding(t, a, "failing", "orders")
		wantResult(t, a, reader, "findings", `{}`, "!failing-together")
	}, apitest.Quiet, scheduler.WithCron("invoices", "* * * * *", failDuring(3, 24)), scheduler.WithCron("orders", "1,29-34 * * * *", failDuring(2, 60)))
}

func TestFindings_ReportHungScheduleOnce(t *testing.T) {
	hang := func(ctx context.Context) error { return pause(ctx, 10*time.Minute) }
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(9 * time.Minute)
		a := newAdvisor(t, s.Scheduler, ai.Config{})
		got := wantResult(t, a, reader, "findings", `{}`, `"rule":"silenced"`)
		apitest.WantEqual(t, "reports in "+got, strings.Count(got, "ticks in a row"), 1)
		wantResult(t, a, reader, "overview", `{}`, `"kind":"schedule_skipping"`, "!silenced")
		wantResult(t, a, reader, "read_api", apiPath("nodes"), "ticks in a row", `!"reasons"`)
	}, apitest.Quiet, scheduler.WithCron("hang", "* * * * *", hang))
}

func TestLongFindings_TellOutageFromBadInput(t *testing.T) {
	w := new(testApp)
	retry := scheduler.Retry(scheduler.Backoff{Attempts: 2})
	opts := []scheduler.Option{apitest.Quiet}
	for _, name := range []string{"invoices", "orders", "parse"} {
		job := scheduler.NewJob[int](name, retry)
		opts = append(opts, scheduler.WithSchedule(name, scheduler.Every(2*time.Minute), job.With(0)), scheduler.WithFunc(job, func(ctx context.Context, _ int) error {
			switch {
			case name == "parse" && scheduler.Current(ctx).ScheduledAt().Unix()/120%3 != 0:
				return errors.New("malformed document")
			case name != "parse" && w.refused.Load():
				return errors.New("connection refused")
			}
			return nil
		}))
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		a := newAdvisor(t, s.Scheduler, ai.Config{})
		s.Advance(time.Hour)
		w.refused.Store(true)
		s.Advance(90 * time.Minute)
		if f := finding(t, a, "failing-together", ""); !strings.Contains(f.Text, "invoices, orders began") {
			t.Errorf("finding = %s, want invoices and orders", f.Text)
		}
		for task, want := range map[string]bool{"orders": false, "parse": true} {
			r, err := a.Analyze(t.Context(), ai.Subject{Task: task})
			if err != nil || strings.Contains(r.Text, "Permanent") != want {
				t.Errorf("%s: %q, %v; want advice to return Permanent: %v", task, r.Text, err, want)
			}
		}
	}, opts...)
}
