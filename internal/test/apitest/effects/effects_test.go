// Package effects_test checks the warnings of internal/usage, and the rules of the edition that
// correct such calls. The root package imports internal/usage, so tests there would add gRPC to
// the go.sum of every application.
package effects_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// private is every input and unique key, and part of each tenant's name.
const private = "ann@example.com"

var (
	mail    = scheduler.NewJob[string]("mail")
	signup  = scheduler.NewJob[string]("signup")
	limited = scheduler.Queue{Limit: 1}
	oneTry  = scheduler.Retry(scheduler.Backoff{Attempts: 1})

	expiresEarly    = fmt.Sprintf(message.UsageExpiresEarly, "mail")
	keyOfOther      = fmt.Sprintf(message.UsageKeyOfOther, "mail")
	onlySteps       = fmt.Sprintf(message.UsageOnlySteps, "mail")
	enqueueReplayed = fmt.Sprintf(message.UsageEnqueueReplayed, "signup", "mail")
)

func misspelled(name, declared string) string {
	return fmt.Sprintf(message.UsageQueueMisspelled, "mail", name, declared)
}

func mailFor(tenant string, opts ...scheduler.RunOption) scheduler.Call {
	return mail.With(private, append(opts, scheduler.ForTenant(tenant+private), scheduler.Unique(private))...)
}

// An app is a node that sends mail.
type app struct {
	*scheduler.Scheduler
	t    *testing.T
	log  apitest.LogBuffer
	sent atomic.Int64
	down atomic.Bool
}

func runApp(t *testing.T, name string, f func(t *testing.T, a *app)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { f(t, &app{t: t}) }) })
}

func (a *app) start(opts ...scheduler.Option) {
	a.Scheduler = apitest.Start(a.t, append(opts, a.log.Capture(slog.LevelWarn), scheduler.WithFunc(mail, a.send))...)
}

func (a *app) send(context.Context, string) error {
	if a.down.Load() {
		return errors.New("relay is down")
	}
	a.sent.Add(1)
	return nil
}

func (a *app) enqueue(call scheduler.Call) scheduler.RunID {
	a.t.Helper()
	id, err := a.Enqueue(a.t.Context(), call)
	apitest.NoError(a.t, err)
	time.Sleep(time.Second)
	return id
}

func (a *app) wantRetried(f scheduler.RunFilter, want int) {
	a.t.Helper()
	got, err := a.RetryMany(a.t.Context(), f)
	apitest.NoError(a.t, err)
	apitest.WantEqual(a.t, "retried runs", got, want)
}

// want compares the number of mails and the warnings so far.
func (a *app) want(sent int64, warnings ...string) {
	a.t.Helper()
	time.Sleep(time.Second)
	apitest.WantEqual(a.t, "mails", a.sent.Load(), sent)
	apitest.WantLines(a.t, "notes", notes(a.t, a.Scheduler), warnings...)
	apitest.WantEqual(a.t, "logged warnings", a.log.CountLines("rule=effect"), len(warnings))
	for line := range strings.Lines(a.log.String()) {
		if strings.Contains(line, "rule=effect") && strings.Contains(line, private) {
			a.t.Errorf("the log has private data: %s", line)
		}
	}
}

func notes(t *testing.T, s *scheduler.Scheduler) (texts []string) {
	t.Helper()
	found, err := s.Lint(t.Context())
	apitest.NoError(t, err)
	for _, f := range found {
		if f.Rule == usage.RuleEffect {
			apitest.WantEqual(t, "severity", f.Severity, scheduler.Note)
			texts = append(texts, f.Text)
		}
	}
	return texts
}

func TestRetryMany_WarnsOfDelayedRuns(t *testing.T) {
	for name, delay := range map[string]scheduler.RunOption{"In": scheduler.In(time.Hour), "At": scheduler.At(apitest.Epoch.AddDate(0, 1, 0))} {
		runApp(t, name, func(_ *testing.T, a *app) {
			a.start()
			a.enqueue(mail.With(private, delay))
			a.enqueue(mail.With(private, delay))
			a.wantRetried(scheduler.RunFilter{Tasks: []string{"mail"}, States: []scheduler.RunState{scheduler.Failed}}, 0)
			a.wantRetried(scheduler.RunFilter{Tasks: []string{"mail"}, Retrying: true}, 0)
			a.want(0)

			a.wantRetried(scheduler.RunFilter{Tasks: []string{"mail"}}, 2)
			a.want(2, fmt.Sprintf(message.UsageDelaySkipped, "mail"))
		})
	}
}

