//go:build unix

package exec_test

import (
	"context"
	"encoding/base64"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/exec"
)

func TestCommand_PassesArgsEnvAndStdin(t *testing.T) {
	t.Setenv("OF_THE_WORKER", "not for programs")
	task := exec.Command("report")
	p := sh(`
		echo "$0 $1 $2 $3|$GREETING|$ESCAPEMENT_PARAM_TARGET|$ESCAPEMENT_TASK|$ESCAPEMENT_ATTEMPT|$OF_THE_WORKER"
		cat
		pwd >&2
		printf '{"run": "%s"}' "$ESCAPEMENT_IDEMPOTENCY_KEY" > "$ESCAPEMENT_RESULT"`)
	p.Args = append(p.Args, "--for={target}", "{target}")
	p.Env = map[string]string{"GREETING": "hello"}
	p.Params = exec.Params{"target": exec.Word}
	p.Extra = regexp.MustCompile(`--[a-z ]+`)
	p.Stdin = true
	s, _ := start(t, exec.WithCommand(task, p))

	run, exit, err := runTask(t, s, task, exec.Args{
		Params: map[string]string{"target": "db"}, Extra: []string{"--quick", "--and clean"}, Stdin: "from stdin\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	want := exec.Exit{
		Output: "--for=db db --quick --and clean|hello|db|report|1|\nfrom stdin\n",
		Result: []byte(`{"run":"` + run.ID.String() + `"}`),
	}
	if diff := cmp.Diff(want, exit); diff != "" {
		t.Error(diff)
	}
}

func TestCommand_RejectsInvalidInput(t *testing.T) {
	anything := exec.Params{"text": regexp.MustCompile(`(?s).*`)}
	for name, c := range map[string]struct {
		program exec.Program
		in      exec.Args
		want    string
	}{
		"missing parameter":            {exec.Program{Params: exec.Params{"a": exec.Word}}, exec.Args{}, `parameter "a" is missing`},
		"undeclared parameter":         {exec.Program{}, args("b", "x"), `unknown parameter "b"`},
		"flag":                         {exec.Program{Params: exec.Params{"a": exec.Word}}, args("a", "-rf"), "does not match"},
		"path traversal":               {exec.Program{Params: exec.Params{"a": exec.Word}}, args("a", "../etc"), "does not match"},
		"shell code":                   {exec.Program{Params: exec.Params{"a": exec.Word}}, args("a", "a;reboot"), "does not match"},
		"partial match":                {exec.Program{Params: exec.Params{"a": regexp.MustCompile(`(?m)^[a-z]+$`)}}, args("a", "a\n-rf"), "does not match"},
		"flag with permissive pattern": {exec.Program{Args: []string{"{text}"}, Params: anything}, args("text", "-rf"), "parsed as a flag"},
		"NUL with permissive pattern":  {exec.Program{Args: []string{"{text}"}, Params: anything}, args("text", "a\x00b"), "NUL byte"},
		"undeclared extra arguments":   {exec.Program{}, exec.Args{Extra: []string{"x"}}, "does not accept extra arguments"},
		"mismatched extra argument":    {exec.Program{Extra: exec.Word}, exec.Args{Extra: []string{"x", "--all"}}, "extra argument 2 does not match"},
		"undeclared stdin":             {exec.Program{}, exec.Args{Stdin: "x"}, "does not accept standard input"},
	} {
		t.Run(name, func(t *testing.T) {
			task := exec.Command("t", retryOnce)
			c.program.Path, c.program.User = "echo", currentUser()
			s, _ := start(t, exec.WithCommand(task, c.program))
			run, exit, err := runTask(t, s, task, c.in)
			if err == nil {
				t.Fatalf("exit = %+v, want an error", exit)
			}
			contains(t, "error", run.Error, c.want)
			if run.Attempt != 1 {
				t.Errorf("attempts = %d, want 1", run.Attempt)
			}
		})
	}
}

func TestCommand_AllowsLeadingDashAfterSeparator(t *testing.T) {
	task := exec.Command("t")
	s, _ := start(t, exec.WithCommand(task, exec.Program{
		Path: "echo", User: currentUser(), Args: []string{"--", "{text}"}, Params: exec.Params{"text": regexp.MustCompile(`.*`)},
	}))
	_, exit, err := runTask(t, s, task, args("text", "-n; $(reboot) *"))
	if want := "-- -n; $(reboot) *\n"; err != nil || exit.Output != want {
		t.Errorf("got %q and %v, want %q", exit.Output, err, want)
	}
}

func TestWithCommand_RejectsInvalidProgram(t *testing.T) {
	word := exec.Params{"name": exec.Word}
	for name, c := range map[string]struct {
		program exec.Program
		want    string
	}{
		"no program":               {exec.Program{}, "program requires a Path"},
		"program not found":        {exec.Program{Path: "no-such-program"}, `"no-such-program"`},
		"undeclared parameter":     {exec.Program{Path: "echo", Args: []string{"{nam}"}, Params: word}, `{nam} in "{nam}" is not a declared parameter`},
		"nil pattern":              {exec.Program{Path: "echo", Params: exec.Params{"name": nil}}, "pattern is nil"},
		"unterminated pattern":     {exec.Program{Path: "echo", Params: exec.Params{"name": regexp.MustCompile(`\Qa.b`)}}, "cannot be anchored"},
		"parameter in code":        {exec.Program{Path: "sh", Args: []string{"-ec", "rm {name}"}, Params: word}, "ESCAPEMENT_PARAM_<NAME>"},
		"code after env":           {exec.Program{Path: "env", Args: []string{"A=1", "bash", "-c", "rm {name}"}, Params: word}, "executed as code"},
		"code after more flags":    {exec.Program{Path: "sh", Args: []string{"-c", "-x", "--", "rm {name}"}, Params: word}, "executed as code"},
		"code attached to flag":    {exec.Program{Path: "sh", Args: []string{"-crm {name}"}, Params: word}, "executed as code"},
		"parameter in awk program": {exec.Program{Path: "awk", Args: []string{"-v", "n={name}", "/{name}/"}, Params: word}, `"/{name}/"`},
		"reserved variable":        {exec.Program{Path: "echo", Env: map[string]string{"ESCAPEMENT_FENCE": "1"}}, "invalid or reserved"},
		"nil secret":               {exec.Program{Path: "echo", Secrets: map[string]exec.Secret{"KEY": nil}}, `secret "KEY" must not be nil`},
		"negative limit":           {exec.Program{Path: "echo", Limits: exec.Limits{CPU: -1}}, "must not be negative"},
		"unknown user":             {exec.Program{Path: "echo", User: "no-such-user"}, `user "no-such-user"`},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := scheduler.New(exec.WithCommand(exec.Command("t"), c.program))
			if !errors.Is(err, scheduler.ErrInvalid) {
				t.Fatalf("unexpected error: %v", err)
			}
			contains(t, "error", err.Error(), `scheduler: task "t": `, c.want)
		})
	}
}

