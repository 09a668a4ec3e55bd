package console_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// withDefaults returns a webhook with the default Delay, whose messages include the error.
func (w *webhookReceiver) withDefaults() scheduler.Option {
	return console.WithWebhook(console.Webhook{URL: "https://hook.invalid/", Transport: w, Slack: true})
}

// problemsOf returns the kind and subject of each of a node's health problems.
func problemsOf(t *testing.T, s *scheduler.Scheduler) (problems []string) {
	t.Helper()
	for _, p := range s.Health(t.Context()).Problems {
		if p.Severity != "info" {
			problems = append(problems, p.Kind+" "+p.Subject)
		}
	}
	return problems
}

func wantContains(t *testing.T, what, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%s lacks %q:\n%s", what, part, got)
		}
	}
}

func TestLongTrouble_FailingScheduleIsReportedWithItsError(t *testing.T) {
	for name, attempts := range map[string]uint32{"retrying": 25, "out of attempts": 2} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var hook webhookReceiver
				var log apitest.LogBuffer
				opts := []scheduler.Option{
					hook.withDefaults(), log.Capture(slog.LevelWarn), scheduler.WithDataDir(t.TempDir()),
					scheduler.WithCron("export", "1 0 * * *", func(context.Context) error {
						return errors.New("<b>refused</b> for password=hunter2")
					}, apitest.ExactBackoff(time.Second, attempts)),
				}
				s := apitest.Start(t, opts...)
				time.Sleep(15 * time.Minute)

				apitest.WantLines(t, "problems", problemsOf(t, s), "schedule_failing export")
				sent := hook.Take()
				if len(sent) != 1 || log.CountLines("problem=schedule_failing subject=export") != 1 {
					t.Errorf("want one message and one log line, got %q and:\n%s", sent, &log)
				}
				wantContains(t, "the message", fmt.Sprint(sent), "export", "&lt;b&gt;refused&lt;/b&gt; for password=••••")
				for _, path := range []string{"health", "status", "nodes", "overview"} {
					if got := fmt.Sprint(fetch[any](t, s, withToken, path)); strings.Contains(got, "hunter2") {
						t.Errorf("GET %s reveals the password: %s", path, got)
					}
				}

				apitest.Shutdown(t, s)
				s = apitest.Start(t, opts...)
				time.Sleep(2 * time.Minute)
				apitest.WantLines(t, "problems after a restart", problemsOf(t, s), "schedule_failing export")
				apitest.WantLines(t, "messages after a restart", hook.Take())
			})
		})
	}
}

func TestLongTrouble_TellsOutageFromBriefFailure(t *testing.T) {
	for _, outage := range []time.Duration{2 * time.Minute, 9 * time.Minute} {
		t.Run(outage.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var hook webhookReceiver
				task, start := scheduler.NewJob[int]("sync", apitest.ExactBackoff(time.Second, 25)), time.Now()
				s := apitest.Start(t, hook.withDefaults(), scheduler.WithFunc(task, func(context.Context, int) error {
					if time.Since(start) < outage {
						return errors.New("database is down")
					}
					return nil
				}))
				apitest.NoError(t, apitest.ErrOf(task.EnqueueMany(t.Context(), s, make([]int, 10))))

				time.Sleep(12 * time.Minute)
				if outage < 5*time.Minute {
					apitest.WantLines(t, "problems and messages", append(problemsOf(t, s), hook.Take()...))
					return
				}
				apitest.WantLines(t, "problems", problemsOf(t, s), "task_failing sync")
				hook.expect(t, "database is down")
				time.Sleep(6 * time.Minute)
				apitest.WantLines(t, "problems after the retry", problemsOf(t, s))
				hook.expect(t, "[RESOLVED] sync")
			})
		})
	}
}

func TestLongTrouble_IgnoresBusyWorkerAndOneBadInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		task := scheduler.NewJob[int]("encode")
		s := apitest.Start(t, scheduler.WithConcurrency(8), scheduler.WithCron("tidy", "* * * * *", func(context.Context) error { return nil }),
			scheduler.WithFunc(task, func(_ context.Context, n int) error {
				if n < 0 {
					return errors.New("bad input")
				}
				time.Sleep(time.Minute)
				return nil
			}))
		apitest.Enqueue(t, s, task, -1)
		for range 20 {
			apitest.NoError(t, apitest.ErrOf(task.EnqueueMany(t.Context(), s, make([]int, 9))))
			time.Sleep(time.Minute)
			apitest.WantLines(t, "problems", problemsOf(t, s))
		}
	})
}

