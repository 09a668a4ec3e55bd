package effects_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/exec"
	"github.com/escapement-go/scheduler/worker/remote"
)

// wantRefusal checks that the edition rejected a call with an error that names remedy. If refused
// is false, err must be nil.
func wantRefusal(t *testing.T, what string, err error, refused bool, remedy string) {
	t.Helper()
	if !refused {
		if err != nil {
			t.Errorf("%s: got %v, want no error", what, err)
		}
		return
	}
	apitest.WantErr(t, what, err, scheduler.ErrInvalid)
	if err != nil && !strings.Contains(err.Error(), remedy) {
		t.Errorf("%s: got %v, want the remedy %q", what, err, remedy)
	}
}

func doNothing[In any](context.Context, In) error { return nil }

func TestNew_EditionRequiresChoiceOfStorage(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		wantRefusal(t, "neither", apitest.ErrOf(scheduler.New(withEdition(named)...)), named, "WithoutDataDir")

		dir := t.TempDir()
		for want, opts := range map[string][]scheduler.Option{
			dir: {scheduler.WithoutDataDir(), scheduler.WithDataDir(dir)},
			"":  {scheduler.WithDataDir(dir), scheduler.WithoutDataDir()},
		} {
			s, err := scheduler.New(withEdition(named, opts...)...)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "data directory", apitest.Root.Node(s).Dir(), want)
		}
	})
}

func TestSchedulertest_NeedsNoDataDirButRefusesInputs(t *testing.T) {
	opts := withEdition(true, scheduler.WithFunc(payWage, doNothing))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		wantRefusal(t, "Run", apitest.ErrOf(payWage.Enqueue(t.Context(), s, lossyWage)), true, "export it")
	}, opts...)
	synctest.Test(t, func(t *testing.T) {
		wantRefusal(t, "NewClient", apitest.ErrOf(payWage.Enqueue(t.Context(), schedulertest.NewClient(t, opts...), lossyWage)), true, "export it")
	})
}

func TestHandlers_EditionRequiresTimeout(t *testing.T) {
	job := func(opts ...scheduler.RunOption) scheduler.Task[int, scheduler.None] {
		return scheduler.NewJob[int]("job", opts...)
	}
	graph := func(context.Context, int) (scheduler.Future[scheduler.None], error) {
		return scheduler.Value(scheduler.None{}), nil
	}
	batch := func(context.Context, []int) ([]scheduler.None, error) { return nil, nil }
	handlers := map[string]struct {
		opts    []scheduler.Option
		refused bool
	}{
		"none":             {[]scheduler.Option{scheduler.WithFunc(job(), doNothing)}, true},
		"other options":    {[]scheduler.Option{scheduler.WithFunc(job(scheduler.ExpireAfter(time.Hour)), doNothing)}, true},
		"graph":            {[]scheduler.Option{scheduler.WithGraph(job(), graph)}, true},
		"batch":            {[]scheduler.Option{scheduler.WithBatch(job(), 2, time.Second, batch)}, true},
		"Timeout":          {[]scheduler.Option{scheduler.WithFunc(job(scheduler.Timeout(time.Hour)), doNothing)}, false},
		"NoTimeout":        {[]scheduler.Option{scheduler.WithFunc(job(apitest.Untimed), doNothing)}, false},
		"HeartbeatTimeout": {[]scheduler.Option{scheduler.WithFunc(job(scheduler.HeartbeatTimeout(time.Hour)), doNothing)}, false},
		"TotalTimeout":     {[]scheduler.Option{scheduler.WithFunc(job(scheduler.TotalTimeout(time.Hour)), doNothing)}, false},
		"cron":             {[]scheduler.Option{scheduler.WithCron("job", "@daily", func(context.Context) error { return nil })}, false},
		"HTTP":             {[]scheduler.Option{exec.WithHTTP(exec.HTTP("job"), exec.Endpoint{URL: "https://shop.invalid/"})}, false},
		"only on a schedule": {[]scheduler.Option{
			scheduler.WithFunc(job(), doNothing), scheduler.WithSchedule("daily", scheduler.Cron("@daily"), job().With(1), scheduler.Timeout(time.Hour)),
		}, true},
	}

	inEditions(t, func(t *testing.T, named bool) {
		for name, c := range handlers {
			refused, base := named && c.refused, withEdition(named, scheduler.WithoutDataDir(), scheduler.WithApp("shop", 1))
			wantRefusal(t, name+" in New", apitest.ErrOf(scheduler.New(append(base, c.opts...)...)), refused, "Timeout(NoTimeout)")

			s := apitest.NewScheduler(t, base...)
			wantRefusal(t, name+" in Add", s.Add(c.opts...), refused, "Timeout(NoTimeout)")
			if refused {
				apitest.NoError(t, s.Add(handlers["Timeout"].opts...))
			}

			cfg := remote.Config{Addresses: []string{"passthrough:///unused"}} // the worker never runs
			wantRefusal(t, name+" on a worker", apitest.ErrOf(remote.NewWorker(cfg, append(base, c.opts...)...)), refused, "Timeout(NoTimeout)")
			cfg.Edition = 2027
			wantRefusal(t, name+" with Config.Edition", apitest.ErrOf(remote.NewWorker(cfg, append(base, c.opts...)...)), c.refused, "Timeout(NoTimeout)")
		}
	})
}