func TestLongCommand_ClassifiesExit(t *testing.T) {
	for name, c := range map[string]struct {
		script   string
		judge    func(exec.Exit) error
		attempts int
		want     string // "" for success
	}{
		"0 is success":          {"exit 0", nil, 1, ""},
		"1 is retried":          {"echo first >&2; echo last >&2; exit 1", nil, 2, "exit code 1: last\n\nfirst\nlast"},
		"64 is permanent":       {"exit 64", nil, 1, "exit code 64"},
		"127 is permanent":      {"no-such-program", nil, 1, "exit code 127: "},
		"a signal is retried":   {"kill -KILL $$", nil, 2, "exit code 137: killed by signal 9"},
		"255 is not a signal":   {"echo broken >&2; exit 255", nil, 2, "exit code 255: broken"},
		"Judge overrides code":  {"echo none found; exit 1", func(exec.Exit) error { return nil }, 1, ""},
		"Judge receives output": {"echo broken", func(e exec.Exit) error { return scheduler.Permanent(errors.New("output: " + e.Output)) }, 1, "output: broken"},
		"result is not JSON":    {"echo oops > $ESCAPEMENT_RESULT", nil, 1, "is not JSON"},
		"result too large":      {`(printf '"'; head -c 2000000 /dev/zero | tr '\0' 1; printf '"') > $ESCAPEMENT_RESULT`, nil, 1, "exceeds 1 MiB"},
		"result is a symlink":   {"echo 1 > target; ln -s target $ESCAPEMENT_RESULT", nil, 1, "not a regular file"},
		"result is a directory": {"mkdir $ESCAPEMENT_RESULT", nil, 1, "not a regular file"},
	} {
		t.Run(name, func(t *testing.T) {
			task := exec.Command("t", retryOnce)
			p := sh(c.script)
			p.Judge = c.judge
			s, _ := start(t, exec.WithCommand(task, p))
			run, _, err := runTask(t, s, task, exec.Args{})
			if (err == nil) != (c.want == "") || !strings.Contains(run.Error, c.want) || run.Attempt != c.attempts {
				t.Errorf("got %d attempts, %v, run error %q; want %d and %q", run.Attempt, err, run.Error, c.attempts, c.want)
			}
		})
	}
}