func TestLongTrouble_HungTaskAndStarvedScheduleAreNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		block, release := apitest.Blocker()
		s := apitest.Start(t, hook.withDefaults(), scheduler.WithConcurrency(4), scheduler.WithHandler(apitest.Block, block),
			scheduler.WithCron("invoices", "2 0 * * *", func(context.Context) error { return nil }))
		apitest.NoError(t, apitest.ErrOf(apitest.Block.EnqueueMany(t.Context(), s, make([]int, 6))))
		time.Sleep(15 * time.Minute)

		apitest.WantLines(t, "problems", problemsOf(t, s), "schedule_starved invoices")
		wantContains(t, "Health", fmt.Sprint(s.Health(t.Context()).Reasons), `task "block" has held 4 of the 4 slots`)
		const blocker = `task "block" of queue "default" is using 4 of the 4 slots`
		wantContains(t, "the messages", fmt.Sprint(hook.Take()), "invoices cannot start", blocker)

		time.Sleep(16 * time.Minute) // the task has never succeeded, so it may only be slow
		apitest.WantLines(t, "later problems", problemsOf(t, s), "slots_held block", "schedule_starved invoices")
		hook.expect(t, `task "block" has held 4 of the 4 slots`)
		starved := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: "invoices"}))[0]
		e, err := s.Explain(t.Context(), starved.ID)
		apitest.NoError(t, err)
		wantContains(t, "Explain", e.Reason, blocker)

		close(release)
		time.Sleep(time.Minute)
		apitest.WantLines(t, "problems after the release", problemsOf(t, s))
	})
}

func TestLongTrouble_TellsSlowBacklogFromHang(t *testing.T) {
	for name, tc := range map[string]struct {
		earlier, takes time.Duration // earlier is the duration of a success before a restart
		wantMinute     int           // of the first warning; 0 for none
	}{
		"slow new task":    {0, 20 * time.Minute, 0},
		"slow as usual":    {40 * time.Minute, 50 * time.Minute, 0},
		"quick task hangs": {time.Second, 24 * time.Hour, 10},
		"slow task hangs":  {40 * time.Minute, 24 * time.Hour, 80},
		"new task hangs":   {0, 24 * time.Hour, 30},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				task := scheduler.NewJob[time.Duration]("render")
				opts := []scheduler.Option{
					scheduler.WithConcurrency(2), scheduler.WithDataDir(t.TempDir()),
					scheduler.WithFunc(task, func(ctx context.Context, d time.Duration) error {
						clock.Sleep(ctx, d)
						return ctx.Err()
					}),
				}
				s := apitest.Start(t, opts...)
				if tc.earlier > 0 {
					apitest.Enqueue(t, s, task, tc.earlier)
					time.Sleep(tc.earlier + time.Second)
					apitest.Shutdown(t, s)
					s = apitest.Start(t, opts...)
				}

				apitest.NoError(t, apitest.ErrOf(task.EnqueueMany(t.Context(), s, slices.Repeat([]time.Duration{tc.takes}, 20))))
				time.Sleep(30 * time.Second)
				got := 0
				for minute := 1; minute <= 90 && got == 0; minute++ {
					time.Sleep(time.Minute)
					if slices.Contains(problemsOf(t, s), "slots_held render") {
						got = minute
					}
				}
				apitest.WantEqual(t, "minute of the first warning", got, tc.wantMinute)
			})
		})
	}
}

func TestLongBacklogAlert_NamesWhatBlocksRuns(t *testing.T) {
	hourly := scheduler.Rate{N: 1, Per: time.Hour}
	for want, queue := range map[string]scheduler.Queue{
		"The queue is at its rate limit of 1 per 1h0m0s.": {Rate: hourly, Limit: 5},
		`Key "k" is at its rate limit of 1 per 1h0m0s.`:   {KeyRate: hourly},
		"The queue is at its concurrency limit of 1.":     {Limit: 1},
		"All workers are busy.":                           {Rate: scheduler.Rate{N: 100, Per: time.Second}, Limit: 50},
	} {
		synctest.Test(t, func(t *testing.T) {
			var hook webhookReceiver
			block, release := apitest.Blocker()
			defer close(release)
			s := apitest.Start(t, hook.withDefaults(), scheduler.WithConcurrency(2), scheduler.WithHandler(apitest.Block, block), scheduler.WithQueue("partner", queue))
			apitest.NoError(t, apitest.ErrOf(apitest.Block.EnqueueMany(t.Context(), s, make([]int, 9), scheduler.InQueue("partner"), scheduler.Key("k"))))
			time.Sleep(90 * time.Second)
			hook.expect(t, want)
		})
	}
}

