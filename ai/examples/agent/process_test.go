package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/escapement-go/scheduler"
)

// TestMain turns the test binary into the program when a test starts it.
func TestMain(m *testing.M) {
	if os.Getenv("AGENT_TEST_PROCESS") != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// A process is a running agent with one chat.
type process struct {
	t    *testing.T
	cmd  *exec.Cmd
	chat string // URL
}

func startProcess(t *testing.T, dir, modelURL string) *process {
	t.Helper()
	p := &process{t: t, cmd: exec.CommandContext(t.Context(), os.Args[0], "-addr", "127.0.0.1:0", "-data", dir, "-url", modelURL)}
	p.cmd.Env, p.cmd.Stderr = append(os.Environ(), "AGENT_TEST_PROCESS=1"), t.Output()
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.kill)
	if _, err := fmt.Fscanf(out, "Open %s\n", &p.chat); err != nil {
		t.Fatalf("read the page's address: %v", err)
	}
	p.chat += "/chats/test/"
	return p
}

// kill sends SIGKILL. Both calls fail if the process is already gone.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}

func (p *process) request(method, path, body, lastEventID string) *http.Response {
	p.t.Helper()
	r, err := http.NewRequestWithContext(p.t.Context(), method, p.chat+path, strings.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	r.Header.Set("Last-Event-ID", lastEventID)
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	return res
}

func (p *process) post(path, body string, want int) {
	p.t.Helper()
	res := p.request(http.MethodPost, path, body, "")
	defer res.Body.Close()
	if text, _ := io.ReadAll(res.Body); res.StatusCode != want {
		p.t.Fatalf("POST %s %s: got %s %s, want %d", path, body, res.Status, text, want)
	}
}

// events yields server-sent events. The test fails unless the caller stops first.
func events[T any](p *process, path, lastEventID string) iter.Seq[T] {
	return func(yield func(T) bool) {
		res := p.request(http.MethodGet, path, "", lastEventID)
		defer res.Body.Close()
		for lines := bufio.NewScanner(res.Body); lines.Scan() && lines.Text() != "event: end"; {
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				var v T
				if err := json.Unmarshal([]byte(data), &v); err != nil {
					p.t.Fatalf("decode %s: %v", data, err)
				}
				if !yield(v) {
					return
				}
			}
		}
		p.t.Fatalf("%s ended early, with the status %s", path, res.Status)
	}
}

func (p *process) awaitView(done func(View) bool) (view View) {
	for view = range events[View](p, "views", "") {
		if done(view) {
			break
		}
	}
	return view
}

// awaitToken returns the first token of a step, after the given event ID.
func (p *process) awaitToken(step, lastEventID string) (item scheduler.StreamItem[string]) {
	for item = range events[scheduler.StreamItem[string]](p, "tokens", lastEventID) {
		if item.Step == step {
			break
		}
	}
	return item
}

// A stallingModel is the scripted model, except that it never finishes one request.
type stallingModel struct {
	stallAt int           // the number of that request, from 1
	dropped chan struct{} // closed once its client has disconnected

	mu     sync.Mutex
	bodies []string
}

func (m *stallingModel) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the script rejects a partial body
	m.mu.Lock()
	m.bodies = append(m.bodies, string(body))
	stall := len(m.bodies) == m.stallAt
	m.mu.Unlock()

	if stall {
		sendChunk(w, object{"delta": object{"content": "Unfinished"}})
		<-r.Context().Done()
		close(m.dropped)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	scriptedModel(0)(w, r)
}

func serveModel(t *testing.T, h http.Handler) (url string) {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}

func TestProcess_ResumesAfterKillWithoutRepeatingModelCalls(t *testing.T) {
	t.Parallel()
	const message = `{"key": "1", "text": "Help."}`
	model := &stallingModel{stallAt: 4, dropped: make(chan struct{})} // after the first reply and two summaries
	dir, url := t.TempDir(), serveModel(t, model)

	// The first kill interrupts a reply.
	p := startProcess(t, dir, url)
	p.post("messages", message, http.StatusNoContent)
	interrupted := p.awaitToken("model 1.2", "")
	p.kill()

	p = startProcess(t, dir, url)
	p.post("messages", message, http.StatusNoContent) // a repeat has no effect
	resumed := p.awaitToken("model 1.2", fmt.Sprint(interrupted.Offset+1))
	if resumed.Offset != interrupted.Offset+1 || resumed.Attempt == interrupted.Attempt {
		t.Errorf("%+v follows %+v; want the next offset and another attempt", resumed, interrupted)
	}

	// The second kill interrupts the wait for approval.
	approval := p.awaitView(func(v View) bool { return v.Approval != nil }).Approval.ID
	p.kill()

	p = startProcess(t, dir, url)
	p.post("decisions", fmt.Sprintf(`{"id": %q, "approved": true}`, approval), http.StatusNoContent)
	p.post("decisions", fmt.Sprintf(`{"id": %q, "approved": false}`, approval), http.StatusConflict)
	view := p.awaitView(func(v View) bool { return v.Idle })
	if len(view.Messages) != 8 || !strings.Contains(lastText(view), "Refunded $48") {
		t.Errorf("got %+v, want 8 messages that end with the refund", view.Messages)
	}

	model.mu.Lock()
	defer model.mu.Unlock()
	distinct := slices.Compact(slices.Sorted(slices.Values(model.bodies)))
	if len(model.bodies) != 6 || len(distinct) != 5 || model.bodies[3] != model.bodies[4] {
		t.Errorf("want five requests and a repeat of the interrupted one, got:\n%s", strings.Join(model.bodies, "\n"))
	}
}

func TestProcess_CancelAbortsModelCall(t *testing.T) {
	t.Parallel()
	model := &stallingModel{stallAt: 1, dropped: make(chan struct{})}
	p := startProcess(t, t.TempDir(), serveModel(t, model))
	p.post("cancel", "", http.StatusNotFound)
	p.post("messages", `{"text": `, http.StatusBadRequest)
	p.post("messages", `{"text": "Help."}`, http.StatusNoContent)
	p.awaitToken("model 1.1", "")

	p.post("cancel", "", http.StatusNoContent)
	<-model.dropped
	p.post("decisions", `{"id": "any", "approved": true}`, http.StatusConflict)
}
