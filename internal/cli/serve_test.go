package cli_test

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"os/user"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/cli"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/prereq"
)

// runCLI runs a command line in real time, and returns its exit code and output.
func runCLI(ctx context.Context, env map[string]string, stdin string, args ...string) (int, string) {
	var out bytes.Buffer
	code := cli.Run(ctx, args, cli.Env{
		Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &out,
		Getenv: func(name string) string { return env[name] }, IsTerminal: func(any) bool { return false },
	})
	return code, out.String()
}

func TestServe_RunsImportedCrontab(t *testing.T) {
	prereq.Unix(t, "the commands use /bin/sh")
	me, err := user.Current()
	if err != nil {
		t.Skip("the current user has no name")
	}
	t.Chdir(t.TempDir())
	ctx := apitest.Context(t)
	code, out := runCLI(ctx, nil, "WHO=world\n@yearly echo \"hello ${WHO}\"\n@reboot true\n", "import", "-", "--zone", "UTC", "--user", me.Username, "-o", "jobs")
	_, next, found := strings.Cut(out, "escapement serve")
	if code != 0 || !found {
		t.Fatalf("import: got exit code %d and\n%s\nwant the next step", code, out)
	}

	// The flag must override the variable.
	next, _, _ = strings.Cut(next, "\n")
	args := strings.Fields("serve --http-addr 127.0.0.1:0 --worker-labels role=web --worker-resources disk=2 --max-payload 1000" + next)
	serving, stop := context.WithCancel(ctx)
	printed, stdout := io.Pipe()
	exited := make(chan int)
	go func() {
		code := cli.Run(serving, args, cli.Env{
			Stdout: stdout, Stderr: t.Output(), IsTerminal: func(any) bool { return false },
			Getenv: func(name string) string {
				return map[string]string{"HTTP_ADDR": "invalid", "LOG_LEVEL": "error", "SMTP_URL": "meant for the jobs", "MAIL_TO": "root", "MAIL_FROM": "Shop"}[name]
			},
		})
		_ = stdout.Close()
		exited <- code
	}()
	defer func() {
		stop()
		apitest.WantEqual(t, "exit code of serve", <-exited, 0)
	}()

	env, lines := map[string]string{"ESCAPEMENT_USER": "operator"}, bufio.NewScanner(printed)
	for _, name := range []string{"ESCAPEMENT_URL", "ESCAPEMENT_PASSWORD"} {
		if !lines.Scan() {
			t.Fatal("serve did not print its URL and password")
		}
		env[name] = strings.Fields(lines.Text())[1]
	}
	address := strings.Trim(strings.TrimPrefix(env["ESCAPEMENT_URL"], "http://"), "/")
	for code := 1; code != 0; time.Sleep(10 * time.Millisecond) {
		if code, out = runCLI(ctx, nil, "", "serve", "--probe", "--http-addr", address); ctx.Err() != nil {
			t.Fatalf("not ready: %s", out)
		}
	}

	if code, out := runCLI(ctx, nil, "", "runs", "list", "--url", env["ESCAPEMENT_URL"]); code != 5 {
		t.Errorf("without the password: got exit code %d and %s, want 5", code, out)
	}
	code, out = runCLI(ctx, env, "", "schedules", "run", "echo")
	if code != 0 {
		t.Fatal(out)
	}
	if _, log := runCLI(ctx, env, "", "runs", "logs", "-f", strings.TrimSpace(out)); !strings.Contains(log, "hello world") {
		t.Errorf("log of run %s: got %q, want the job's output", out, log)
	}

	_, out = runCLI(ctx, env, "", "nodes", "workers", "--json")
	for _, want := range []string{`"role":"web"`, `"disk":2`, `"slots":52`} { // 32, and 10 for each job
		if !strings.Contains(strings.ReplaceAll(out, " ", ""), want) {
			t.Errorf("workers: got %s, want %s", out, want)
		}
	}
	if code, out := runCLI(ctx, env, "", "runs", "enqueue", "echo", `{"stdin": "`+strings.Repeat("x", 1000)+`"}`); code == 0 || !strings.Contains(out, "1000") {
		t.Errorf("large input: got exit code %d and %s, want the limit", code, out)
	}
	for out = ""; !strings.Contains(out, "succeeded"); time.Sleep(10 * time.Millisecond) {
		if _, out = runCLI(ctx, env, "", "runs", "list", "--task", "reboot.true"); ctx.Err() != nil {
			t.Fatal("the @reboot job did not succeed")
		}
	}
}

