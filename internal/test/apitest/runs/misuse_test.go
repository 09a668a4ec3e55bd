package runs_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/store"
)

// A misuse is an invalid call. Its error is pinned in testdata/errors.golden.
type misuse struct {
	what string
	do   func() error
	want error
}

// secrets has no exported fields, so JSON encoding would lose its data.
type secrets struct{ user, password string } //nolint:unused // intentionally unexported

// misuses returns invalid calls on s, which must be running with the tasks "bill"
// and "echo" and a 100-byte payload limit.
func misuses(t *testing.T, s *scheduler.Scheduler) []misuse {
	t.Helper()
	ctx := t.Context()
	bill := scheduler.NewJob[string]("bill", scheduler.InQueue("billing"))
	enqueue := func(call scheduler.Call) func() error {
		return func() error { return apitest.ErrOf(s.Enqueue(ctx, call)) }
	}
	done := enqueueAndWait(t, s)
	held := scheduler.NewRunID()
	if _, err := s.Enqueue(ctx, apitest.Echo.With("", scheduler.Unique("k"), scheduler.WithID(held), scheduler.In(time.Hour))); err != nil {
		t.Fatal(err)
	}

	logOf := func(id scheduler.RunID, f scheduler.LogFilter) func() error {
		return func() (err error) {
			for _, err = range s.Logs(ctx, id, f) {
				continue
			}
			return err
		}
	}

	return []misuse{
		{"an input that is too large", enqueue(bill.With(strings.Repeat("x", 200))), scheduler.ErrPayloadTooLarge},
		{"Meta that is too large", enqueue(bill.With("", scheduler.Meta("k", strings.Repeat("x", 200)))), scheduler.ErrPayloadTooLarge},
		{"a batch larger than a log entry", func() error {
			return apitest.ErrOf(bill.EnqueueMany(ctx, s, slices.Repeat([]string{strings.Repeat("x", 90)}, 50_000)))
		}, scheduler.ErrPayloadTooLarge},
		{"an input without exported fields", enqueue(scheduler.NewJob[secrets]("bill").With(secrets{})), scheduler.ErrInvalid},
		{"a result without exported fields", enqueue(scheduler.NewTask[string, []*secrets]("bill").With("")), scheduler.ErrInvalid},
		{"a channel as input", enqueue(scheduler.NewJob[chan int]("bill").With(nil)), scheduler.ErrInvalid},
		{"a zero Task", enqueue(scheduler.Task[string, string]{}.With("")), scheduler.ErrInvalid},
		{"a zero Call", enqueue(scheduler.Call{}), scheduler.ErrInvalid},
		{"a timeout of zero", enqueue(bill.With("", scheduler.Timeout(0))), scheduler.ErrInvalid},
		{"a run in the reserved lock queue", enqueue(bill.With("", scheduler.InQueue(store.Locks))), scheduler.ErrInvalid},
		{"a misspelled task", enqueue(scheduler.NewJob[string]("bil").With("")), scheduler.ErrUnknownTask},
		{"an unknown task", enqueue(scheduler.NewJob[string]("report").With("")), scheduler.ErrUnknownTask},
		{"a schedule of a misspelled task", func() error {
			return s.Schedule(ctx, "daily", scheduler.Cron("@daily"), scheduler.NewJob[string]("bil").With(""))
		}, scheduler.ErrUnknownTask},
		{"a schedule with a wrong expression", func() error {
			return s.Schedule(ctx, "daily", scheduler.Cron("0 9 * * FRY"), bill.With(""))
		}, scheduler.ErrInvalid},
		{"a schedule whose input is too large", func() error {
			return s.Schedule(ctx, "daily", scheduler.Cron("@daily"), bill.With(strings.Repeat("x", 200)))
		}, scheduler.ErrPayloadTooLarge},
		{"a pause of a misspelled queue", func() error { return s.PauseQueue(ctx, "mial") }, scheduler.ErrNotFound},
		{"a pause of an unknown queue", func() error { return s.PauseQueue(ctx, "customer-17") }, scheduler.ErrNotFound},
		{"no client", func() error { return apitest.ErrOf(bill.Enqueue(ctx, nil, "")) }, scheduler.ErrInvalid},
		{"EnqueueMany without a client", func() error { return apitest.ErrOf(bill.EnqueueMany(ctx, nil, []string{""})) }, scheduler.ErrInvalid},
		{"a signal without a client", func() error {
			return scheduler.NewSignal[string]("go").Send(ctx, nil, done, "yes")
		}, scheduler.ErrInvalid},
		{"a nil scheduler", func() error {
			return apitest.ErrOf(bill.Enqueue(ctx, (*scheduler.Scheduler)(nil), ""))
		}, scheduler.ErrInvalid},
		{"a zero Future", func() error { return apitest.ErrOf(scheduler.Future[string]{}.Wait(ctx)) }, scheduler.ErrInvalid},
		{"a unique key that is held", enqueue(apitest.Echo.With("", scheduler.Unique("k"))), scheduler.ErrConflict},
		{"UniqueFor without Unique", enqueue(apitest.Echo.With("", scheduler.UniqueFor(time.Hour))), scheduler.ErrInvalid},
		{"an ID that is used", enqueue(apitest.Echo.With("", scheduler.WithID(held))), scheduler.ErrConflict},
		{"canceling a finished run", func() error { return s.Cancel(ctx, done) }, scheduler.ErrConflict},
		{"a retry of a run that has succeeded", func() error { return s.RetryNow(ctx, done) }, scheduler.ErrConflict},
		{"an unknown run", func() error { return apitest.ErrOf(s.Get(ctx, scheduler.NewRunID())) }, scheduler.ErrNotFound},
		{"a wait for an unknown run", func() error { return apitest.ErrOf(s.Await(ctx, scheduler.NewRunID())) }, scheduler.ErrNotFound},
		{"the log of an unknown run", logOf(scheduler.NewRunID(), scheduler.LogFilter{}), scheduler.ErrNotFound},
		{"the last -1 lines of a log", logOf(done, scheduler.LogFilter{Last: -1}), scheduler.ErrInvalid},
		{"a retry of all runs", func() error { return apitest.ErrOf(s.RetryMany(ctx, scheduler.RunFilter{})) }, scheduler.ErrInvalid},
		{"an unknown schedule", func() error { return s.PauseSchedule(ctx, "weekly") }, scheduler.ErrNotFound},
		{"an author of 1 MiB", func() error {
			return s.Schedule(scheduler.By(ctx, strings.Repeat("a", 1<<20), ""), "daily", scheduler.Cron("@daily"), bill.With(""))
		}, scheduler.ErrInvalid},
		{"a note of 1 MiB", func() error {
			return s.RollbackSchedule(scheduler.By(ctx, "operator", strings.Repeat("n", 1<<20)), "daily", 1)
		}, scheduler.ErrInvalid},
		{"a promotion by an author with a line break", func() error {
			return s.PromoteSchedule(scheduler.By(ctx, "an\nn", ""), "daily")
		}, scheduler.ErrInvalid},
		{"an invalid run ID", func() error { return apitest.ErrOf(scheduler.ParseRunID("17")) }, scheduler.ErrInvalid},
		{"a second Start", func() error { return s.Start(ctx) }, scheduler.ErrClosed},
	}
}