func TestLongTrouble_RunawayWorkflowIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		flow := scheduler.NewJob[int]("crawl")
		s := apitest.Start(t, scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
			for i := 0; ctx.Err() == nil; i++ {
				_, _ = scheduler.Step(ctx, fmt.Sprint(i), func(context.Context) (int, error) { time.Sleep(30 * time.Millisecond); return i, nil })
			}
			return ctx.Err()
		}))
		run := apitest.Enqueue(t, s, flow, 0)
		time.Sleep(4 * time.Minute)
		apitest.WantLines(t, "problems at 8,000 steps", problemsOf(t, s))
		time.Sleep(90 * time.Second)
		apitest.WantLines(t, "problems at 11,000 steps", problemsOf(t, s), "workflow_oversized crawl")
		apitest.NoError(t, s.Cancel(t.Context(), run.ID()))
		time.Sleep(20 * time.Second)
		apitest.WantLines(t, "problems after Cancel", problemsOf(t, s))
	})
}

func TestLongTrouble_IsKnownToFollowersAndSurvivesLeaderChange(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithCron("export", "1 0 * * *", func(context.Context) error { return scheduler.Permanent(errors.New("refused")) })}
	}, func(w *apitest.SimCluster) {
		time.Sleep(90 * time.Second)
		for range 2 {
			for id, s := range w.Nodes {
				wantContains(w.T, "the health of "+id, fmt.Sprint(s.Health(w.T.Context()).Reasons), `schedule "export" has failed (runs in a row: 1): refused`)
			}
			if len(w.Nodes) == 3 {
				w.Kill(w.Leader())
				time.Sleep(25 * time.Second)
			}
		}
	})
}

func TestLongWebhook_SendsUrgentAlertOnceInCrashLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		dir := t.TempDir()
		for life := range 6 {
			s := apitest.Start(t, hook.withDefaults(), scheduler.WithDataDir(dir))
			apitest.Root.Node(s).AddHealthCheck(func() []health.Problem {
				return []health.Problem{health.WorkflowOversized.New("crawl", "crawl", "run", life, 9)}
			})
			time.Sleep(500 * time.Millisecond)
			dir = apitest.CrashCopy(t, dir)
			want := map[int]int{0: 1, 3: 1}[life] // the third loss raises workers_lost
			if sent := hook.Take(); len(sent) != want {
				t.Errorf("process %d sent %q, want %d messages", life, sent, want)
			}
			apitest.Shutdown(t, s)
			time.Sleep(10 * time.Second)
		}
	})
}

func TestLongHealth_MasksUsersTextButNotDiagnostics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tab = "found character that cannot start any token: indent with spaces"
		var hook webhookReceiver
		s := apitest.Start(t, hook.withDefaults())
		apitest.Root.Node(s).AddHealthCheck(func() []health.Problem {
			return []health.Problem{
				health.CommandsRejected.New("", tab),
				health.ScheduleFilesRejected.New("", `got "password: hunter2", token=hunter2, {"secret": "hunter2"} and db://me:hunter2@host`),
				health.TaskFailing.New("login", "login", 1, "r", `step "get-token": secret "API_TOKEN": denied for token: hunter2`),
			}
		})
		time.Sleep(time.Minute)

		texts := map[string]string{"webhook": fmt.Sprint(hook.Take())}
		for _, path := range []string{"health", "status", "nodes", "overview"} {
			texts[path] = fmt.Sprint(fetch[any](t, s, withToken, path))
		}
		for where, text := range texts {
			wantContains(t, where, text, tab, `step "get-token": secret "API_TOKEN": denied for token: ••••`)
			if strings.Contains(text, "hunter2") || strings.Contains(text, "•••• with spaces") {
				t.Errorf("%s masks the wrong text: %s", where, text)
			}
		}
	})
}
