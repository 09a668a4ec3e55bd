package otlp

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.opentelemetry.io/otel"
	logspb "go.opentelemetry.io/proto/otlp/collector/logs/v1"
	tracespb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// outages are the ways in which a Collector or its proxy fails a request.
var outages = map[string]http.HandlerFunc{
	"overloaded": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
	"throttling": func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "90")
		w.WriteHeader(http.StatusTooManyRequests)
	},
	"silent": func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	},
	"disconnecting": func(w http.ResponseWriter, r *http.Request) {
		_ = r.Context().Value(connKey{}).(io.Closer).Close()
	},
}

type connKey struct{}

// startPipeline returns a pipeline that exports spans and logs to handler.
func startPipeline(t *testing.T, protocol string, handler http.HandlerFunc) *Pipeline {
	t.Helper()
	server := &http.Server{
		Handler: handler, Protocols: new(http.Protocols),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
	}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	listener := listen(t)
	go server.Serve(listener) //nolint:errcheck // it ends with Close
	t.Cleanup(func() { server.Close() })

	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://"+listener.Addr().String())
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", protocol)
	t.Setenv("OTEL_METRICS_EXPORTER", "none")
	p, err := Start(t.Context(), Config{Enabled: true}, "test", slog.New(slog.NewTextHandler(io.Discard, nil)))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// flush is like Shutdown, without its time limit.
func flush(ctx context.Context, p *Pipeline) {
	var flushing sync.WaitGroup
	for _, shutdown := range p.shutdowns {
		flushing.Go(func() { _ = shutdown(ctx) })
	}
	flushing.Wait()
}

// The thorough test takes a real minute, with the default settings.
func TestLongPipeline_LosesNothingInOutage(t *testing.T) {
	length, runs := time.Minute, 3000
	if !thorough.All() {
		length, runs = 2*time.Second, 10
		t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "1000")
	}
	marker := regexp.MustCompile(`(span|record)<\d+>`)

	var cases sync.WaitGroup
	defer cases.Wait()
	for _, protocol := range []string{"http/protobuf", "grpc"} {
		for name, fail := range outages {
			c, rpc, end := new(collector), grpc.NewServer(), time.Now().Add(length)
			tracespb.RegisterTraceServiceServer(rpc, traceService{collector: c})
			logspb.RegisterLogsServiceServer(rpc, logsService{collector: c})
			p := startPipeline(t, protocol, func(w http.ResponseWriter, r *http.Request) {
				switch {
				case time.Now().Before(end):
					fail(w, r)
				case protocol == "grpc":
					rpc.ServeHTTP(w, r)
				default:
					body := new(strings.Builder)
					_, _ = io.Copy(body, r.Body)
					c.mu.Lock()
					defer c.mu.Unlock()
					c.items = append(c.items, body)
				}
			})
			for i := range runs {
				_, span := otel.Tracer("test").Start(t.Context(), fmt.Sprintf("span<%d>", i))
				span.End()
				p.Logger.Info(fmt.Sprintf("record<%d>", i))
			}

			cases.Go(func() {
				flush(t.Context(), p)
				c.mu.Lock()
				defer c.mu.Unlock()
				arrived := marker.FindAllString(fmt.Sprint(c.items), -1)
				slices.Sort(arrived)
				if got := len(slices.Compact(arrived)); got != 2*runs {
					t.Errorf("%s, %s: %d spans and records arrived, want %d", protocol, name, got, 2*runs)
				}
			})
		}
	}
}

func TestPipeline_DoesNotRepeatRejectedBatch(t *testing.T) {
	for _, protocol := range []string{"http/protobuf", "grpc"} {
		var requests atomic.Int32
		p := startPipeline(t, protocol, func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(http.StatusUnauthorized)
		})
		p.Logger.Info("rejected")
		flush(t.Context(), p)
		if got := requests.Load(); got != 1 {
			t.Errorf("%s: got %d requests, want 1", protocol, got)
		}
	}
}