// invalidOptions returns options that New rejects.
func invalidOptions() []misuse {
	rejected := func(what string, opts ...scheduler.Option) misuse {
		return misuse{what, func() error { _, err := scheduler.New(opts...); return err }, scheduler.ErrInvalid}
	}
	twice := func(what string, o scheduler.Option) misuse {
		m := rejected(what, o, o)
		m.want = scheduler.ErrDuplicate
		return m
	}
	nothing := func(context.Context) error { return nil }
	return []misuse{
		rejected("a nil option", nil),
		rejected("an empty path", scheduler.WithDataDir("")),
		rejected("a nil handler", scheduler.WithHandler(apitest.Echo, nil)),
		rejected("a handler of a zero Task", scheduler.WithHandler(scheduler.Task[string, string]{}, apitest.Echoes)),
		rejected("a concurrency of -1", scheduler.WithConcurrency(-1)),
		rejected("a drain timeout of -1 s", scheduler.WithDrainTimeout(-time.Second)),
		rejected("a payload of 2 MiB", scheduler.WithMaxPayload(2<<20)),
		rejected("a retention of -1 run", scheduler.WithRetention(scheduler.Retention{MaxRuns: -1})),
		rejected("an unknown zone", scheduler.WithZone("Mars/Olympus_Mons")),
		rejected("a node ID with a line break", scheduler.WithNodeID("a\nb")),
		rejected("a nil logger", scheduler.WithLogger(nil)),
		rejected("a nil middleware", scheduler.WithMiddleware(nil)),
		rejected("nil functions for alerts", scheduler.WithOnFailed(nil), scheduler.WithOnRecovered(nil), scheduler.WithOnMissed(nil)),
		rejected("a nil trigger", scheduler.WithTrigger("moon", nil)),
		rejected("a queue with a limit of -1", scheduler.WithQueue("mail", scheduler.Queue{Limit: -1})),
		rejected("a limit of -1 for each key", scheduler.WithQueue("mail", scheduler.Queue{KeyLimit: -1})),
		rejected("a tenant that inherits from itself", scheduler.WithTenant("acme", scheduler.Tenant{Like: "acme"})),
		rejected("a negative MaxWaiting", scheduler.WithTenant("acme", scheduler.Tenant{MaxWaiting: -1})),
		rejected("a breaker with a share of 80", scheduler.WithQueue("mail", scheduler.Queue{Breaker: scheduler.Breaker{Share: 80}})),
		rejected("a rate without a period", scheduler.WithQueue("mail", scheduler.Queue{Rate: scheduler.Rate{N: 10}})),
		rejected("a rate of no runs", scheduler.WithQueue("mail", scheduler.Queue{KeyRate: scheduler.Rate{Per: time.Second}})),
		rejected("backups without a data directory", scheduler.WithBackups("copies", time.Hour, 1)),
		rejected("an invalid backup interval and count", scheduler.WithDataDir("data"), scheduler.WithBackups("copies", time.Millisecond, 0)),
		rejected("a reserved label", scheduler.WithLabel(store.SessionLabel, "7")),
		rejected("a label without a value", scheduler.WithLabel("zone", "")),
		rejected("no GPUs", scheduler.WithResource("gpu", 0)),
		rejected("an unknown routing", scheduler.WithQueue("mail", scheduler.Queue{Routing: "nearest"})),
		rejected("a nil log", scheduler.WithLog(nil)),
		rejected("a cluster node without a data directory", scheduler.WithCluster(cluster.Config{ID: "a", Bind: "127.0.0.1:0", Secret: "s"})),
		rejected("WithPrune without WithApp", scheduler.WithPrune()),
		rejected("a cron expression that never fires", scheduler.WithCron("party", "0 0 30 2 *", nothing)),
		twice("a schedule declared twice", scheduler.WithCron("party", "@yearly", nothing)),
		twice("a handler registered twice", scheduler.WithHandler(apitest.Echo, apitest.Echoes)),
		twice("a queue declared twice", scheduler.WithQueue("mail", scheduler.Queue{})),
		twice("a label given twice", scheduler.WithLabel("zone", "eu")),
		twice("two schedule files", scheduler.WithScheduleFile("a.yaml")),
	}
}