func TestCommand_RedactsSecrets(t *testing.T) {
	const secret = "s3cr3t/with?signs&more"
	task := exec.Command("t", retryOnce)
	fetched := 0
	p := sh(`
		echo "before $KEY after"
		printf 'user:%s' "$KEY" | base64
		echo "$KEY" >&2
		exit 3`)
	p.Secrets = map[string]exec.Secret{"KEY": func(context.Context) (string, error) { fetched++; return secret, nil }}
	var output string
	p.Judge = func(e exec.Exit) error { output = e.Output; return errors.New("failed") }
	s, lines := start(t, exec.WithCommand(task, p))

	run, _, _ := runTask(t, s, task, exec.Args{})
	if fetched != 2 || run.Error != "failed: ***" {
		t.Errorf("got %d fetches and error %q, want 2 and a redacted error", fetched, run.Error)
	}
	contains(t, "output", output, "before *** after\n", "***")
	if encoded := base64.StdEncoding.EncodeToString([]byte("user:" + secret)); strings.Contains(output, encoded[8:16]) {
		t.Errorf("output %q leaks part of %s", output, encoded)
	}
	for range 6 {
		if line := <-lines; strings.Contains(line, "s3cr3t") {
			t.Errorf("log line %q leaks the secret", line)
		}
	}

	p.Secrets["KEY"] = func(context.Context) (string, error) { return "", errors.New("vault is sealed") }
	other := exec.Command("other", retryOnce)
	s, _ = start(t, exec.WithCommand(other, p))
	run, _, _ = runTask(t, s, other, exec.Args{})
	contains(t, "error", run.Error, `secret "KEY": vault is sealed`)
}

// The run is canceled while a slow Secret ignores its context.
func TestCommand_DoesNotStartAfterCancel(t *testing.T) {
	before, _ := start(t, exec.WithCommand(exec.Command("t"), sh(""))) // get the first orphan sweep out of the way
	if _, _, err := runTask(t, before, exec.Command("t"), exec.Args{}); err != nil {
		t.Fatal(err)
	}

	task, began, ended := exec.Command("t"), filepath.Join(t.TempDir(), "began"), make(chan error)
	p := sh(`trap "" TERM; touch "$BEGAN"`)
	p.Env = map[string]string{"BEGAN": began}
	var s *scheduler.Scheduler
	p.Secrets = map[string]exec.Secret{"KEY": func(ctx context.Context) (string, error) {
		err := s.Cancel(t.Context(), scheduler.Current(ctx).ID())
		<-ctx.Done()
		return "secret", err
	}}
	s, _ = start(t, exec.WithCommand(task, p), sendAttemptErrors(ended))

	apitest.Enqueue(t, s, task, exec.Args{})
	if err := <-ended; !errors.Is(err, scheduler.ErrCanceled) {
		t.Errorf("got %v, want ErrCanceled", err)
	}
	if _, err := os.Stat(began); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the program was started: %v", err)
	}
}