func TestRetryMany_WarnsOfOnlySteps(t *testing.T) {
	for name, awaited := range map[string]bool{"the workflow failed": true, "the workflow succeeded": false} {
		runApp(t, name, func(t *testing.T, a *app) {
			a.start(scheduler.WithFunc(signup, func(ctx context.Context, in string) error {
				if f := mail.Step(ctx, "welcome", in, oneTry); awaited {
					return apitest.ErrOf(f.Wait(ctx))
				}
				return nil
			}))
			a.down.Store(true)
			id := a.enqueue(signup.With(private, oneTry))
			a.down.Store(false)

			failed := []scheduler.RunState{scheduler.Failed}
			for range 2 {
				a.wantRetried(scheduler.RunFilter{Tasks: []string{"mail"}, States: failed}, 0)
			}
			a.want(0, onlySteps)

			if awaited {
				a.wantRetried(scheduler.RunFilter{Tasks: []string{"signup"}, States: failed}, 1)
			} else {
				apitest.NoError(t, apitest.ErrOf(a.RunAgain(t.Context(), apitest.Steps(t, a.Scheduler, id)["welcome"].ID)))
			}
			a.want(1, onlySteps)
		})
	}
}

func TestEnqueue_WarnsOfExpiryBeforeDueTime(t *testing.T) {
	for name, delay := range map[string]func() scheduler.RunOption{
		"In": func() scheduler.RunOption { return scheduler.In(2 * time.Minute) },
		"At": func() scheduler.RunOption { return scheduler.At(time.Now().Add(2 * time.Minute)) },
	} {
		runApp(t, name, func(t *testing.T, a *app) {
			a.start()
			a.enqueue(mail.With(private, delay(), scheduler.ExpireAfter(3*time.Minute)))
			a.want(0)

			a.enqueue(mail.With(private, delay(), scheduler.ExpireAfter(time.Minute)))
			id := a.enqueue(mail.With(private, delay(), scheduler.ExpireAfter(time.Minute)))
			a.want(0, expiresEarly)
			time.Sleep(3 * time.Minute)
			apitest.WantState(t, a.Scheduler, id, scheduler.Expired)
			a.want(1, expiresEarly)
		})
	}
}

func TestEnqueue_WarnsOfAnotherTenantsKey(t *testing.T) {
	later, held := scheduler.In(time.Hour), scheduler.UniqueFor(time.Hour)
	runApp(t, "pending holder", func(t *testing.T, a *app) {
		a.start()
		a.enqueue(mailFor("a", later))
		for _, tenant := range []string{"b", "c"} {
			apitest.WantErr(t, "duplicate", apitest.ErrOf(a.Enqueue(t.Context(), mailFor(tenant))), scheduler.ErrConflict)
		}
		a.want(0, keyOfOther)
	})
	runApp(t, "holder on disk", func(t *testing.T, a *app) {
		dir := scheduler.WithDataDir(t.TempDir())
		a.start(dir)
		a.enqueue(mailFor("a", held))
		apitest.Shutdown(t, a.Scheduler)
		a.start(dir)
		apitest.WantErr(t, "own key", apitest.ErrOf(a.Enqueue(t.Context(), mailFor("a"))), scheduler.ErrConflict)
		a.want(1)
		apitest.WantErr(t, "duplicate", apitest.ErrOf(a.Enqueue(t.Context(), mailFor("b"))), scheduler.ErrConflict)
		a.want(1, keyOfOther)
	})
	runApp(t, "rejected batch", func(t *testing.T, a *app) {
		a.start()
		apitest.WantErr(t, "batch", apitest.ErrOf(a.EnqueueMany(t.Context(), []scheduler.Call{mailFor("a"), mailFor("b")})), scheduler.ErrConflict)
		a.want(0, keyOfOther)
	})
	runApp(t, "skipped call", func(t *testing.T, a *app) {
		a.start()
		apitest.NoError(t, apitest.ErrOf(a.EnqueueEach(t.Context(), []scheduler.Call{mailFor("a"), mailFor("b")})))
		a.want(1, keyOfOther)
	})
	runApp(t, "remedy", func(_ *testing.T, a *app) {
		a.start()
		a.enqueue(mailFor("a", held, scheduler.UniquePerTenant()))
		a.enqueue(mailFor("b", held, scheduler.UniquePerTenant()))
		a.want(2)
	})
}

