package effects_test

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	crawl     = scheduler.NewJob[string]("crawl")
	allCrawls = scheduler.RunFilter{Tasks: []string{"crawl"}}
	ordered   = scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true})
	inOrder   = []scheduler.RunOption{scheduler.InQueue("ordered"), scheduler.Key(private)}
)

// crawls works for an hour. Its input selects its reaction to a cancellation. In an ordered queue,
// Cancel waits briefly for that reaction.
func crawls() scheduler.Option {
	return scheduler.WithFunc(crawl, func(ctx context.Context, onCancel string) error {
		if clock.Sleep(ctx, time.Hour) {
			return nil
		}
		switch onCancel {
		case "continue":
			time.Sleep(time.Second)
			return apitest.ErrOf(crawl.Enqueue(context.WithoutCancel(ctx), scheduler.Current(ctx).Client(), "", scheduler.In(time.Hour)))
		case "linger":
			time.Sleep(time.Minute)
		}
		return ctx.Err()
	})
}

func (a *app) wantCanceled(f scheduler.RunFilter, want int) {
	a.t.Helper()
	got, err := a.CancelMany(a.t.Context(), f)
	apitest.NoError(a.t, err)
	apitest.WantEqual(a.t, "canceled runs", got, want)
}

func TestCancelMany_WarnsOfRemainingRuns(t *testing.T) {
	pendingOrRunning := scheduler.RunFilter{States: []scheduler.RunState{scheduler.Scheduled, scheduler.Running}}
	for name, f := range map[string]scheduler.RunFilter{"task": allCrawls, "states": pendingOrRunning, "high limit": {Tasks: allCrawls.Tasks, Limit: 5}} {
		runApp(t, name, func(_ *testing.T, a *app) {
			a.start(crawls(), ordered)
			a.enqueue(crawl.With("continue", inOrder...))
			a.wantCanceled(f, 1)
			a.want(0, fmt.Sprintf(message.UsageCancelIncomplete, "crawl"))
		})
	}
}

func TestCancelMany_DoesNotWarnIfComplete(t *testing.T) {
	runApp(t, "stopping handler and finished runs", func(_ *testing.T, a *app) {
		a.start(crawls(), ordered)
		a.enqueue(crawl.With("linger", inOrder...))
		a.enqueue(crawl.With(""))
		a.wantCanceled(allCrawls, 2)
		a.wantCanceled(scheduler.RunFilter{States: []scheduler.RunState{scheduler.Canceled}}, 0)
		a.want(0)
		time.Sleep(time.Minute)
	})
	runApp(t, "limit", func(_ *testing.T, a *app) {
		a.start(crawls())
		a.enqueue(crawl.With(""))
		a.enqueue(crawl.With(""))
		a.wantCanceled(scheduler.RunFilter{Tasks: allCrawls.Tasks, Limit: 1}, 1)
		a.want(0)
		a.wantCanceled(allCrawls, 1)
	})
	runApp(t, "the next run starts", func(_ *testing.T, a *app) {
		a.start(crawls(), ordered)
		a.enqueue(crawl.With("", inOrder...))
		a.enqueue(crawl.With("", inOrder...))
		a.wantCanceled(scheduler.RunFilter{States: []scheduler.RunState{scheduler.Running}}, 1)
		a.want(0)
		a.wantCanceled(allCrawls, 1)
	})
	runApp(t, "cleanup", func(_ *testing.T, a *app) {
		a.start(crawls(), scheduler.WithFunc(signup, func(ctx context.Context, _ string) error {
			crawl.Step(ctx, "tidy", "", scheduler.Finally())
			return scheduler.Sleep(ctx, "trial", time.Hour)
		}))
		a.enqueue(signup.With("", scheduler.ForTenant("acme")))
		a.wantCanceled(scheduler.RunFilter{Tenants: []string{"acme"}}, 1)
		a.want(0)
		time.Sleep(time.Hour)
	})
}

func TestLongChangeRuns_WarnsOfLeavingActiveKey(t *testing.T) {
	moved := []string{fmt.Sprintf(message.UsageKeyMoved, "mail", "accounts", "bulk")}
	toBulk := scheduler.InQueue("bulk")
	for name, c := range map[string]struct {
		queue  scheduler.Queue
		active string // the key of the executing run
		change scheduler.RunOption
		want   []string
	}{
		"KeyLimit":     {scheduler.Queue{KeyLimit: 1}, private, toBulk, moved},
		"KeyMaxActive": {scheduler.Queue{KeyMaxActive: 1}, private, toBulk, moved},
		"no key limit": {limited, private, toBulk, nil},
		"another key":  {scheduler.Queue{KeyLimit: 1, KeyMaxActive: 1}, "other", toBulk, nil},
		"same queue":   {scheduler.Queue{KeyLimit: 1}, private, scheduler.Timeout(time.Minute), nil},
	} {
		runApp(t, name, func(t *testing.T, a *app) {
			t.Helper()
			a.start(crawls(), scheduler.WithQueue("accounts", c.queue))
			a.enqueue(crawl.With("", scheduler.InQueue("accounts"), scheduler.Key(c.active)))
			for range 2 {
				a.enqueue(mail.With(private, scheduler.InQueue("accounts"), scheduler.Key(private), scheduler.In(time.Hour)))
			}
			mails := scheduler.RunFilter{Tasks: []string{"mail"}}

			preview, err := a.PreviewRunChanges(t.Context(), mails, c.change)
			apitest.NoError(t, err)
			a.want(0)
			got, err := a.ChangeRuns(t.Context(), mails, c.change)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "dry run", preview, got)
			apitest.WantEqual(t, "changed", got.Changed, 2)
			apitest.WantLines(t, "warnings", got.Warnings, c.want...)
			a.want(0, c.want...)
			a.wantCanceled(allCrawls, 1)
		})
	}
}

func TestLongUniquePerTenant_WarnsOfHeldKeys(t *testing.T) {
	rescoped := fmt.Sprintf(message.UsageKeysRescoped, "mail")
	perTenant := scheduler.UniquePerTenant()
	deploy := func(a *app, dir string, opts ...scheduler.RunOption) {
		if a.Scheduler != nil {
			apitest.Shutdown(a.t, a.Scheduler)
		}
		a.log.Reset()
		task := scheduler.NewJob[string]("mail", opts...)
		a.Scheduler = apitest.Start(a.t, scheduler.WithDataDir(dir), a.log.Capture(slog.LevelWarn), scheduler.WithFunc(task, a.send))
	}

	for name, c := range map[string]struct {
		held time.Duration
		want []string
	}{"held": {time.Hour, []string{rescoped}}, "free again": {time.Second, nil}} {
		runApp(t, name, func(t *testing.T, a *app) {
			t.Helper()
			dir := t.TempDir()
			deploy(a, dir)
			a.enqueue(mailFor("acme", scheduler.UniqueFor(c.held)))
			a.want(1)
			deploy(a, dir, perTenant)
			a.want(1, c.want...)
			deploy(a, dir, perTenant)
			a.want(1)
		})
	}
	runApp(t, "option of a call", func(_ *testing.T, a *app) {
		a.start()
		a.enqueue(mailFor("acme", scheduler.UniqueFor(time.Hour)))
		time.Sleep(time.Minute)
		a.enqueue(mailFor("bolt", perTenant))
		a.want(2)
		a.enqueue(mailFor("acme", perTenant))
		a.want(3, rescoped)
	})
}
