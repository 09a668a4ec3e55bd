package console_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/worker"
)

// backupCommand returns a catalog with the task "backup", and its option.
func backupCommand() (*taskinfo.Catalog, scheduler.Option) {
	commands := new(taskinfo.Catalog)
	commands.Set(map[string]taskinfo.Summary{"backup": {CommandLine: "pg_dump shop", Description: "Nightly dump"}})
	return commands, apitest.Root.Commands(commands)
}

func failBackup(ctx context.Context) error {
	for i := range 50 {
		worker.Current(ctx).Say("stdout", fmt.Sprint("table ", i))
	}
	worker.Current(ctx).Say("stderr", "\x1b[31mno space\x1b[0m\rfor password=hunter2")
	return errors.New("exit code 3")
}

// A mailbox records the subjects of the messages for a mail channel.
type mailbox struct {
	apitest.LineRecorder
	down atomic.Bool
	last atomic.Pointer[notify.Message]
}

func (b *mailbox) option() scheduler.Option {
	recipients := func(task string) []string { return []string{task + "-owner@example.com"} }
	withMail := bridge.Lookup[bridge.Console[notify.MailChannel, scheduler.Option, *scheduler.Scheduler]]().WithMail
	return withMail(notify.MailChannel{Recipients: recipients, ConsoleURL: "https://console.invalid/ops", NewSender: func(*slog.Logger) notify.SendFunc {
		return func(_ context.Context, m notify.Message) error {
			if b.down.Load() {
				return notify.ErrPaused
			}
			b.last.Store(&m)
			b.Add("%s%s", map[bool]string{true: "resolved: "}[m.Resolved], m.Title)
			return nil
		}
	}})
}

func TestLongJobs_FailureIsSentWithCommandAndOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mail mailbox
		var hook webhookReceiver
		var runs atomic.Int32
		_, commands := backupCommand()
		s := apitest.Start(t, commands, mail.option(), hook.option(console.Webhook{Slack: true, ConsoleURL: "https://console.invalid/ops/"}),
			scheduler.WithCron("backup", "1,2 1 0 * * *", func(ctx context.Context) error {
				if runs.Add(1) > 1 { // a second after the failure
					return nil
				}
				return scheduler.Permanent(failBackup(ctx))
			}))
		time.Sleep(75 * time.Second)

		apitest.WantLines(t, "mail", mail.Take(), "backup failed")
		failed := fetch[console.RunPage](t, s, withToken, "runs?state=failed").Runs[0]
		for channel, text := range map[string]string{"mail": mail.last.Load().Body, "Slack": strings.Join(hook.Take(), "")} {
			wantContains(t, channel, text, "exit code 3", "Command: pg_dump shop", "Nightly dump", "https://console.invalid/ops/runs/"+failed.ID.String(),
				"output:\n    table 11\n", "\n    no space for password=••••")
		}
		apitest.WantEqual(t, "recipient", mail.last.Load().To, "backup-owner@example.com")

		time.Sleep(70 * time.Minute)
		apitest.WantLines(t, "mail after an hour", mail.Take(), "resolved: backup failed")
	})
}

func TestLongJobs_OmitOutputSendsNoError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		_, commands := backupCommand()
		apitest.Start(t, commands, hook.option(console.Webhook{Slack: true, OmitOutput: true}),
			scheduler.WithCron("backup", "1 0 * * *", func(ctx context.Context) error { return scheduler.Permanent(failBackup(ctx)) }))
		time.Sleep(2 * time.Minute)
		apitest.WantLines(t, "messages", hook.Take(), "[FIRING] backup failed\nThe run failed and will not be retried.")
	})
}

func TestLongWebhook_OmitOutputCoversHealthAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		s := apitest.Start(t, hook.option(console.Webhook{Slack: true, OmitOutput: true}))
		remove := apitest.Root.Node(s).AddHealthCheck(func() []health.Problem {
			return []health.Problem{health.TaskFailing.New("pay", "pay", 1, "r", "exit code 1: private")}
		})
		time.Sleep(time.Minute)
		remove()
		time.Sleep(time.Minute)
		apitest.WantLines(t, "messages", hook.Take(),
			"[FIRING] pay keeps failing\ntask_failing: pay", "[RESOLVED] pay keeps failing\ntask_failing: pay")
	})
}

