package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	logspb "go.opentelemetry.io/proto/otlp/collector/logs/v1"
	metricspb "go.opentelemetry.io/proto/otlp/collector/metrics/v1"
	tracespb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	logpb "go.opentelemetry.io/proto/otlp/logs/v1"
	spanpb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

// A backend stores the telemetry that is sent to its URLs. Read it once the senders have exited.
type backend struct {
	httpURL, grpcURL string

	mu      sync.Mutex
	traces  tracespb.ExportTraceServiceRequest
	metrics metricspb.ExportMetricsServiceRequest
	logs    logspb.ExportLogsServiceRequest
}

// startBackend puts the Collector at ESCAPEMENT_COLLECTOR, if set, in front of the backend.
func (o *operator) startBackend() *backend {
	b := new(backend)
	mux, rpc := http.NewServeMux(), grpc.NewServer()
	b.receive(mux, "/v1/traces", rpc, tracespb.TraceService_ServiceDesc.ServiceName, &b.traces)
	b.receive(mux, "/v1/metrics", rpc, metricspb.MetricsService_ServiceDesc.ServiceName, &b.metrics)
	b.receive(mux, "/v1/logs", rpc, logspb.LogsService_ServiceDesc.ServiceName, &b.logs)

	web := httptest.NewServer(mux)
	o.Cleanup(web.Close)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	apitest.NoError(o.T, err)
	go rpc.Serve(listener) //nolint:errcheck // it ends with Stop
	o.Cleanup(rpc.Stop)

	b.httpURL, b.grpcURL = web.URL, "http://"+listener.Addr().String()
	if path := os.Getenv("ESCAPEMENT_COLLECTOR"); path != "" {
		b.httpURL, b.grpcURL = o.startCollector(path, web.URL)
	}
	return b
}

// receive merges the requests of one signal into all.
func (b *backend) receive(mux *http.ServeMux, path string, rpc *grpc.Server, service string, all proto.Message) {
	request := all.ProtoReflect().Type()
	export := func(_ any, _ context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		m := request.New().Interface()
		err := decode(m)
		b.mu.Lock()
		defer b.mu.Unlock()
		proto.Merge(all, m)
		return request.New().Interface(), err // all empty messages have the same encoding
	}

	rpc.RegisterService(&grpc.ServiceDesc{ServiceName: service, Methods: []grpc.MethodDesc{{MethodName: "Export", Handler: export}}}, nil)
	mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil {
			_, err = export(nil, r.Context(), func(m any) error { return proto.Unmarshal(body, m.(proto.Message)) }, nil)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	})
}

// Without a queue, the Collector acknowledges only what the backend has received.
const collectorConfig = `
receivers:
  otlp: {protocols: {http: {endpoint: %q}, grpc: {endpoint: %q}}}
exporters:
  otlp_http: {endpoint: %q, compression: none, sending_queue: {enabled: false}}
service:
  pipelines:
    traces: {receivers: [otlp], exporters: [otlp_http]}
    metrics: {receivers: [otlp], exporters: [otlp_http]}
    logs: {receivers: [otlp], exporters: [otlp_http]}
`

func (o *operator) startCollector(path, backendURL string) (httpURL, grpcURL string) {
	httpAddr, grpcAddr := harness.FreeAddress(), harness.FreeAddress()
	config := filepath.Join(o.dir, "collector.yaml")
	apitest.NoError(o.T, os.WriteFile(config, fmt.Appendf(nil, collectorConfig, httpAddr, grpcAddr, backendURL), 0o600))
	cmd := exec.CommandContext(o.ctx, path, "--config", config)
	cmd.Env = []string{}
	collector := o.start(cmd)

	for ; o.ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		if conn, err := net.Dial("tcp", httpAddr); err == nil { // it opens this port last
			conn.Close()
			return "http://" + httpAddr, "http://" + grpcAddr
		}
	}
	o.Fatal("the Collector did not start: ", collector.printed(""))
	return "", ""
}

func (b *backend) spans(name string) (spans []*spanpb.Span) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, resource := range b.traces.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, span := range scope.Spans {
				if span.Name == name {
					spans = append(spans, span)
				}
			}
		}
	}
	return spans
}

// records returns the log records that contain text in any field.
func (b *backend) records(text string) (records []*logpb.LogRecord) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, resource := range b.logs.ResourceLogs {
		for _, scope := range resource.ScopeLogs {
			for _, record := range scope.LogRecords {
				if strings.Contains(record.String(), text) {
					records = append(records, record)
				}
			}
		}
	}
	return records
}

func (b *backend) metricsText() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.metrics.String()
}