// enqueueAndWait returns a run that has succeeded.
func enqueueAndWait(t *testing.T, s *scheduler.Scheduler) scheduler.RunID {
	t.Helper()
	f := apitest.Enqueue(t, s, apitest.Echo, "x")
	apitest.Wait(t, f)
	return f.ID()
}

// Errors state the operation once, then the cause and the remedy.
func TestLongMisuse(t *testing.T) {
	var texts bytes.Buffer
	check := func(m misuse) {
		err := m.do()
		apitest.WantErr(t, m.what, err, m.want)
		if err == nil {
			return
		}
		text := regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`).ReplaceAllString(err.Error(), "<id>")
		fmt.Fprintf(&texts, "%s\n\t%s\n", m.what, strings.ReplaceAll(text, "\n", "\n\t"))
		for line := range strings.Lines(text) {
			if !strings.HasPrefix(line, "scheduler: ") || strings.Count(line, "scheduler: ") != 1 {
				t.Errorf("%s: want exactly one package prefix: %s", m.what, line)
			}
		}
		if inner := regexp.MustCompile(`\b(cluster|worker|store|boltstore|memstore|seglog|session|dispatch|ask): `).FindString(text); inner != "" {
			t.Errorf("%s: error names an internal package: %s", m.what, text)
		}
	}
	for _, m := range invalidOptions() {
		check(m)
	}
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, scheduler.WithMaxPayload(100), scheduler.WithTasks("bill"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithQueue("mail", scheduler.Queue{}))
		call := func() error { _, err := apitest.Echo.Enqueue(t.Context(), s, ""); return err }
		check(misuse{"a call before Start", call, scheduler.ErrClosed})
		apitest.NoError(t, s.Start(t.Context()))
		for _, m := range misuses(t, s) {
			check(m)
		}
		apitest.Shutdown(t, s)
		check(misuse{"a call after Shutdown", call, scheduler.ErrClosed})
		check(misuse{"Start after Shutdown", func() error { return s.Start(t.Context()) }, scheduler.ErrClosed})
	})

	golden.Check(t, "testdata/errors.golden", texts.String())
}

func TestMisuse_OversizedResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithMaxPayload(100), scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
			return strings.Repeat("x", 200), nil
		}))
		_, err := apitest.Enqueue(t, s, apitest.Echo, "").Wait(t.Context())
		ended, ok := errors.AsType[*scheduler.RunError](err)
		if !ok || ended.Attempt != 1 {
			t.Fatalf("got %v, want a failure on attempt 1", err)
		}
		if want := "result of 202 bytes exceeds the limit of 100: raise --max-payload (in Go, WithMaxPayload), or store the data elsewhere"; ended.Err.Error() != want {
			t.Errorf("got %q, want %q", ended.Err, want)
		}
	})
}