func TestLongCommand_HandlesUnboundedOutput(t *testing.T) {
	task := exec.Command("t")
	s, lines := start(t, exec.WithCommand(task, sh("yes endless output")))
	future := apitest.Enqueue(t, s, task, exec.Args{})
	for range 1000 {
		<-lines
	}
	cancelRun(t, future)
	if _, err := future.Wait(t.Context()); !errors.Is(err, scheduler.ErrCanceled) {
		t.Errorf("unexpected error: %v", err)
	}

	last := exec.Command("last")
	s, _ = start(t, exec.WithCommand(last, sh("yes 0123456 | head -n 100000; echo the end")))
	_, exit, err := runTask(t, s, last, exec.Args{})
	if err != nil || len(exit.Output) != 4<<10 || !strings.HasSuffix(exit.Output, "0123456\nthe end\n") {
		t.Errorf("got %d bytes of output and %v", len(exit.Output), err)
	}
}

func TestCommand_PropagatesTrace(t *testing.T) {
	state, _ := trace.ParseTraceState("ot=th:8,shop=eu")
	span := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1}, SpanID: trace.SpanID{2}, TraceFlags: trace.FlagsSampled, TraceState: state})
	headers := make(chan string, 1)
	address := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		headers <- r.Header.Get("traceparent") + " " + r.Header.Get("tracestate")
	})
	command, call := exec.Command("command"), exec.HTTP("call")
	s, _ := start(t,
		exec.WithCommand(command, sh(`echo "$TRACEPARENT $TRACESTATE"`)),
		exec.WithHTTP(call, exec.Endpoint{URL: address, Allow: loopback}),
		scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
			return next(trace.ContextWithSpanContext(ctx, span))
		}))

	const want = "00-01000000000000000000000000000000-0200000000000000-01 ot=th:8,shop=eu"
	if _, exit, err := runTask(t, s, command, exec.Args{}); exit.Output != want+"\n" || err != nil {
		t.Errorf("the command got %q, %v", exit.Output, err)
	}
	if _, _, err := runTask(t, s, call, exec.Request{}); err != nil {
		t.Fatal(err)
	}
	if got := <-headers; got != want {
		t.Errorf("the service got %q", got)
	}
}

func TestCommand_LiteralArgsHaveNoPlaceholders(t *testing.T) {
	task := exec.Command("literal")
	p := sh(`name=x; echo "${name} {target} $ESCAPEMENT_PARAM_TARGET"`)
	p.LiteralArgs, p.Params = true, exec.Params{"target": exec.Word}
	s, _ := start(t, exec.WithCommand(task, p))

	_, exit, err := runTask(t, s, task, args("target", "db"))
	if want := "x {target} db\n"; err != nil || exit.Output != want {
		t.Errorf("got %q, %v; want %q", exit.Output, err, want)
	}
}

func TestLongCommand_LogsUnfinishedLinesWithEdition(t *testing.T) {
	task := exec.Command("stuck", scheduler.Timeout(time.Hour))
	s, _ := start(t, scheduler.WithEdition(2027), scheduler.WithDataDir(t.TempDir()),
		exec.WithCommand(task, sh(`printf 'Password: '; printf '50%%' >&2; sleep 600`)))
	future := apitest.Enqueue(t, s, task, exec.Args{})

	got := make(map[string]string)
	for line, err := range s.Logs(apitest.Context(t), future.ID(), scheduler.LogFilter{Follow: true}) {
		apitest.NoError(t, err)
		if got[line.Source] = line.Text; got["stdout"] != "" && got["stderr"] != "" {
			break
		}
	}
	apitest.WantEqual(t, "stdout", got["stdout"], "Password: ")
	apitest.WantEqual(t, "stderr", got["stderr"], "50%")
	cancelRun(t, future)
}