func TestLongJobs_SecretsOfCommandAreNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mail mailbox
		catalog, commands := backupCommand()
		catalog.Set(map[string]taskinfo.Summary{"backup": {CommandLine: "pg_dump", MaskLine: strings.NewReplacer("hunter2", "***").Replace}})
		apitest.Start(t, commands, mail.option(), scheduler.WithCron("backup", "1 0 * * *", func(ctx context.Context) error {
			worker.Current(ctx).Say("stdout", "trying hunter2")
			return scheduler.Permanent(errors.New("exit code 1: hunter2 was refused"))
		}))
		time.Sleep(110 * time.Second)

		apitest.WantLines(t, "mail", mail.Take(), "backup failed")
		wantContains(t, "mail", mail.last.Load().Body, "exit code 1: *** was refused", "trying ***")
	})
}

func TestLongJobs_SecretsOfCommandAreNotSentWithObjective(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mail mailbox
		catalog, commands := backupCommand()
		catalog.Set(map[string]taskinfo.Summary{"backup": {CommandLine: "pg_dump", MaskLine: strings.NewReplacer("hunter2", "***").Replace}})
		apitest.Start(t, commands, mail.option(), scheduler.WithCron("backup", "1 0 * * *", func(context.Context) error {
			return scheduler.Permanent(errors.New("exit code 1: hunter2 was refused"))
		}, scheduler.Expect(scheduler.Objective{Within: time.Hour})))
		time.Sleep(3 * time.Minute)

		apitest.WantLines(t, "mail", mail.Take(), "backup misses its objective")
		wantContains(t, "mail", mail.last.Load().Body, "exit code 1: *** was refused")
	})
}

func TestLongJobs_UnscheduledFailureLastsUntilRepair(t *testing.T) {
	task := scheduler.NewJob[bool]("backup") // the input says whether it works
	succeed := func(t *testing.T, s *scheduler.Scheduler) { t.Helper(); apitest.Enqueue(t, s, task, true) }
	for name, tc := range map[string]struct {
		attempts uint32
		repair   func(*testing.T, *scheduler.Scheduler)
	}{
		"success":               {1, succeed},
		"success after retries": {5, succeed},
		"deletion": {1, func(t *testing.T, s *scheduler.Scheduler) {
			t.Helper()
			apitest.NoError(t, apitest.ErrOf(s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"backup"}})))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var hook webhookReceiver
				_, commands := backupCommand()
				s := apitest.Start(t, commands, hook.option(console.Webhook{}), scheduler.WithFunc(task, func(_ context.Context, works bool) error {
					if works {
						return nil
					}
					return errors.New("exit code 1")
				}))
				apitest.Enqueue(t, s, task, false, apitest.ExactBackoff(30*time.Second, tc.attempts))
				time.Sleep(80 * time.Minute)
				for _, message := range hook.Take() {
					wantContains(t, "a message before the repair", message, "firing backup failed")
				}

				tc.repair(t, s)
				time.Sleep(30 * time.Second)
				hook.expect(t, "resolved backup failed")
			})
		})
	}
}

func TestLongJobs_RepeatsAtMostHourly(t *testing.T) {
	for name, tc := range map[string]struct {
		cron     string
		attempts uint32
		fails    func(call int32) bool
		want     int
	}{
		"every run fails":       {"1-59/2 * * * *", 1, func(int32) bool { return true }, 3},
		"every other run fails": {"1-59/2 * * * *", 1, func(n int32) bool { return n%2 == 1 }, 3},
		"two rare runs fail":    {"1 0,2 * * *", 1, func(int32) bool { return true }, 2},
		"one run fails":         {"1 0 * * *", 1, func(int32) bool { return true }, 1},
		"one run keeps failing": {"1 0 * * *", 25, func(int32) bool { return true }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "every other run fails" && name != "one run keeps failing" {
				thorough.Only(t)
			}
			synctest.Test(t, func(t *testing.T) {
				var mail mailbox
				var calls atomic.Int32
				_, commands := backupCommand()
				apitest.Start(t, commands, mail.option(), scheduler.WithCron("backup", tc.cron, func(context.Context) error {
					if tc.fails(calls.Add(1)) {
						return errors.New("exit code 1")
					}
					return nil
				}, apitest.ExactBackoff(time.Second, tc.attempts)))

				time.Sleep(110 * time.Second)
				apitest.WantLines(t, "first mail", mail.Take(), "backup failed")
				time.Sleep(125 * time.Minute)
				apitest.WantLines(t, "later mail", mail.Take(), slices.Repeat([]string{"backup failed"}, tc.want-1)...)
			})
		})
	}
}

