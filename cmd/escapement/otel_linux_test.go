package main

import (
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	spanpb "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

const callerTrace, callerSpan = "0123456789abcdef0123456789abcdef", "00000000000000a1"

// The command prints its trace context, and fails once with a password in its error.
const tracedCommands = `
commands:
  - task: report
    shell: printf '%%s %%s \377\n' context "$TRACEPARENT"; test "$ESCAPEMENT_ATTEMPT" = 2 || { echo "postgres://shop:hunter$((1+1))@db" >&2; exit 3; }
    user: %s
    attempts: 2
    backoff: 10ms
`

func newTracedOperator(t *testing.T) *operator {
	o := &operator{t, apitest.Context(t), t.TempDir()}
	me, err := user.Current()
	apitest.NoError(t, err)
	apitest.NoError(t, os.WriteFile(filepath.Join(o.dir, "commands.conf"), fmt.Appendf(nil, tracedCommands, me.Username), 0o600))
	return o
}

func (o *operator) serveExporting(endpoint, flags string, env ...string) *server {
	cmd := o.command(strings.Fields("serve --http-addr 127.0.0.1:0 --commands commands.conf " + flags)...)
	cmd.Env = append(append(cmd.Env, env...), "OTEL_EXPORTER_OTLP_ENDPOINT="+endpoint)
	return o.start(cmd)
}

// enqueueTraced enqueues a run over HTTP from the caller's span, and waits for the command to succeed.
func (s *server) enqueueTraced(args ...string) {
	s.readConsoleAccess()
	s.await("readyz", "")
	cmd := s.command(append([]string{"runs", "enqueue", "--url", s.url}, args...)...)
	cmd.Env = append(cmd.Env, "ESCAPEMENT_USER=operator", "ESCAPEMENT_PASSWORD="+s.password, "TRACEPARENT=00-"+callerTrace+"-"+callerSpan+"-01", "TRACESTATE=shop=eu")
	if out, err := cmd.CombinedOutput(); err != nil {
		s.Fatalf("enqueue: %v: %s", err, out)
	}
	s.await("api/v1/runs?state=succeeded&task=report", `"succeeded"`)
}

// wantRetriedRun checks the spans of a run whose first attempt failed, and returns the second's.
func wantRetriedRun(t *testing.T, b *backend, task, parent, exception string) *spanpb.Span {
	t.Helper()
	calls, attempts := b.spans("enqueue "+task), b.spans("run "+task)
	if len(calls) != 1 || len(attempts) != 2 {
		t.Fatalf("%s: got calls %v and attempts %v, want 1 and 2", task, calls, attempts)
	}
	apitest.WantEqual(t, "parent of the call", hex.EncodeToString(calls[0].ParentSpanId), parent)
	for _, span := range attempts {
		apitest.WantEqual(t, "trace", hex.EncodeToString(span.TraceId), callerTrace)
		apitest.WantEqual(t, "parent of the attempt", hex.EncodeToString(span.ParentSpanId), hex.EncodeToString(calls[0].SpanId))
	}
	if got := attempts[0]; got.Status.GetCode() != spanpb.Status_STATUS_CODE_ERROR || !strings.Contains(fmt.Sprint(got.Events), exception) {
		t.Errorf("failed attempt: got %v, want an error and an exception with %q", got, exception)
	}
	return attempts[1]
}

func TestLongOTel_TracesCommandOnWorker(t *testing.T) {
	o := newTracedOperator(t)
	b, address := o.startBackend(), harness.FreeAddress()
	node := o.serveExporting(b.httpURL, "--otel --concurrency 0 --grpc-addr "+address)
	worker := o.serveExporting(b.grpcURL, "--otel --otel-run-logs --mode worker --nodes "+address,
		"OTEL_EXPORTER_OTLP_PROTOCOL=grpc", "OTEL_SERVICE_NAME=reporting")
	node.enqueueTraced("report")
	node.await("metrics", "escapement_runs_enqueued_total")
	worker.stop()
	node.stop()

	span := wantRetriedRun(t, b, "report", callerSpan, "exit")
	apitest.WantEqual(t, "tracestate", span.TraceState, "shop=eu")
	lines := b.records(fmt.Sprintf("context 00-%s-%x-01", callerTrace, span.SpanId))
	if len(lines) != 1 || string(lines[0].SpanId) != string(span.SpanId) {
		t.Errorf("command's output: got %v, want one record in the span %x", lines, span.SpanId)
	}
	for _, got := range []string{fmt.Sprint(b.spans("run report")), fmt.Sprint(b.records("attempt failed")), fmt.Sprint(b.records("stderr"))} {
		if !strings.Contains(got, "postgres://shop:") || strings.Contains(got, "hunter2") {
			t.Errorf("got %s, want a URL without its password", got)
		}
	}
	if failures := b.records("attempt failed"); len(failures) != 1 || hex.EncodeToString(failures[0].TraceId) != callerTrace {
		t.Errorf("the node's log: got %v, want one failure in the caller's trace", failures)
	}
	apitest.WantEqual(t, "records of listeners", len(b.records(`"listening"`)), 3)
	for _, want := range []string{"escapement.runs.enqueued", "escapement.run.start_lateness", `"escapement"`, `"reporting"`, "service.instance.id"} {
		if !strings.Contains(b.metricsText(), want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

func TestLongOTel_TracesPythonWorker(t *testing.T) {
	python := os.Getenv("ESCAPEMENT_OTEL_PYTHON")
	if python == "" {
		t.Skip("needs Python's OTLP exporter; run make otel-check")
	}
	o := newTracedOperator(t)
	b, address := o.startBackend(), harness.FreeAddress()
	node := o.serveExporting(b.httpURL, "--otel --tasks charge --grpc-addr "+address)
	cmd := exec.CommandContext(o.ctx, python, "-B", "testdata/traced_worker.py", address, "secret-of-the-workers")
	cmd.Env = []string{"PYTHONPATH=../../python/src", "OTEL_EXPORTER_OTLP_ENDPOINT=" + b.httpURL}
	worker := o.start(cmd)
	node.enqueueTraced("charge", "--backoff", "10ms")
	worker.stop()
	node.stop()

	span := wantRetriedRun(t, b, "charge", callerSpan, "traced_worker.py")
	wantRetriedRun(t, b, "report", hex.EncodeToString(span.SpanId), "exit")
}

func TestLongOTel_ExportsOnlyOnRequest(t *testing.T) {
	o := newTracedOperator(t)
	b := o.startBackend()
	node := o.serveExporting(b.httpURL, "--data-dir off")
	node.printed("pass --otel")
	node.enqueueTraced("report")
	node.stop()
	apitest.WantEqual(t, "telemetry without the flag", len(b.records(""))+len(b.spans("run report"))+len(b.metricsText()), 0)

	// At this level, the local log has the command's output.
	node = o.serveExporting(b.httpURL, "--otel --log-level debug", "OTEL_METRICS_EXPORTER=none")
	node.enqueueTraced("report")
	node.printed("context 00-")
	node.stop()
	apitest.WantEqual(t, "debug records", len(b.records("attempt finished")), 2)
	apitest.WantEqual(t, "records of output", len(b.records("context 00-")), 0)
	apitest.WantEqual(t, "metrics", b.metricsText(), "")
}

// The queues hold one item and an export may take a day, so waiting for one would hang the test.
func TestLongOTel_RunsAndStopsWithoutCollector(t *testing.T) {
	for _, name := range []string{"stalled grpc", "stalled http/protobuf", "absent grpc", "absent http/protobuf"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			state, protocol, _ := strings.Cut(name, " ")
			address := harness.FreeAddress()
			if state == "stalled" {
				listener, err := net.Listen("tcp", address)
				apitest.NoError(t, err)
				defer listener.Close()
			}

			env := []string{"OTEL_EXPORTER_OTLP_PROTOCOL=" + protocol, "OTEL_METRIC_EXPORT_INTERVAL=100"}
			for _, name := range []string{"EXPORTER_OTLP", "BSP_EXPORT", "BLRP_EXPORT", "METRIC_EXPORT"} {
				env = append(env, "OTEL_"+name+"_TIMEOUT=86400000")
			}
			for _, name := range []string{"BSP_MAX_QUEUE", "BSP_MAX_EXPORT_BATCH", "BLRP_MAX_QUEUE", "BLRP_MAX_EXPORT_BATCH"} {
				env = append(env, "OTEL_"+name+"_SIZE=1")
			}
			node := newTracedOperator(t).serveExporting("http://"+address, "--otel --otel-run-logs", env...)
			node.enqueueTraced("report")
			node.await("metrics", "escapement_runs_finished_total")
			node.stop()
		})
	}
}
