package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// versions returns the versions of a schedule as lines.
func versions(t *testing.T, s *scheduler.Scheduler, id string) (lines []string) {
	t.Helper()
	for _, v := range apitest.Collect(t, s.ScheduleVersions(t.Context(), id)) {
		line := fmt.Sprintf("%d at %v by %s: %s", v.Version, v.At.Sub(apitest.Epoch), v.Author, v.Note)
		if v.Trial != "" {
			line += " (" + v.Trial + ")"
		}
		parts := []string{line}
		for _, c := range v.Changes {
			parts = append(parts, c.String())
		}
		lines = append(lines, strings.Join(parts, "; "))
	}
	return lines
}

func TestScheduleVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithApp("mailer", 3)}
		s := apitest.Start(t, opts...)
		set := func(ctx context.Context, expr, input string) {
			t.Helper()
			time.Sleep(time.Second)
			apitest.NoError(t, s.Schedule(ctx, "s", scheduler.Cron(expr), apitest.Echo.With(input)))
		}
		set(t.Context(), "@daily", "a")
		set(scheduler.By(t.Context(), "operator", "other words"), "@daily", "b")
		set(scheduler.By(t.Context(), "reviewer", ""), "@hourly", "b")
		apitest.WantLines(t, "versions", versions(t, s, "s"), "1 at 1s by mailer/3: ", `2 at 2s by operator: other words; input: "a" → "b"`,
			"3 at 3s by reviewer: ; expression: @daily → @hourly; trigger: at 00:00 every day → every hour")
		time.Sleep(time.Minute) // flushed
		apitest.NoError(t, s.RollbackSchedule(scheduler.By(t.Context(), "admin", ""), "s", 1))
		sc := getSchedule(t, s, "s")
		if sc.Version != 4 || !sc.Next.Equal(apitest.Epoch.Add(24*time.Hour)) {
			t.Errorf("after rollback: got %+v, want version 4 with the next tick at 24h", sc)
		}
		if got := versions(t, s, "s"); len(got) != 4 || !strings.HasPrefix(got[3], "4 at 1m3s by admin: back to version 1; expression: @hourly → @daily; input: \"b\" → \"a\"") {
			t.Errorf("versions = %q, want the rollback as version 4", got)
		}
		apitest.WantErr(t, "unknown version", s.RollbackSchedule(t.Context(), "s", 9), scheduler.ErrNotFound)
		apitest.WantErr(t, "unknown schedule", s.RollbackSchedule(t.Context(), "none", 1), scheduler.ErrNotFound)
		for i := range 60 {
			set(t.Context(), "@daily", fmt.Sprint(i))
		}
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		if got := versions(t, s, "s"); len(got) != 50 || !strings.HasPrefix(got[49], "64 ") {
			t.Errorf("got %d versions ending with %s, want 50 ending with version 64", len(got), got[len(got)-1])
		}
	})
}

func TestLongCanary(t *testing.T) {
	const ticks = 200
	for name, c := range map[string]struct {
		trial      scheduler.Canary
		handler    func(in string) error // handles the input "new"
		version    int                   // final active version
		canaryRuns int                   // runs of the new version
		approxRuns int                   // approximate count, if not exact
		note       string
	}{
		"fifth of the ticks": {trial: scheduler.Canary{Share: 0.2}, version: 1, approxRuns: ticks / 5},
		"promoted":           {trial: scheduler.Canary{Share: 0.5, Runs: 10}, version: 2, approxRuns: ticks - 10, note: "promoted after 10 runs"},
		"reverted on errors": {
			trial: scheduler.Canary{Share: 0.5, Failures: 2}, handler: func(string) error { return scheduler.Permanent(errors.New("no")) },
			version: 1, canaryRuns: 3, note: "reverted: 3 of 3 runs failed or took too long",
		},
		"reverted on latency": {
			trial: scheduler.Canary{Share: 1, MaxLatency: time.Second}, handler: func(string) error { time.Sleep(2 * time.Second); return nil },
			version: 1, canaryRuns: 1, note: "reverted: 1 of 1 runs failed or took too long",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				runs := make(map[string]int)
				s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
					runs[in]++
					if in == "new" && c.handler != nil {
						return in, c.handler(in)
					}
					return in, nil
				}))
				minutely := scheduler.Cron("* * * * *")
				apitest.NoError(t, s.Schedule(t.Context(), "s", minutely, apitest.Echo.With("old")))
				apitest.NoError(t, s.Schedule(t.Context(), "s", minutely, apitest.Echo.With("new"), c.trial))
				if sc := getSchedule(t, s, "s"); sc.Version != 1 || sc.Trial != 2 {
					t.Errorf("during the canary: %+v, want version 1 and canary version 2", sc)
				}
				time.Sleep(ticks*time.Minute + 10*time.Second)
				sc := getSchedule(t, s, "s")
				n := runs["new"]
				if sc.Version != c.version || runs["old"]+n != ticks ||
					c.approxRuns == 0 && n != c.canaryRuns || c.approxRuns != 0 && (n < c.approxRuns*3/4 || n > c.approxRuns*5/4) {
					t.Errorf("version %d, runs %v; want version %d and %d (about %d) runs of the new one", sc.Version, runs, c.version, c.canaryRuns, c.approxRuns)
				}
				v := apitest.Collect(t, s.ScheduleVersions(t.Context(), "s"))
				if len(v) != 2 || v[1].Trial != c.note || (sc.Trial == 0) != (c.note != "") {
					t.Errorf("versions %+v, canary %d; want two versions and note %q", v, sc.Trial, c.note)
				}
			})
		})
	}
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		apitest.MustSchedule(t, s, "s", scheduler.Cron("@daily"))
		change := func(expr, in string, share float64) error {
			return s.Schedule(t.Context(), "s", scheduler.Cron(expr), apitest.Echo.With(in), scheduler.Canary{Share: share})
		}
		apitest.WantErr(t, "another trigger", change("@hourly", "x", 0.5), scheduler.ErrInvalid)
		apitest.WantErr(t, "no share", change("@daily", "x", 0), scheduler.ErrInvalid)
		apitest.WantErr(t, "share above 1", change("@daily", "x", 1.1), scheduler.ErrInvalid)
		apitest.WantErr(t, "no canary", s.PromoteSchedule(t.Context(), "s"), scheduler.ErrConflict)
		for i, end := range []func(context.Context, string) error{s.RevertSchedule, s.PromoteSchedule} {
			apitest.NoError(t, change("@daily", fmt.Sprint("x", i), 0.5))
			apitest.NoError(t, end(t.Context(), "s"))
		}
		if sc := getSchedule(t, s, "s"); sc.Trial != 0 || sc.Version != 3 {
			t.Errorf("%+v", sc)
		}

		// Rolling back to the active version also ends a canary.
		apitest.NoError(t, change("@daily", "y", 0.5))
		apitest.NoError(t, s.RollbackSchedule(scheduler.By(t.Context(), "admin", ""), "s", 3))
		if sc := getSchedule(t, s, "s"); sc.Trial != 0 || sc.Version != 3 {
			t.Errorf("rolled back to the active version: %+v, want version 3 and no canary", sc)
		}
		if got := versions(t, s, "s"); !strings.Contains(got[3], "(reverted by admin)") {
			t.Errorf("versions = %q, want version 4 reverted by admin", got)
		}
	})
}
