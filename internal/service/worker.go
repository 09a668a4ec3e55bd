package service

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/remote"
)

func (app *App) runWorker(ctx context.Context, cfg *Config, mux *http.ServeMux, opts []scheduler.Option) error {
	if cfg.schedules != "" {
		app.Logger.Warn("a worker ignores its schedule file; give it to the nodes")
	}
	if cfg.workerDir == "" {
		app.Logger.Warn("this worker records no crashes and restarts as a new worker; pass --worker-dir")
	}
	app.warnOfNodeOnlyHandlers()

	opts = append(opts, app.Handlers...)
	effective, codec := root.Inspect(opts...)
	web := app.newWebServer(ctx, effective.DrainTimeout)
	defer web.Close() //nolint:errcheck // the process is exiting
	web.Handler = app.Telemetry.ExtractTrace(mux)
	opts = append(opts, root.AfterDrain(func() { web.drain(ctx) }))

	dial, err := cfg.grpc.dialOptions()
	if err != nil {
		return err
	}
	conn := remote.Config{Addresses: cfg.grpc.nodes, Dial: dial, Token: cfg.grpc.token, Patience: cfg.patience, Dir: cfg.workerDir}
	conn.Codec, _ = codec.(scheduler.Codec) // a worker rejects it as an option
	opts = slices.DeleteFunc(opts, func(o scheduler.Option) bool { return root.Codec(o) != nil })
	w, err := remote.NewWorker(conn, opts...)
	if err != nil {
		return err
	}

	mux.Handle("GET /readyz", w.ReadinessHandler())
	// A worker reconnects automatically, so it is live as long as it responds.
	mux.HandleFunc("GET /livez", serveLiveness)
	if err := app.Setup(ctx, &Process{Client: w.Client(), Mux: mux, Console: &cfg.Console}); err != nil {
		return err
	}

	if app.Background != nil {
		var background sync.WaitGroup
		defer background.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		background.Go(func() { app.Background(ctx, w.Client()) })
	}

	return app.serveDuring(ctx, w.Run, serverEndpoint{cfg.HTTPAddr, web.Serve})
}

// warnOfNodeOnlyHandlers reports the handlers among the declarations. They are not given to
// workers, since they may depend on the node's scheduler.
func (app *App) warnOfNodeOnlyHandlers() {
	if declared, _ := root.Inspect(app.Declarations...); len(declared.Handlers) > 0 {
		app.Logger.Warn("handlers in Declarations, including those of WithCron, never run on workers; put WithFunc in Handlers and WithSchedule in Declarations",
			keyTasks, slices.Sorted(maps.Keys(declared.Handlers)))
	}
}
