package ai_test

import (
	"context"
	"errors"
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

// One export in 20 exceeds the timeout by 30 seconds.
func TestLongFindings_DetectShortTimeout(t *testing.T) {
	export, n := scheduler.NewJob[int]("export", scheduler.Timeout(2*time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 1})), 0
	opts := []scheduler.Option{
		scheduler.WithFunc(export, func(ctx context.Context, _ int) error {
			if n++; n%20 == 0 {
				return pause(ctx, 150*time.Second)
			}
			return pause(ctx, 100*time.Second)
		}),
		scheduler.WithSchedule("export", scheduler.Every(5*time.Minute), export.With(1)),
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		defer startAdvisor(t, a)()
		s.Advance(25 * time.Hour)
		p := proposal(t, a, finding(t, a, "timeout", "export").Proposal)
		if want := (ai.Change{Field: "timeout", From: "2m0s", To: "3m0s"}); len(p.Changes) != 1 || p.Changes[0] != want || !p.MayTry {
			t.Errorf("Changes = %+v, want %+v", p.Changes, want)
		}

		// After a manual fix, timeouts under the old value must not count.
		for _, set := range []string{`{"timeout": "10m"}`, `{"timeout": "none"}`} {
			redefine(t, s, "export", set)
			s.Advance(time.Hour)
			found, err := a.Findings(t.Context())
			if err != nil || slices.ContainsFunc(found, func(f ai.Finding) bool { return f.Rule == "timeout" }) {
				t.Errorf("after %s: got %+v, %v, want no timeout finding", set, found, err)
			}
		}
	}, opts...)
}

// Overlap is allowed, so no tick is skipped, and the default timeout fires after an hour.
func TestLongFindings_DetectHungRun(t *testing.T) {
	fetch := scheduler.NewJob[int]("fetch", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	var hangs atomic.Bool
	opts := []scheduler.Option{
		scheduler.WithFunc(fetch, func(ctx context.Context, _ int) error {
			if hangs.Swap(false) {
				return pause(ctx, 24*time.Hour)
			}
			return pause(ctx, 3*time.Second)
		}),
		scheduler.WithSchedule("fetch", scheduler.Every(2*time.Minute), fetch.With(1), scheduler.Overlap(scheduler.OverlapAllow)),
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		defer startAdvisor(t, a)()
		s.Advance(35 * time.Hour)
		hangs.Store(true)
		s.Advance(30 * time.Minute)
		if f := finding(t, a, "stuck", "fetch"); !strings.Contains(f.Text, "running for 2") {
			t.Errorf("finding = %s, want about 28 minutes", f.Text)
		}
		s.Advance(2 * time.Hour)
		p := proposal(t, a, finding(t, a, "timeout", "fetch").Proposal)
		if want := (ai.Change{Field: "timeout", From: "default", To: "10s"}); len(p.Changes) != 1 || p.Changes[0] != want {
			t.Errorf("Changes = %+v, want %+v", p.Changes, want)
		}
	}, opts...)
}

// Once the hung run's retry succeeds, only the skipped ticks show the problem.
func TestLongFindings_DetectEarlierSkippedTicks(t *testing.T) {
	sync := scheduler.NewJob[int]("sync")
	var hangs atomic.Bool
	opts := []scheduler.Option{
		scheduler.WithFunc(sync, func(ctx context.Context, _ int) error {
			if hangs.Swap(false) {
				return pause(ctx, 24*time.Hour)
			}
			return nil
		}),
		scheduler.WithSchedule("sync", scheduler.Cron("*/2 * * * *"), sync.With(1)),
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		pausePoll(t, s)
		defer startAdvisor(t, a)()
		s.Advance(time.Hour)
		hangs.Store(true)
		s.Advance(3 * time.Hour)
		if f := finding(t, a, "skipped", "sync"); !strings.Contains(f.Text, "ticks in the last week were skipped") {
			t.Errorf("finding = %s, want skipped ticks", f.Text)
		}
	}, opts...)
}