func TestLongJobs_UnscheduledFailureSurvivesOutageAndRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mail mailbox
		mail.down.Store(true)
		_, commands := backupCommand()
		task := scheduler.NewJob[int]("backup")
		opts := []scheduler.Option{commands, mail.option(), scheduler.WithDataDir(t.TempDir()), scheduler.WithFunc(task, func(ctx context.Context, _ int) error {
			return scheduler.Permanent(failBackup(ctx))
		})}
		s := apitest.Start(t, opts...)
		apitest.Enqueue(t, s, task, 1)
		time.Sleep(35 * time.Second)
		apitest.WantLines(t, "problems", problemsOf(t, s), "mail_failing mail")

		apitest.Shutdown(t, s)
		time.Sleep(2 * time.Hour)
		mail.down.Store(false)
		s = apitest.Start(t, opts...)
		time.Sleep(25 * time.Second)
		apitest.WantLines(t, "mail", mail.Take(), "backup failed")
		wantContains(t, "the mail", mail.last.Load().Body, "no space")
		apitest.WantLines(t, "problems", problemsOf(t, s))
	})
}

func TestLongWebhook_LinksNewestFailureAndOmitsLogsOfGoTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		s := apitest.Start(t, hook.option(console.Webhook{Slack: true, ConsoleURL: "https://console.invalid"}),
			scheduler.WithCron("backup", "1,2,3 0 0 * * *", func(ctx context.Context) error { return scheduler.Permanent(failBackup(ctx)) }))
		time.Sleep(time.Minute)

		newest := fetch[console.RunPage](t, s, withToken, "runs?state=failed").Runs[0]
		if got := hook.Take(); len(got) != 1 || !strings.HasSuffix(got[0], "exit code 3\nhttps://console.invalid/runs/"+newest.ID.String()) {
			t.Errorf("got %q, want one message that ends with the error and a link to run %v", got, newest.ID)
		}
	})
}

func TestCommand_IsTheOneThatRan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		catalog, commands := backupCommand()
		task := scheduler.NewJob[int]("backup")
		s := apitest.Start(t, commands, scheduler.WithFunc(task, func(ctx context.Context, _ int) error {
			worker.Current(ctx).Say("stdout", "done")
			return nil
		}))
		finished := "runs/" + apitest.Enqueue(t, s, task, 1).ID().String()
		pending := "runs/" + apitest.Enqueue(t, s, task, 2, scheduler.In(time.Hour)).ID().String()
		time.Sleep(time.Second)
		command := func(path string) string {
			c := fetch[map[string]string](t, s, withToken, path+"/command")
			return c["command"] + "|" + c["description"]
		}

		catalog.Set(map[string]taskinfo.Summary{"backup": {CommandLine: "pg_dumpall"}})
		apitest.WantEqual(t, "finished run", command(finished), "pg_dump shop|Nightly dump")
		apitest.WantEqual(t, "pending run", command(pending), "pg_dumpall|")
		apitest.WantEqual(t, "task", command("tasks/backup"), "pg_dumpall|")
		apitest.WantEqual(t, "only line of the log", fetch[scheduler.LogLine](t, s, withToken, finished+"/log").Text, "done")

		catalog.Set(nil) // as if only a worker had the command
		apitest.WantEqual(t, "task of a worker", command("tasks/backup"), "pg_dump shop|Nightly dump")
		apitest.WantEqual(t, "other task", command("tasks/other"), "|")
	})
}