func TestConsole_EditionRequiresCredentialsOrAllowLocal(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		var log apitest.LogBuffer
		s := apitest.Start(t, withEdition(named, log.Capture(slog.LevelError))...)
		status := func(c console.Config, client, token string) int {
			request, response := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/api/v1/runs", nil), httptest.NewRecorder()
			request.RemoteAddr = client + ":1"
			request.Header.Set("Authorization", "Bearer "+token)
			console.New(s, c).ServeHTTP(response, request)
			return response.Code
		}
		const local, other = "127.0.0.1", "192.0.2.1"
		allowAll := func(*http.Request, console.Action, console.Target) error { return nil }

		apitest.WantEqual(t, "AllowLocal", status(console.Config{AllowLocal: true}, local, ""), http.StatusOK)
		apitest.WantEqual(t, "AllowLocal for another machine", status(console.Config{AllowLocal: true}, other, ""), http.StatusForbidden)
		apitest.WantEqual(t, "AllowLocal beside a token", status(console.Config{AllowLocal: true, Token: "t"}, local, ""), http.StatusUnauthorized)
		apitest.WantEqual(t, "Token", status(console.Config{Token: "t"}, other, "t"), http.StatusOK)
		apitest.WantEqual(t, "Authorize", status(console.Config{Authorize: allowAll}, other, ""), http.StatusOK)

		apitest.WantEqual(t, "refused without credentials", status(console.Config{}, local, "") == http.StatusForbidden, named)
		time.Sleep(time.Second)
		apitest.WantEqual(t, "logged an error", log.CountLines("AllowLocal") == 1, named)
	})
}

// A taggedCodec stores data as it is.
type taggedCodec int

func (taggedCodec) Encode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return data, nil
}

func (taggedCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	return data, nil
}

func TestOptions_EditionRefusesDiscardedValues(t *testing.T) {
	inEditions(t, func(t *testing.T, named bool) {
		charge := scheduler.NewJob[int]("charge", apitest.Untimed, scheduler.Retry(scheduler.Backoff{Attempts: 3}))
		slower := scheduler.Retry(scheduler.Backoff{Initial: time.Minute})
		hook := scheduler.WithOnFailed(func(context.Context, scheduler.Run) {})
		dir := t.TempDir()
		for name, c := range map[string]struct {
			opts   []scheduler.Option
			remedy string // empty if there is no mistake
		}{
			"hooks":         {[]scheduler.Option{hook, hook}, "combine them"},
			"codecs":        {[]scheduler.Option{scheduler.WithCodec(taggedCodec(1)), scheduler.WithCodec(taggedCodec(2))}, "remove one"},
			"same codec":    {[]scheduler.Option{scheduler.WithCodec(taggedCodec(1)), scheduler.WithCodec(taggedCodec(1))}, ""},
			"destinations":  {[]scheduler.Option{scheduler.WithBackups(dir+"/a", time.Hour, 1), scheduler.WithBackups(dir+"/b", time.Hour, 1)}, "remove one"},
			"no run limit":  {[]scheduler.Option{scheduler.WithRetention(scheduler.Retention{FailedMaxAge: time.Hour})}, "set MaxAge, MaxRuns"},
			"no tick limit": {[]scheduler.Option{scheduler.WithRetention(scheduler.Retention{MaxRuns: 9})}, "set MaxAge, MaxTicks"},
			"no limits":     {[]scheduler.Option{scheduler.WithRetention(scheduler.Retention{})}, ""},
			"backoff":       {[]scheduler.Option{scheduler.WithSchedule("s", scheduler.Every(time.Hour), charge.With(1), slower)}, "set Attempts"},
		} {
			s, err := scheduler.New(withEdition(named, append(c.opts, scheduler.WithDataDir(dir), scheduler.WithFunc(charge, doNothing))...)...)
			wantRefusal(t, name, err, named && c.remedy != "", c.remedy)
			if err == nil {
				apitest.WantEqual(t, name+": a warning names the edition", namesEdition(t, s), c.remedy != "")
			}
		}

		s := apitest.Start(t, withEdition(named, scheduler.WithFunc(charge, doNothing))...)
		wantRefusal(t, "backoff of a call", apitest.ErrOf(charge.Enqueue(t.Context(), s, 1, slower)), named, "set Attempts")
		apitest.WantEqual(t, "a warning names the edition", namesEdition(t, s), !named)
		apitest.Enqueue(t, s, charge, 1, scheduler.Retry(scheduler.Backoff{Initial: time.Minute, Attempts: 9}))
	})
}

// namesEdition reports whether a finding of s recommends the edition.
func namesEdition(t *testing.T, s *scheduler.Scheduler) bool {
	t.Helper()
	found, err := s.Lint(t.Context())
	apitest.NoError(t, err)
	return slices.ContainsFunc(found, func(f scheduler.Finding) bool { return strings.HasSuffix(f.Text, message.UsageEditionRemedy) })
}