func TestServe_RejectsInvalidSettings(t *testing.T) {
	t.Chdir(t.TempDir())
	for args, want := range map[string]string{
		"serve --concurrency many":                              "--concurrency must be",
		"serve --grpc-addr :0":                                  "--grpc-addr requires WORKER_TOKEN",
		"serve --cluster-observer":                              "--cluster-observer requires --cluster-join",
		"serve --otel-run-logs":                                 "--otel-run-logs requires --otel",
		"serve --console-password pw":                           "unknown flag",
		"serve --smtp-url mail:25":                              "--smtp-url must be smtp://",
		"serve --smtp-url smtp://me:pw@localhost":               "set ESCAPEMENT_SMTP_PASSWORD",
		"serve --smtp-url smtp://localhost --mail-to root":      `--mail-to must list addresses such as ops@example.com, got "root"`,
		"serve --smtp-url smtp://localhost --mail-from a@b,c@d": "--mail-from must be one address",
		"serve --commands -":                                    `-: line 1: unknown field "jobs"`,
	} {
		if code, out := runCLI(t.Context(), nil, "jobs: []", strings.Fields(args)...); code != 2 || !strings.Contains(out, want) {
			t.Errorf("%s: got exit code %d and %q, want 2 and %q", args, code, out, want)
		}
	}
}

func TestServe_ErrorsNameFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	const member = "--cluster-addr 127.0.0.1:0 --node-id a "
	for _, c := range []struct{ variable, args, want string }{
		{"", "--cluster-addr :0", "CLUSTER_SECRET is required unless --cluster-addr is a loopback address"},
		{"", "--cluster-addr :0", `--cluster-advertise is required because --cluster-addr ":0"`},
		{"", "--cluster-addr Bind%v", `--cluster-addr must be host:port, got "Bind%v"`},
		{"CONCURRENCY=many", "", "Error: CONCURRENCY must be"},
		{"CONCURRENCY=1", "--concurrency many", "Error: --concurrency must be"},
		{"", "--mode worker", "--mode=worker requires --nodes"},
		{"MODE=worker", "", "MODE=worker requires NODES"},
		{"CLUSTER_ADDR=127.0.0.1:0", "--standby", "--standby cannot be combined with CLUSTER_ADDR"},
		{"", member + "--cluster-peers b=127.0.0.1:0", "is not in --cluster-peers (b)"},
		{"", "--site-schedules sites", "--site-schedules requires --accept-sites"},
		{"CLUSTER_ADDR=7000", "", "CLUSTER_ADDR must be host:port"},
		{"CLUSTER_ADDR=7000", "--cluster-addr 7001", "--cluster-addr must be host:port"},
		{"ESCAPEMENT_CLUSTER_SECRET=short", member, "Error: ESCAPEMENT_CLUSTER_SECRET is 5 bytes long"},
		{"CLUSTER_ACCEPT_SECRETS=short", member, "CLUSTER_ACCEPT_SECRETS requires CLUSTER_SECRET"},
		{"", member + "--cluster-peers a=", "an address in --cluster-peers"},
		{"", member + "--cluster-peers a= --cluster-join 127.0.0.1:0", "use --cluster-peers to bootstrap a cluster and --cluster-join to"},
		{"", member + "--cluster-peers a= --cluster-join 127.0.0.1:0 --cluster-observer", "--cluster-observer must use --cluster-join"},
		{"", "--restore-if-empty", "Error: --restore-if-empty requires --backup-dir or --backup-url\n"},
		{"", "--backup-dir b --backup-interval 1ms", "Error: --backup-interval must be at least 1s"},
		{"", "--backup-dir b --backup-keep 0", "Error: --backup-keep must be at least 1"},
		{"", "--backup-url bucket", "Error: --backup-url: "},
		{"ESCAPEMENT_BACKUP_KEYS=x", "", "Error: ESCAPEMENT_BACKUP_KEYS: "},
		{"ESCAPEMENT_BACKUP_KEYS=x", "--check b", "Error: ESCAPEMENT_BACKUP_KEYS: "},
		{"WEBHOOK_URL=x", "", "Error: WEBHOOK_URL must be"},
		{"WEBHOOK_URL=https://hook.invalid", "--webhook-format teams", "Error: --webhook-format must be one of alertmanager, dingtalk,"},
		{"WEBHOOK_URL=https://hook.invalid", "--webhook-format pagerduty", "Error: WEBHOOK_URL must end in ?routing_key="},
		{"ESCAPEMENT_WEBHOOK_SIGNING_KEY=x", "", "ESCAPEMENT_WEBHOOK_SIGNING_KEY requires WEBHOOK_URL"},
		{"SLACK_WEBHOOK_URL=x", "", "Error: SLACK_WEBHOOK_URL must be"},
		{"WORKER_TOKEN=x", "--hub 127.0.0.1:0 --site \x01", "Error: --hub: site name (--site"},
	} {
		name, value, _ := strings.Cut(c.variable, "=")
		code, out := runCLI(t.Context(), map[string]string{name: value}, "", strings.Fields("serve --http-addr 127.0.0.1:0 "+c.args)...)
		if code != 2 || !strings.Contains(out, c.want) {
			t.Errorf("%s %s: got exit code %d and %q, want 2 and %q", c.variable, c.args, code, out, c.want)
		}
	}
}

func TestServe_WorkerNeedsCommands(t *testing.T) {
	code, out := runCLI(t.Context(), map[string]string{"WORKER_TOKEN": "token"}, "", "serve", "--mode", "worker", "--nodes", "127.0.0.1:1")
	if code != 2 || !strings.Contains(out, "pass --commands") {
		t.Errorf("got exit code %d and %q, want 2 and the flag", code, out)
	}
}
