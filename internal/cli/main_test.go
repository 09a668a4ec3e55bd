package cli_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/cli"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

var (
	echo    = scheduler.NewTask[string, string]("echo")
	fail    = scheduler.NewTask[string, string]("fail")
	await   = scheduler.NewTask[string, string]("await")
	proceed = scheduler.NewSignal[string]("proceed")
)

// A shell runs command lines in process, against handler.
type shell struct {
	*testing.T
	ctx      context.Context
	sched    *scheduler.Scheduler
	handler  http.Handler // nil uses the network
	env      map[string]string
	stdin    string
	terminal bool
}

func newShell(t *testing.T) *shell {
	return &shell{T: t, ctx: t.Context(), env: map[string]string{}}
}

// withServer runs f with a scheduler in virtual time, starting at 2000-01-01.
func withServer(t *testing.T, f func(sh *shell), opts ...scheduler.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s, err := scheduler.New(append(opts,
			scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithNodeID("a"),
			scheduler.WithHandler(echo, func(ctx context.Context, text string) (string, error) {
				for word := range strings.SplitSeq(text, " ") {
					scheduler.Current(ctx).Logger().Info(word)
					time.Sleep(5 * time.Second)
				}
				return text, nil
			}),
			scheduler.WithHandler(fail, func(_ context.Context, text string) (string, error) {
				return "", scheduler.Permanent(errors.New(text))
			}),
			scheduler.WithHandler(await, func(ctx context.Context, _ string) (string, error) { return proceed.Next(ctx).Wait(ctx) }),
		)...)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer time.Sleep(time.Hour) // let background goroutines exit
		defer s.Shutdown(t.Context())

		mux := http.NewServeMux()
		mux.Handle("/jobs/", console.New(s, console.Config{Token: "token", Password: "password", AllowBackup: true, AllowDelete: true, AllowResolve: true}))
		sh := newShell(t)
		sh.sched, sh.handler = s, mux
		sh.env["ESCAPEMENT_URL"], sh.env["ESCAPEMENT_TOKEN"] = "http://localhost/jobs/", "token"
		f(sh)
	})
}

func (sh *shell) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	sh.handler.ServeHTTP(w, httpRequest(r))
	return w.Result(), r.Context().Err()
}

// httpRequest converts a client request to the form that a server would receive.
func httpRequest(r *http.Request) *http.Request {
	in := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.RequestURI(), r.Body)
	in.Header = r.Header
	return in
}

var shellWord = regexp.MustCompile(`'[^']*'|\S+`)

// run executes a command line and returns its standard output. The exit code must
// be code, and standard output followed by standard error must match each pattern.
func (sh *shell) run(line string, code int, patterns ...string) string {
	sh.Helper()
	args := shellWord.FindAllString(line, -1)
	for i := range args {
		args[i] = strings.Trim(args[i], "'")
	}
	var stdout, stderr strings.Builder
	env := cli.Env{
		Stdin: strings.NewReader(sh.stdin), Stdout: &stdout, Stderr: &stderr,
		Getenv: func(name string) string { return sh.env[name] }, IsTerminal: func(any) bool { return sh.terminal },
	}
	if sh.handler != nil {
		env.Transport = sh
	}

	got := cli.Run(sh.ctx, args, env)
	output := stdout.String() + stderr.String()
	sh.Logf("$ escapement %s\n%.3000s", line, output)
	if got != code {
		sh.Errorf("got exit code %d, want %d", got, code)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(output) {
			sh.Errorf("output does not match %#q", pattern)
		}
	}
	return strings.TrimSpace(stdout.String())
}

// enqueuePending enqueues n runs that are due in a day.
func (sh *shell) enqueuePending(n int) {
	sh.Helper()
	calls := make([]scheduler.Call, n)
	for i := range calls {
		calls[i] = echo.With("x", scheduler.In(24*time.Hour))
	}
	if _, err := sh.sched.EnqueueMany(sh.ctx, calls); err != nil {
		sh.Fatal(err)
	}
}
