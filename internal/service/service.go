// Package service runs an application as a scheduler node or as a stateless worker, with
// the console, metrics and probes. Package cli adds the flags and the commands file.
package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/dial"
	"github.com/escapement-go/scheduler/internal/otlp"
)

// Keys of log records.
const (
	keyAddress = "address"
	keyError   = "error"
	keyRoutes  = "routes"
	keyTasks   = "tasks"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// An App is what a service runs.
type App struct {
	Name         string // owns the declarations; see [scheduler.WithApp]
	Logger       *slog.Logger
	Telemetry    *otlp.Pipeline
	Handlers     []scheduler.Option // for nodes and workers
	Declarations []scheduler.Option // for nodes only, such as schedules

	// Background, if not nil, is called on its own goroutine when the node or worker starts. It
	// must return once its context is done. A worker may not be connected yet.
	Background func(context.Context, scheduler.Client)

	// Setup is called before the servers and the node or worker start.
	Setup func(context.Context, *Process) error

	// Listening, if not nil, is called with the HTTP server's address.
	Listening func(net.Addr)
}

// A Process is documented in the public package service, which converts it.
type Process struct {
	Client     scheduler.Client
	Mux        *http.ServeMux
	Scheduler  *scheduler.Scheduler
	Console    *console.Config
	ConsoleURL string
}

// Run runs app until ctx is done, and then shuts it down gracefully.
func Run(ctx context.Context, cfg *Config, app App) error {
	for _, err := range cfg.env.ignored {
		app.Logger.Warn("unusable variable ignored, since it may be meant for a job", keyError, err)
	}

	metrics, meters, err := newMetricsHandler()
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", builtinRoute{metrics})

	opts := []scheduler.Option{
		scheduler.WithApp(app.Name, cfg.generation),
		scheduler.WithLogger(app.Logger),
		scheduler.WithCrashReports(),
		meters,
		scheduler.WithConcurrency(cfg.concurrency),
		scheduler.WithDrainTimeout(cfg.drainTimeout),
	}
	opts = slices.Concat(opts, cfg.editionOptions(), cfg.capacity.options(), app.Telemetry.Options)

	if cfg.Worker {
		return app.runWorker(ctx, cfg, mux, opts)
	}
	return app.runNode(ctx, cfg, mux, opts)
}

func newHTTPServer(h http.Handler) *http.Server {
	return &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}
}

type serverEndpoint struct {
	addr  string
	serve func(net.Listener) error
}

// serveDuring starts a server on each endpoint, of which the first is for HTTP, and then
// calls run. If a server fails, the context passed to run is canceled. The caller must
// stop the servers.
func (app *App) serveDuring(ctx context.Context, run func(context.Context) error, endpoints ...serverEndpoint) error {
	runCtx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	for i, e := range endpoints {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", e.addr)
		if err != nil {
			return err
		}
		app.Logger.Info("listening", keyAddress, listener.Addr().String())
		if i == 0 && app.Listening != nil {
			app.Listening(listener.Addr())
		}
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

// CheckReady is the health check for container images, which have no curl.
func CheckReady(ctx context.Context, addr string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/readyz", nil)
	if err != nil {
		return err
	}
	client := http.Client{Timeout: 3 * time.Second, Transport: dial.HTTP(&http.Transport{DisableKeepAlives: true})} // ignores HTTP_PROXY
	res, err := client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close() //nolint:errcheck // read-only
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("not ready: %s", res.Status)
	}
	return nil
}