func TestEnqueue_WarnsOfMisspelledQueue(t *testing.T) {
	runApp(t, "spellings", func(_ *testing.T, a *app) {
		typos := [][2]string{
			{"emial", "email"},
			{"emails", "email"},
			{"Email", "email"},
			{"emal", "email"},
			{"emaul", "email"},
			{"meail", "email"},
			{"bulk_mail", "bulk-mail"},
			{"bulkmail", "bulk-mail"},
			{"bulk-mial", "bulk-mail"},
			{"shrad-1", "shard-1"},
		}
		a.start(scheduler.WithQueue("email", limited), scheduler.WithQueue("bulk-mail", limited), scheduler.WithQueue("shard-1", limited))
		var want []string
		for _, pair := range typos {
			for _, queue := range []string{pair[0], pair[1], pair[0]} {
				a.enqueue(mail.With(private, scheduler.InQueue(queue)))
			}
			want = append(want, misspelled(pair[0], pair[1]))
		}
		a.want(3*int64(len(typos)), want...)
	})

	typo := scheduler.InQueue("emial")
	runApp(t, "limit set later", func(t *testing.T, a *app) {
		a.start()
		a.enqueue(mail.With(private, typo))
		a.want(1)
		apitest.NoError(t, a.SetQueue(t.Context(), "email", limited))
		a.enqueue(mail.With(private, typo))
		a.want(2, misspelled("emial", "email"))
	})
	runApp(t, "schedule", func(_ *testing.T, a *app) {
		a.start(scheduler.WithQueue("email", limited), scheduler.WithSchedule("digest", scheduler.Every(time.Minute), mail.With(private, typo)))
		time.Sleep(time.Minute)
		a.want(1, misspelled("emial", "email"))
	})
	runApp(t, "step", func(_ *testing.T, a *app) {
		a.start(scheduler.WithQueue("email", limited), scheduler.WithFunc(signup, func(ctx context.Context, in string) error {
			return apitest.ErrOf(mail.Step(ctx, "welcome", in, typo).Wait(ctx))
		}))
		a.enqueue(signup.With(private))
		a.want(1, misspelled("emial", "email"))
	})
	runApp(t, "corrected after a crash", func(t *testing.T, a *app) {
		dir := t.TempDir()
		a.start(scheduler.WithDataDir(dir), scheduler.WithQueue("email", limited))
		apitest.NoError(t, apitest.ErrOf(a.Enqueue(t.Context(), mail.With(private, typo, scheduler.In(time.Hour)))))
		synctest.Wait()
		next := &app{t: t}
		next.start(scheduler.WithDataDir(apitest.CrashCopy(t, dir)), scheduler.WithQueue("email", limited))
		next.want(0)
	})
}

