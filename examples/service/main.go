// Command service is a template for a production deployment. It runs as a
// scheduler node or as a stateless worker, and is configured by the environment
// variables listed in docs/deployment.md. Copy it and replace tasks.go.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
	_ "time/tzdata" // the container image has no time zone database

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/sdk/metric"

	"github.com/escapement-go/scheduler"
)

func main() {
	once := flag.Bool("once", false, "execute one run on a node, then exit")
	probe := flag.Bool("probe", false, "exit with status 0 if the service at HTTP_ADDR is ready")
	flag.Parse()

	cfg, err := loadConfig(os.Getenv)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	slog.SetDefault(slog.New(slog.NewJSONHandler(os.Stderr, &slog.HandlerOptions{Level: cfg.logLevel})))

	if *probe {
		err = checkReady(cfg.httpAddr)
	} else {
		err = run(cfg, *once)
	}
	if err != nil {
		slog.Error("exiting", "error", err)
		os.Exit(1)
	}
}

func run(cfg *config, once bool) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	exporter, err := prometheus.New(prometheus.WithoutScopeInfo())
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.Handler())

	opts := []scheduler.Option{
		scheduler.WithApp("service", cfg.generation),
		scheduler.WithLogger(slog.Default()),
		scheduler.WithMeterProvider(metric.NewMeterProvider(metric.WithReader(exporter))),
		scheduler.WithConcurrency(cfg.concurrency),
		scheduler.WithDrainTimeout(cfg.drainTimeout),
	}
	opts = append(opts, handlers()...)
	if once {
		cfg.httpAddr = "localhost:0"
		opts = append(opts, scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
			if err := smokeTest(ctx, s); err != nil {
				return err
			}
			stop()
			return nil
		}))
	}

	if cfg.mode == "worker" {
		return runWorker(ctx, cfg, mux, opts)
	}
	return runNode(ctx, cfg, mux, opts)
}

func newHTTPServer(h http.Handler) *http.Server {
	return &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}
}

type serverEndpoint struct {
	addr  string
	serve func(net.Listener) error
}

// serveDuring starts a server on each endpoint and then calls run. If a server
// fails, the context passed to run is canceled. The caller must stop the servers.
func serveDuring(ctx context.Context, run func(context.Context) error, endpoints ...serverEndpoint) error {
	runCtx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	for _, e := range endpoints {
		listener, err := net.Listen("tcp", e.addr)
		if err != nil {
			return err
		}
		slog.Info("listening", "address", listener.Addr().String())
		go func() {
			if err := e.serve(listener); !errors.Is(err, http.ErrServerClosed) {
				fail(err)
			}
		}()
	}

	err := run(runCtx)
	if ctx.Err() != nil {
		return err
	}
	return errors.Join(err, context.Cause(runCtx))
}

// checkReady is the health check for container images, which have no curl.
func checkReady(addr string) error {
	client := http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{}} // ignores HTTP_PROXY
	res, err := client.Get("http://" + addr + "/readyz")
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("not ready: %s", res.Status)
	}
	return nil
}
