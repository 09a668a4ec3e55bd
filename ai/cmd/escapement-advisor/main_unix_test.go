//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

// mainVar makes the test binary act as the command.
const mainVar = "ESCAPEMENT_TEST_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(mainVar) != "" {
		main()
		return
	}
	testmain.Run(m)
}

func TestSettings_RejectInvalidValues(t *testing.T) {
	t.Setenv("ESCAPEMENT_MODEL_WINDOW", "large")
	for args, want := range map[string]string{
		"":                                    "--model-window ",
		"--model m":                           "--model-url ",
		"--model-url localhost:1":             "--model-url ",
		"--model-url http://me:key@localhost": "ESCAPEMENT_MODEL_KEY",
		"--model-url http://localhost":        "--model ",
		"--model m --model-extra-body []":     "--model-extra-body ",
		"--mcp-right decide":                  "--mcp-right ",
		"--advisor-interval 0":                "--advisor-interval ",
		"--model-daily-tokens 0":              "--model-daily-tokens ",
	} {
		s := newSettings()
		apitest.NoError(t, s.flags.Parse(strings.Fields(args)))
		if _, err := s.load(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error about %s", args, err, want)
		}
	}
}

func TestStartup_LogsWhetherMCPIsOpen(t *testing.T) {
	for _, tc := range []struct{ prefixed, bare, want string }{
		{"hunter2", "", `"MCP is open" path=/mcp right=propose`},
		{"", "hunter2", `WARN msg="MCP is closed and MCP_TOKEN is ignored`},
		{"\n", "", `INFO msg="MCP is closed;`},
	} {
		t.Setenv("ESCAPEMENT_MCP_TOKEN", tc.prefixed)
		t.Setenv("MCP_TOKEN", tc.bare)
		var out strings.Builder
		s := &server{settings: newSettings()}
		s.logMCPStatus(t.Context(), slog.New(slog.NewTextHandler(&out, nil)))
		if got := out.String(); !strings.Contains(got, tc.want) || strings.Contains(got, "hunter2") {
			t.Errorf("got %s, want %s and no token", got, tc.want)
		}
	}
}

// A node is a running command.
type node struct {
	*testing.T
	cmd *exec.Cmd
	url string
}

func startNode(t *testing.T, mcpToken string, args ...string) *node {
	t.Helper()
	self, err := os.Executable()
	apitest.NoError(t, err)
	ctx, address := apitest.Context(t), harness.FreeAddress()
	cmd := exec.CommandContext(ctx, self, append(args, "--http-addr", address, "--data-dir", t.TempDir())...)
	cmd.Env = []string{mainVar + "=1", "CONSOLE_TOKEN=admin", "CLUSTER_SECRET=secret-of-the-cluster", "ESCAPEMENT_MODEL_KEY=key\n", "ESCAPEMENT_MCP_TOKEN=" + mcpToken}
	cmd.Stderr = t.Output()
	apitest.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the context kills it

	for ; ; time.Sleep(20 * time.Millisecond) {
		apitest.NoError(t, ctx.Err())
		if res, err := http.Get("http://" + address + "/readyz"); err == nil {
			res.Body.Close()
			if res.StatusCode == http.StatusOK {
				return &node{t, cmd, "http://" + address}
			}
		}
	}
}

// expect sends a request, as a POST if it has a body. It returns the response's body, and
// fails unless that or the status contains want.
func (n *node) expect(token, path, body, want string) []byte {
	n.Helper()
	r, err := http.NewRequestWithContext(n.Context(), http.MethodGet, n.url+path, strings.NewReader(body))
	apitest.NoError(n.T, err)
	if body != "" {
		r.Method = http.MethodPost
	}
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}}
	res, err := http.DefaultClient.Do(r)
	apitest.NoError(n.T, err)
	defer res.Body.Close()
	got, err := io.ReadAll(res.Body)
	if err != nil || !strings.Contains(res.Status+string(got), want) {
		n.Fatalf("%s: got %s %s, %v; want %s", path, res.Status, got, err, want)
	}
	return got
}

func TestLongAdvisor_JoinsAsObserver(t *testing.T) {
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer key" {
			t.Errorf("the model got the credentials %q", got)
		}
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprint(w, `data: {"choices":[{"index":0,"finish_reason":"stop","delta":{"content":"All is well."}}]}`+"\n\ndata: [DONE]\n\n")
	}))
	defer model.Close()
	schedules := filepath.Join(t.TempDir(), "schedules.yaml")
	apitest.NoError(t, os.WriteFile(schedules, []byte("schedules:\n  - {id: sync, task: sync, cron: '@daily'}\n"), 0o600))
	const propose = `{"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "propose_change",
		"arguments": {"schedule": "sync", "version": 1, "set": {"timeout": "45s"}, "why": "it hangs"}}}`

	raft := harness.FreeAddress()
	voter := startNode(t, "", "--cluster-addr", raft, "--tasks", "sync", "--schedules", schedules)
	voter.expect("admin", "/api/v1/advisor/findings", "", "200 OK")
	voter.expect("admin", "/api/v1/advisor/analyze?schedule=sync", "", `"model":false`)
	voter.expect("", "/mcp", propose, "401 Unauthorized")

	observer := startNode(t, "agent", "--cluster-observer", "--cluster-addr", harness.FreeAddress(), "--cluster-join", raft, "--model-url", model.URL, "--model", "stub")
	observer.expect("admin", "/api/v1/advisor/ask", `{"text": "Any problems?"}`, "All is well.")
	observer.expect("admin", "/mcp", propose, "401 Unauthorized")
	observer.expect("agent", "/api/v1/advisor/proposals", "", "401 Unauthorized")
	observer.expect("agent", "/mcp", propose, observer.url+"/advisor")

	var open struct{ List []ai.Proposal }
	apitest.NoError(t, json.Unmarshal(observer.expect("admin", "/api/v1/advisor/proposals", "", "agent:mcp"), &open))
	p := open.List[0]
	observer.expect("admin", "/api/v1/advisor/proposals/"+p.ID+"/approve", fmt.Sprintf(`{"digest": %q}`, p.Digest), "200 OK")
	voter.expect("admin", "/api/v1/schedules/sync", "", "45s")

	// Losing a second voter would lose the quorum.
	apitest.NoError(t, observer.cmd.Process.Kill())
	voter.expect("admin", "/api/v1/runs", `{"task": "sync", "input": {}}`, "201 Created")
	apitest.NoError(t, voter.cmd.Process.Signal(syscall.SIGTERM))
	apitest.NoError(t, voter.cmd.Wait())
}