func TestLongFindings_DetectGrowingFailures(t *testing.T) {
	t.Parallel()
	var more, same []int
	for day := range 25 {
		more, same = append(more, 20+day), append(same, 20+day%2)
	}
	if found, err := ai.CheckGrowth(t.Context(), more); err != nil || len(found) != 1 || !strings.Contains(found[0].Text, "failure count is growing by 2.3 % a day") {
		t.Errorf("rising failures: got %+v, %v, want one finding", found, err)
	}
	if found, err := ai.CheckGrowth(t.Context(), same); err != nil || len(found) > 0 {
		t.Errorf("steady failures: got %+v, %v, want none", found, err)
	}
}

func TestLongFailures_CorrelateWithVersionAndWorkerAge(t *testing.T) {
	cold, mail := scheduler.NewJob[int]("cold", scheduler.Retry(scheduler.Backoff{Attempts: 1})), scheduler.NewJob[int]("mail", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	var warm atomic.Int64 // Unix time at which the cache is warm
	opts := []scheduler.Option{
		scheduler.WithDataDir("data"), scheduler.WithApp("shop", 7),
		scheduler.WithFunc(cold, func(context.Context, int) error {
			if time.Now().Unix() < warm.Load() {
				return errors.New("the cache is empty")
			}
			return nil
		}),
		scheduler.WithFunc(mail, func(_ context.Context, template int) error {
			if template == 2 {
				return errors.New("no such template")
			}
			return nil
		}),
		scheduler.WithSchedule("cold", scheduler.Every(time.Minute), cold.With(1)),
		scheduler.WithSchedule("mail", scheduler.Every(time.Minute), mail.With(1)),
	}
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, _ *ai.Advisor) {
		pausePoll(t, s)
		s.Advance(4 * time.Hour)
		warm.Store(time.Now().Add(10 * time.Minute).Unix())
		s.Outage(time.Minute)
		s.Advance(time.Hour)
		redefine(t, s, "mail", `{"input": 2}`)
		s.Advance(time.Hour)

		a := newAdvisor(t, s.Scheduler, ai.Config{})
		for task, want := range map[string]string{"cold": "a worker started less than ten minutes earlier", "mail": "version 2 of schedule mail"} {
			got, err := a.Call(t.Context(), reader, "failure_groups", []byte(`{"task": "`+task+`"}`))
			if err != nil || !strings.Contains(string(got), want) {
				t.Errorf("failures of %s = %s, %v, want %q", task, got, err, want)
			}
		}
	}, opts...)
}

// There are more ticks than are simulated, and only the newest runs are slow.
func TestLongPropose_SimulatesNewestTicks(t *testing.T) {
	beat := scheduler.NewJob[int]("beat")
	var slow atomic.Bool
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(10_050 * time.Second)
		slow.Store(true)
		s.Advance(40 * time.Second)
		d := ai.Draft{Schedule: "beat", Set: []byte(`{"timeout": "10s"}`), By: "alice"}
		if p, err := newAdvisor(t, s.Scheduler, ai.Config{}).Propose(t.Context(), d); !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), "would have terminated") {
			t.Errorf("got %v, %+v, want ErrInvalid", err, p.Effect)
		}
	}, scheduler.WithConcurrency(50), scheduler.WithFunc(beat, func(ctx context.Context, _ int) error {
		if slow.Load() {
			return pause(ctx, 20*time.Second)
		}
		return nil
	}), scheduler.WithSchedule("beat", scheduler.Every(time.Second), beat.With(1), scheduler.Overlap(scheduler.OverlapAllow)))
}