func TestLongEnqueue_WarnsOfReplay(t *testing.T) {
	pause := func(ctx context.Context, name string) error { return scheduler.Sleep(ctx, name, 2*time.Minute) }
	type sender = func(ctx context.Context, in string) error
	for name, handler := range map[string]func(context.Context, sender) error{
		"before the first step": func(ctx context.Context, send sender) error {
			return errors.Join(send(ctx, private), pause(ctx, "a"), pause(ctx, "b"))
		},
		"between steps with a new input": func(ctx context.Context, send sender) error {
			return errors.Join(pause(ctx, "a"), send(ctx, time.Now().String()), pause(ctx, "b"), pause(ctx, "c"))
		},
		"after the last step": func(ctx context.Context, send sender) error {
			never := scheduler.NewSignal[int]("never")
			first, second := never.Next(ctx, scheduler.ExpireAfter(2*time.Minute)), never.Next(ctx, scheduler.ExpireAfter(4*time.Minute))
			err := send(ctx, private)
			_, _ = first.Wait(ctx) // both expire
			_, _ = second.Wait(ctx)
			return err
		},
		"after an error": func(ctx context.Context, send sender) error {
			err := errors.Join(apitest.ErrOf(scheduler.Now(ctx, "a")), send(ctx, private), apitest.ErrOf(scheduler.Now(ctx, "b")))
			if scheduler.Current(ctx).Attempt() < 3 {
				return errors.New("directory is down")
			}
			return err
		},
		"in a branch": func(ctx context.Context, send sender) error {
			return apitest.ErrOf(scheduler.Go(ctx, "branch", func(ctx context.Context) (int, error) {
				return 0, errors.Join(send(ctx, private), pause(ctx, "a"), pause(ctx, "b"))
			}).Wait(ctx))
		},
	} {
		workflow := scheduler.WithFunc(signup, func(ctx context.Context, _ string) error {
			return handler(ctx, func(ctx context.Context, in string) error {
				return apitest.ErrOf(mail.Enqueue(ctx, scheduler.Current(ctx).Client(), in))
			})
		})
		runApp(t, name, func(_ *testing.T, a *app) {
			a.start(workflow)
			a.enqueue(signup.With(private))
			time.Sleep(7 * time.Minute)
			a.want(3, enqueueReplayed)
		})
		runApp(t, name+" on a remote worker", func(t *testing.T, a *app) {
			var log apitest.LogBuffer
			a.start()
			remotetest.StartWorker(t, a.Scheduler, workflow, log.Capture(slog.LevelWarn))
			a.enqueue(signup.With(private))
			time.Sleep(7 * time.Minute)
			a.want(3)
			apitest.WantEqual(t, "the worker's warnings", log.CountLines(fmt.Sprintf("%q", enqueueReplayed)), 1)
		})
	}
}

func TestSchedule_WarnsOfRetriesThatPileUp(t *testing.T) {
	allow := scheduler.Overlap(scheduler.OverlapAllow)
	for name, c := range map[string]struct {
		opts []scheduler.ScheduleOption
		live int
		want []string
	}{
		"mistake":     {[]scheduler.ScheduleOption{allow}, 8, []string{fmt.Sprintf(message.UsageRetriesPileUp, "digest", 5)}},
		"one attempt": {[]scheduler.ScheduleOption{allow, oneTry}, 0, nil},
		"skip":        {[]scheduler.ScheduleOption{scheduler.Overlap(scheduler.OverlapSkip)}, 1, nil},
	} {
		runApp(t, name, func(t *testing.T, a *app) {
			a.down.Store(true)
			a.start(scheduler.WithSchedule("digest", scheduler.Cron("* * * * *"), mail.With(private), c.opts...))
			time.Sleep(8 * time.Minute)
			a.want(0, c.want...)
			apitest.WantEqual(t, "unfinished runs", apitest.Live(t, a.Scheduler), c.live)
		})
	}
}

// makeMistakes returns the warnings of its calls. The queue "email" must have a limit.
func makeMistakes(t *testing.T, c scheduler.Client) []string {
	t.Helper()
	_, err := c.Enqueue(t.Context(), mailFor("a", scheduler.In(time.Hour), scheduler.ExpireAfter(time.Minute), scheduler.InQueue("emial")))
	apitest.NoError(t, err)
	apitest.WantErr(t, "duplicate", apitest.ErrOf(c.Enqueue(t.Context(), mailFor("b"))), scheduler.ErrConflict)
	time.Sleep(time.Second)
	return []string{expiresEarly, misspelled("emial", "email"), keyOfOther}
}

func TestMonitor_WarnsOnEveryNode(t *testing.T) {
	opts := func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithFunc(mail, new(app).send), scheduler.WithQueue("email", limited)}
	}
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		client, _ := remotetest.NewClient(w.T, w.Nodes[w.Followers()[0]])
		want := makeMistakes(w.T, client)
		for id, s := range w.Nodes {
			apitest.WantLines(w.T, "notes of "+id, notes(w.T, s), want...)
			apitest.WantEqual(w.T, "health problems", len(s.Health(w.T.Context()).Problems), 0)
		}
	})
}

func TestEffects_FailOnlyGuides(t *testing.T) {
	t.Setenv(usage.EffectsVariable, "")
	check := usage.ForbidEffects()
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		warnings := makeMistakes(t, s)
		got := fmt.Sprint(check())
		for _, want := range warnings {
			if !strings.Contains(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}, scheduler.WithFunc(mail, new(app).send), scheduler.WithQueue("email", limited), scheduler.WithStrictValues())
}
