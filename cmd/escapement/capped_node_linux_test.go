//go:build !race

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/escapement-go/scheduler/internal/test/apitest"
)

const (
	// memoryCap limits the writable memory of a cappedNode. The race detector
	// needs more, so it excludes these tests.
	memoryCap = 1 << 30

	// filling is the size of the largest request, less room for its other fields.
	filling = 4<<20 - 2<<10
)

// A cappedNode is a server that crashes if it needs more than memoryCap. It accepts
// runs of task "t", and executes none.
type cappedNode struct {
	*server
	grpcAddress string
}

// withCappedNode calls send with a new node in a subtest, checks that the node survives,
// and logs its peak memory with the answer that send returns.
func withCappedNode(t *testing.T, name string, send func(*cappedNode) string) {
	t.Run(name, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		o := &operator{t, ctx, t.TempDir()}
		n := &cappedNode{server: o.serve("--tasks", "t", "--concurrency", "0", "--grpc-addr", "127.0.0.1:0",
			"--grpc-allow-schedules", "--accept-sites", "--console-allow-delete", "--console-allow-resolve")}
		pid := n.cmd.Process.Pid
		apitest.NoError(t, unix.Prlimit(pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: memoryCap, Max: memoryCap}, nil))
		n.readConsoleAccess()
		n.grpcAddress, _, _ = strings.Cut(n.printed(`"address":"`), `"`)
		defer n.watchOutput()()
		n.await("api/v1/health", "")

		answer := send(n)
		if code, text := n.call("GET meta", ""); code != http.StatusOK {
			t.Fatalf("after the answer %.200q, the node is down: %s", answer, text)
		}
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		apitest.NoError(t, err)
		_, peak, _ := strings.Cut(string(status), "VmHWM:")
		kib, err := strconv.Atoi(strings.Fields(peak)[0])
		apitest.NoError(t, err)
		t.Logf("peak %d MiB: %s: %.200q", kib>>10, name, answer)
	})
}

// watchOutput drains the node's output. stop kills the node, and logs the start of any crash report.
func (n *cappedNode) watchOutput() (stop func()) {
	report := make(chan []string)
	go func() {
		var lines []string
		for n.output.Scan() {
			if line := n.output.Text(); !strings.HasPrefix(line, "{") && len(lines) < 80 {
				lines = append(lines, line)
			}
		}
		report <- lines
	}()
	return func() {
		_ = n.cmd.Process.Kill() // it may have crashed
		if lines := <-report; n.Failed() {
			n.Log(strings.Join(lines, "\n"))
		}
	}
}

// call sends a request such as "POST runs", and returns its status, which is 0 without a
// complete response, and the start of its body. It does not read event streams.
func (n *cappedNode) call(route, body string) (status int, text string) {
	method, path, _ := strings.Cut(route, " ")
	r, err := http.NewRequestWithContext(n.ctx, method, n.url+"api/v1/"+path, strings.NewReader(body))
	apitest.NoError(n.T, err)
	r.Close = true
	r.SetBasicAuth("operator", n.password)
	r.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	if strings.HasPrefix(res.Header.Get("Content-Type"), "text/event-stream") {
		return res.StatusCode, ""
	}

	data, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err.Error()
	}
	text = string(data[:min(len(data), 1000)])
	if _, detail, found := strings.Cut(text, `"detail":`); found {
		text = detail
	}
	return res.StatusCode, text
}

func (n *cappedNode) create(route, body string) {
	if status, text := n.call(route, body); status != http.StatusCreated {
		n.Fatalf("%s: %d %s", route, status, text)
	}
}

// repeated joins count copies of item with commas, or as many as fit in a request if count
// is 0. In each, # becomes a different name.
func repeated(item string, count int) string {
	var list strings.Builder
	for i := 0; count == 0 || i < count; i++ {
		next := strings.ReplaceAll(item, "#", strconv.FormatInt(int64(i), 36))
		if list.Len()+len(next) >= filling {
			break
		}
		list.WriteString(next)
		list.WriteByte(',')
	}
	return strings.TrimSuffix(list.String(), ",")
}

// A largeDocument is JSON in which @ stands for repeated(item, count).
type largeDocument struct {
	name, frame, item string
	count             int
}

func (d largeDocument) text() string {
	return strings.Replace(d.frame, "@", repeated(d.item, d.count), 1)
}

// within places d at the @ of another frame.
func (d largeDocument) within(frame string) largeDocument {
	d.frame = strings.Replace(frame, "@", d.frame, 1)
	return d
}

// longLabel returns an entry of "requires" that is stored in 45 times its size.
func longLabel() string {
	return `"#` + strings.Repeat("x", 250) + `":[` + repeated(`"#"`, 10_000) + "]"
}

// largeOptions returns run options whose lists are each within their limit.
func largeOptions() []largeDocument {
	return []largeDocument{
		{"label values", `"requires":{@}`, `"#":[` + repeated("1", 10_000) + "]", 0},
		{"distinct label values", `"requires":{@}`, `"#":[` + repeated(`"#"`, 10_000) + "]", 0},
		{"long labels", `"requires":{@}`, longLabel(), 0},
		{"invalid label values", `"requires":{@}`, `"#":[` + repeated("{}", 10_000) + "]", 0},
		{"list as attempts", `"attempts":[@]`, "[" + repeated("1", 10_000) + "]", 0},
		{"list as meta", `"meta":{"k":[@]}`, "1", 0},
	}
}

// largeSchedules returns schedule definitions whose lists are each within their limit.
func largeSchedules() []largeDocument {
	const head = `{"id":"s","cron":"0 8 1 1 *",`
	return []largeDocument{
		{"a million empty steps", head + `"steps":[@]}`, "{}", 1_000_000},
		{"empty steps", head + `"steps":[@]}`, "{}", 199_000},
		{"numbers as steps", head + `"steps":[@]}`, "1", 399_000},
		{"steps", head + `"steps":[@]}`, `{"name":"#","task":"t"}`, 133_000},
		{"most decoded steps", head + `"steps":[@]}`, `{"name":"#","task":"t"}`, 43_000},
		{"long labels", head + `"task":"t","requires":{@}}`, longLabel(), 39},
		{"long labels of a step", head + `"steps":[{"name":"a","task":"t","requires":{@}}]}`, longLabel(), 39},
		{"needs", head + `"steps":[{"name":"a","task":"t"},{"name":"b","task":"t","needs":[@]}]}`, `"a"`, 399_000},
		{"days", head + `"task":"t","except":[{"days":[@]}]}`, `"2100-01-01"`, 0},
		{"times", `{"id":"s","task":"t","times":[@]}`, `"2100-01-01T00:00:00Z"`, 0},
	}
}
