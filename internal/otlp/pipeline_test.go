package otlp

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"

	"go.opentelemetry.io/otel"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	logspb "go.opentelemetry.io/proto/otlp/collector/logs/v1"
	tracespb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

func listen(t *testing.T) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	return listener
}

// A collector receives spans and logs over gRPC, with its default limit on messages. It uses
// proto/otlp and the HTTP exporters proto/slim/otlp, so a conflict between them would panic.
type collector struct {
	mu    sync.Mutex
	items []fmt.Stringer
}

type traceService struct {
	tracespb.UnimplementedTraceServiceServer
	*collector
}

func (c traceService) Export(_ context.Context, q *tracespb.ExportTraceServiceRequest) (*tracespb.ExportTraceServiceResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, span := range q.ResourceSpans[0].ScopeSpans[0].Spans {
		c.items = append(c.items, span)
	}
	return new(tracespb.ExportTraceServiceResponse), nil
}

type logsService struct {
	logspb.UnimplementedLogsServiceServer
	*collector
}

func (c logsService) Export(_ context.Context, q *logspb.ExportLogsServiceRequest) (*logspb.ExportLogsServiceResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, record := range q.ResourceLogs[0].ScopeLogs[0].LogRecords {
		c.items = append(c.items, record)
	}
	return new(logspb.ExportLogsServiceResponse), nil
}

// exportFailures exports a span and a log record per error, and returns those that arrived.
func exportFailures(t *testing.T, texts []string) []fmt.Stringer {
	t.Helper()
	c, server, listener := new(collector), grpc.NewServer(), listen(t)
	tracespb.RegisterTraceServiceServer(server, traceService{collector: c})
	logspb.RegisterLogsServiceServer(server, logsService{collector: c})
	go server.Serve(listener) //nolint:errcheck // it ends with Stop
	defer server.Stop()

	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://"+listener.Addr().String())
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc")
	t.Setenv("OTEL_METRICS_EXPORTER", "none")
	for _, name := range []string{"EXPORTER_OTLP_TIMEOUT", "BSP_SCHEDULE_DELAY", "BLRP_SCHEDULE_DELAY"} {
		t.Setenv("OTEL_"+name, "600000") // batches fill, even on a busy machine
	}
	p, err := Start(t.Context(), Config{Enabled: true}, "test", slog.New(slog.NewTextHandler(io.Discard, nil)))
	if err != nil {
		t.Fatal(err)
	}
	tel, err := telemetry.New(nil, otel.GetTracerProvider(), nil)
	if err != nil {
		t.Fatal(err)
	}

	for _, text := range texts {
		_, span := tel.StartAttempt(t.Context(), "job", "", store.RunID{1}, 1)
		span.RecordFailure(&store.Report{Outcome: store.OutcomeFailed, Error: text})
		span.EndAttempt(store.OutcomeFailed, errors.New(text))
		p.Logger.Warn("attempt failed", keyError, text, "stack", text)
	}
	for _, shutdown := range p.shutdowns { // without the time limit of Shutdown
		if err := shutdown(t.Context()); err != nil {
			t.Error(err)
		}
	}
	server.GracefulStop()
	return c.items
}

func TestLongPipeline_ExportsBurstOfLongErrors(t *testing.T) {
	texts := make([]string, 1000)
	for i := range texts {
		texts[i] = strings.Repeat("x", 5000)
	}
	if got, want := len(exportFailures(t, texts)), 2*len(texts); got != want {
		t.Errorf("%d spans and records arrived, want %d", got, want)
	}
}

func TestLongPipeline_MasksSecretsThatTruncationSplits(t *testing.T) {
	var texts []string
	for _, secret := range []string{"postgres://shop:ZZZZZZZZZZ@db", "Bearer ZZZZZZZZZZ", "token=ZZZZZZZZZZ"} {
		for kept := range len(secret) {
			texts = append(texts, strings.Repeat(" ", maxStringBytes-kept)+secret)
		}
	}
	items := exportFailures(t, texts)
	if len(items) != 2*len(texts) {
		t.Errorf("%d spans and records arrived, want %d", len(items), 2*len(texts))
	}
	for _, item := range items {
		if text := item.String(); strings.Contains(text, "Z…") || strings.Contains(text, "ZZZZZZZZZZ") {
			t.Errorf("exported %s", strings.Join(strings.Fields(text), " "))
		}
	}
}

// exportOnce sends one item of each signal.
var exportOnce = map[string]func(context.Context, exporterConfig) error{
	"TRACES": func(ctx context.Context, c exporterConfig) error {
		e, err := c.spanExporter(ctx)
		if err != nil {
			return err
		}
		return errors.Join(e.ExportSpans(ctx, tracetest.SpanStubs{{}}.Snapshots()), e.Shutdown(context.WithoutCancel(ctx)))
	},
	"METRICS": func(ctx context.Context, c exporterConfig) error {
		e, err := c.metricExporter(ctx)
		if err != nil {
			return err
		}
		return errors.Join(e.Export(ctx, new(metricdata.ResourceMetrics)), e.Shutdown(context.WithoutCancel(ctx)))
	},
	"LOGS": func(ctx context.Context, c exporterConfig) error {
		e, err := c.logExporter(ctx)
		if err != nil {
			return err
		}
		return errors.Join(e.Export(ctx, make([]sdklog.Record, 1)), e.Shutdown(context.WithoutCancel(ctx)))
	},
}

func TestExporters_HTTPSOverridesInsecure(t *testing.T) {
	const tlsHandshake = 22 // the first byte of that record
	for _, protocol := range []string{"http/protobuf", "grpc"} {
		for signal, export := range exportOnce {
			t.Run(protocol+" "+signal, func(t *testing.T) {
				listener := listen(t)
				t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", protocol)
				t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "https://"+listener.Addr().String())
				t.Setenv("OTEL_EXPORTER_OTLP_INSECURE", "true")
				c, err := loadExporterConfig(signal)
				if err != nil {
					t.Fatal(err)
				}

				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				var receiving sync.WaitGroup
				first := make([]byte, 4)
				receiving.Go(func() {
					defer cancel()
					if conn, err := listener.Accept(); err == nil {
						_, _ = io.ReadFull(conn, first)
						conn.Close()
					}
				})
				err = export(ctx, c)
				listener.Close()
				receiving.Wait()
				if first[0] != tlsHandshake {
					t.Errorf("the exporter sent %q (%v), want a TLS handshake", first, err)
				}
			})
		}
	}
}

func TestStart_RejectsHeadersThatExportersDrop(t *testing.T) {
	for _, headers := range []string{
		"Authorization Basic secret==", `"Authorization=Basic secret"`, "a=b,api key=secret", "=secret", "Authorization: secret=",
	} {
		t.Run(headers, func(t *testing.T) {
			t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://"+listen(t).Addr().String())
			t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", headers)
			var log strings.Builder
			_, err := Start(t.Context(), Config{Enabled: true}, "test", slog.New(slog.NewTextHandler(&log, nil)))
			if err == nil || !strings.Contains(err.Error(), "OTEL_EXPORTER_OTLP_HEADERS") || strings.Contains(err.Error()+log.String(), "secret") {
				t.Errorf("got %v and the log %q, want an error that names the variable, and no credential", err, log.String())
			}
		})
	}
}
