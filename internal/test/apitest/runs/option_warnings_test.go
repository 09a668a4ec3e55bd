package runs_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An incomparableCodec panics under ==.
type incomparableCodec struct {
	scheduler.Codec
	_ []byte
}

type namedUploader struct {
	backup.OffsiteUploader
	url string
}

func (u namedUploader) String() string { return u.url }

func TestLint_WarnsOfOptions(t *testing.T) {
	type options = []scheduler.Option
	newKey := func() scheduler.Option {
		key, err := age.GenerateX25519Identity()
		apitest.NoError(t, err)
		return encryption.WithBackupKeys(key.String())
	}
	upload := func(url string) scheduler.Option {
		return apitest.Root.Offsite(func() backup.OffsiteUploader { return namedUploader{url: url} })
	}
	retain := func(r scheduler.Retention) options { return options{scheduler.WithRetention(r)} }
	hook := func(context.Context, scheduler.Run) {}
	failed, recovered, missed := scheduler.WithOnFailed(hook), scheduler.WithOnRecovered(hook), scheduler.WithOnMissed(func(context.Context, string, scheduler.Tick) {})
	codec, key, local := scheduler.WithCodec(new(incomparableCodec)), newKey(), scheduler.WithBackups(t.TempDir(), time.Hour, 1)

	for i, tc := range []struct {
		opts options
		want string
	}{
		{options{codec, key, local, upload("a"), failed, recovered, missed}, ""},
		{options{codec, codec, key, key, local, local, upload("a"), upload("a")}, ""},
		{options{scheduler.WithCodec(incomparableCodec{}), scheduler.WithCodec(incomparableCodec{}), codec}, "WithCodec is"},
		{options{failed, failed}, "WithOnFailed is"},
		{options{recovered, recovered}, "WithOnRecovered is"},
		{options{missed, missed}, "WithOnMissed is"},
		{options{key, newKey()}, "encryption.WithBackupKeys is"},
		{options{local, scheduler.WithBackups(t.TempDir(), time.Hour, 1)}, "WithBackups is"},
		{options{upload("a"), upload("b")}, "offsite.WithBackups is"},
		{retain(scheduler.Retention{}), ""},
		{retain(scheduler.Retention{MaxAge: time.Hour}), ""},
		{retain(scheduler.Retention{MaxBytes: 1}), ""},
		{retain(scheduler.Retention{MaxRuns: 1, MaxTicks: 1}), ""},
		{retain(scheduler.Retention{FailedMaxAge: time.Hour}), "successful runs are never deleted"},
		{retain(scheduler.Retention{MaxRuns: 1}), "tick history is never deleted"},
	} {
		s, err := scheduler.New(append(tc.opts, scheduler.WithDataDir(t.TempDir()))...)
		apitest.NoError(t, err)
		if got := lintText(t, s, "option"); !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") || strings.Contains(got, "\n") {
			t.Errorf("case %d: got %q, want %q", i, got, tc.want)
		}
	}
}

func TestStart_LogsAReplacedOptionOnEveryNode(t *testing.T) {
	var log apitest.LogBuffer
	hook := scheduler.WithOnFailed(func(context.Context, scheduler.Run) {})
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return []scheduler.Option{hook, hook, log.Capture(slog.LevelWarn)} }, func(w *apitest.SimCluster) {
		for _, s := range w.Nodes {
			apitest.WantEqual(w.T, "findings", strings.Count(lintText(w.T, s, "option"), "WithOnFailed"), 1)
		}
		time.Sleep(time.Second)
		apitest.WantEqual(w.T, "log lines", log.CountLines("WithOnFailed"), len(w.Nodes))
	})
}

func TestRetry_WarnsIfAPartialBackoffRaisesAttempts(t *testing.T) {
	type options = []scheduler.RunOption
	attempts := func(n uint32) scheduler.RunOption { return scheduler.Retry(scheduler.Backoff{Attempts: n}) }
	slower, hourly := scheduler.Retry(scheduler.Backoff{Initial: time.Minute}), scheduler.Every(time.Hour)

	for name, tc := range map[string]struct {
		task, call options
		want       int
	}{
		"raised":       {options{attempts(2)}, options{slower}, 1},
		"raised twice": {options{attempts(2)}, options{slower, slower}, 1},
		"explicit":     {options{attempts(2)}, options{slower, attempts(25)}, 0},
		"reset":        {options{attempts(2)}, options{attempts(0)}, 0},
		"default":      {options{slower}, options{slower}, 0},
		"at most once": {options{scheduler.AtMostOnce()}, options{slower}, 0},
	} {
		for _, route := range []string{"call", "by name", "schedule", "declaration", "step"} {
			t.Run(name+"/"+route, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var log apitest.LogBuffer
					charge, byName, flow := scheduler.NewTask[string, string]("charge", tc.task...), scheduler.NewJob[string]("charge"), scheduler.NewJob[int]("flow")
					last := tc.call[len(tc.call)-1]
					opts := []scheduler.Option{
						log.Capture(slog.LevelWarn), scheduler.WithHandler(charge, apitest.Echoes),
						scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
							return apitest.ErrOf(charge.Step(ctx, "charge", "", last).Wait(ctx))
						}),
					}
					if route == "declaration" {
						opts = append(opts, scheduler.WithSchedule("hourly", hourly, byName.With(""), last))
					}

					s := apitest.Start(t, opts...)
					switch route {
					case "call":
						apitest.Enqueue(t, s, charge, "", tc.call...)
					case "by name":
						apitest.Enqueue(t, s, byName, "", tc.call...)
					case "schedule":
						apitest.NoError(t, s.Schedule(t.Context(), "hourly", hourly, charge.With(""), last))
					case "step":
						apitest.Enqueue(t, s, flow, 0)
					}
					time.Sleep(time.Second)
					apitest.WantEqual(t, "log lines", log.CountLines("rule=option"), tc.want)
					apitest.WantEqual(t, "findings", strings.Count(lintText(t, s, "option"), `"charge" from 2 to 25`), tc.want)
				})
			})
		}
	}
}