func TestLongFindings_DetectShrinkingTimeoutMargin(t *testing.T) {
	const last = 20 // the index of the last day
	growing := func(day int) int { return 30 + 51*max(day-7, 0)/(last-7) }
	percentOn := map[string]func(day int) int{
		"growing": growing, "raised": growing, "paused": growing, "unlimited": growing, "ad-hoc": growing, "big-customer": growing,

		// Nobody is at fault.
		"time-boxed": func(int) int { return 90 },
		"roomy":      func(day int) int { return 10 + 2*day },
		"month-end":  func(day int) int { return 30 + 55*(day/last) },
		"recovered":  func(day int) int { return growing(day+3) * min(last-day, 3) / 3 },
		"weekdays":   func(day int) int { return 20 + 60*min(day%7/2, 1) }, // the first day is a Saturday
		"customer-1": func(int) int { return 10 },
		"customer-2": func(int) int { return 10 },
		"customer-3": func(int) int { return 80 },
	}
	work := func(ctx context.Context, name string) error {
		return pause(ctx, time.Duration(percentOn[name](daysElapsed()))*6*time.Second)
	}

	timeout := scheduler.Timeout(10 * time.Minute)
	shared, adHoc := scheduler.NewJob[string]("shared", timeout), scheduler.NewJob[string]("ad-hoc", timeout)
	opts := []scheduler.Option{
		apitest.Quiet, scheduler.WithConcurrency(20), scheduler.WithRetention(scheduler.Retention{MaxAge: 30 * 24 * time.Hour}),
		scheduler.WithFunc(shared, work), scheduler.WithFunc(adHoc, work),
	}
	for name := range percentOn {
		if name == "ad-hoc" {
			continue
		}
		job := shared
		if !strings.Contains(name, "customer") {
			job = scheduler.NewJob[string](name, timeout)
			opts = append(opts, scheduler.WithFunc(job, work))
		}
		opts = append(opts, scheduler.WithSchedule(name, scheduler.Cron("0 3 * * *"), job.With(name)))
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		for range last + 1 {
			apitest.Enqueue(t, s.Scheduler, adHoc, "ad-hoc")
			s.Advance(24 * time.Hour)
		}
		redefine(t, s, "raised", `{"timeout": "30m"}`)
		redefine(t, s, "unlimited", `{"timeout": "none"}`)
		apitest.NoError(t, s.PauseSchedule(t.Context(), "paused"))

		found, err := newAdvisor(t, s.Scheduler, ai.Config{}).Findings(t.Context())
		apitest.NoError(t, err)
		var got []string
		for _, f := range found {
			if f.Rule == "near-timeout" {
				got = append(got, f.Task+"/"+f.Schedule)
			}
		}
		slices.Sort(got)
		apitest.WantEqual(t, "jobs near their timeout", got, []string{"ad-hoc/", "growing/growing", "shared/big-customer"})
	}, opts...)
}

func TestLongFindings_NearDefaultTimeoutAnnouncesItsLimit(t *testing.T) {
	const customers, days = 52, 8
	job := scheduler.NewJob[int]("export")
	opts := []scheduler.Option{
		apitest.Quiet, scheduler.WithConcurrency(3 * customers), scheduler.WithRetention(scheduler.Retention{MaxAge: 30 * 24 * time.Hour}),
		scheduler.WithFunc(job, func(ctx context.Context, _ int) error {
			if daysElapsed() < days/2 {
				return pause(ctx, 5*time.Hour)
			}
			return pause(ctx, 15*time.Hour) // of three periods, or 18 hours
		}),
	}
	for _, name := range numbered(customers) {
		opts = append(opts, scheduler.WithSchedule(name, scheduler.Cron("0 */6 * * *"), job.With(0), scheduler.Overlap(scheduler.OverlapAllow)))
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(days * 24 * time.Hour)
		found, err := newAdvisor(t, s.Scheduler, ai.Config{}).Findings(t.Context())
		apitest.NoError(t, err)
		found = slices.DeleteFunc(found, func(f ai.Finding) bool { return f.Rule != "near-timeout" })
		if len(found) != 51 {
			t.Fatalf("got %d findings, want 50 and a note: %+v", len(found), found)
		}
		apitest.WantEqual(t, "note", found[50].Facts, []ai.Fact{{Name: "jobs with a slow run not examined", Value: "2"}})
	}, opts...)
}
